/** The messages between replicas, and their encoding. Decoding never throws: it returns null for malformed bytes. */
import { briefCopy } from '../totem/brief-bytes.ts';
import {
  bytes,
  ByteWriter,
  copiedBytes,
  count,
  decoded,
  flag,
  integer,
  joined,
  oneOf,
  record,
  sameBytes,
  text,
  u32,
  type ByteReader,
} from '../totem/bytes.ts';
import { versionCodec } from '../tree/codec.ts';
import type { Version } from '../tree/types.ts';
import { provenanceCodec, type Provenance } from './provenance.ts';

/** Most bytes of an operation in one message; the engine's limit is 1 MiB. */
export const PART_BYTES = 512 * 1024;

/** Most bytes of one piece of a state transfer. */
export const PIECE_BYTES = 16 * 1024;

/** One piece of a long byte string (state-transfer.ts). */
export interface Piece {
  /** Counts from 0. */
  readonly sequence: number;
  readonly last: boolean;
  readonly bytes: Uint8Array;
}

/** The view and the round of agreement within it (agreement.ts) that a message belongs to. */
export interface RoundId {
  /** Identifies the view. 32 hexadecimal digits. */
  readonly tag: string;
  readonly round: number;
}

/** Every member's first message in a view. */
export interface HelloMessage {
  readonly kind: 'hello';
  /** With `count`, a pair that one node never repeats. */
  readonly session: number;
  readonly count: number;
  /** The sender understands the protocol generations from `oldest` to `newest`. */
  readonly oldest: number;
  readonly newest: number;
}
/** A summary of the sender's state. */
export interface StateMessage extends RoundId {
  readonly kind: 'state';
  readonly version: Version;
  readonly branch: string;
  /** Up to this index another member had the same history (replica.ts). */
  readonly confirmed: number;
  readonly promised: number;
  readonly digest: Uint8Array;
  /** The sender may have lost writes that it acknowledged (ReplicaImage). */
  readonly mayHaveLostWrites: boolean;
}
/** Comes just before the sender's `state`. Older agents ignore it and do not send it, so it needs no generation. */
export interface ProvenanceMessage extends RoundId {
  readonly kind: 'provenance';
  readonly provenance: Provenance;
  /** The sender's engine reports that the administrator has lowered the expected votes. */
  readonly byHand: boolean;
}
/** The sender has stored its promise to continue in `epoch`. */
export interface PromiseMessage extends RoundId {
  readonly kind: 'promise';
  readonly epoch: number;
}
/** A piece of the entries that the leader has and members that are behind lack. */
export interface DifferenceMessage extends RoundId, Piece {
  readonly kind: 'difference';
}
/** A piece of the list of entries that a member has which is behind. */
export interface InventoryMessage extends RoundId, Piece {
  readonly kind: 'inventory';
}
/** An operation, or one part of a long one. */
export interface OperationMessage extends RoundId {
  readonly kind: 'operation';
  readonly session: number;
  readonly counter: number;
  /** See SessionRow. */
  readonly floor: number;
  readonly mtimeS: number;
  readonly part: number;
  readonly parts: number;
  readonly bytes: Uint8Array;
}
/** The sender has everything up to `index` of `epoch` on stable storage. Sent to all members, or to one that waits for it. */
export interface AckMessage extends RoundId {
  readonly kind: 'ack';
  readonly epoch: number;
  readonly index: number;
  /** Identifies the sender's history up to `index` (HistoryMarks). */
  readonly mark: number;
}
/** The sender has answered its operations below the counter `floor`, and needs no more acks of them. Older agents ignore this. */
interface AnsweredMessage extends RoundId {
  readonly kind: 'answered';
  readonly floor: number;
}
/** The sender has lost quorum, or its summary has changed: the round ends. */
interface UnreadyMessage extends RoundId {
  readonly kind: 'unready';
}

/** Asks all members for a digest of their state at this position of the total order. */
interface CompareMessage extends RoundId {
  readonly kind: 'compare';
}
/** The sender's state at `version`. */
export interface DigestMessage extends RoundId {
  readonly kind: 'digest';
  readonly version: Version;
  readonly digest: Uint8Array;
}

export type ReplicaMessage =
  | HelloMessage
  | StateMessage
  | ProvenanceMessage
  | PromiseMessage
  | DifferenceMessage
  | InventoryMessage
  | OperationMessage
  | AckMessage
  | AnsweredMessage
  | UnreadyMessage
  | CompareMessage
  | DigestMessage;

