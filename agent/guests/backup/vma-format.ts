/**
 * The archive of a virtual machine that Proxmox VE writes and reads (vma_spec.txt in its QEMU): a header with files and the sizes of
 * the disks, then extents with up to 59 clusters. Numbers are big-endian, but for the lengths in the table of texts. Pure.
 */
import { createHash } from 'node:crypto';

export const CLUSTER = 65_536;
export const BLOCK = 4_096;
export const BLOCKS_IN_CLUSTER = CLUSTER / BLOCK;
export const EXTENT_HEADER = 512;
export const CLUSTERS_IN_EXTENT = 59;

export const HEADER = 12_288;
export const AT = {
  version: 4,
  uuid: 8,
  time: 24,
  checksum: 32,
  texts: 48,
  textsLength: 52,
  length: 56,
  fileNames: 2_044,
  fileContents: 3_068,
  disks: 4_096,
} as const;
export const EXTENT_AT = { blocks: 6, uuid: 8, checksum: 24, clusters: 40 } as const;

export const MAGIC = 'VMA\0';
export const EXTENT_MAGIC = 'VMAE';
export const MAX_FILES = 256;
/** 0 stands for no disk. */
export const MAX_DISKS = 254;
/** Proxmox VE reserves this name for the memory of a guest. */
export const MEMORY = 'vmstate';

/** MD5 over a header whose own field for it is zero. */
export function checksumOf(header: Buffer, at: number): Buffer {
  const copy = Buffer.from(header);
  copy.fill(0, at, at + 16);
  return createHash('md5').update(copy).digest();
}
