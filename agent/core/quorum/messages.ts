/**
 * The messages about votes, in the ring's total order, and their encoding. Numbers are big-endian.
 *
 *   report     1, ring, flags, expected u32, forced u32, base electorate (if flag 1), undecided: u8, electorates
 *   expected   2, votes u32, set by u32
 *   cancelWait 3, set by u32
 *   QDevice    4, ring, votes: u8
 *   ring: representative u32, sequence u64; nodes: u16, u32 each; electorate: ring, nodes, expected u32
 */
import type { Result } from '../result.ts';
import { ByteWriter, decoded, Malformed, type ByteReader } from '../totem/bytes.ts';
import { nodeId, type NodeId, type RingId } from '../totem/ids.ts';
import type { Electorate } from './electorate.ts';
import type { QuorumReport } from './quorum.ts';

export type QuorumMessage =
  | { readonly kind: 'report'; readonly report: QuorumReport }
  /** `pvecm expected N` on node `by`. */
  | { readonly kind: 'expected'; readonly votes: number; readonly by: NodeId }
  | { readonly kind: 'cancelWait'; readonly by: NodeId }
  /** The QDevice has told the sender whether it votes for this ring. */
  | { readonly kind: 'qdevice'; readonly ring: RingId; readonly votes: boolean };

/** The first byte of a report. */
export const REPORT = 1;
const EXPECTED = 2;
const CANCEL_WAIT = 3;
const QDEVICE = 4;

const HAS_BASE = 1;
const INCOMPLETE = 2;
const FORCED = 4;

/** More than a node ever sends (MAX_UNDECIDED in quorum.ts). */
const MAX_VIEWS = 64;

export function encodeQuorumMessage(message: QuorumMessage): Uint8Array {
  const out = new ByteWriter();
  const ring = (value: RingId): void => {
    out.u32(value.representative);
    out.u64(value.sequence);
  };
  const electorate = (value: Electorate): void => {
    ring(value.ring);
    out.u16(value.members.length);
    for (const node of value.members) out.u32(node);
    out.u32(value.expected);
  };
  switch (message.kind) {
    case 'expected':
      out.u8(EXPECTED);
      out.u32(message.votes);
      out.u32(message.by);
      break;
    case 'cancelWait':
      out.u8(CANCEL_WAIT);
      out.u32(message.by);
      break;
    case 'qdevice':
      out.u8(QDEVICE);
      ring(message.ring);
      out.u8(message.votes ? 1 : 0);
      break;
    case 'report': {
      const { report } = message;
      out.u8(REPORT);
      ring(report.ring);
      out.u8(
        (report.base ? HAS_BASE : 0) | (report.incomplete ? INCOMPLETE : 0) | (report.forced === null ? 0 : FORCED),
      );
      out.u32(report.expected);
      out.u32(report.forced ?? 0);
      if (report.base) electorate(report.base);
      out.u8(report.undecided.length);
      report.undecided.forEach(electorate);
    }
  }
  return out.done();
}

/** Fails with the reason for bytes that `encodeQuorumMessage` cannot produce. */
export const decodeQuorumMessage = (bytes: Uint8Array): Result<QuorumMessage, string> => decoded(bytes, readMessage);

function readMessage(input: ByteReader): QuorumMessage {
  const kind = input.u8();
  if (kind === REPORT) return { kind: 'report', report: readReport(input) };
  if (kind === EXPECTED) return { kind: 'expected', votes: input.u32(), by: readNode(input) };
  if (kind === CANCEL_WAIT) return { kind: 'cancelWait', by: readNode(input) };
  if (kind === QDEVICE) return { kind: 'qdevice', ring: readRing(input), votes: readFlag(input) };
  throw new Malformed(`unknown message kind ${kind}`);
}

function readNode(input: ByteReader): NodeId {
  const id = input.u32();
  if (id === 0) throw new Malformed('a node id is 0');
  return nodeId(id);
}
function readFlag(input: ByteReader): boolean {
  const value = input.u8();
  if (value > 1) throw new Malformed(`flag ${value}`);
  return value === 1;
}
const readRing = (input: ByteReader): RingId => ({ representative: readNode(input), sequence: input.u64() });

const readElectorate = (input: ByteReader): Electorate => ({
  ring: readRing(input),
  members: Array.from({ length: input.items16(4) }, () => readNode(input)),
  expected: input.u32(),
});

function readReport(input: ByteReader): QuorumReport {
  const ring = readRing(input);
  const flags = input.u8();
  if (flags > (HAS_BASE | INCOMPLETE | FORCED)) throw new Malformed(`flags ${flags}`);
  const expected = input.u32();
  const forced = input.u32();
  if ((flags & FORCED) === 0 && forced !== 0)
    throw new Malformed('internal error: the quorum message has forced votes, but its FORCED flag is not set');
  const base = (flags & HAS_BASE) === 0 ? null : readElectorate(input);
  const count = input.u8();
  if (count > MAX_VIEWS) throw new Malformed(`${count} undecided views`);
  const undecided = Array.from({ length: count }, () => readElectorate(input));
  const incomplete = (flags & INCOMPLETE) !== 0;
  return { ring, base, undecided, incomplete, forced: (flags & FORCED) === 0 ? null : forced, expected };
}
