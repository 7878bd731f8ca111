/**
 * Finds the texts in files and archives by their first bytes. It reads each file once, as a stream, and writes nothing to a disk.
 * Each library loads when a file needs it.
 */
import { createTarDecoder } from 'modern-tar';
import { messageOf } from '../result.ts';
import { withoutFullStop } from '../typography.ts';
import type { Chunks } from './gunzip.ts';
import { KERNEL_TABLES, HEAD_BYTES, kindOf, MAX_FILES } from './packing.ts';

export interface SavedFile {
  /** With forward slashes, from the folder that was given. A file in an archive has the archive's name in front. */
  readonly name: string;
  /** When it was last written. It gives the year to lines without one. */
  readonly writtenMs: number;
  /** It is called once. */
  read(): Chunks;
}

export interface TextHandlers {
  /** It may stop reading before the end. */
  text(name: string, writtenMs: number, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Reports a file that is not read. `why` completes a sentence that begins with its name: "is no text." */
  passOver(name: string, why: string): void;
}

const MIB = 1024 ** 2;
const MAX_UNPACKED = 4096 * MIB;
/** Logs pack ten- to fiftyfold, and only a flood of one line packs better. gzip reaches a thousandfold. */
const BOMB = { freeBytes: 160 * MIB, ratio: 200 };
/** bzip2 is slow to unpack, and one block of zeros becomes 45 MB. */
const FREE_OF_BZIP2 = 40 * MIB;
/** `gzip -1` packs zeros little better than that ratio, so data without a line end has a lower limit. */
const LINELESS = { freeBytes: 64 * MIB, ratio: 10 };
const PIECE_BYTES = 128 * 1024;
/** sos collect puts an archive of each node into its own, and those have rotated logs. Each .tar.xz is two layers. */
const MAX_LAYERS = 8;
const MAX_HELD = 256 * MIB;
/** zstd(1) refuses a larger window too, unless it is told otherwise. */
const MAX_ZSTD_WINDOW = 128 * MIB;

/** It ends the reading of all files. */
export class TooLarge extends Error {}

type Stream = AsyncIterable<Uint8Array>;
type Count = (chunk: Uint8Array) => void;
type Packing = 'gzip' | 'xz' | 'bzip2' | 'zstd';

function streamOf(chunks: Stream): ReadableStream<Uint8Array> {
  const source = chunks[Symbol.asyncIterator]();
  const pull = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
    const next = await source.next();
    if (next.done === true) controller.close();
    else controller.enqueue(next.value);
  };
  return new ReadableStream({ pull }, { highWaterMark: 0 });
}

/** Small pieces keep the output of one step small. */
async function* inPieces(chunks: Stream, bytes: number): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length; at += bytes) yield chunk.subarray(at, at + bytes);
}

/** Bit 0 of the flags in a local header (APPNOTE.TXT, 4.4.4). Folders, which come first, never have it. */
const hasPassword = (head: Uint8Array): boolean =>
  String.fromCharCode(...head)
    .split('PK\x03\x04')
    .slice(1)
    .some((header) => (header.charCodeAt(2) & 1) === 1);

/** RFC 8878, 3.1.1.1. A frame of a single segment has the size of its content as its window. */
function zstdWindow(head: Uint8Array): number {
  const [magic, , , , flags = 0, window = 0] = head;
  if (magic !== 0x28) return 0;
  if ((flags & 0x20) === 0) return 2 ** (10 + (window >> 3));
  return head.subarray(5, 5 + (1 << (flags >> 6))).reduceRight((size, byte) => size * 256 + byte, 0);
}

/**
 * The library's own stream collects each block in an array of numbers, which takes 1 GB for a block of zeros. This one passes each
 * piece to `count` as soon as it is full, so that a bomb is refused inside its first block.
 */
