/**
 * How members that are behind get the leader's state. Each sends an inventory: inode and hash of every entry that it has.
 * The leader then multicasts one difference for all of them: the entries that any of them lacks, and the inodes that it
 * does not have itself. Both are sent in small pieces, between the operations of the view, which does not wait. The
 * difference leads to the state from which the epoch began; the receiver itself buffers the operations delivered since.
 */
import { err, ok, type Result } from '../result.ts';
import type { NodeId } from '../totem/ids.ts';
import { type ByteReader, ByteWriter, decoded, joined, sameBytes } from '../totem/bytes.ts';
import { hashOf, treeNodeCodec, type Hash } from '../tree/codec.ts';
import type { Tree } from '../tree/tree.ts';
import type { TreeNode } from '../tree/types.ts';
import { DifferenceReader } from './difference-reader.ts';
import {
  PIECE_BYTES,
  type DifferenceMessage,
  type InventoryMessage,
  type OperationMessage,
  type Piece,
} from './messages.ts';
import { type ReplicatedState, stateHeader, type StateHeader } from './replicated-state.ts';
import type { Compression, ReplicaConfig } from './types.ts';

type TransferConfig = Pick<ReplicaConfig, 'hash' | 'pieceBytes' | 'compression'>;

// --- a long byte string in pieces ---

/**
 * Pieces in flight at once. With only one, every piece would wait for a whole rotation of the token. Four take 10 ms of a
 * 100 Mbit/s link that carries them to two members, and an operation or an ack may wait behind four.
 */
const MAX_IN_FLIGHT = 4;

/** Regroups chunks into pieces of at most `most` bytes and `mostChunks` chunks. Takes chunks only as they are needed. */
function* inPieces(chunks: Iterable<Uint8Array>, most: number, mostChunks = Infinity): Generator<Uint8Array> {
  let gathered: Uint8Array[] = [];
  let size = 0;
  for (const chunk of chunks)
    for (let from = 0; from < chunk.length;) {
      const taken = chunk.subarray(from, from + most - size);
      gathered.push(taken);
      size += taken.length;
      from += taken.length;
      if (size < most && gathered.length < mostChunks) continue;
      yield joined(gathered);
      [gathered, size] = [[], 0];
    }
  if (size > 0) yield joined(gathered);
}

/** Sends the next piece when an earlier one is delivered, so that operations never wait behind more than a few. */
export class PieceSender {
  private readonly pieces: Iterator<Uint8Array, undefined>;
  private following: Uint8Array | undefined;
  private sequence = 0;
  private inFlight = 0;
  private ended = false;

  /** For `most` and `mostChunks` see `inPieces`. */
  constructor(chunks: Iterable<Uint8Array>, most = PIECE_BYTES, mostChunks = Infinity) {
    this.pieces = inPieces(chunks, Math.min(most, PIECE_BYTES), mostChunks);
    this.following = this.pieces.next().value;
  }

  /** The pieces to send now. */
  due(): Piece[] {
    const due: Piece[] = [];
    while (!this.ended && this.inFlight < MAX_IN_FLIGHT) {
      const bytes = this.following ?? new Uint8Array();
      this.following = this.pieces.next().value;
      this.ended = this.following === undefined;
      due.push({ sequence: this.sequence, last: this.ended, bytes });
      this.sequence += 1;
      this.inFlight += 1;
    }
    return due;
  }

  /** One of the pieces was delivered. Returns the pieces to send now. */
  delivered(): Piece[] {
    this.inFlight -= 1;
    return this.due();
  }
}

export class PieceReceiver {
  private pieces: Uint8Array[] = [];

  /** The whole byte string when its last piece arrives, otherwise null. Ignores a piece that is out of order. */
  add({ sequence, last, bytes }: Piece): Uint8Array | null {
    if (sequence !== this.pieces.length) return null;
    this.pieces.push(bytes.slice());
    if (!last) return null;
    const whole = joined(this.pieces);
    this.pieces = [];
    return whole;
  }
}

// --- compression ---

/** Bytes compressed at once: 1 ms of the leader's processor, between operations. */
export const BLOCK_BYTES = 64 * 1024;
/** Without this limit, highly compressible data would keep the leader busy for tens of milliseconds per piece of 16 KiB. */
export const MAX_BLOCKS_PER_PIECE = 4;
const LENGTH_BYTES = 4;

