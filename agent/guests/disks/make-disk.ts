/** Makes and enlarges the disks of guests in folder storages, with the names that Proxmox VE gives them. */
import { dirname, join } from 'node:path';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import {
  folderOf,
  usableStorage,
  wrongContent,
  type FolderStorage,
  type Storage,
} from '../../core/guests/conf/storage-conf.ts';
import type { DiskFormat } from '../../core/guests/conf/new-disk.ts';
import { activate } from '../storages/storage.ts';
import { formatOf, type ImageFormat } from '../../core/guests/conf/vm-disks.ts';
import { isOwnDisk } from '../deletion/may-delete.ts';
import { copyInto, createNew, ensureFolder, exists, namesInFolder, firstBytes } from '../storages/storage-files.ts';
import { runCopy } from './copy-program.ts';

export interface MadeDisk {
  /** local:100/vm-100-disk-0.qcow2 */
  readonly volume: string;
  readonly path: string;
}

/** Rejects with a sentence when the storage cannot take such files. */
export async function openStorage(
  storages: readonly Storage[],
  id: string,
  node: string,
  content: 'images' | 'rootdir' | 'backup',
): Promise<FolderStorage> {
  const found = usableStorage(storages, id, node);
  if (!found.ok) throw new Error(found.error);
  const storage = found.value;
  if (storage.content.length > 0 && !storage.content.includes(content)) throw new Error(wrongContent(storage, content));
  await activate(storage);
  return storage;
}

/** An empty file, or an empty folder for `subvol`, with a name that no other disk has. `word`: its part after the number. */
export async function reserveDisk(
  storage: FolderStorage,
  vmid: number,
  format: DiskFormat,
  word = 'disk',
): Promise<MadeDisk> {
  const folder = join(folderOf(storage, 'images'), String(vmid));
  await ensureFolder(folder);
  const names = await namesInFolder(folder);
  for (let index = 0; ; index++) {
    const taken = new RegExp(`^(?:vm|subvol|base|basevol)-${vmid}-${word}-${index}\\.`);
    if (names.some((name) => taken.test(name))) continue;
    const name = `${format === 'subvol' ? 'subvol' : 'vm'}-${vmid}-${word}-${index}.${format}`;
    const path = join(folder, name);
    const isMade = await (format === 'subvol' ? createNew(path, 'folder', 0o755) : createNew(path, 'file', 0o640));
    // Otherwise another command has just taken this name.
    if (isMade) return { volume: `${storage.id}:${vmid}/${name}`, path };
  }
}

export const makeImage = ({ path }: MadeDisk, bytes: number): Promise<string> =>
  runProgram('qemu-img', ['create', '-q', '-f', formatOf(path), path, String(bytes)]);

/** Copies an image of any format that QEMU reads. `atLeast`: bytes. */
export async function importImage(
  { path }: MadeDisk,
  source: string,
  atLeast: number,
  signal: AbortSignal,
): Promise<void> {
  const info = await imageInfo(source, null);
  const packer = info.format === 'raw' ? await packerOf(source) : null;
  if (packer !== null)
    throw new Error(`${source} is compressed with ${packer}: unpack it, and import the extracted image`);
  // An image with a backing file would copy another file of this node into the guest.
  if (info.backing !== null)
    throw new Error(`${source} depends on the backing file ${info.backing}: convert it to a standalone image first`);
  // VMware keeps the data of disk.vmdk beside it, in disk-flat.vmdk or disk-s001.vmdk.
  const stem = `${source.replace(/\.vmdk$/i, '')}-`;
  const isOwn = (file: string): boolean =>
    file.startsWith(stem) && /^(?:flat|[sf][0-9]+)\.vmdk$/.test(file.slice(stem.length));
  const extent = info.extents.find((file) => file !== source && !isOwn(file));
  if (extent !== undefined)
    throw new Error(`${source} stores its data in another file, ${extent}: convert it to a standalone image first`);
  await runCopy(
    'qemu-img',
    ['convert', '-f', info.format, '-O', formatOf(path), '-t', 'writeback', source, path],
    signal,
  );
  if (info.size < atLeast) await enlargeImage(path, formatOf(path), atLeast);
}