async function* bunzipped(chunks: Stream, count: Count): AsyncGenerator<Uint8Array> {
  const { default: bzip2 } = await import('@openpgp/unbzip2-stream/lib/bzip2.js');
  const { default: bitIterator } = await import('@openpgp/unbzip2-stream/lib/bit_iterator.js');
  const source = chunks[Symbol.asyncIterator]();
  const waiting: Uint8Array[] = [];
  const out: Uint8Array[] = [];
  let given = 0;
  let piece = new Uint8Array(PIECE_BYTES);
  let filled = 0;
  const flush = (): void => {
    const full = piece.subarray(0, filled);
    count(full);
    out.push(full);
    [piece, filled] = [new Uint8Array(PIECE_BYTES), 0];
  };
  const put = (byte: number): void => {
    piece[filled] = byte;
    if ((filled += 1) === PIECE_BYTES) flush();
  };
  // The decoder cannot wait inside a block, and a block has less than 1 MB.
  const fill = async (read: number): Promise<boolean> => {
    while (given - read < MIB) {
      const next = await source.next();
      if (next.done === true) break;
      waiting.push(next.value);
      given += next.value.length;
    }
    return given > read;
  };
  await fill(0);
  const bits = bitIterator(() => waiting.shift());
  // pbzip2 writes several streams into one file.
  while (await fill(bits.bytesRead)) {
    const work = new Int32Array(100_000 * bzip2.header(bits));
    for (let sum: number | null = 0; sum !== null; yield* out.splice(0)) {
      await fill(bits.bytesRead);
      sum = bzip2.decompress(bits, put, work, work.length, sum);
      flush();
    }
  }
}

async function* unpacked(packing: Exclude<Packing, 'bzip2'>, chunks: Stream): AsyncGenerator<Uint8Array> {
  if (packing === 'xz') {
    // Node sees no named export in this CommonJS bundle.
    const { default: xz } = await import('xz-decompress');
    yield* new xz.XzReadableStream(streamOf(chunks));
  } else {
    const out: Uint8Array[] = [];
    let size = 0;
    let tail: number[] = [];
    const take = (chunk: Uint8Array): void => void (out.push(chunk), (size += chunk.length));
    // DecompressionStream refuses what `cat syslog.*.gz` prints: several members.
    const decoder =
      packing === 'gzip'
        ? Object.assign(new (await import('fflate/browser')).Gunzip(take), { onmember: () => (size = 0) })
        : new (await import('fzstd')).Decompress(take);
    for await (const piece of inPieces(chunks, packing === 'gzip' ? 8192 : 1024)) {
      decoder.push(piece);
      tail = [...tail, ...piece.subarray(-4)].slice(-4);
      yield* out.splice(0);
    }
    decoder.push(new Uint8Array(), true);
    yield* out;
    // fflate misses a cut at some places. A member ends with its size (RFC 1952), and zeros may pad the file.
    const told = tail.reduceRight((sum, byte) => sum * 256 + byte, 0);
    if (packing === 'gzip' && told !== 0 && told !== size % 2 ** 32) throw new Error('unexpected EOF');
  }
}

async function* filesOfTar(chunks: Stream, writtenMs: number): AsyncGenerator<SavedFile> {
  for await (const { body, header } of streamOf(chunks).pipeThrough(createTarDecoder({ strict: true }))) {
    if (header.size > MAX_UNPACKED) throw new TooLarge(`contains a file larger than ${MAX_UNPACKED / 1024 / MIB} GiB`);
    const reader = body.getReader();
    const read = async function* (): AsyncGenerator<Uint8Array> {
      for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
    };
    if (header.type === 'file') yield { name: header.name, writtenMs: header.mtime?.getTime() ?? writtenMs, read };
    // In modern-tar 0.8, cancelling a body that has arrived whole also cuts off the next one.
    while (!(await reader.read()).done);
  }
}

