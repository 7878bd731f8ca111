/** Repeated jobs that share one alarm. An idle node does them when the token has woken it anyway. */
import { performance } from 'node:perf_hooks';
import { openAlarm, type Alarm } from './poll-loop.ts';

const TICK_MS = 1_000;
/** A tick may be so late. With the default timeouts the token of an idle ring comes more often than that. Milliseconds. */
const SLACK_MS = 250;

interface Job {
  readonly everyTicks: number;
  readonly run: () => void;
}

/** The jobs, without a clock. */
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

  /** A second has passed. A job that is added meanwhile waits for the next one. */
  tick(): void {
    this.#ticks += 1;
    for (const job of [...this.#jobs]) if (this.#ticks % job.everyTicks === 0 && this.#jobs.has(job)) job.run();
  }
}

const jobs = new RegularJobs();
let alarm: Alarm | null = null;
let dueAt = 0;

/** The ticks keep their average distance. After a pause of the process the missed ones are left out. */
function planTick(): void {
  dueAt = Math.max(dueAt + TICK_MS, performance.now() + TICK_MS - SLACK_MS);
  alarm?.set(dueAt, SLACK_MS);
}

/**
 * Calls `run` again and again, like setInterval, but does not keep the process alive. `everyMs` is a number of whole seconds. The returned
 * function ends it.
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
