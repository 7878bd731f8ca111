/**
 * Disks that a command line asks for: `local:32` is a new one of 32 GiB, and `local:0,import-from=/tmp/disk.img` takes its contents from
 * an image. Other values name a volume that exists. Pure.
 */
import { err, ok, type Result } from '../../result.ts';
import { readProperties, writeProperties, type Properties } from './properties.ts';
import { GIB } from './sizes.ts';

export const DISK_FORMATS = ['qcow2', 'raw', 'vmdk', 'subvol'] as const;
export type DiskFormat = (typeof DISK_FORMATS)[number];

export interface NewDisk {
  /** scsi0, rootfs */
  readonly slot: string;
  readonly storage: string;
  /** Bytes. 0 for the size of the image, and for a folder without a limit. */
  readonly size: number;
  /** Null for the usual format. */
  readonly format: DiskFormat | null;
  /** A volume, or an absolute path. */
  readonly importFrom: string | null;
  /** The other parts of the value, which stay as they are. */
  readonly parts: Properties;
}

/** The largest file that ext4 can hold. */
const MAX_DISK_SIZE = 16 * 1024 * GIB;

/** Returns null when the value names an existing volume. `first`: the key of a part that stands without one. */
export function newDisk(slot: string, value: string, first: 'file' | 'volume'): Result<NewDisk | null, string> {
  const parts = new Map(readProperties(value, first));
  const [, storage, digits] = /^([A-Za-z][A-Za-z0-9_.-]*):([0-9]+(?:\.[0-9]+)?)$/.exec(parts.get(first) ?? '') ?? [];
  const importFrom = parts.get('import-from') ?? null;
  if (storage === undefined || digits === undefined)
    return importFrom === null ? ok(null) : err(`${slot}: import-from needs a storage for the new disk, as in local:0`);
  const size = Math.ceil((Number(digits) * GIB) / 4096) * 4096;
  const named = parts.get('format');
  const format = DISK_FORMATS.find((one) => one === named) ?? null;
  if (named !== undefined && format === null)
    return err(`${slot}: format "${named}" is not one of ${DISK_FORMATS.join(', ')}`);
  if (size > MAX_DISK_SIZE) return err(`${slot}: the maximum disk size is ${MAX_DISK_SIZE / GIB} GiB`);
  for (const key of [first, 'import-from', 'format', 'size']) parts.delete(key);
  return ok({ slot, storage, size, format, importFrom, parts });
}

/** The value for the guest's file. `size`: as written there, 32G; null for none. */
export const diskValue = (
  { parts }: Pick<NewDisk, 'parts'>,
  first: string,
  volume: string,
  size: string | null,
): string =>
  writeProperties(new Map([[first, volume], ...parts, ...(size === null ? [] : [['size', size] as const])]), first);