async function* filesOfZip(chunks: Stream, writtenMs: number, count: Count): AsyncGenerator<SavedFile> {
  const { Unzip, UnzipInflate } = await import('fflate/browser');
  const waiting: { name: string; writtenMs: number; parts: Uint8Array[]; isWhole: boolean }[] = [];
  const zip = new Unzip((file) => {
    const found = { name: file.name, writtenMs: file.mtime?.getTime() ?? writtenMs, parts: [], isWhole: false };
    const entry: (typeof waiting)[number] = found;
    waiting.push(entry);
    file.ondata = (error, part, isLast) => {
      if (error) throw error;
      entry.parts.push(part);
      entry.isWhole = isLast;
      count(part);
    };
    file.start();
  });
  zip.register(UnzipInflate);
  const pieces = inPieces(chunks, 8192);
  let hasEnded = false;
  let tail: Uint8Array[] = [];
  const feed = async (): Promise<void> => {
    if (hasEnded) throw new Error('the archive ends in the middle of a file');
    const next = await pieces.next();
    hasEnded = next.done === true;
    zip.push(next.done === true ? new Uint8Array() : next.value, hasEnded);
    if (next.done !== true) tail = [...tail.slice(-2), next.value];
    // fflate does not notice a cut between two files. A whole archive ends with this record.
    else if (
      !tail
        .map((piece) => String.fromCharCode(...piece))
        .join('')
        .includes('PK\x05\x06')
    )
      throw new Error('the end of the archive is missing');
  };
  while (waiting.length > 0 || !hasEnded) {
    const entry = waiting.shift();
    if (entry === undefined) {
      await feed();
      continue;
    }
    const read = async function* (): AsyncGenerator<Uint8Array> {
      for (yield* entry.parts.splice(0); !entry.isWhole; yield* entry.parts.splice(0)) await feed();
    };
    if (!entry.name.endsWith('/')) yield { name: entry.name, writtenMs: entry.writtenMs, read };
    for (; !entry.isWhole; entry.parts = []) await feed();
  }
}

interface Place {
  readonly layers: number;
  /** xz-decompress unpacks one stream at a time, so an xz file inside another waits here until that has ended. */
  readonly held: SavedFile[] | null;
}

/** Its limits hold for all files that it reads. */
export class Unpacker {
  readonly #to: TextHandlers;
  readonly #bytes = { given: 0, unpacked: 0, lineless: 0, held: 0 };
  #files = 0;
  #freeBytes = BOMB.freeBytes;
  /** The libraries pass errors on in their own ways, so the first is kept here. */
  #tooLarge: TooLarge | null = null;

  constructor(handlers: TextHandlers) {
    this.#to = handlers;
  }

  /** Rejects when the file is damaged, after it has passed on what came before. Damaged files inside it are passed over. */
  async read(file: SavedFile): Promise<void> {
    const read = (): Chunks => this.#counted(file.read(), ({ length }) => (this.#bytes.given += length));
    try {
      await this.#open({ name: file.name, writtenMs: file.writtenMs, read }, { layers: 0, held: null });
    } catch (error) {
      throw this.#tooLarge ?? error;
    }
  }

