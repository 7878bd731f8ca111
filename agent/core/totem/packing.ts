/**
 * Packs payloads into message bodies: small ones together, large ones in fragments. A body is a sequence of chunks: flags
 * (1 byte: first, last), length (2 bytes), bytes. Zeros fill the rest.
 */
import { briefBytes } from './brief-bytes.ts';
import { joined } from './bytes.ts';
import { Fifo } from './fifo.ts';
import type { NodeId } from './ids.ts';

const FIRST = 1;
const LAST = 2;
const CHUNK_OVERHEAD = 3;

/** `safe`: delivered only when all members have it. */
export interface Multicast {
  readonly payload: Uint8Array;
  readonly safe: boolean;
}

interface Outgoing extends Multicast {
  /** Bytes already in a body. */
  sent: number;
}

/** Payloads waiting for the token, in order. */
export class Outbox {
  private readonly queue = new Fifo<Outgoing>();
  /** Payloads that are sent and not delivered here yet: a change of the ring may interrupt them. */
  private readonly underway = new Fifo<Outgoing>();
  private waiting = 0;

  get size(): number {
    return this.queue.length;
  }
  /** Bytes that wait. */
  get bytes(): number {
    return this.waiting;
  }

  /** About how many bodies of `room` bytes the waiting payloads fill. */
  bodies(room: number): number {
    return this.size === 0 ? 0 : Math.max(1, Math.ceil((this.waiting + this.size * CHUNK_OVERHEAD) / room));
  }

  push(payload: Uint8Array, safe: boolean): void {
    this.queue.push({ payload, safe, sent: 0 });
    this.waiting += payload.length;
  }

  /**
   * The next body of at most `room` bytes, after `ahead` free ones; null when nothing waits. A body with a part of a safe
   * payload is safe as a whole.
   */
  fill(room: number, ahead = 0): { readonly buffer: Uint8Array; readonly safe: boolean } | null {
    if (this.size === 0) return null;
    // No larger than necessary: the log keeps this buffer, and a small payload must not occupy a whole datagram.
    const buffer = briefBytes(ahead + Math.min(room, this.waiting + this.size * CHUNK_OVERHEAD));
    const body = buffer.subarray(ahead);
    let at = 0;
    let safe = false;
    for (let head = this.queue.peek(); head !== undefined; head = this.queue.peek()) {
      const free = body.length - at - CHUNK_OVERHEAD;
      const left = head.payload.length - head.sent;
      // Do not split off a tiny fragment: the payload goes whole into the next body.
      if (free < 0 || (left > free && (free < 1 || (at > 0 && free < 64)))) break;
      const size = Math.min(free, left);
      const last = size === left;
      body[at] = (head.sent === 0 ? FIRST : 0) | (last ? LAST : 0);
      body[at + 1] = size >> 8;
      body[at + 2] = size & 0xff;
      body.set(head.payload.subarray(head.sent, head.sent + size), at + CHUNK_OVERHEAD);
      at += CHUNK_OVERHEAD + size;
      head.sent += size;
      this.waiting -= size;
      safe ||= head.safe;
      if (!last) break;
      this.queue.shift();
      this.underway.push(head);
    }
    // While more payloads wait, all bodies have the same size, so that the kernel sends many in one call.
    return { buffer: this.size > 0 ? buffer : buffer.subarray(0, ahead + at), safe };
  }

  /** An own payload was delivered here. Delivery keeps the order of each sender, so it is the oldest. */
  ownDelivered(): void {
    this.underway.shift();
  }

  /** Removes and returns, in order, the payloads that the old ring did not deliver completely. */
  takeBack(): Multicast[] {
    const waiting = [...this.underway.take(), ...this.queue.take()];
    this.waiting = 0;
    return waiting.map(({ payload, safe }) => ({ payload, safe }));
  }
}

/** Joins the fragments of each sender's payloads. */
export class Inbox {
  private readonly partial = new Map<NodeId, Uint8Array[]>();

  /** The payloads that this body completes, in order. Ignores a malformed rest. */
  open(sender: NodeId, body: Uint8Array): Uint8Array[] {
    const whole: Uint8Array[] = [];
    for (let at = 0; at + CHUNK_OVERHEAD <= body.length;) {
      // Indexes are below body.length, by the loop's condition.
      const flags = body[at] ?? 0;
      const size = ((body[at + 1] ?? 0) << 8) | (body[at + 2] ?? 0);
      // Only zeros are left: a chunk has a flag or bytes.
      if (flags === 0 && size === 0) break;
      const bytes = body.subarray(at + CHUNK_OVERHEAD, at + CHUNK_OVERHEAD + size);
      at += CHUNK_OVERHEAD + size;
      if (bytes.length !== size) break;
      if (flags === (FIRST | LAST) && !this.partial.has(sender)) {
        whole.push(bytes);
        continue;
      }
      if ((flags & FIRST) !== 0) this.partial.set(sender, []);
      const pieces = this.partial.get(sender);
      if (pieces === undefined) continue;
      pieces.push(bytes);
      if ((flags & LAST) === 0) continue;
      this.partial.delete(sender);
      whole.push(pieces.length === 1 ? bytes : joined(pieces));
    }
    return whole;
  }

  /** On a new ring every sender sends its unfinished payloads again. */
  clear(): void {
    this.partial.clear();
  }
}
