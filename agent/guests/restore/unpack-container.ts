/** Unpacks the backup of a container into new file systems. */
import { randomBytes } from 'node:crypto';
import { decompressed } from '../backup/compression.ts';
import { readArchivedConf } from '../../core/guests/conf/archived-conf.ts';
import { containerSettings, type MountPoint } from '../../core/guests/conf/container-settings.ts';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import { readProperties, writeProperties } from '../../core/guests/conf/properties.ts';
import { GIB, readSize } from '../../core/guests/conf/sizes.ts';
import { usableStorage } from '../../core/guests/conf/storage-conf.ts';
import { newMac, typedOptions } from '../../core/guests/conf/typed-options.ts';
import { withoutData } from '../../core/guests/conf/unused-disks.ts';
import { readFromArchive } from '../container/root-archive.ts';
import { checkOptions, nodeFacts, checkVolumes } from '../options/check-options.ts';
import { fillRoot } from '../create/new-container.ts';
import { makeDisks, type DiskPlace } from '../disks/new-disks.ts';
import type { RestoreRequest, Unpacked, Unpacking } from './unpacking.ts';

export async function unpackContainer({ former, request, path, place, say }: Unpacking): Promise<Unpacked> {
  const conf = await readFromArchive(await decompressed(path), './etc/vzdump/pct.conf');
  if (conf === null)
    throw new Error(
      'a container backup must contain etc/vzdump/pct.conf, but this archive does not: to use a template, run "pct create"',
    );
  const { text } = readArchivedConf(conf);
  const { password = null, 'ssh-public-keys': keys = null, ...plain } = request.options ?? {};
  const typed = typedOptions('container', plain, readGuest(text).options, randomBytes);
  if (!typed.ok) throw new Error(typed.error);
  const given = typed.value;
  const settings = containerSettings(readGuest(changeGuest(text, withoutDisks(given))));
  if (!settings.ok) throw new Error(settings.error);
  const { idMap, mounts, root } = settings.value;
  const changes = new Map<string, string | null>(given);
  const archived = [root, ...mounts].filter(({ backup, volume }) => backup && !volume.startsWith('/'));
  // The files of a root are in every backup, also when the root was a folder of the node.
  const filled = [...new Set([root, ...archived])].filter(({ slot }) => !given.has(slot));
  for (const point of filled) changes.set(point.slot, newVolume(point, text, request, place));
  const lost = withoutData('container', text, [...changes.keys()], former);
  for (const { slot } of lost) changes.set(slot, null);
  await checkVolumes(place, given);
  if (request.unique === true)
    for (const [slot, value] of readGuest(text).options)
      if (/^net[0-9]+$/.test(slot) && !given.has(slot))
        changes.set(slot, value.replace(/[0-9A-F]{2}(?::[0-9A-F]{2}){5}/i, newMac(randomBytes)));
  const wanted = changeGuest(text, changes);
  const checked = checkOptions('container', wanted, [...given.keys()], nodeFacts());
  const own = { ...place, idMap };
  const whole = changeGuest(wanted, await makeDisks(own, readGuest(wanted).options, say));
  const setUp = await fillRoot(own, whole, { archive: path, isNew: false, keys, password });
  const isFilled = ({ slot }: MountPoint): boolean =>
    place.made.some(({ volume }) => readGuest(whole).options.get(slot)?.split(',').includes(volume));
  return {
    text: whole,
    sources: new Map(archived.filter(isFilled).map(({ slot, volume }) => [slot, volume])),
    firewall: (await readFromArchive(await decompressed(path), './etc/vzdump/pct.fw')) ?? '',
    notes: [
      ...mounts
        .filter(({ slot }) => lost.some((one) => one.slot === slot))
        .map(({ at, slot }) => `${slot} (${at}) is not in the backup`),
      ...checked,
      ...setUp,
    ],
  };
}

const withoutDisks = (options: ReadonlyMap<string, string>): ReadonlyMap<string, string> =>
  new Map([...options].filter(([name]) => !/^(?:rootfs|mp[0-9]+)$/.test(name)));

/** Writes the volume as a command line would ask for it: with a size for an image, and 0 for a folder. */
function newVolume(
  { size, slot, volume }: MountPoint,
  text: string,
  request: RestoreRequest,
  place: DiskPlace,
): string {
  const former = volume.split(':')[0] ?? '';
  const isThere = usableStorage(place.storages, former, place.node).ok;
  const storage = request.storage ?? (isThere ? former : 'local');
  const bytes = size === null || volume.endsWith('.subvol') ? 0 : (readSize(size) ?? 0);
  const parts = new Map(readProperties(readGuest(text).options.get(slot) ?? '', 'volume'));
  parts.delete('size');
  return writeProperties(parts.set('volume', `${storage}:${bytes / GIB}`), 'volume');
}
