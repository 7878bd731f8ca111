/** Waits in real time. To sleep, use node:timers/promises. Code that the simulator runs waits with its `Clock` instead. */
import { setTimeout as sleep } from 'node:timers/promises';

const SLICES = 10;
/** Node fires a longer timer at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/**
 * Like setTimeout, but a pause of this process uses up a tenth of the time at most. After a pause Node runs its timers first, and a plain one
 * would end the wait while the answer lies unread in a socket. End it with clearInterval.
 */
export function patientTimer(onEnd: () => void, ms: number): NodeJS.Timeout {
  let left = SLICES;
  const timer = setInterval(
    () => {
      left -= 1;
      if (left > 0) return;
      clearInterval(timer);
      onEnd();
    },
    Math.min(Math.max(1, Math.ceil(ms / SLICES)), LONGEST_TIMER_MS),
  );
  return timer;
}

/** Calls `look` until it is true. Resolves to false when `withinMs` are over. */
export async function until(look: () => boolean | Promise<boolean>, withinMs: number, everyMs = 25): Promise<boolean> {
  let isOver = withinMs <= 0;
  const timer = patientTimer(() => (isOver = true), withinMs);
  try {
    while (!(await look())) {
      if (isOver) return false;
      await sleep(everyMs);
    }
    return true;
  } finally {
    clearInterval(timer);
  }
}

/** Resolves to the result of the work, or to `late` when it takes longer than `ms`. The work goes on. */
export async function withinOr<T, L>(work: Promise<T>, ms: number, late: L): Promise<T | L> {
  let timer: NodeJS.Timeout | undefined;
  try {
    return await Promise.race([work, new Promise<L>((resolve) => (timer = patientTimer(() => resolve(late), ms)))]);
  } finally {
    clearInterval(timer);
  }
}

const LATE = Symbol('late');

/** Rejects with the message when the work takes longer than `ms`. The work goes on. */
export async function within<T>(work: Promise<T>, ms: number, message: string): Promise<T> {
  const result = await withinOr(work, ms, LATE);
  if (result === LATE) throw new Error(message);
  return result as T;
}
