/** The packets of the ring and their encoding. Decoding never throws: it returns null for anything else. */
import { briefCopy } from './brief-bytes.ts';
import { ByteReader, ByteWriter, Malformed } from './bytes.ts';
import { nodeId, type NodeId, type RingId } from './ids.ts';

/** A message of the total order. `body` is packed payloads, or (recovery) a message of an old ring. */
export interface MessagePacket {
  readonly kind: 'message';
  readonly sender: NodeId;
  readonly ring: RingId;
  readonly seq: number;
  readonly encapsulated: boolean;
  /** Delivered only when every member is known to have it (Totem, section 3: safe delivery). */
  readonly safe: boolean;
  readonly body: Uint8Array;
}

/** The token: its holder may send. Fields as in the Totem paper, section 3. */
export interface TokenPacket {
  readonly kind: 'token';
  readonly sender: NodeId;
  readonly ring: RingId;
  /** Grows with every hop, so that a retransmitted token is recognised. */
  readonly hop: number;
  /** Highest message number on this ring. */
  readonly seq: number;
  /** All members have received the messages up to here. */
  readonly aru: number;
  /** The node that lowered aru; 0 when none is behind. */
  readonly aruSetter: number;
  /** Messages sent in the last rotation, resent ones included, for flow control. */
  readonly flow: number;
  /** Messages that wait at all nodes, as of their last visits: a node with more of them may send more. */
  readonly backlog: number;
  /** Recovery: members in a row that had nothing to resend and lacked nothing. */
  readonly quiet: number;
  /** Numbers of messages that a member lacks. */
  readonly missing: readonly number[];
}

export interface JoinPacket {
  readonly kind: 'join';
  readonly sender: NodeId;
  readonly leaving: boolean;
  /** Highest ring sequence that the sender knows. */
  readonly sequence: number;
  /** config_version of the sender's configuration. */
  readonly version: number;
  readonly proc: readonly NodeId[];
  readonly fail: readonly NodeId[];
}

export interface CommitEntry {
  readonly node: NodeId;
  /** The state of the node's last ring; null until the node has filled it in. */
  readonly old: OldRing | null;
}

export interface OldRing {
  readonly ring: RingId;
  /** The node has received everything up to here. */
  readonly aru: number;
  /** Highest message number that it knows. */
  readonly high: number;
  /** It knows that every member of that ring has the messages up to here. */
  readonly stable: number;
  /** Nodes that said goodbye since. */
  readonly left: readonly NodeId[];
}

export interface CommitPacket {
  readonly kind: 'commit';
  readonly sender: NodeId;
  readonly ring: RingId;
  readonly entries: readonly CommitEntry[];
}

/** Tells an absent node that this ring exists, so that the two merge. */
export interface MergePacket {
  readonly kind: 'merge';
  readonly sender: NodeId;
  readonly ring: RingId;
  /** config_version of the sender's configuration. */
  readonly version: number;
}

/** Asks the representative to pass on the token that it holds. */
interface WakePacket {
  readonly kind: 'wake';
  readonly sender: NodeId;
  readonly ring: RingId;
}

export type Packet = MessagePacket | TokenPacket | JoinPacket | CommitPacket | MergePacket | WakePacket;

const MAGIC = 0x524d;
export const PACKET_FORMAT = 2;
export const PACKET_KINDS = ['message', 'token', 'join', 'commit', 'merge', 'wake'] as const;
const HEADER_BYTES = 12;
/** Bytes of a message packet around its body. */
export const MESSAGE_OVERHEAD = HEADER_BYTES + 10 + 6 + 1;
/** Bytes of a token without missing numbers, and of each missing number. */
export const TOKEN_BYTES = HEADER_BYTES + 10 + 18 + 14;
export const MISSING_BYTES = 6;
const MAX_NODES = 1024;
const ENCAPSULATED = 1;
const SAFE = 2;

/** FNV-1a of the cluster's name, to tell apart clusters on the same network. */
export function clusterTag(name: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < name.length; index += 1) {
    hash = Math.imul(hash ^ name.charCodeAt(index), 0x01000193);
  }
  return hash >>> 0;
}

/** One buffer for all packets, each of which is copied out of it. */
const out = new ByteWriter(2048);

function writeRing(ring: RingId): void {
  out.u32(ring.representative);
  out.u48(ring.sequence);
}
function writeNodes(nodes: readonly NodeId[]): void {
  out.u16(nodes.length);
  for (const node of nodes) out.u32(node);
}

// Made once: a stack trace for each damaged packet costs more than reading it.
const MALFORMED = new Malformed('not a cluster packet');

function readNode(input: ByteReader): NodeId {
  const value = input.u32();
  if (value === 0) throw MALFORMED;
  return nodeId(value);
}
const readRing = (input: ByteReader): RingId => ({ representative: readNode(input), sequence: input.u48() });

function readNodes(input: ByteReader): NodeId[] {
  const count = input.items16(4);
  if (count > MAX_NODES) throw MALFORMED;
  return Array.from({ length: count }, () => readNode(input));
}

const messageFlags = (packet: Pick<MessagePacket, 'encapsulated' | 'safe'>): number =>
  (packet.encapsulated ? ENCAPSULATED : 0) | (packet.safe ? SAFE : 0);

/**
 * Writes the head of a message packet into the first MESSAGE_OVERHEAD bytes of a buffer that already holds the body, so that
 * the body is not copied.
 */
