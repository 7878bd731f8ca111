/** Reads an archive of a virtual machine (vma-format.ts), also one that Proxmox VE has written. */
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
  MEMORY,
  MAX_DISKS,
  MAX_FILES,
} from './vma-format.ts';

export interface StoredDisk {
  /** drive-scsi0 */
  readonly name: string;
  /** Bytes. */
  readonly size: number;
}

interface StoredData {
  readonly disk: StoredDisk;
  /** Offset from the beginning of the disk. Parts that the archive leaves out are zeros. */
  readonly at: number;
  readonly data: Buffer;
}

export interface OpenVma {
  readonly files: ReadonlyMap<string, string>;
  readonly disks: readonly StoredDisk[];
  /** The data of all disks. Rejects unless the archive is whole. */
  data(): AsyncIterable<StoredData>;
}

const DAMAGED = 'the archive is damaged';
/** The largest size of a header: the texts of 256 files and the names of all disks. */
const MAX_HEADER = HEADER + MAX_FILES * 2 * 65_538;

export async function openVma(source: AsyncIterable<Buffer>): Promise<OpenVma> {
  const input = new Input(source);
  const start = await input.take(HEADER);
  if (start === null || start.toString('latin1', 0, 4) !== MAGIC) throw new Error('it is not a VM backup archive');
  const version = start.readUInt32BE(AT.version);
  if (version !== 1) throw new Error(`the archive has format version ${version}, but only version 1 is supported`);
  const length = start.readUInt32BE(AT.length);
  const rest = length >= HEADER && length <= MAX_HEADER ? await input.take(length - HEADER) : null;
  if (rest === null) throw new Error(DAMAGED);
  const header = Buffer.concat([start, rest]);
  if (!checksumOf(header, AT.checksum).equals(header.subarray(AT.checksum, AT.checksum + 16))) throw new Error(DAMAGED);
  const uuid = header.subarray(AT.uuid, AT.uuid + 16);
  const textAt = (at: number): Buffer | null => {
    const from = header.readUInt32BE(AT.texts) + at;
    if (at === 0 || from + 2 > header.length) return null;
    return header.subarray(from + 2, from + 2 + header.readUInt16LE(from));
  };
  const nameAt = (at: number): string | null => textAt(at)?.toString('utf8').replace(/\0$/, '') ?? null;
  const files = new Map<string, string>();
  for (let index = 0; index < MAX_FILES; index++) {
    const name = nameAt(header.readUInt32BE(AT.fileNames + 4 * index));
    const text = textAt(header.readUInt32BE(AT.fileContents + 4 * index));
    if (name !== null && text !== null) files.set(name, text.toString('utf8'));
  }
  const disks = new Map<number, StoredDisk>();
  for (let id = 1; id <= MAX_DISKS; id++) {
    const at = AT.disks + 32 * id;
    const name = nameAt(header.readUInt32BE(at));
    const size = Number(header.readBigUInt64BE(at + 8));
    if (name !== null && size > 0) disks.set(id, { name, size });
  }
  return {
    files,
    disks: [...disks.values()].filter(({ name }) => name !== MEMORY),
    data: () => readExtents(input, uuid, disks),
  };
}

async function* readExtents(
  input: Input,
  uuid: Buffer,
  disks: ReadonlyMap<number, StoredDisk>,
): AsyncGenerator<StoredData> {
  const missing = new Map([...disks].map(([id, { size }]) => [id, Math.ceil(size / CLUSTER)]));
  for (let header = await input.take(EXTENT_HEADER); header !== null; header = await input.take(EXTENT_HEADER)) {
    const isSound =
      header.toString('latin1', 0, 4) === EXTENT_MAGIC &&
      header.subarray(EXTENT_AT.uuid, EXTENT_AT.uuid + 16).equals(uuid) &&
      checksumOf(header, EXTENT_AT.checksum).equals(header.subarray(EXTENT_AT.checksum, EXTENT_AT.checksum + 16));
    const blocks = isSound ? await input.take(header.readUInt16BE(EXTENT_AT.blocks) * BLOCK) : null;
    if (blocks === null) throw new Error(DAMAGED);
    let from = 0;
    for (let index = 0; index < CLUSTERS_IN_EXTENT; index++) {
      const at = EXTENT_AT.clusters + 8 * index;
      const id = header.readUInt8(at + 3);
      if (id === 0) continue;
      const disk = disks.get(id);
      if (disk === undefined) throw new Error(DAMAGED);
      missing.set(id, (missing.get(id) ?? 0) - 1);
      const mask = header.readUInt16BE(at);
      const start = header.readUInt32BE(at + 4) * CLUSTER;
      for (const { count, first } of runsIn(mask)) {
        const length = Math.min(count * BLOCK, disk.size - start - first * BLOCK);
        if (length <= 0 || from + count * BLOCK > blocks.length) throw new Error(DAMAGED);
        if (disk.name !== MEMORY) yield { disk, at: start + first * BLOCK, data: blocks.subarray(from, from + length) };
        from += count * BLOCK;
      }
    }
    if (from !== blocks.length) throw new Error(DAMAGED);
  }
  const short = [...missing].find(([id, count]) => count !== 0 && disks.get(id)?.name !== MEMORY);
  if (short !== undefined) throw new Error(`${DAMAGED}: ${disks.get(short[0])?.name ?? ''} is incomplete`);
}

/** Joins neighbouring blocks that have data into runs. */
function runsIn(mask: number): { readonly first: number; readonly count: number }[] {
  const runs: { first: number; count: number }[] = [];
  for (let index = 0; index < BLOCKS_IN_CLUSTER; index++) {
    if ((mask & (1 << index)) === 0) continue;
    const last = runs.at(-1);
    if (last !== undefined && last.first + last.count === index) last.count++;
    else runs.push({ first: index, count: 1 });
  }
  return runs;
}

/** Takes pieces of a wanted length from a stream. */
class Input {
  readonly #source: AsyncIterator<Buffer>;
  #parts: Buffer[] = [];
  #length = 0;

  constructor(source: AsyncIterable<Buffer>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** Null at the end. Rejects when there are fewer bytes. */
  async take(length: number): Promise<Buffer | null> {
    while (this.#length < length) {
      const next = await this.#source.next();
      if (next.done === true) {
        if (this.#length === 0) return null;
        throw new Error(`${DAMAGED}: it ends too early`);
      }
      this.#parts.push(next.value);
      this.#length += next.value.length;
    }
    const whole = this.#parts.length === 1 ? (this.#parts[0] ?? Buffer.alloc(0)) : Buffer.concat(this.#parts);
    this.#parts = [whole.subarray(length)];
    this.#length = whole.length - length;
    return whole.subarray(0, length);
  }
}
