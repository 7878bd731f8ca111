/**
 * Decides when the machines of the demo run in slow motion. Their pings and polls are most of what an idle demo costs, and nobody sees
 * the pace of a cluster in which nothing happens.
 */

/** Slow motion begins after this many milliseconds without an event, a changed file or a changed state of a node. */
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

  /** Only a settled cluster may run in slow motion: all its nodes and links work, and no change or trial is open. */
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

  /** Runs `call` with the demo's clock at full speed. An idle demo slows its clock to save processor time, which would delay the answer. */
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
