/** Writes an archive of a virtual machine (vma-format.ts) as a stream. */
import {
  AT,
  BLOCK,
  BLOCKS_IN_CLUSTER,
  checksumOf,
  CLUSTER,
  CLUSTERS_IN_EXTENT,
  EXTENT_AT,
  EXTENT_HEADER,
  EXTENT_MAGIC,
  HEADER,
  MAGIC,
  MAX_DISKS,
} from './vma-format.ts';

export interface ArchivedDisk {
  /** drive-scsi0 */
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  /** The clusters in their order, each with up to 64 KiB; null for one that has only zeros. */
  clusters(): AsyncIterable<Buffer | null>;
}

export interface VmaContents {
  /** 16 random bytes. */
  readonly uuid: Uint8Array;
  readonly atMs: number;
  /** qemu-server.conf, and qemu-server.fw if there is one. */
  readonly files: ReadonlyMap<string, string>;
  readonly disks: readonly ArchivedDisk[];
}

const ZEROS = Buffer.alloc(BLOCK);

export async function* writeVma(contents: VmaContents): AsyncGenerator<Buffer> {
  yield headerOf(contents);
  let extent = new Extent();
  for (const [index, disk] of contents.disks.entries()) {
    let cluster = 0;
    for await (const data of disk.clusters()) {
      extent.add(index + 1, cluster++, data);
      if (!extent.isFull) continue;
      yield* extent.written(contents.uuid);
      extent = new Extent();
    }
    if (cluster !== Math.ceil(disk.size / CLUSTER)) throw new Error(`${disk.name} could not be read completely`);
  }
  if (!extent.isEmpty) yield* extent.written(contents.uuid);
}

class Extent {
  readonly #header = Buffer.alloc(EXTENT_HEADER);
  readonly #blocks: Buffer[] = [];
  #clusters = 0;
  #length = 0;

  get isFull(): boolean {
    return this.#clusters === CLUSTERS_IN_EXTENT;
  }
  get isEmpty(): boolean {
    return this.#clusters === 0;
  }

  /** Stores only blocks of 4 KiB that have data; a bit mask says which. */
  add(disk: number, cluster: number, data: Buffer | null): void {
    let mask = 0;
    for (let index = 0; data !== null && index < BLOCKS_IN_CLUSTER && index * BLOCK < data.length; index++) {
      const block = data.subarray(index * BLOCK, (index + 1) * BLOCK);
      if (block.equals(ZEROS.subarray(0, block.length))) continue;
      mask |= 1 << index;
      this.#blocks.push(block);
      // Fill the last block of a disk whose size is no multiple of 4 KiB.
      if (block.length < BLOCK) this.#blocks.push(ZEROS.subarray(block.length));
      this.#length += BLOCK;
    }
    const at = EXTENT_AT.clusters + 8 * this.#clusters++;
    this.#header.writeUInt16BE(mask, at);
    this.#header.writeUInt8(disk, at + 3);
    this.#header.writeUInt32BE(cluster, at + 4);
  }

  written(uuid: Uint8Array): Buffer[] {
    this.#header.write(EXTENT_MAGIC, 'latin1');
    this.#header.writeUInt16BE(this.#length / BLOCK, EXTENT_AT.blocks);
    this.#header.set(uuid, EXTENT_AT.uuid);
    this.#header.set(checksumOf(this.#header, EXTENT_AT.checksum), EXTENT_AT.checksum);
    return [this.#header, Buffer.concat(this.#blocks, this.#length)];
  }
}

function headerOf({ atMs, disks, files, uuid }: VmaContents): Buffer {
  if (disks.length > MAX_DISKS) throw new Error(`an archive is limited to ${MAX_DISKS} disks`);
  // The first byte stays unused, because 0 stands for "no text".
  const texts: Buffer[] = [Buffer.alloc(1)];
  let length = 1;
  const place = (data: Buffer): number => {
    if (data.length > 65_535) throw new Error('a configuration file in the archive is larger than 64 KiB');
    const size = Buffer.alloc(2);
    size.writeUInt16LE(data.length);
    texts.push(size, data);
    length += data.length + 2;
    return length - data.length - 2;
  };
  const name = (text: string): number => place(Buffer.from(`${text}\0`));
  const header = Buffer.alloc(HEADER);
  for (const [index, [file, text]] of [...files].entries()) {
    header.writeUInt32BE(name(file), AT.fileNames + 4 * index);
    header.writeUInt32BE(place(Buffer.from(text)), AT.fileContents + 4 * index);
  }
  for (const [index, disk] of disks.entries()) {
    const at = AT.disks + 32 * (index + 1);
    header.writeUInt32BE(name(disk.name), at);
    header.writeBigUInt64BE(BigInt(disk.size), at + 8);
  }
  const whole = Buffer.alloc(HEADER + Math.ceil(length / 512) * 512);
  header.copy(whole);
  Buffer.concat(texts).copy(whole, HEADER);
  whole.write(MAGIC, 'latin1');
  whole.writeUInt32BE(1, AT.version);
  whole.set(uuid, AT.uuid);
  whole.writeBigUInt64BE(BigInt(Math.floor(atMs / 1000)), AT.time);
  whole.writeUInt32BE(HEADER, AT.texts);
  whole.writeUInt32BE(length, AT.textsLength);
  whole.writeUInt32BE(whole.length, AT.length);
  whole.set(checksumOf(whole, AT.checksum), AT.checksum);
  return whole;
}