const FORMAT = 1;
/**
 * The protocol generation: the messages and the operations in them. A change of what an operation does, or a new
 * operation, needs a new number: members that interpret the same bytes differently would diverge unnoticed. Generation
 * 2 brought `sync` and transfers of differences instead of whole states; 3 history marks in acks, and senders that need
 * not acknowledge their own operations; 4 compressed transfers; 5 `conditional`; 6 `createAs`; 7 acks to one member. The format of a
 * hello never changes.
 */
export const GENERATION = { oldest: 6, newest: 7 } as const;
/** The first generation that takes acks outside of the total order. */
export const DIRECT_ACKS = 7;
const TAG_BYTES = 16;

/** The tag that was converted last. Every message has the tag of the present view, so that it is mostly the same. */
let last: { readonly tag: string; readonly bytes: Uint8Array } = { tag: '', bytes: new Uint8Array() };

const roundId = {
  tag: {
    write: (out: ByteWriter, tag: string) => {
      if (tag !== last.tag) last = { tag, bytes: Uint8Array.fromHex(tag) };
      out.raw(last.bytes);
    },
    read: (input: ByteReader) => {
      const bytes = input.raw(TAG_BYTES);
      if (!sameBytes(bytes, last.bytes)) last = { tag: bytes.toHex(), bytes: bytes.slice() };
      return last.tag;
    },
  },
  round: u32,
};
const version = versionCodec;
const digest = copiedBytes(64);
const piece = { ...roundId, sequence: u32, last: flag, bytes: bytes(PIECE_BYTES) };

/** An unknown kind is ignored, so new ones may be added at the end. */
const anyMessage = oneOf<ReplicaMessage>({
  hello: record({ session: count, count, oldest: u32, newest: u32 }),
  state: record({
    ...roundId,
    version,
    branch: text(64),
    confirmed: count,
    promised: count,
    digest,
    mayHaveLostWrites: flag,
  }),
  promise: record({ ...roundId, epoch: count }),
  difference: record(piece),
  operation: record({
    ...roundId,
    session: count,
    counter: count,
    floor: count,
    mtimeS: integer,
    part: u32,
    parts: u32,
    bytes: bytes(PART_BYTES),
  }),
  ack: record({ ...roundId, epoch: count, index: count, mark: count }),
  unready: record(roundId),
  compare: record(roundId),
  digest: record({ ...roundId, version, digest }),
  inventory: record(piece),
  answered: record({ ...roundId, floor: count }),
  provenance: record({ ...roundId, provenance: provenanceCodec, byHand: flag }),
});

/** Messages are encoded here and then copied: that is faster than a new writer for each. */
const out = new ByteWriter(1024);

export function encodeMessage(message: ReplicaMessage): Uint8Array {
  out.clear();
  out.u8(FORMAT);
  anyMessage.write(out, message);
  return briefCopy(out.done());
}

/** The decoded message, or null. The bytes of parts and pieces are views into `payload`. */
export function decodeMessage(payload: Uint8Array): ReplicaMessage | null {
  const message = decoded(payload, (input) => (input.u8() === FORMAT ? anyMessage.read(input) : null));
  if (!message.ok || message.value === null) return null;
  return message.value.kind === 'operation' && message.value.part >= message.value.parts ? null : message.value;
}

type Part = Pick<OperationMessage, 'part' | 'parts' | 'bytes'>;

/** Splits an encoded operation for its messages; one empty part if there are no bytes. */
export function splitIntoParts(operation: Uint8Array): Part[] {
  if (operation.length <= PART_BYTES) return [{ part: 0, parts: 1, bytes: operation }];
  const parts = Math.ceil(operation.length / PART_BYTES);
  const partAt = (part: number): Part => ({
    part,
    parts,
    bytes: operation.subarray(part * PART_BYTES, (part + 1) * PART_BYTES),
  });
  return Array.from({ length: parts }, (_, part) => partAt(part));
}

/** Joins the parts of an operation. Parts arrive in order; those of an operation whose first part was missed are ignored. */
export class PartAssembler {
  private received: Uint8Array[] = [];

  /** The whole operation when its last part arrives, otherwise null. */
  add({ part, parts, bytes }: Part): Uint8Array | null {
    if (part === 0) this.received = [];
    if (part !== this.received.length) return null;
    if (parts === 1) return bytes;
    this.received.push(bytes.slice());
    if (this.received.length < parts) return null;
    const whole = joined(this.received);
    this.received = [];
    return whole;
  }
}
