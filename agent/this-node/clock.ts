/** The machine's clock. */
import { monotonicMs } from '../node/monotonic.ts';
import type { Clock } from './node.ts';

export const nodeClock: Clock = {
  now: () => Date.now(),
  monotonic: monotonicMs,
  sleep: (ms, signal) =>
    new Promise((resolve) => {
      if (signal?.aborted === true) return resolve();
      const done = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', done);
        resolve();
      };
      const timer = setTimeout(done, ms);
      return signal?.addEventListener('abort', done);
    }),
};
