/**
 * The packets by which nodes help each other to reach a third one (detours.ts), and their encoding. Decoding never throws.
 *
 *   carried    5, hops u8, origin u32, targets: u8, u32 each; the payload
 *   distances  6, asks u8, payload u16, count u16; for each node: u32, hops u8, through u32
 *
 * Releases without detours ignore both kinds.
 */
import { ByteReader, ByteWriter, Malformed } from '../bytes.ts';
import { nodeId, type NodeId } from '../ids.ts';

/** A payload that its receiver passes on, or that has arrived. */
export interface Carried {
  readonly kind: 'carried';
  /** How many nodes may still pass it on. */
  readonly hops: number;
  readonly origin: NodeId;
  readonly targets: readonly NodeId[];
  readonly payload: Uint8Array;
}

/** The distance from the sender of this list to another node. */
export interface Distance {
  readonly node: NodeId;
  /** Links on the way: 1 when they reach each other directly. */
  readonly hops: number;
  /** The neighbour of the sender that carries its packets there; null when none has to. */
  readonly through: NodeId | null;
}

export interface Distances {
  readonly kind: 'distances';
  /** The sender cannot reach some node. It asks the receiver to send its own distances, to find a path through it. */
  readonly asks: boolean;
  /** Bytes of the largest payload that passes on every path of the sender; 0 while that is unknown. */
  readonly payload: number;
  readonly list: readonly Distance[];
}

const CARRIED = 5;
const DISTANCES = 6;
const HEAD_BYTES = 7;
const TARGET_BYTES = 4;
/** Bytes that are added to a payload for one node. */
export const CARRIED_OVERHEAD = HEAD_BYTES + TARGET_BYTES;
const MAX_TARGETS = 255;

/** How many nodes can share one packet with this payload, at least one. */
export const targetsThatFit = (payload: number, room: number): number =>
  Math.max(1, Math.min(MAX_TARGETS, Math.floor((room - HEAD_BYTES - payload) / TARGET_BYTES)));

export function encodeCarried({ hops, origin, targets, payload }: Omit<Carried, 'kind'>): Uint8Array {
  const out = new ByteWriter(HEAD_BYTES + targets.length * TARGET_BYTES + payload.length);
  out.u8(CARRIED);
  out.u8(hops);
  out.u32(origin);
  out.u8(targets.length);
  for (const node of targets) out.u32(node);
  out.raw(payload);
  return out.done();
}

export function encodeDistances({ asks, payload, list }: Omit<Distances, 'kind'>): Uint8Array {
  const out = new ByteWriter();
  out.u8(DISTANCES);
  out.flag(asks);
  out.u16(Math.min(payload, 0xffff));
  out.u16(list.length);
  for (const { node, hops, through } of list) {
    out.u32(node);
    out.u8(hops);
    out.u32(through ?? 0);
  }
  return out.done();
}

/** Returns null when the bytes are neither a carried packet nor distances. */
export function decodeHelp(bytes: Uint8Array): Carried | Distances | null {
  try {
    return read(new ByteReader(bytes));
  } catch (error) {
    if (error instanceof Malformed || error instanceof RangeError) return null;
    throw error;
  }
}

function read(input: ByteReader): Carried | Distances | null {
  const kind = input.u8();
  if (kind === CARRIED) {
    const hops = input.u8();
    const origin = nodeId(input.u32());
    const targets = Array.from({ length: input.u8() }, () => nodeId(input.u32()));
    return { kind: 'carried', hops, origin, targets, payload: input.rest() };
  }
  if (kind !== DISTANCES) return null;
  const asks = input.flag();
  const payload = input.u16();
  const list = Array.from({ length: input.items16(9) }, (): Distance => {
    const node = nodeId(input.u32());
    const hops = input.u8();
    const through = input.u32();
    return { node, hops, through: through === 0 ? null : nodeId(through) };
  });
  input.end();
  return { kind: 'distances', asks, payload, list };
}
