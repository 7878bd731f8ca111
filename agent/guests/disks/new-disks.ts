/** Makes the disks that options ask for, and deletes them again when the rest fails. */
import { dirname, join } from 'node:path';
import { DRIVE_BYTES } from '../cloud-init/write-drive.ts';
import { isCloudInitDrive, wantedDriveStorage } from '../../core/guests/conf/cloud-init.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import type { IdMap } from '../../core/guests/conf/id-map.ts';
import { firstPart } from '../../core/guests/conf/named-volumes.ts';
import { DISK_FORMATS, diskValue, newDisk, type DiskFormat, type NewDisk } from '../../core/guests/conf/new-disk.ts';
import { isOn, readProperties, writeProperties } from '../../core/guests/conf/properties.ts';
import { writeSize } from '../../core/guests/conf/sizes.ts';
import { findVolume, folderOf, type FolderStorage, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { formatOf, type ImageFormat } from '../../core/guests/conf/vm-disks.ts';
import { deleteUnfinished, type DeletionPorts } from '../deletion/delete.ts';
import { makeFileSystem } from './file-system.ts';
import {
  flushDisk,
  imageInfo,
  importImage,
  makeFirmwareDisk,
  makeImage,
  openStorage,
  reserveDisk,
  type MadeDisk,
} from './make-disk.ts';
import { ensureFolder, exists, factsOf, writeText } from '../storages/storage-files.ts';
import { forgetUnfinished, noteUnfinished } from './unfinished-disks.ts';
import { SMALL_VARIABLES, variablesFile } from '../vm/firmware.ts';
import type { Say } from '../../core/procedure.ts';
import type { TreeAccess } from '../../node/node.ts';
import { fitFirmwareDisk } from './firmware-disk.ts';

export interface DiskPlace {
  readonly kind: GuestKind;
  readonly vmid: number;
  readonly node: string;
  readonly tree: TreeAccess;
  readonly storages: readonly Storage[];
  /** Says who owns the file systems of a container. */
  readonly idMap: IdMap;
  readonly signal: AbortSignal;
  /** The disks made so far. */
  readonly made: MadeDisk[];
}

const SLOT: Readonly<Record<GuestKind, RegExp>> = {
  vm: /^(?:scsi|virtio|sata|ide)[0-9]+$|^efidisk0$/,
  container: /^rootfs$|^mp[0-9]+$/,
};
export const isDiskSlot = (kind: GuestKind, slot: string): boolean => SLOT[kind].test(slot);

/** Throws a sentence. Null for a value that names a volume, or is no disk. */
export function wantedDisk(kind: GuestKind, slot: string, value: string): NewDisk | null {
  if (!isDiskSlot(kind, slot)) return null;
  const found = newDisk(slot, value, firstPart(kind));
  if (!found.ok) throw new Error(found.error);
  const disk = found.value;
  if (disk === null) return null;
  if (kind === 'vm' && disk.format === 'subvol')
    throw new Error(`${slot}: a virtual machine needs an image, not a directory`);
  if (kind === 'vm' && disk.size === 0 && disk.importFrom === null && slot !== 'efidisk0')
    throw new Error(`${slot}: a disk needs a size, as in ${disk.storage}:32`);
  if (slot === 'efidisk0' && disk.format !== null && disk.format !== 'raw')
    throw new Error(`${slot}: UEFI variables need a raw image: omit format=${disk.format}`);
  if (kind === 'container' && disk.importFrom !== null)
    throw new Error(`${slot}: import-from is supported only for virtual machines`);
  if (kind === 'container' && disk.format !== null && disk.format !== 'raw' && disk.format !== 'subvol')
    throw new Error(`${slot}: containers use raw images or directories (subvol)`);
  return disk;
}

/** Makes the disk of each option that asks for one. Resolves to the options as they stand in the guest's file. */
export async function makeDisks(
  place: DiskPlace,
  options: ReadonlyMap<string, string>,
  say: Say,
): Promise<ReadonlyMap<string, string>> {
  const written = new Map(options);
  for (const [slot, value] of options) {
    const disk = wantedDisk(place.kind, slot, value);
    const drive = isDiskSlot(place.kind, slot)
      ? wantedDriveStorage(readProperties(value, 'file').get('file') ?? '')
      : null;
    if (drive !== null)
      written.set(
        slot,
        await makeCloudInitDrive(place, drive, formatOf('.qcow2', readProperties(value, 'file').get('format'))),
      );
    else if (disk !== null) written.set(slot, await makeDisk(place, disk, say));
    else if (isDiskSlot(place.kind, slot)) {
      const fitted = slot === 'efidisk0' ? await fitFirmwareDisk(place, options, say) : null;
      for (const [name, text] of fitted ?? [[slot, await withSize(place, slot, value)]]) written.set(name, text);
    }
  }
  return written;
}

/** Reserves the name of a new disk. The disk is deleted again unless `makingDisks` succeeds. */
export async function reserveFor(
  place: DiskPlace,
  storage: FolderStorage,
  format: DiskFormat,
  word?: string,
): Promise<MadeDisk> {
  const own = await reserveDisk(storage, place.vmid, format, word);
  place.made.push(own);
  await noteUnfinished(place, place.vmid, own.path);
  return own;
}

/** Makes an empty drive, which each start fills. Resolves to its value in the guest's file. */
export async function makeCloudInitDrive(place: DiskPlace, id: string, format: ImageFormat = 'qcow2'): Promise<string> {
  const { made, node, storages, vmid } = place;
  const name = `${vmid}/vm-${vmid}-cloudinit.${format}`;
  const own = {
    volume: `${id}:${name}`,
    path: join(folderOf(await openStorage(storages, id, node, 'images'), 'images'), name),
  };
  if (!(await exists(own.path))) {
    made.push(own);
    await noteUnfinished(place, vmid, own.path);
    await ensureFolder(dirname(own.path));
    await writeText(own.path, '', 0o640);
    await makeImage(own, DRIVE_BYTES);
  }
  return `${own.volume},media=cdrom`;
}

/** Resolves to the value of its option. */
export async function makeDisk(place: DiskPlace, disk: NewDisk, say: Say): Promise<string> {
  const { kind, node, signal, storages } = place;
  const storage = await openStorage(storages, disk.storage, node, kind === 'vm' ? 'images' : 'rootdir');
  const own = await reserveFor(place, storage, disk.format ?? usualFormat(kind, disk, storage));
  const parts = new Map(disk.parts);
  if (disk.importFrom !== null)
    await importImage(own, sourceOf(place, disk.importFrom), disk.slot === 'efidisk0' ? 0 : disk.size, signal);
  else if (disk.slot === 'efidisk0')
    await makeFirmwareDisk(own, variablesFile(parts.get('efitype') === '2m', isOn(parts.get('pre-enrolled-keys'))));
  else if (kind === 'vm') await makeImage(own, disk.size);
  else await makeFileSystem({ path: own.path, bytes: disk.size, idMap: place.idMap, isShared: storage.isShared });
  if (disk.importFrom !== null) await flushDisk(own);
  say(`${disk.slot}: ${own.path}`);
  const size = kind === 'vm' ? (await imageInfo(own.path, formatOf(own.path))).size : disk.size;
  if (disk.slot === 'efidisk0') parts.set('efitype', size > SMALL_VARIABLES ? '4m' : '2m');
  return diskValue({ parts }, firstPart(kind), own.volume, size === 0 ? null : writeSize(size));
}

function usualFormat(kind: GuestKind, { size, slot }: NewDisk, storage: Storage): DiskFormat {
  if (kind === 'container') return size === 0 ? 'subvol' : 'raw';
  if (slot === 'efidisk0') return 'raw';
  return DISK_FORMATS.find((format) => format === storage.format && format !== 'subvol') ?? 'qcow2';
}

function sourceOf({ node, storages }: DiskPlace, source: string): string {
  const found = findVolume(storages, source, node);
  if (!found.ok) throw new Error(`import-from: ${found.error}`);
  return found.value.path;
}

/** Adds the size of an image that exists, which lists show. */
async function withSize({ kind, node, storages }: DiskPlace, slot: string, value: string): Promise<string> {
  const parts = new Map(readProperties(value, firstPart(kind)));
  const volume = parts.get(firstPart(kind));
  if (kind === 'container' || volume === undefined || volume === 'none' || isCloudInitDrive(volume)) return value;
  const found = findVolume(storages, volume, node);
  if (!found.ok) throw new Error(found.error);
  const { path } = found.value;
  const format = formatOf(volume, parts.get('format'));
  // A guest that gets a qcow2 image as a raw one overwrites its header.
  if (format === 'raw' && !parts.has('format') && !path.endsWith('.raw') && (await factsOf(path)).kind === 'file') {
    const { format: seen } = await imageInfo(path, null);
    if (seen !== 'raw')
      throw new Error(`${slot}: ${path} looks like a ${seen} image: specify format=${seen}, or format=raw`);
  }
  const { size } = await imageInfo(path, format);
  return parts.has('size') ? value : writeProperties(parts.set('size', writeSize(size)), firstPart(kind));
}

/** `work` makes disks and writes them into the guest's file. They are deleted when it fails, or when this process is killed. */
export async function makingDisks<T>(
  ports: DeletionPorts,
  { made, vmid }: DiskPlace,
  work: () => Promise<T>,
): Promise<T> {
  const paths = (): string[] => made.map(({ path }) => path);
  try {
    return await work();
  } catch (error) {
    await deleteUnfinished(ports, vmid, paths());
    throw error;
  } finally {
    await forgetUnfinished(ports, paths()).catch(() => undefined);
  }
}
