/**
 * Measures the round trips between this host and another, and the difference of their clocks. Each packet carries the time at
 * which it was sent. On a busy host a process may be stopped between reading the clock and sending. It notices that afterwards,
 * and such round trips are left out. Pure.
 */
import type { Packet } from './packet.ts';
import type { Latency } from '../core/probe/report.ts';

/** Sending takes some microseconds, or some tens on a busy host. A longer time was an interruption. */
const LATE_MS = 0.5;
/** Late packets that are remembered until the other host has answered them. */
const MAX_LATE = 1_000;

/** The fastest of this many round trips shows the distance. With fewer, a busy host may have delayed all of them. */
const ENOUGH = 20;

/** Classes of 3.5 % width, so that a test of any length takes the same memory. */
const CLASSES_EACH_DOUBLING = 20;

export class RoundTrips {
  readonly #classes = new Uint32Array(30 * CLASSES_EACH_DOUBLING);
  #count = 0;
  #max = 0;
  #last = NaN;
  #differences = 0;
  /** The last packet of the other host: when it was sent by its clock, and came by this one's. */
  #latest: { readonly sentAt: number; readonly cameAt: number } | null = null;
  #echoed = NaN;
  /** A round trip that counts unless the next packet says that the last one was late. */
  #open: number | null = null;
  /** The times that late packets of this host carry. */
  readonly #late = new Set<number>();
  #wasLate = false;
  #clock: { readonly offsetMs: number; readonly roundTripMs: number } | null = null;

  /** The times that the next packet to the other host carries. `now`: milliseconds since 1970. */
  fields(now: number): Pick<Packet, 'echo' | 'wasLate'> {
    const echo = this.#latest && { sentAt: this.#latest.sentAt, heldMs: now - this.#latest.cameAt };
    return { echo, wasLate: this.#wasLate };
  }

  /** A packet that carries the time `sentAt` has left at `leftAt`. */
  hasLeft(sentAt: number, leftAt: number): void {
    this.#wasLate = leftAt - sentAt > LATE_MS;
    if (!this.#wasLate) return;
    this.#late.add(sentAt);
    for (const old of this.#late) if (this.#late.size > MAX_LATE) this.#late.delete(old);
  }

  /** `counts`: false for packets that only help to find the offset of the clocks. */
  take({ echo, sentAt, wasLate }: Packet, cameAt: number, counts: boolean): void {
    if (this.#open !== null && !wasLate) this.#add(this.#open * 1000);
    this.#open = null;
    this.#latest = { sentAt, cameAt };
    let roundTripMs = Infinity;
    if (echo !== null && echo.sentAt !== this.#echoed) {
      this.#echoed = echo.sentAt;
      roundTripMs = Math.max(0, cameAt - echo.sentAt - echo.heldMs);
      if (counts && !this.#late.has(echo.sentAt)) this.#open = roundTripMs;
    }
    // The faster the round trip, the better the estimate (RFC 5905, section 10).
    if (this.#clock === null || roundTripMs < this.#clock.roundTripMs) {
      const way = roundTripMs === Infinity ? 0 : roundTripMs / 2;
      this.#clock = { offsetMs: sentAt + way - cameAt, roundTripMs };
    }
  }

  /** The other host's clock minus this one's; null when nothing has come. */
  get clockMs(): number | null {
    return this.#clock && Math.round(this.#clock.offsetMs * 10) / 10;
  }

  /** Null without an answer. */
  summary(): Latency | null {
    if (this.#count === 0) return null;
    return {
      ...(this.#count < ENOUGH ? {} : { least: this.#below(0.01) }),
      median: this.#below(0.5),
      p99: this.#below(0.99),
      max: Math.round(this.#max),
      jitter: Math.round(this.#differences / Math.max(1, this.#count - 1)),
    };
  }

  #add(us: number): void {
    const index = Math.min(this.#classes.length - 1, Math.round(Math.log2(Math.max(1, us)) * CLASSES_EACH_DOUBLING));
    this.#classes[index] = (this.#classes[index] ?? 0) + 1;
    this.#count += 1;
    this.#max = Math.max(this.#max, us);
    if (!Number.isNaN(this.#last)) this.#differences += Math.abs(us - this.#last);
    this.#last = us;
  }

  #below(share: number): number {
    let left = Math.ceil(this.#count * share);
    for (const [index, count] of this.#classes.entries()) {
      left -= count;
      if (left <= 0) return Math.min(Math.round(this.#max), Math.round(2 ** (index / CLASSES_EACH_DOUBLING)));
    }
    return Math.round(this.#max);
  }
}
