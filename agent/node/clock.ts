/** The machine's clock. */
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../os/monotonic.ts';
import type { Clock } from '../core/procedure.ts';

export const nodeClock: Clock = {
  now: () => Date.now(),
  monotonic: monotonicMs,
  sleep: (ms, signal) => sleep(ms, undefined, { signal }).catch(() => undefined),
};