/** `variables`: the file of ovmf with its first contents. */
export const makeFirmwareDisk = async ({ path }: MadeDisk, variables: string): Promise<void> => {
  if (!(await exists(variables))) throw new Error(`UEFI needs ${variables}: run "apt-get install ovmf"`);
  await copyInto(variables, path);
};

export const enlargeImage = (path: string, format: ImageFormat, bytes: number): Promise<string> =>
  runProgram('qemu-img', ['resize', '-q', '-f', format, path, String(bytes)]);

export interface ImageInfo {
  /** Bytes that the guest sees. */
  readonly size: number;
  readonly format: string;
  readonly backing: string | null;
  /** The files that have the data of a VMDK image. */
  readonly extents: readonly string[];
  /** The names of the snapshots inside a qcow2 image. */
  readonly snapshots: readonly string[];
}

/**
 * Reads the facts of an image, also while a guest uses it. `format`: null lets QEMU guess, which is not for the disk of a guest: a raw
 * one may begin with the header of another format.
 */
export async function imageInfo(path: string, format: ImageFormat | null): Promise<ImageInfo> {
  const text = await runProgram('qemu-img', [
    'info',
    '-U',
    '--output=json',
    ...(format === null ? [] : ['-f', format]),
    path,
  ]);
  const info = JSON.parse(text) as Readonly<Record<string, unknown>>;
  const details = info['format-specific'] as { readonly data?: Readonly<Record<string, unknown>> } | undefined;
  const other = info['backing-filename'] ?? details?.data?.['data-file'] ?? null;
  return {
    size: Number(info['virtual-size']),
    format: String(info['format']),
    backing: other === null ? null : String(other),
    extents: fieldOfEach(details?.data?.['extents'], 'filename'),
    snapshots: fieldOfEach(info['snapshots'], 'name'),
  };
}

const fieldOfEach = (list: unknown, key: string): string[] =>
  Array.isArray(list) ? list.map((one: Readonly<Record<string, unknown>>) => String(one[key])) : [];

/** Copies into a linked clone what it reads from its base, and then ends the link. An interruption leaves it a linked clone. */
export const flattenImage = (path: string, signal: AbortSignal): Promise<void> =>
  runCopy('qemu-img', ['rebase', '-f', 'qcow2', '-t', 'writeback', '-b', '', path], signal);

/** The paths of the disks in images/VMID of a storage that carry the guest's number. */
export async function disksOf(storage: FolderStorage, vmid: number): Promise<string[]> {
  const folder = join(folderOf(storage, 'images'), String(vmid));
  const paths = (await namesInFolder(folder)).map((name) => join(folder, name));
  return paths.filter((path) => isOwnDisk(path, vmid));
}

/** Resolves when a power cut loses nothing of a new disk or backup, nor its name. */
export const flushDisk = ({ path }: Pick<MadeDisk, 'path'>): Promise<string> =>
  runProgram('sync', [...(path.endsWith('.subvol') ? ['--file-system'] : []), '--', path, dirname(path)], {
    timeoutMs: DISK_JOB_MS,
  });

/** The first bytes of each format, from its specification. An OVA file is a tar archive. */
const SIGNATURES: readonly { readonly name: string; readonly at: number; readonly hex: string }[] = [
  { name: 'gzip', at: 0, hex: '1f8b08' },
  { name: 'xz', at: 0, hex: 'fd377a585a00' },
  { name: 'zstd', at: 0, hex: '28b52ffd' },
  { name: 'bzip2', at: 4, hex: '314159265359' },
  { name: 'zip', at: 0, hex: '504b0304' },
  { name: 'tar', at: 257, hex: '7573746172' },
];

/**
 * Names the program that has packed a file, or returns null. QEMU takes such a file for a raw image, and the disk would not boot.
 */
export async function packerOf(path: string): Promise<string | null> {
  const buffer = await firstBytes(path, 512);
  return SIGNATURES.find(({ at, hex }) => buffer.toString('hex', at, at + hex.length / 2) === hex)?.name ?? null;
}
