/**
 * The longest round trip of recent probes to any peer. When all nodes are busy, every answer is late. A node that took that for broken
 * links would probe more often and look for detours, and so make all nodes busier.
 */

/** The figure halves in this time. Milliseconds. */
const HALF_LIFE = 4_000;

export class Lag {
  #ms = 0;
  #at = 0;

  note(roundTripMs: number, now: number): void {
    this.#ms = Math.max(roundTripMs, this.#ms * 0.5 ** ((now - this.#at) / HALF_LIFE));
    this.#at = now;
  }

  /** Milliseconds, as of the last answer. */
  get ms(): number {
    return this.#ms;
  }
}
