/** Counts what one host hears from another on one link. Pure. */
import type { Packet } from './packet.ts';
import { msOf, packetsBy, packetsOf, type ProbePlan } from '../core/probe/plan.ts';
import type { Heard } from '../core/probe/report.ts';

/** After this time without any packet, those that the plan has due count as lost. Milliseconds. */
const SILENCE_MS = 1_500;

export class Arrivals {
  readonly #course: ProbePlan;
  /** One bit for each number, because a network may deliver packets twice. */
  readonly #seen: Uint8Array;
  #packets = 0;
  /** The first number that the sender sent, and how many it has sent by its last packet. */
  #first = 0;
  #sent = 0;
  #lastAgeMs: number | null = null;
  #multicast = 0;
  #lastMulticast = 0;
  largest = 0;
  /** Null until somebody looks. */
  atEnginePort: number | null = null;

  constructor(course: ProbePlan) {
    this.#course = course;
    this.#seen = new Uint8Array(Math.ceil(packetsOf(course) / 8));
  }

  get isEmpty(): boolean {
    return this.#lastAgeMs === null;
  }

  /** `ageMs`: the time on the clock of the test. */
  take({ kind, number, first, sent }: Packet, ageMs: number): void {
    const counts = number !== null && number < packetsOf(this.#course);
    if (kind === 'multicast') {
      if (!counts) return;
      this.#multicast += 1;
      this.#lastMulticast = Math.max(this.#lastMulticast, number + 1);
      return;
    }
    this.#lastAgeMs = ageMs;
    this.#first = first;
    if (sent <= packetsOf(this.#course)) this.#sent = Math.max(this.#sent, sent);
    if (!counts) return;
    const byte = number >> 3;
    const bit = 1 << (number & 7);
    if (((this.#seen[byte] ?? 0) & bit) !== 0) return;
    this.#seen[byte] = (this.#seen[byte] ?? 0) | bit;
    this.#packets += 1;
  }

  #multicastBy(sent: number): Heard['multicast'] {
    const lastMs = this.#lastMulticast === 0 ? 0 : msOf(this.#course, this.#lastMulticast);
    return { packets: this.#multicast, lastMs, silentMs: Math.max(0, msOf(this.#course, sent) - lastMs) };
  }

  /** `sinceMs`: since when this host listens. Both times are on the clock of the test. */
  result(
    sinceMs: number,
    ageMs: number,
  ): Pick<Heard, 'packets' | 'expected' | 'largest' | 'listensFrom' | 'knownSent' | 'multicast' | 'atEnginePort'> {
    const by = (ms: number): number => packetsBy(this.#course, ms);
    const lastMs = this.#lastAgeMs ?? 0;
    const silent = ageMs - lastMs < SILENCE_MS && !this.isEmpty ? 0 : Math.max(0, by(ageMs) - by(lastMs));
    const sent = Math.min(packetsOf(this.#course), this.#sent + silent);
    const listensFrom = by(sinceMs - 1);
    return {
      packets: this.#packets,
      listensFrom,
      knownSent: this.#sent,
      expected: Math.max(this.#packets, sent - Math.max(this.#first, listensFrom)),
      largest: this.largest,
      multicast: this.#course.multicast ? this.#multicastBy(sent) : null,
      atEnginePort: this.atEnginePort,
    };
  }
}
