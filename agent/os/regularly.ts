/** Runs all periodic jobs of the process from one tick a second. To save a wakeup, the tick waits briefly for the next packet. */
import { performance } from 'node:perf_hooks';
import { openAlarm, type Alarm } from './poll-loop.ts';

const TICK_MS = 1_000;
/** How long a tick may wait for a packet, in milliseconds. By default an idle ring passes its token every 192 ms. */
const SLACK_MS = 250;

interface Job {
  readonly everyTicks: number;
  readonly run: () => void;
}

/** The list of periodic jobs. It has no clock, so that tests can call `tick` themselves. */
export class RegularJobs {
  readonly #jobs = new Set<Job>();
  #ticks = 0;

  get isEmpty(): boolean {
    return this.#jobs.size === 0;
  }

  readonly add: typeof regularly = (everyMs, run) => {
    const job = { everyTicks: Math.max(1, Math.round(everyMs / TICK_MS)), run };
    this.#jobs.add(job);
    return () => void this.#jobs.delete(job);
  };

  /** Runs the jobs that are due. Call it once a second. A job that another job adds does not run in the same tick. */
  tick(): void {
    this.#ticks += 1;
    for (const job of [...this.#jobs]) if (this.#ticks % job.everyTicks === 0 && this.#jobs.has(job)) job.run();
  }
}

const jobs = new RegularJobs();
let alarm: Alarm | null = null;
let dueAt = 0;

/** Plans the next tick a second after the last planned one, so that delays do not add up. Skips ticks that a paused process missed. */
function planTick(): void {
  dueAt = Math.max(dueAt + TICK_MS, performance.now() + TICK_MS - SLACK_MS);
  alarm?.set(dueAt, SLACK_MS);
}

/**
 * Calls `run` every `everyMs` milliseconds, rounded to whole seconds, until the returned function is called. Unlike setInterval, it
 * does not keep the process alive.
 */
export function regularly(everyMs: number, run: () => void): () => void {
  const end = jobs.add(everyMs, run);
  if (alarm === null) {
    alarm = openAlarm(() => {
      planTick();
      jobs.tick();
    });
    dueAt = performance.now();
    planTick();
  }
  return () => {
    end();
    if (!jobs.isEmpty) return;
    alarm?.close();
    alarm = null;
  };
}