/**
 * Compresses block by block, so that neither side ever works on the whole state at once. Takes chunks only as they are
 * needed. Uncompressed, the transfer was half of the time of a join (measured: three nodes, 5000 files).
 */
export function* compressed(chunks: Iterable<Uint8Array>, { compress }: Compression): Generator<Uint8Array> {
  for (const block of inPieces(chunks, BLOCK_BYTES)) {
    const small = compress(block);
    const out = new Uint8Array(LENGTH_BYTES + small.length);
    new DataView(out.buffer).setUint32(0, small.length);
    out.set(small, LENGTH_BYTES);
    yield out;
  }
}

/** A compressed block is hardly longer than its contents. */
const MAX_COMPRESSED = BLOCK_BYTES + 1024;

/**
 * Decompresses each block as soon as it is there. With a full tree the last piece would otherwise cause so much work that this
 * node leaves the ring.
 */
export class Decompressor {
  private readonly compression: Compression | undefined;
  /** The beginning of a block. */
  private rest = new Uint8Array();
  private isDamaged = false;

  /** Without `compression` the bytes are taken as they are. */
  constructor(compression: Compression | undefined) {
    this.compression = compression;
  }

  /** Returns the blocks that are complete now. */
  add(bytes: Uint8Array): Uint8Array[] {
    if (this.compression === undefined) return [bytes];
    const blocks: Uint8Array[] = [];
    const all = joined([this.rest, bytes]);
    const view = new DataView(all.buffer);
    let at = 0;
    while (!this.isDamaged && at + LENGTH_BYTES <= all.length) {
      const from = at + LENGTH_BYTES;
      const to = from + view.getUint32(at);
      this.isDamaged = to - from > MAX_COMPRESSED;
      if (this.isDamaged || to > all.length) break;
      const block = this.compression.decompress(all.subarray(from, to), BLOCK_BYTES);
      if (block === null) this.isDamaged = true;
      else blocks.push(block);
      at = to;
    }
    this.rest = this.isDamaged ? new Uint8Array() : all.slice(at);
    return blocks;
  }

  /** False while a block is incomplete, and after damaged bytes. */
  get isWhole(): boolean {
    return !this.isDamaged && this.rest.length === 0;
  }
}

// --- inventory and difference ---

/** Bytes of an entry's hash in an inventory. The digest of the whole state reveals a collision. */
const SHORT_HASH = 8;
const INVENTORY_ENTRY = 8 + SHORT_HASH;
/** Entries of an inventory that are encoded at once. */
const ENTRIES_PER_CHUNK = 1024;

const shortHashAt = (bytes: Uint8Array): bigint => new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0);

function* inventoryOf(nodes: readonly TreeNode[], hash: Hash): Generator<Uint8Array> {
  for (let from = 0; from < nodes.length; from += ENTRIES_PER_CHUNK) {
    const out = new ByteWriter(ENTRIES_PER_CHUNK * INVENTORY_ENTRY);
    for (const node of nodes.slice(from, from + ENTRIES_PER_CHUNK)) {
      out.integer(node.inode);
      out.raw(hashOf(node, hash).subarray(0, SHORT_HASH));
    }
    yield out.done();
  }
}

/** Inode and short hash of each entry. A malformed inventory counts as empty: its sender gets every entry. */
function readInventory(bytes: Uint8Array): Map<number, bigint> {
  const read = (input: ByteReader): Map<number, bigint> => {
    const entries = new Map<number, bigint>();
    for (let count = bytes.length / INVENTORY_ENTRY; count > 0; count -= 1)
      entries.set(input.count(), shortHashAt(input.raw(SHORT_HASH)));
    return entries;
  };
  const entries = decoded(bytes, read);
  return entries.ok ? entries.value : new Map<number, bigint>();
}

/** The whole state at one position of the history. Its entries are immutable. */
interface Snapshot {
  readonly nodes: readonly TreeNode[];
  readonly header: StateHeader;
}

function* differenceOf(
  { nodes, header }: Snapshot,
  inventories: readonly ReadonlyMap<number, bigint>[],
  hash: Hash,
): Generator<Uint8Array> {
  const isMissing = (node: TreeNode): boolean =>
    inventories.some((inventory) => inventory.get(node.inode) !== shortHashAt(hashOf(node, hash)));
  const missing = nodes.filter(isMissing);
  const present = new Set(nodes.map((node) => node.inode));
  const removed = new Set<number>();
  for (const inventory of inventories)
    for (const inode of inventory.keys()) if (!present.has(inode)) removed.add(inode);
  const head = new ByteWriter();
  stateHeader.write(head, header);
  head.u32(removed.size);
  for (const inode of removed) head.integer(inode);
  head.u32(missing.length);
  yield head.done();
  for (const node of missing) {
    const out = new ByteWriter(node.data.length + 128);
    treeNodeCodec.write(out, node);
    yield out.done();
  }
}

