/** The session of one peer. At most one session is accepted, and nothing is stored about any other. */
import type { NodeId } from '../ids.ts';
import { KeyInUse, type SessionKey } from './cluster-key.ts';
import { NONCE_BYTES } from './envelope.ts';

/** Milliseconds in which a challenge must be answered: much longer than any round trip in a cluster. */
const NONCE_LIFE = 5000;
/** Forged proofs with the right nonce until a new nonce is drawn: somebody reads the network. */
const MAX_FORGED = 32;
/** Two cluster keys while the key is replaced, and two epochs of each while packets overtake each other. */
const MAX_KEYS = 4;

export class Peer {
  readonly node: NodeId;
  readonly challenges = new Budget();
  readonly answers = new Budget();
  private sessionHigh = 0;
  private sessionLow = 0;
  private window: ReplayWindow | null = null;
  private keys: KeyInUse[] = [];
  private nonce: Uint8Array | null = null;
  private nonceAt = 0;
  private forged = 0;

  constructor(node: NodeId) {
    this.node = node;
  }

  /** The replay window, if this is the accepted session; else null. */
  windowOf(sessionHigh: number, sessionLow: number): ReplayWindow | null {
    return sessionHigh === this.sessionHigh && sessionLow === this.sessionLow ? this.window : null;
  }

  /** A cached key of the accepted session. */
  key(id: number, epoch: number, voucher: number): SessionKey | null {
    for (const cached of this.keys)
      if (cached.epoch === epoch && cached.key.voucher === voucher && cached.id === id) return cached.key;
    return null;
  }

  /** Call this only after a packet of the accepted session was authentic with this key. */
  keep(id: number, epoch: number, key: SessionKey): void {
    this.keys.unshift(new KeyInUse(id, epoch, key));
    if (this.keys.length > MAX_KEYS) this.keys.pop();
  }

  /** Removes cached keys of cluster keys that are no longer used. */
  keepOnly(used: (id: number) => boolean): void {
    this.keys = this.keys.filter((cached) => used(cached.id));
  }

  /** The nonce that the peer must return in its proof. */
  nonceFor(random: (bytes: number) => Uint8Array, now: number): Uint8Array {
    if (this.nonce === null || now - this.nonceAt > NONCE_LIFE) {
      this.nonce = random(NONCE_BYTES);
      this.nonceAt = now;
      this.forged = 0;
    }
    return this.nonce;
  }

  /** Whether the bytes at `at` are the peer's nonce and the answer is in time. */
  asked(data: Uint8Array, at: number, now: number): boolean {
    const nonce = this.nonce;
    if (nonce === null || now - this.nonceAt > NONCE_LIFE) return false;
    for (let index = 0; index < NONCE_BYTES; index += 1) if (nonce[index] !== data[at + index]) return false;
    return true;
  }

  /** A proof with the right nonce was forged. */
  countForged(): void {
    this.forged += 1;
    if (this.forged >= MAX_FORGED) this.nonce = null;
  }

  /** Accepts this session from the packet with this counter on, and no other one. A nonce is valid once. */
  believe(sessionHigh: number, sessionLow: number, counter: number): void {
    this.nonce = null;
    const window = this.windowOf(sessionHigh, sessionLow);
    if (window !== null) {
      if (!window.seen(counter)) window.mark(counter);
      return;
    }
    this.sessionHigh = sessionHigh;
    this.sessionLow = sessionLow;
    this.window = new ReplayWindow(counter);
    this.keys = [];
  }
}

const SPAN_MS = 50;
const PLACES = 16;

/**
 * Limits how often expensive answers are given. Each span of time has a few places, and a question's place is a hash that
 * changes with every span. An attacker who repeats an old question can thus block a genuine one now and then, but not all
 * the time. Needs only two numbers of memory.
 */
class Budget {
  private span = -1;
  private taken = 0;

  /** True when the question may be answered now. `salt`: a random number of this process. `now` in milliseconds. */
  take(question: number, salt: number, now: number): boolean {
    const span = Math.floor(now / SPAN_MS);
    if (span !== this.span) {
      this.span = span;
      this.taken = 0;
    }
    const place = 1 << (mixed(question ^ Math.imul(span ^ salt, 0x9e3779b1)) % PLACES);
    if ((this.taken & place) !== 0) return false;
    this.taken |= place;
    return true;
  }
}

/** The finalizer of MurmurHash3 (public domain). */
function mixed(value: number): number {
  const one = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const two = Math.imul(one ^ (one >>> 13), 0xc2b2ae35);
  return (two ^ (two >>> 16)) >>> 0;
}

/** Packets can overtake each other by some thousand counters, on links of different delay (a burst is 2 x 64 packets). */
const BLOCKS = 256;
const BLOCK_BITS = 32;
export const WINDOW = (BLOCKS - 1) * BLOCK_BITS;

/** Remembers which counters of a session were seen, in a circular bitmap after RFC 6479. */
export class ReplayWindow {
  private readonly bits = new Uint32Array(BLOCKS);
  private highest: number;

  /** Only counters above `after` are new. */
  constructor(after: number) {
    this.highest = after;
    // Everything up to `after` counts as seen. Later blocks are cleared when they come into use.
    this.bits.fill(0xffffffff);
    const block = Math.floor(after / BLOCK_BITS) % BLOCKS;
    // In the block of `after`, the counters above it are new.
    const used = (after % BLOCK_BITS) + 1;
    this.bits[block] = used === BLOCK_BITS ? 0xffffffff : (2 ** used - 1) >>> 0;
  }

  /** True when the counter was seen, or is older than the window. */
  seen(counter: number): boolean {
    if (counter > this.highest) return false;
    if (this.highest - counter >= WINDOW) return true;
    const word = this.bits[Math.floor(counter / BLOCK_BITS) % BLOCKS] ?? 0;
    return (word & (1 << (counter % BLOCK_BITS))) !== 0;
  }

  /** Call this only for new counters of authentic packets. */
  mark(counter: number): void {
    const block = Math.floor(counter / BLOCK_BITS);
    if (counter > this.highest) {
      const current = Math.floor(this.highest / BLOCK_BITS);
      const fresh = Math.min(block - current, BLOCKS);
      for (let index = 1; index <= fresh; index += 1) this.bits[(current + index) % BLOCKS] = 0;
      this.highest = counter;
    }
    const at = block % BLOCKS;
    this.bits[at] = (this.bits[at] ?? 0) | (1 << (counter % BLOCK_BITS));
  }
}
