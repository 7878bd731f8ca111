/**
 * Decides when the machines of the demo run in slow motion. Their pings and polls are most of what an idle demo costs, and nobody sees
 * the pace of a cluster in which nothing happens.
 */

/** The cluster counts as idle when it has had no news for this time. Milliseconds. */
export const QUIET_MS = 5_000;

export class DemoPace {
  readonly #slowDown: (isSlow: boolean) => void;
  #isSlow = false;
  #isSettled = false;
  #isQuiet = false;
  #openCalls = 0;
  #quiet: NodeJS.Timeout | undefined;

  constructor(slowDown: (isSlow: boolean) => void) {
    this.#slowDown = slowDown;
  }

  /** A cluster is settled when it is whole, and nothing in it waits for a timer, as a trial does. */
  noteSettled(isSettled: boolean): void {
    this.#isSettled = isSettled;
    this.#decide();
  }

  noteNews(): void {
    clearTimeout(this.#quiet);
    this.#isQuiet = false;
    this.#quiet = setTimeout(() => {
      this.#isQuiet = true;
      this.#decide();
    }, QUIET_MS).unref();
    this.#decide();
  }

  /** Keeps the full pace until the call has ended. */
  async during<T>(call: () => Promise<T>): Promise<T> {
    this.#openCalls += 1;
    this.#decide();
    try {
      return await call();
    } finally {
      this.#openCalls -= 1;
      this.#decide();
    }
  }

  #decide(): void {
    const isSlow = this.#isSettled && this.#isQuiet && this.#openCalls === 0;
    if (isSlow !== this.#isSlow) this.#slowDown(isSlow);
    this.#isSlow = isSlow;
  }
}
