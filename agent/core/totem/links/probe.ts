/**
 * The probes of the links: an ask, padded to measure the path MTU, and its answer, which is always small so that it passes even
 * if the way back has a smaller MTU. Decoding never throws.
 */
import { briefBytes } from '../brief-bytes.ts';

/** `sentAt` is on the sender's clock in milliseconds. The answer returns it unchanged. */
interface Ask {
  /** `cast`: sent to a multicast group. */
  readonly kind: 'ask' | 'cast';
  readonly id: number;
  readonly sentAt: number;
  /** Bytes of the whole payload. */
  readonly bytes: number;
}

interface ProbeReply {
  readonly kind: 'answer' | 'cast-answer';
  readonly id: number;
  readonly sentAt: number;
  /** Bytes of the ask as it arrived. */
  readonly bytes: number;
}

export type Probe = Ask | ProbeReply;

/** The first byte of a probe. Bytes 1 to 15 are reserved for the links. */
const KINDS = ['ask', 'answer', 'cast', 'cast-answer'] as const;
const FIRST_KIND = 1;

/** Bytes of an ask without padding: kind (1), id (4), sentAt (8, IEEE 754). An answer has also: bytes (4). */
export const MIN_ASK_SIZE = 13;
const ANSWER_BYTES = 17;

/** Does this payload belong to the links? */
export const isProbe = (payload: Uint8Array): boolean => kindOf(payload) !== null;

const kindOf = (payload: Uint8Array): Probe['kind'] | null => KINDS[(payload[0] ?? 0) - FIRST_KIND] ?? null;

const isAsk = (kind: Probe['kind']): kind is Ask['kind'] => kind === 'ask' || kind === 'cast';

/** `bytes` below MIN_ASK_SIZE are raised to it. */
export function encodeProbe(probe: Probe): Uint8Array {
  const length = isAsk(probe.kind) ? Math.max(MIN_ASK_SIZE, probe.bytes) : ANSWER_BYTES;
  const payload = briefBytes(length);
  const view = new DataView(payload.buffer, payload.byteOffset, length);
  view.setUint8(0, KINDS.indexOf(probe.kind) + FIRST_KIND);
  view.setUint32(1, probe.id);
  view.setFloat64(5, probe.sentAt);
  if (!isAsk(probe.kind)) view.setUint32(13, probe.bytes);
  return payload;
}

/** Null for anything else. */
export function decodeProbe(payload: Uint8Array): Probe | null {
  const kind = kindOf(payload);
  if (kind === null || payload.length < MIN_ASK_SIZE) return null;
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength);
  const id = view.getUint32(1);
  const sentAt = view.getFloat64(5);
  if (!Number.isFinite(sentAt)) return null;
  if (isAsk(kind)) return { kind, id, sentAt, bytes: payload.length };
  return payload.length === ANSWER_BYTES ? { kind, id, sentAt, bytes: view.getUint32(13) } : null;
}
