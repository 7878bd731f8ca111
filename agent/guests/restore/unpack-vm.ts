/** Unpacks the archive of a virtual machine into new disks. */
import { randomBytes } from 'node:crypto';
import { decompressed } from '../backup/compression.ts';
import { openVma, type StoredDisk } from '../backup/read-vma.ts';
import { withHashedPassword } from '../cloud-init/password.ts';
import { readArchivedConf, type ArchivedPlace } from '../../core/guests/conf/archived-conf.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import { volumesAmong } from '../../core/guests/conf/named-volumes.ts';
import { readProperties, writeProperties } from '../../core/guests/conf/properties.ts';
import { writeSize } from '../../core/guests/conf/sizes.ts';
import { usableStorage } from '../../core/guests/conf/storage-conf.ts';
import { newMac, newUuid, typedOptions } from '../../core/guests/conf/typed-options.ts';
import { withoutData } from '../../core/guests/conf/unused-disks.ts';
import { makeImage, openStorage, type MadeDisk } from '../disks/make-disk.ts';
import { withImage, type WriteAt } from '../disks/write-image.ts';
import { guestFiles } from '../guest-files.ts';
import { throwIfCancelled } from '../../core/procedure.ts';
import { checkOptions, nodeFacts, checkVolumes } from '../options/check-options.ts';
import { makeCloudInitDrive, makeDisks, reserveFor } from '../disks/new-disks.ts';
import type { Unpacked, Unpacking } from './unpacking.ts';

export async function unpackVm({ former: replaced, request, path, place, ports, say }: Unpacking): Promise<Unpacked> {
  const source = await decompressed(path);
  try {
    const archive = await openVma(source as AsyncIterable<Buffer>);
    const conf = archive.files.get('qemu-server.conf');
    if (conf === undefined) throw new Error('the archive has no qemu-server.conf');
    const { places, text } = readArchivedConf(conf);
    const changes = new Map<string, string | null>();
    const { options } = readGuest(text);
    const made = new Map<StoredDisk, MadeDisk>();
    const sources = new Map<string, string>();
    for (const disk of archive.disks) {
      const former = places.find(({ device }) => device === disk.name);
      const slot = former?.slot ?? disk.name.replace(/^drive-/, '');
      const own = await newDiskFor(disk, slot, former, { request, place });
      made.set(disk, own);
      const parts = new Map(readProperties(options.get(slot) ?? '', 'file'));
      sources.set(slot, parts.get('file') ?? '');
      parts.set('file', own.volume).delete('format');
      changes.set(slot, writeProperties(parts.set('size', writeSize(disk.size)), 'file'));
      say(`${slot}: ${own.path}`);
    }
    await writeAll([...made], new Map(), async (writers) => {
      for await (const { at, data, disk } of archive.data()) {
        throwIfCancelled(place.signal);
        await writers.get(disk)?.(at, data);
      }
    });
    const typed = typedOptions('vm', withHashedPassword(request.options ?? {}, options), options, randomBytes);
    if (!typed.ok) throw new Error(typed.error);
    const lost = withoutData('vm', text, [...sources.keys(), ...typed.value.keys()], replaced);
    for (const { slot } of lost) changes.set(slot, null);
    const taken = [...typed.value.keys()].find((slot) => sources.has(slot));
    if (taken !== undefined)
      throw new Error(
        `cannot set ${taken} during the restore, because the backup contains that disk; restore the guest first, then change the disk`,
      );
    // No backup holds a cloud-init drive, and the one that it names belongs to the original.
    for (const { slot, volume } of volumesAmong(options, 'vm')) {
      if (!isCloudInitDrive(volume) || typed.value.has(slot)) continue;
      const [id = ''] = volume.split(':');
      const storage = request.storage ?? (usableStorage(place.storages, id, place.node).ok ? id : 'local');
      changes.set(slot, await makeCloudInitDrive(place, storage));
    }
    await checkVolumes(place, typed.value);
    for (const [name, value] of await makeDisks(place, typed.value, say)) changes.set(name, value);
    const others = (await guestFiles(ports.tree, null)).filter(({ vmid }) => vmid !== place.vmid);
    const next = changeGuest(text, changes);
    const identity = ownIdentity(
      readGuest(next).options,
      others.map((one) => one.text).join('\n'),
      request.unique === true,
    );
    const whole = changeGuest(next, identity);
    return {
      text: whole,
      sources,
      firewall: archive.files.get('qemu-server.fw') ?? '',
      notes: [
        ...lost.map(
          ({ slot, volume }) => `${slot} (${volume}) is not in the backup, so the restored guest does not have it`,
        ),
        ...checkOptions('vm', whole, [...typed.value.keys()], nodeFacts()),
      ],
    };
  } finally {
    source.destroy();
  }
}

async function newDiskFor(
  { size }: StoredDisk,
  slot: string,
  former: ArchivedPlace | undefined,
  { request, place }: Pick<Unpacking, 'request' | 'place'>,
): Promise<MadeDisk> {
  const { node, storages } = place;
  const isThere = former !== undefined && usableStorage(storages, former.storage, node).ok;
  const storage = await openStorage(storages, request.storage ?? (isThere ? former.storage : 'local'), node, 'images');
  const format = slot === 'efidisk0' || former?.format === 'raw' ? 'raw' : 'qcow2';
  const own = await reserveFor(place, storage, format);
  await makeImage(own, size);
  return own;
}

/** Opens all disks at the same time: their data is mixed in the archive. */
async function writeAll(
  disks: readonly (readonly [StoredDisk, MadeDisk])[],
  writers: Map<StoredDisk, WriteAt>,
  work: (writers: ReadonlyMap<StoredDisk, WriteAt>) => Promise<void>,
): Promise<void> {
  const [first, ...rest] = disks;
  if (first === undefined) return work(writers);
  await withImage(first[1].path, (write) => writeAll(rest, writers.set(first[0], write), work));
}

/**
 * Gives the guest its own id where another guest has the same, because libvirt refuses a second machine with one id, and new MAC
 * addresses on request. `others`: the files of all other guests.
 */
function ownIdentity(
  options: ReadonlyMap<string, string>,
  others: string,
  isUnique: boolean,
): ReadonlyMap<string, string> {
  const changes: Map<string, string> = new Map();
  const smbios = new Map(readProperties(options.get('smbios1') ?? '', 'uuid'));
  const uuid = smbios.get('uuid');
  if (uuid === undefined || isUnique || others.includes(uuid))
    changes.set('smbios1', writeProperties(smbios.set('uuid', newUuid(randomBytes)), ''));
  // A new generation tells the guest that it went back in time (qm.conf(5), vmgenid).
  if (options.get('vmgenid')?.includes('-') === true) changes.set('vmgenid', newUuid(randomBytes));
  for (const [slot, value] of options) {
    const mac = /^net[0-9]+$/.test(slot) ? /[0-9A-F]{2}(?::[0-9A-F]{2}){5}/i.exec(value)?.[0] : undefined;
    if (mac !== undefined && isUnique) changes.set(slot, value.replace(mac, newMac(randomBytes)));
  }
  return changes;
}
