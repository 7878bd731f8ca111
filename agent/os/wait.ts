/** Waits in real time. To sleep, use node:timers/promises. Code that the simulator runs waits with its `Clock` instead. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Calls `look` until it is true. Resolves to false when `withinMs` are over. */
export async function until(look: () => boolean | Promise<boolean>, withinMs: number, everyMs = 25): Promise<boolean> {
  const end = performance.now() + withinMs;
  while (!(await look())) {
    if (performance.now() >= end) return false;
    await sleep(everyMs);
  }
  return true;
}

/** Resolves to the result of the work, or to `late` when it takes longer than `ms`. The work goes on. */
export async function withinOr<T, L>(work: Promise<T>, ms: number, late: L): Promise<T | L> {
  let timer: NodeJS.Timeout | undefined;
  try {
    return await Promise.race([work, new Promise<L>((resolve) => (timer = setTimeout(() => resolve(late), ms)))]);
  } finally {
    clearTimeout(timer);
  }
}

const LATE = Symbol('late');

/** Rejects with the message when the work takes longer than `ms`. The work goes on. */
export async function within<T>(work: Promise<T>, ms: number, message: string): Promise<T> {
  const result = await withinOr(work, ms, LATE);
  if (result === LATE) throw new Error(message);
  return result as T;
}
