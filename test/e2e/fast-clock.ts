/**
 * Runs the clock of this process, and of the demo threads that it starts, faster than real time. Most of a test on the demo is waiting
 * for timeouts of the simulated nodes. Do not use it with a browser or a real node, because they keep the real time.
 */
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import threads, { type WorkerOptions } from 'node:worker_threads';

const FACTOR = 3;

let factor = 1;

/** Converts a limit in real time to the clock of this process. A busy machine needs as long for its work as before. */
export const inRealTime = (ms: number): number => ms * factor;

/** A thread gets this function as text, so it must use nothing else from this file. */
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
