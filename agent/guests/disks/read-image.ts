/** Reads a disk as its guest sees it, and skips the parts that have no data. */
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import type { ImageFormat } from '../../core/guests/conf/vm-disks.ts';
import { printedBy } from '../storages/storage-files.ts';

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

/** Prints the ranges of a file whose offsets and lengths come on standard input, with zeros behind the end of the file. */
// shellcheck skip: This is Perl.
const RANGES = String.raw`
open(my $file, '<:raw', $ARGV[0]) or die "$ARGV[0]: $!\n";
binmode STDOUT;
while (<STDIN>) {
  my ($at, $left) = split;
  sysseek($file, $at, 0) or die "$ARGV[0]: $!\n";
  while ($left > 0) {
    my $wanted = $left < 1 << 20 ? $left : 1 << 20;
    my $count = sysread($file, my $data, $wanted) // die "$ARGV[0]: $!\n";
    $data = "\0" x $wanted if $count == 0;
    $left -= length $data;
    for (my $done = 0; $done < length $data;) { $done += syswrite(STDOUT, $data, length $data, $done) // exit 1 }
  }
}`;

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
  const used = extents.filter(({ zero }) => !zero);
  const ranges = used.map(({ length: count, offset = 0 }) => `${offset} ${count}\n`).join('');
  const chunks = printedBy('perl', ['-e', RANGES, '--', path], ranges);
  let rest: Buffer = Buffer.alloc(0);
  const fill = async (into: Buffer): Promise<void> => {
    for (let done = 0; done < into.length;) {
      if (rest.length === 0) {
        const next = await chunks.next();
        if (next.done === true) throw new Error(`${path} could not be read completely`);
        rest = next.value;
      }
      const count = rest.copy(into, done);
      [done, rest] = [done + count, rest.subarray(count)];
    }
  };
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
        const from = Math.max(at, extent.start);
        const to = Math.min(end, endOf(extent));
        await fill(whole.subarray(from - at, to - at));
      }
      for (let from = at; from < end; from += length)
        yield whole?.subarray(from - at, Math.min(from + length, end) - at) ?? null;
    }
  } finally {
    await chunks.return(undefined);
  }
}

const endOf = (extent: Extent | undefined): number => (extent === undefined ? 0 : extent.start + extent.length);
