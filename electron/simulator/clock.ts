/**
 * The clock and the timers of all simulated machines. Time moves only from one timer to the next, and never while a machine computes, so
 * no machine sees that this computer is busy or asleep. In the present the clock waits for this computer's. In a past it waits for
 * nothing, and quiet hours can be left out.
 */

/** A turn of the event loop takes this long, however busy this computer is. Milliseconds. */
const TURN_MS = 0.1;
/** The clock makes up for a delay of this length by running faster. It stands still for the rest of a longer one. Milliseconds. */
const CATCHES_UP_MS = 500;
/** The machines are idle when nobody has called them for this time. Most of their cost is then the waking, so they wake late and catch up. */
const IDLE_AFTER_MS = 2_000;
const IDLE_WAKES_MS = 400;
/**
 * In slow motion they wake at this interval, and so run for a quarter of the time. A slower pace would leave gaps in the graphs
 * (MAX_APART_MS of agent/core/health/link-history/recorder.ts).
 */
const SLOW_WAKES_MS = 4 * CATCHES_UP_MS;
/** Timers of this length are due after time was left out. Shorter ones, such as those of the ring, do not notice it. Milliseconds. */
const LONG_MS = 15_000;

const RealDate = Date;

/** Returns a class like Date that takes the present from `wallMs`. */
export const dateClassAt = (wallMs: () => number): DateConstructor =>
  new Proxy(RealDate, {
    construct: (date, args) => Reflect.construct(date, args.length === 0 ? [wallMs()] : args) as Date,
    get: (date, name) => (name === 'now' ? wallMs : (Reflect.get(date, name) as unknown)),
  });

export interface Timer {
  at: number;
  readonly ms: number;
  /** Null once the timer is cancelled. */
  work: (() => void) | null;
}

export class Clock {
  /** The time in which the machines stood still. Their uptime includes it, as Linux counts a suspend. Milliseconds. */
  skippedMs = 0;
  #nowMs = 0;
  /** This computer's `performance.now()` at which `now` would have been zero. */
  #zeroMs = performance.now();
  #past: { originMs: number } | null = null;
  /** The next one is the last. */
  readonly #timers: Timer[] = [];
  #hasWork = false;
  /** The next turn is planned. Otherwise the machines rest until the alarm, or until somebody from outside uses the clock. */
  #isAwake = false;
  #alarm: NodeJS.Timeout | undefined;
  /** The last time at which somebody from outside has woken the machines. */
  #calledMs = 0;
  #isSlow = false;

  /** Milliseconds by a clock that nobody sets. */
  readonly now = (): number => {
    this.#wake();
    return this.#nowMs;
  };

  /** The milliseconds since 1970 at which `now` was zero. The date of the present is this computer's, so this moves after a standstill. */
  get timeOrigin(): number {
    return this.#past?.originMs ?? Date.now() - this.now();
  }

  after(ms: number, work: () => void): Timer {
    // Node also makes a shorter timer wait for a millisecond.
    const timer: Timer = { at: this.now() + (ms >= 1 ? ms : 1), ms, work };
    this.#timers.splice(this.#timers.findLastIndex(({ at }) => at > timer.at) + 1, 0, timer);
    return timer;
  }

  cancel(timer: Timer): void {
    timer.work = null;
    const index = this.#timers.lastIndexOf(timer);
    if (index >= 0) this.#timers.splice(index, 1);
  }

  soon(work: () => void): NodeJS.Immediate {
    this.#wake();
    this.#hasWork = true;
    return setImmediate(work);
  }

  slowDown(isSlow: boolean): void {
    this.#isSlow = isSlow;
    if (!isSlow) this.#wake();
  }

  readonly sleep = (ms: number): Promise<void> => new Promise((resolve) => this.after(ms, resolve));

  /**
   * Sets the date of this thread back to `sinceMs`, plays the story as fast as the processor allows, and goes on in the present. The
   * story's `skipTo` moves the date forward, while the machines stand still.
   */
  async play(sinceMs: number, story: (skipTo: (wallMs: number) => void) => Promise<void>): Promise<void> {
    const past = { originMs: sinceMs - this.now() };
    const wallMs = (): number => Math.floor(past.originMs + this.#nowMs);
    const skipTo = (toMs: number): void => {
      const ms = Math.max(0, toMs - wallMs());
      past.originMs += ms;
      this.skippedMs += ms;
      for (const timer of this.#timers) if (timer.ms >= LONG_MS) timer.at = Math.max(this.#nowMs, timer.at - ms);
      this.#timers.sort((one, other) => other.at - one.at);
    };
    // memfs dates its files by the global, so that an argument for the agent would not be enough.
    globalThis.Date = dateClassAt(wallMs);
    this.#past = past;
    try {
      await story(skipTo);
    } finally {
      this.#wake();
      skipTo(RealDate.now());
      globalThis.Date = RealDate;
      this.#past = null;
      this.#zeroMs = performance.now() - this.#nowMs;
    }
  }

  #wake(isCalled = true): void {
    if (this.#isAwake) return;
    this.#isAwake = true;
    clearTimeout(this.#alarm);
    if (isCalled) this.#calledMs = this.#nowMs;
    if (this.#past === null) this.#advanceTo(this.#timers.at(-1)?.at ?? Infinity);
    this.#startDue();
    setImmediate(this.#turn);
  }

  readonly #turn = (): void => {
    const nextMs = this.#timers.at(-1)?.at;
    const restMs = (nextMs ?? Infinity) - this.#latestMs();
    if (!this.#hasWork && (nextMs === undefined || restMs > 0)) {
      this.#isAwake = false;
      const isIdle = this.#nowMs - this.#calledMs > IDLE_AFTER_MS;
      const leastMs = this.#isSlow ? SLOW_WAKES_MS : isIdle ? IDLE_WAKES_MS : 0;
      if (nextMs !== undefined) this.#alarm = setTimeout(() => this.#wake(false), Math.max(leastMs, Math.ceil(restMs)));
      return;
    }
    this.#advanceTo(this.#hasWork ? this.#nowMs + TURN_MS : (nextMs ?? 0));
    this.#hasWork = false;
    this.#startDue();
    setImmediate(this.#turn);
  };

  /** The clock is never ahead of this computer's. */
  #latestMs(): number {
    return this.#past === null ? performance.now() - this.#zeroMs : Infinity;
  }

  #advanceTo(toMs: number): void {
    const latestMs = this.#latestMs();
    this.#nowMs = Math.max(this.#nowMs, Math.min(toMs, latestMs));
    const lostMs = latestMs - this.#nowMs - CATCHES_UP_MS;
    if (this.#past !== null || lostMs <= 0) return;
    this.#zeroMs += lostMs;
    this.skippedMs += lostMs;
  }

  #startDue(): void {
    while ((this.#timers.at(-1)?.at ?? Infinity) <= this.#nowMs) {
      const timer = this.#timers.pop();
      this.soon(() => timer?.work?.());
    }
  }
}
