/** Follows a request to another cluster manager until the cluster's state shows the result. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../../agent/core/result.ts';

/** `queued`: the manager has yet to take up the request. `withinMs`: how long the state that `why` names may last. */
export interface Waiting {
  readonly kind: 'queued' | 'working';
  readonly why: string;
  readonly withinMs: number;
}
export type Progress = Waiting | { readonly kind: 'seen' } | { readonly kind: 'failed'; readonly why: string };

/** How long a resource may stay where it is while the manager does nothing with it. */
export const IDLE_MS = 60_000;

/** HA of Proxmox VE works in rounds of 10 s, and an idle manager may wait 120 s for its lock: ha-manager(1). */
const QUEUED_MS = 180_000;
export const START_STOP_MS = 15 * 60_000;
/** A migration copies disks and memory. */
export const MIGRATION_MS = 12 * 3_600_000;
const UNREADABLE_MS = 120_000;
const POLL_MS = 2_000;

export const SEEN: Progress = { kind: 'seen' };
export const failed = (why: string): Progress => ({ kind: 'failed', why });
export const queued = (why: string): Progress => ({ kind: 'queued', why, withinMs: QUEUED_MS });
export const working = (why: string, withinMs: number): Progress => ({ kind: 'working', why, withinMs });

export interface Clock {
  now(): number;
  sleep(ms: number): Promise<void>;
}
const REAL_TIME: Clock = { now: () => performance.now(), sleep };

const resultNotSeen = (state: string, seconds: number): string =>
  `No result after ${seconds < 120 ? `${seconds} s` : `${seconds / 60} minutes`}. ${state} The request may still complete.`;

/** Rejects with the reason why the result did not come. A `look` that rejects is tried again. */
export async function untilSeen(
  look: () => Promise<Progress>,
  onWaiting: (waiting: Waiting) => void = () => undefined,
  clock: Clock = REAL_TIME,
): Promise<void> {
  const since = new Map<string, number>();
  for (let readMs = clock.now(); ; await clock.sleep(POLL_MS)) {
    const progress = await look().catch(messageOf);
    const now = clock.now();
    if (typeof progress === 'string') {
      if (now - readMs > UNREADABLE_MS) throw new Error(`The request was sent, but its result is unknown. ${progress}`);
      continue;
    }
    readMs = now;
    if (progress.kind === 'seen') return;
    if (progress.kind === 'failed') throw new Error(progress.why);
    const first = since.getOrInsert(progress.why, now);
    if (now - first > progress.withinMs) throw new Error(resultNotSeen(progress.why, progress.withinMs / 1000));
    onWaiting(progress);
  }
}
