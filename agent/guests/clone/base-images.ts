/** The disks of templates, on which linked clones rest: read-only files whose names begin with "base", as in Proxmox VE. */
import type { TreeAccess } from '../../node/node.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { isUnusedSlot, namedVolumes, snapshotVolumes, type NamedVolume } from '../../core/guests/conf/named-volumes.ts';
import { findVolume, locateVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { isOwnDisk, numbersOf, wayOut } from '../deletion/may-delete.ts';
import { storagesOf, volumeUsers } from '../guest-files.ts';
import { activate } from '../storages/storage.ts';
import { exists, renameFile, setMode } from '../storages/storage-files.ts';

export const isBaseImage = (volume: string): boolean => /\/base-[0-9]+-[^/]*$/.test(volume);

const asBase = (name: string): string => name.replace(/\/vm-(?=[^/]*$)/, '/base-');

/** Rejects while linked clones rest on one of these volumes, on whichever node their files are. `what`: "remove VM 100". */
export async function refuseUsedBases(
  { node, tree }: { readonly node: string; readonly tree: TreeAccess },
  volumes: readonly string[],
  what: string,
): Promise<void> {
  const bases = volumes.filter(isBaseImage);
  if (bases.length === 0) return;
  const storages = await storagesOf(tree);
  const paths = new Set(bases.flatMap((volume) => locateVolume(storages, volume)?.path ?? []));
  const clones = (await volumeUsers(tree)).filter(({ conf, isArchived, kind, node: owner }) =>
    [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)].some(({ volume }) => {
      const found = locateVolume(storages, volume);
      // The local storage of a removed node has gone with it, and so has the base there.
      const isGone = isArchived === true && owner !== node && found?.storage?.isShared !== true;
      return !isGone && paths.has(found?.base ?? '');
    }),
  );
  if (clones.length > 0)
    throw new Error(
      `can't ${what} - its base volume is still in use by linked clones: ${numbersOf(clones)}${wayOut(clones)}`,
    );
}

export const volumesOf = ({ conf, kind }: Pick<GuestFile, 'conf' | 'kind'>): string[] =>
  namedVolumes(conf, kind).map(({ volume }) => volume);

export interface FutureBase extends Pick<NamedVolume, 'slot' | 'volume'> {
  readonly path: string;
  readonly basePath: string;
  /** The name of the volume as a base image. */
  readonly becomes: string;
}

/** The machine's own disks that are no base images yet. Rejects when a storage cannot be used. */
export async function futureBases(
  { conf, node, vmid }: GuestFile,
  storages: readonly Storage[],
): Promise<FutureBase[]> {
  const found: FutureBase[] = [];
  for (const { isCdrom, slot, volume } of namedVolumes(conf, 'vm')) {
    if (isCdrom || isUnusedSlot(slot) || volume.startsWith('/') || isBaseImage(volume)) continue;
    const located = findVolume(storages, volume, node);
    if (!located.ok) throw new Error(`${slot}: ${located.error}`);
    const { path, storage } = located.value;
    if (storage !== null) await activate(storage);
    if (isOwnDisk(path, vmid)) found.push({ slot, volume, path, basePath: asBase(path), becomes: asBase(volume) });
  }
  return found;
}

export async function turnIntoBase({ basePath, path }: FutureBase): Promise<void> {
  await renameFile(path, basePath);
  await setMode(basePath, 0o440);
}

/** Gives back their names to the disks of a machine whose conversion to a template was interrupted. */
export async function undoBases(guest: GuestFile, storages: readonly Storage[]): Promise<void> {
  for (const { basePath, path } of await futureBases(guest, storages)) {
    if ((await exists(path)) || !(await exists(basePath))) continue;
    await setMode(basePath, 0o640);
    await renameFile(basePath, path);
  }
}
