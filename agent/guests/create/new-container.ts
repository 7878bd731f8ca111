/** Fills the file systems of a new container from a template, or from a backup. */
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import { findVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { withContainerFiles } from '../container/container-files.ts';
import { unpackRoot } from '../container/root-archive.ts';
import { decompressed } from '../backup/compression.ts';
import { prepareRoot } from '../container/prepare-root.ts';
import { activate, pathsOf } from '../storages/storage.ts';
import { exists, namesInFolder } from '../storages/storage-files.ts';
import type { DiskPlace } from '../disks/new-disks.ts';

/** `name`: local:vztmpl/FILE, or a path. Resolves to the path. */
export async function findTemplate(
  storages: readonly Storage[],
  node: string,
  name: string | undefined,
): Promise<string> {
  if (name === undefined) throw new Error('a container needs a template, as in "pct create 101 local:vztmpl/FILE"');
  const found = findVolume(storages, name, node);
  if (!found.ok) throw new Error(`ostemplate: ${found.error}`);
  if (found.value.storage !== null) await activate(found.value.storage);
  if (!(await exists(found.value.path))) throw new Error(`ostemplate: ${found.value.path} does not exist on ${node}`);
  return found.value.path;
}

export interface RootRequest {
  /** The path of a template, or of a backup. */
  readonly archive: string;
  /** The files come from a template, so its host name and network settings are replaced. */
  readonly isNew: boolean;
  /** Public keys for root; null for none. */
  readonly keys: string | null;
  readonly password: string | null;
}

/** `text`: the guest's file. Only the new file systems are filled. Resolves to sentences about what could not be set up. */
export async function fillRoot(
  { made, node, signal, storages, vmid }: DiskPlace,
  text: string,
  { archive, isNew, keys, password }: RootRequest,
): Promise<string[]> {
  const settings = containerSettings(readGuest(text));
  if (!settings.ok) throw new Error(settings.error);
  const { idMap, mounts, root } = settings.value;
  const isMade = ({ volume }: { readonly volume: string }): boolean => made.some((one) => one.volume === volume);
  const points = [root, ...mounts.filter(isMade)];
  const paths = await pathsOf(storages, node, points);
  const volumes = points.map(({ at, volume }) => ({ at, path: paths.get(volume) ?? volume }));
  return withContainerFiles(vmid, volumes, async (folder) => {
    if (!isMade(root) && (await namesInFolder(folder)).some((name) => name !== 'lost+found'))
      throw new Error(
        `rootfs: ${root.volume} contains files, which would be overwritten: specify a new volume, such as local:8`,
      );
    await unpackRoot(await decompressed(archive), folder, idMap, signal);
    return (await prepareRoot({ job: isNew ? 'new' : 'own', root: folder, text, keys, password })).notes;
  });
}
