/**
 * Makes an existing volume fit to be `efidisk0`. Scripts for Proxmox VE name an empty qcow2 image there. libvirt opens the variables
 * of UEFI as a raw image before version 9.2, and an empty one lacks the keys of Secure Boot.
 */
import { diskValue } from '../../core/guests/conf/new-disk.ts';
import { isOn, readProperties } from '../../core/guests/conf/properties.ts';
import { writeSize } from '../../core/guests/conf/sizes.ts';
import { findVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { formatOf } from '../../core/guests/conf/vm-disks.ts';
import { flushDisk, imageInfo, importImage, makeFirmwareDisk, type MadeDisk } from './make-disk.ts';
import { findGuest } from '../guest-files.ts';
import { createNew, firstBytes } from '../storages/storage-files.ts';
import { noteUnfinished } from './unfinished-disks.ts';
import { SMALL_VARIABLES, variablesFile } from '../vm/firmware.ts';
import type { TreeAccess } from '../../node/node.ts';
import type { Say } from '../../core/procedure.ts';

interface DiskPlace {
  readonly vmid: number;
  readonly node: string;
  readonly tree: TreeAccess;
  readonly storages: readonly Storage[];
  readonly signal: AbortSignal;
  /** The disks made so far. */
  readonly made: MadeDisk[];
}

const QCOW2 = /\.qcow2$/;
/** QEMU maps at most 8 MiB of flash memory (max-fw-size), and the firmware's code takes nearly half of it. */
const MAX_BYTES = 4 * 1024 * 1024;

/** The value with the raw copy in the place of a qcow2 volume. The copy has the same name, so that a second run finds it. */
export function asRawFirmwareDisk(value: string): string {
  const parts = new Map(readProperties(value, 'file'));
  const volume = parts.get('file') ?? '';
  if (!QCOW2.test(volume) || volume.startsWith('/')) return value;
  for (const name of ['file', 'format', 'size']) parts.delete(name);
  return diskValue({ parts }, 'file', volume.replace(QCOW2, '.raw'), null);
}

/** Resolves to the options to write: `efidisk0`, and `unusedN` for a qcow2 image that was copied. Null when the volume is fit. */
export async function fitFirmwareDisk(
  place: DiskPlace,
  options: ReadonlyMap<string, string>,
  say: Say,
): Promise<ReadonlyMap<string, string> | null> {
  const { node, storages, tree, vmid } = place;
  const value = options.get('efidisk0') ?? '';
  const parts = new Map(readProperties(value, 'file'));
  const volume = parts.get('file') ?? '';
  const found = findVolume(storages, volume, node);
  if (!found.ok) throw new Error(`efidisk0: ${found.error}`);
  const { base, owner, path } = found.value;
  const isCopied = asRawFirmwareDisk(value) !== value;
  const isOwn = owner === vmid && base === null;
  if (isCopied && !isOwn)
    throw new Error(
      `efidisk0: the EFI disk must be a raw image: create one with "--efidisk0 STORAGE:0,import-from=${volume}"`,
    );
  if (!isOwn) return null;
  const { size } = await imageInfo(path, formatOf(volume, parts.get('format')));
  if (size > MAX_BYTES) throw new Error(`efidisk0: ${volume} is larger than 4M, so the firmware cannot use it`);
  if (!isCopied && !(await isEmpty(path))) return null;

  const own = { volume: volume.replace(QCOW2, '.raw'), path: path.replace(QCOW2, '.raw') };
  const present = (await findGuest(tree, vmid))?.conf.options ?? new Map<string, string>();
  const written = new Map<string, string>();
  if (isCopied && readProperties(present.get('efidisk0') ?? '', 'file').get('file') !== own.volume) {
    await copyAsRaw(place, path, own);
    say(`efidisk0: UEFI needs a raw image, so the copy ${own.volume} is used; ${volume} is kept as an unused disk`);
    let index = 0;
    while (present.has(`unused${index}`) || options.has(`unused${index}`)) index++;
    if (![...present.values(), ...options.values()].some((one) => one !== value && one.split(',')[0] === volume))
      written.set(`unused${index}`, volume);
  }
  if (await isEmpty(own.path))
    await makeFirmwareDisk(own, variablesFile(parts.get('efitype') === '2m', isOn(parts.get('pre-enrolled-keys'))));
  await flushDisk(own);
  const { size: bytes } = await imageInfo(own.path, 'raw');
  for (const name of ['file', 'format', 'size']) parts.delete(name);
  parts.set('efitype', bytes > SMALL_VARIABLES ? '4m' : '2m');
  return written.set('efidisk0', diskValue({ parts }, 'file', own.volume, writeSize(bytes)));
}

const isEmpty = async (path: string): Promise<boolean> =>
  (await firstBytes(path, MAX_BYTES)).every((byte) => byte === 0);

async function copyAsRaw(place: DiskPlace, source: string, own: MadeDisk): Promise<void> {
  if (!(await createNew(own.path, 'file', 0o640)))
    throw new Error(`efidisk0: a copy in raw format already exists as ${own.volume}. Specify that volume instead`);
  place.made.push(own);
  await noteUnfinished(place, place.vmid, own.path);
  await importImage(own, source, 0, place.signal);
}
