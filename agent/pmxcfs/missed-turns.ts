/** Tells from the times of a job that runs every second what has happened to this process, or to the clock of its machine. */
import { regularly } from '../os/regularly.ts';

const TURN_MS = 1_000;
/** A busy machine delays a turn by less than this. A longer delay is a pause of the process. Milliseconds. */
const NOTICEABLE_MS = 3_000;

export interface Turn {
  /** The time in milliseconds, by a clock that never jumps. */
  readonly monotonicMs: number;
  /** Since 1970. */
  readonly wallMs: number;
}

/** Sentences for the log. */
export function betweenTurns(before: Turn, now: Turn): string[] {
  const passed = now.monotonicMs - before.monotonicMs;
  const jumped = now.wallMs - before.wallMs - passed;
  const seconds = (ms: number): string => `${Math.round(Math.abs(ms) / 1000)} s`;
  return [
    ...(passed - TURN_MS < NOTICEABLE_MS
      ? []
      : [`pmxcfs stalled for ${seconds(passed)}: it was paused, its disk did not respond, or the host was overloaded`]),
    ...(Math.abs(jumped) < NOTICEABLE_MS
      ? []
      : [`the system clock was set ${jumped > 0 ? 'forward' : 'back'} by ${seconds(jumped)}`]),
  ];
}

/** The returned function ends it. */
export function watchTurns(log: (severity: 'warning', message: string) => void): () => void {
  const present = (): Turn => ({ monotonicMs: performance.now(), wallMs: Date.now() });
  let last = present();
  return regularly(TURN_MS, () => {
    const now = present();
    for (const message of betweenTurns(last, now)) log('warning', message);
    last = now;
  });
}