export function headMessage(buffer: Uint8Array, packet: Omit<MessagePacket, 'kind' | 'body'>, tag: number): void {
  const view = new DataView(buffer.buffer, buffer.byteOffset, MESSAGE_OVERHEAD);
  view.setUint16(0, MAGIC);
  view.setUint8(2, PACKET_FORMAT);
  view.setUint8(3, PACKET_KINDS.indexOf('message'));
  view.setUint32(4, tag);
  view.setUint32(8, packet.sender);
  view.setUint32(12, packet.ring.representative);
  view.setUint16(16, Math.floor(packet.ring.sequence / 0x1_0000_0000));
  view.setUint32(18, packet.ring.sequence % 0x1_0000_0000);
  view.setUint16(22, Math.floor(packet.seq / 0x1_0000_0000));
  view.setUint32(24, packet.seq % 0x1_0000_0000);
  view.setUint8(28, messageFlags(packet));
}

/** The packet's bytes. `tag` is clusterTag of the cluster's name. */
export function encode(packet: Packet, tag: number): Uint8Array {
  out.clear();
  out.u16(MAGIC);
  out.u8(PACKET_FORMAT);
  out.u8(PACKET_KINDS.indexOf(packet.kind));
  out.u32(tag);
  out.u32(packet.sender);
  switch (packet.kind) {
    case 'message':
      writeRing(packet.ring);
      out.u48(packet.seq);
      out.u8(messageFlags(packet));
      out.raw(packet.body);
      break;
    case 'token':
      writeRing(packet.ring);
      out.u48(packet.hop);
      out.u48(packet.seq);
      out.u48(packet.aru);
      out.u32(packet.aruSetter);
      out.u16(Math.min(packet.flow, 0xffff));
      out.u32(Math.min(packet.backlog, 0xffffffff));
      out.u16(packet.quiet);
      out.u16(packet.missing.length);
      for (const seq of packet.missing) out.u48(seq);
      break;
    case 'join':
      out.flag(packet.leaving);
      out.u48(packet.sequence);
      out.u48(packet.version);
      writeNodes(packet.proc);
      writeNodes(packet.fail);
      break;
    case 'commit':
      writeRing(packet.ring);
      out.u16(packet.entries.length);
      for (const entry of packet.entries) {
        out.u32(entry.node);
        out.flag(entry.old !== null);
        if (entry.old === null) continue;
        writeRing(entry.old.ring);
        out.u48(entry.old.aru);
        out.u48(entry.old.high);
        out.u48(entry.old.stable);
        writeNodes(entry.old.left);
      }
      break;
    case 'merge':
      writeRing(packet.ring);
      out.u48(packet.version);
      break;
    case 'wake':
      writeRing(packet.ring);
      break;
  }
  return briefCopy(out.done());
}

/** Whether a payload belongs to the ring, by its first byte. */
export const isRingPacket = (bytes: Uint8Array): boolean => bytes[0] === MAGIC >> 8;

/** Null for anything but a whole packet of this cluster. */
export function decode(data: Uint8Array, tag: number): Packet | null {
  try {
    return read(new ByteReader(data), tag);
  } catch (error) {
    if (error instanceof Malformed) return null;
    throw error;
  }
}

function read(input: ByteReader, tag: number): Packet | null {
  if (input.u16() !== MAGIC || input.u8() !== PACKET_FORMAT) return null;
  const kind = PACKET_KINDS[input.u8()];
  if (kind === undefined || input.u32() !== tag) return null;
  const sender = readNode(input);
  switch (kind) {
    case 'message': {
      const ring = readRing(input);
      const seq = input.u48();
      const flags = input.u8();
      if (flags > (ENCAPSULATED | SAFE)) throw MALFORMED;
      const body = input.rest();
      return { kind, sender, ring, seq, encapsulated: (flags & ENCAPSULATED) !== 0, safe: (flags & SAFE) !== 0, body };
    }
    case 'token': {
      const ring = readRing(input);
      const hop = input.u48();
      const seq = input.u48();
      const aru = input.u48();
      const aruSetter = input.u32();
      const flow = input.u16();
      const backlog = input.u32();
      const quiet = input.u16();
      const missing = Array.from({ length: input.items16(MISSING_BYTES) }, () => input.u48());
      input.end();
      return { kind, sender, ring, hop, seq, aru, aruSetter, flow, backlog, quiet, missing };
    }
    case 'join': {
      const leaving = input.flag();
      const sequence = input.u48();
      const version = input.u48();
      const proc = readNodes(input);
      const fail = readNodes(input);
      input.end();
      return { kind, sender, leaving, sequence, version, proc, fail };
    }
    case 'commit': {
      const ring = readRing(input);
      const count = input.u16();
      if (count > MAX_NODES) throw MALFORMED;
      const entries = Array.from({ length: count }, (): CommitEntry => {
        const node = readNode(input);
        if (!input.flag()) return { node, old: null };
        const ring = readRing(input);
        const aru = input.u48();
        const high = input.u48();
        const stable = input.u48();
        return { node, old: { ring, aru, high, stable, left: readNodes(input) } };
      });
      input.end();
      return { kind, sender, ring, entries };
    }
    case 'merge': {
      const ring = readRing(input);
      const version = input.u48();
      input.end();
      return { kind, sender, ring, version };
    }
    case 'wake': {
      const ring = readRing(input);
      input.end();
      return { kind, sender, ring };
    }
  }
}
