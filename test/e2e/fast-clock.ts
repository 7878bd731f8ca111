/**
 * Speeds up time for the app and the demo, because tests on the demo mostly wait for timeouts of the simulated nodes.
 * Do not use it with a browser or a real node, because they keep the real time.
 */
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import threads, { type WorkerOptions } from 'node:worker_threads';

const FACTOR = 3;

let factor = 1;

/** Converts real milliseconds to milliseconds of the fast clock. Use it for a test's timeout, which must not expire sooner. */
export const inRealTime = (ms: number): number => ms * factor;

/** The source code of this function is also run in the demo's thread, so it cannot use imports such as `dateClassAt`. */
function scaleGlobals(by: number, sinceMs: number): void {
  const { Date: RealDate, setInterval: realInterval, setTimeout: realTimeout } = globalThis;
  const realUptime = performance.now.bind(performance);
  const now = (): number => sinceMs + (RealDate.now() - sinceMs) * by;
  performance.now = () => realUptime() * by;
  Object.assign(globalThis, {
    Date: new Proxy(RealDate, {
      construct: (date, args) => Reflect.construct(date, args.length === 0 ? [now()] : args) as Date,
      get: (date, name) => (name === 'now' ? now : (Reflect.get(date, name) as unknown)),
    }),
    setTimeout: (work: () => void, ms = 0, ...args: []) => realTimeout(work, ms / by, ...args),
    setInterval: (work: () => void, ms = 0, ...args: []) => realInterval(work, ms / by, ...args),
  });
}

/** Call it once, before the demo starts. It cannot be undone, so it suits only a test file that has its own process. */
export function useFastClock(): void {
  const sinceMs = Date.now();
  const { setTimeout: realSleep } = timers;
  factor = FACTOR;
  scaleGlobals(factor, sinceMs);
  timers.setTimeout = (ms = 0, ...args) => realSleep(ms / factor, ...args);
  // startDemoThread passes the source of its thread, and not a path.
  threads.Worker = class extends threads.Worker {
    constructor(source: string | URL, options?: WorkerOptions) {
      super(`(${String(scaleGlobals)})(${factor}, ${sinceMs});\n${String(source)}`, options);
    }
  };
  syncBuiltinESMExports();
}