// --- the two sides ---

/** The leader's side, for all members that are behind. */
export class StateSender {
  private readonly snapshot: Snapshot;
  private readonly config: TransferConfig;
  private readonly incoming: Map<NodeId, PieceReceiver>;
  private readonly inventories: ReadonlyMap<number, bigint>[] = [];
  private difference: PieceSender | null = null;

  constructor(state: ReplicatedState, behind: ReadonlySet<NodeId>, config: TransferConfig) {
    this.snapshot = { nodes: [...state.tree.all()], header: state.header() };
    this.config = config;
    this.incoming = new Map([...behind].map((node) => [node, new PieceReceiver()]));
  }

  /** Takes a piece of an inventory. Returns the first pieces of the difference when the last inventory is complete. */
  inventory(sender: NodeId, message: InventoryMessage): Piece[] {
    const whole = this.incoming.get(sender)?.add(message) ?? null;
    if (whole === null || this.difference !== null) return [];
    this.incoming.delete(sender);
    this.inventories.push(readInventory(whole));
    if (this.incoming.size > 0) return [];
    const { hash, pieceBytes, compression } = this.config;
    const difference = differenceOf(this.snapshot, this.inventories, hash);
    this.difference =
      compression === undefined
        ? new PieceSender(difference, pieceBytes)
        : new PieceSender(compressed(difference, compression), pieceBytes, MAX_BLOCKS_PER_PIECE);
    return this.difference.due();
  }

  /** A piece of the difference was delivered. Returns the pieces to send now. */
  delivered(): Piece[] {
    return this.difference?.delivered() ?? [];
  }
}

/** Most bytes of operations that are buffered during a transfer. */
const MAX_BUFFERED = 256 * 1024 * 1024;

export interface BufferedOperation {
  readonly sender: NodeId;
  readonly message: OperationMessage;
}

/** The side of a member that is behind. */
export class StateReceiver {
  /** The leader's state from which the epoch began; null until it is complete and checked. */
  state: ReplicatedState | null = null;
  /** Operations delivered since the epoch began. */
  readonly buffered: BufferedOperation[] = [];
  private readonly digest: Uint8Array;
  private readonly config: TransferConfig;
  private readonly inventory: PieceSender;
  /** Pieces of the difference. */
  private received = 0;
  private readonly incoming: Decompressor;
  private readonly reader: DifferenceReader;
  private bufferedBytes = 0;

  /** `before`: what this node has; `digest`: the digest of the leader's state. */
  constructor(before: Tree, digest: Uint8Array, config: TransferConfig) {
    this.digest = digest;
    this.config = config;
    this.incoming = new Decompressor(config.compression);
    this.reader = new DifferenceReader(before, config.hash);
    this.inventory = new PieceSender(inventoryOf([...before.all()], config.hash), config.pieceBytes);
  }

  /** The first pieces of the inventory. */
  begin(): Piece[] {
    return this.inventory.due();
  }
  /** A piece of the inventory was delivered. Returns the pieces to send now. */
  inventoryDelivered(): Piece[] {
    return this.inventory.delivered();
  }

  /** False if there is no room for more operations. */
  buffer(sender: NodeId, message: OperationMessage): boolean {
    this.bufferedBytes += message.bytes.length + 256;
    this.buffered.push({ sender, message: { ...message, bytes: message.bytes.slice() } });
    return this.bufferedBytes <= MAX_BUFFERED;
  }

  /** Null while pieces are missing. Then `state` is set, or the result says what is wrong with the received bytes. */
  difference(message: DifferenceMessage): Result<null, string> | null {
    if (message.sequence !== this.received) return null;
    this.received += 1;
    for (const block of this.incoming.add(message.bytes)) this.reader.add(block);
    if (!message.last) return null;
    if (!this.incoming.isWhole) return err('it cannot be decompressed');
    const state = this.reader.done();
    if (!state.ok) return state;
    if (!sameBytes(state.value.digest(this.config.hash), this.digest)) return err('its digest is wrong');
    this.state = state.value;
    return ok(null);
  }
}