  async *#counted(chunks: Chunks, count: Count): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      count(chunk);
      if (chunk.length > 0) yield chunk;
    }
  }

  #refuse(why: string): never {
    throw (this.#tooLarge ??= new TooLarge(why));
  }

  readonly #countUnpacked = (chunk: Uint8Array): void => {
    const all = (this.#bytes.unpacked += chunk.length);
    if (all > MAX_UNPACKED) this.#refuse(`unpacks to more than ${MAX_UNPACKED / 1024 / MIB} GiB`);
    if (all > this.#freeBytes + BOMB.ratio * this.#bytes.given)
      this.#refuse(`unpacks to more than ${BOMB.ratio} times its size`);
    if (!chunk.includes(10)) this.#bytes.lineless += chunk.length;
    if (this.#bytes.lineless > LINELESS.freeBytes + LINELESS.ratio * this.#bytes.given)
      this.#refuse(`contains more than ${LINELESS.freeBytes / MIB} MiB of data without a line break when unpacked`);
  };

  async #open(file: SavedFile, place: Place): Promise<void> {
    if (KERNEL_TABLES.test(file.name))
      return this.#to.passOver(file.name, 'is a copy of a file in /proc or /sys, not a log.');
    const source = this.#counted(file.read(), () => undefined);
    try {
      const first: Uint8Array[] = [];
      for (let bytes = 0; bytes < HEAD_BYTES; bytes += first.at(-1)?.length ?? 0) {
        const next = await source.next();
        if (next.done === true) break;
        first.push(next.value);
      }
      // The first chunk must show the encoding.
      const start = first.length === 1 ? first[0] : new Uint8Array(await new Blob(first as never[]).arrayBuffer());
      const all = async function* (): AsyncGenerator<Uint8Array> {
        if (start !== undefined) yield start;
        for (let next = await source.next(); next.done !== true; next = await source.next()) yield next.value;
      };
      await this.#take(file, start?.subarray(0, HEAD_BYTES) ?? new Uint8Array(), all(), place);
    } finally {
      await source.return(undefined);
    }
  }

  async #take({ name, writtenMs }: SavedFile, head: Uint8Array, chunks: Stream, place: Place): Promise<void> {
    const kind = kindOf(head);
    if (kind === 'text') return this.#to.text(name, writtenMs, chunks);
    if (kind === 'binary') return this.#to.passOver(name, 'is not a text file.');
    if (kind === 'journal')
      return this.#to.passOver(name, 'is a binary journal. Print it with journalctl --file FILE -o short-iso-precise.');
    if (kind === '7z' || kind === 'RAR' || kind === 'LZ4')
      return this.#to.passOver(name, `is compressed with ${kind}. Unpack it first.`);
    if (kind === 'zip' && hasPassword(head)) return this.#to.passOver(name, 'is password-protected. Unpack it first.');
    if (kind === 'zstd' && zstdWindow(head) > MAX_ZSTD_WINDOW)
      return this.#to.passOver(
        name,
        `needs more than ${MAX_ZSTD_WINDOW / MIB} MiB of memory to decompress. Unpack it first.`,
      );
    if (place.layers >= MAX_LAYERS) this.#refuse(`has more than ${MAX_LAYERS} levels of nested archives`);
    const layers = place.layers + 1;
    if (place.layers === 0) this.#freeBytes = kind === 'bzip2' ? FREE_OF_BZIP2 : BOMB.freeBytes;
    if (kind === 'tar' || kind === 'zip') {
      const files = kind === 'tar' ? filesOfTar(chunks, writtenMs) : filesOfZip(chunks, writtenMs, this.#countUnpacked);
      for await (const file of files) {
        if ((this.#files += 1) > MAX_FILES) this.#refuse(`has more than ${MAX_FILES} files`);
        const inner = {
          name: `${name}/${file.name.replace(/^\.?\//, '')}`,
          writtenMs: file.writtenMs,
          read: file.read,
        };
        await this.#openInner(inner, { layers, held: place.held });
      }
      return;
    }
    if (kind === 'xz' && place.held !== null) return void place.held.push(await this.#hold(name, writtenMs, chunks));
    const held = kind === 'xz' ? [] : place.held;
    const count = this.#countUnpacked;
    const read = (): Chunks =>
      kind === 'bzip2' ? bunzipped(chunks, count) : this.#counted(unpacked(kind, chunks), count);
    await this.#open({ name, writtenMs, read }, { layers, held });
    if (kind === 'xz') for (const file of held ?? []) await this.#openInner(file, { layers, held: null });
  }

  async #openInner(file: SavedFile, place: Place): Promise<void> {
    const archive = { isDamaged: false };
    const read = async function* (): AsyncGenerator<Uint8Array> {
      try {
        yield* file.read();
      } catch (error) {
        archive.isDamaged = true;
        throw error;
      }
    };
    try {
      await this.#open({ ...file, read }, place);
    } catch (error) {
      // When the archive is cut off, the file at the cut is not to blame.
      if (archive.isDamaged || this.#tooLarge !== null || error instanceof TooLarge) throw error;
      this.#to.passOver(file.name, damaged(error));
    }
  }

  async #hold(name: string, writtenMs: number, chunks: Stream): Promise<SavedFile> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) {
      if ((this.#bytes.held += chunk.length) > MAX_HELD)
        this.#refuse(`has more than ${MAX_HELD / MIB} MiB of nested xz data`);
      parts.push(chunk.slice());
    }
    return { name, writtenMs, read: () => parts.splice(0) };
  }
}

/** The errors of the system and the browser say what is wrong. Those of the libraries name their own functions. */
export function damaged(error: unknown): string {
  const isOfSystem = error instanceof DOMException || (error instanceof Error && 'syscall' in error);
  return `cannot be read: ${isOfSystem ? withoutFullStop(messageOf(error)) : 'it is truncated or damaged'}.`;
}
