/** Reads a disk as its guest sees it, and skips the parts that have no data. */
import { open } from 'node:fs/promises';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import type { ImageFormat } from '../conf/vm-disks.ts';

interface Extent {
  readonly start: number;
  readonly length: number;
  readonly zero: boolean;
  readonly data: boolean;
  /** The offset of the data in the file; missing for compressed data. */
  readonly offset?: number;
  /** 0 when the data lies in the image itself, and not in a backing file. */
  readonly depth: number;
}

/** Finds the data of an image in its file. Null when it must be converted first, for instance because it is compressed. */
export async function mapOf(path: string, format: ImageFormat): Promise<readonly Extent[] | null> {
  const text = await runProgram('qemu-img', ['map', '-U', '--output=json', '-f', format, path], {
    timeoutMs: DISK_JOB_MS,
  });
  const extents = JSON.parse(text) as readonly Extent[];
  const isPlain = ({ data, depth, offset, zero }: Extent): boolean =>
    zero || (data && depth === 0 && offset !== undefined);
  return extents.every(isPlain) ? extents : null;
}

const AT_ONCE = 16;

/**
 * Yields the disk in pieces of `length` bytes, in their order; the last piece may be shorter. Null stands for a piece with
 * zeros only.
 */
export async function* piecesOf(
  path: string,
  extents: readonly Extent[],
  size: number,
  length: number,
): AsyncGenerator<Buffer | null> {
  const file = await open(path, 'r');
  const used = extents.filter(({ zero }) => !zero);
  let first = 0;
  try {
    for (let at = 0; at < size; at += length * AT_ONCE) {
      const end = Math.min(at + length * AT_ONCE, size);
      while (first < used.length && endOf(used[first]) <= at) first++;
      let whole: Buffer | null = null;
      for (let index = first; index < used.length; index++) {
        const extent = used[index];
        if (extent === undefined || extent.start >= end) break;
        whole ??= Buffer.alloc(end - at);
        const [from, to] = [Math.max(at, extent.start), Math.min(end, endOf(extent))];
        await readWhole(file, whole.subarray(from - at, to - at), (extent.offset ?? 0) + from - extent.start);
      }
      for (let from = at; from < end; from += length)
        yield whole?.subarray(from - at, Math.min(from + length, end) - at) ?? null;
    }
  } finally {
    await file.close();
  }
}

const endOf = (extent: Extent | undefined): number => (extent === undefined ? 0 : extent.start + extent.length);

/** Reads zeros behind the end of the file. */
async function readWhole(file: Awaited<ReturnType<typeof open>>, into: Buffer, position: number): Promise<void> {
  for (let done = 0; done < into.length;) {
    const { bytesRead } = await file.read(into, done, into.length - done, position + done);
    if (bytesRead === 0) return;
    done += bytesRead;
  }
}
