/**
 * Runs the jobs of a test run so that no core idles. Tests of nodes wait for most of their time, so more of them begin while the
 * processors have room. Checks and simulations have no real clock: they run in the background, on the time that is left.
 */
import { availableParallelism, cpus } from 'node:os';
import { LEFT_OUT } from './environment.ts';
import type { TestResult } from './reporter.ts';
import { hasFailed } from './run-file.ts';

export interface Job {
  /** The path of a test file, or the name of a command. */
  readonly name: string;
  readonly inBackground: boolean;
  /** The name of a job that must have ended before this one begins. */
  readonly after?: string;
  /** True for a job that must not share the processors. It begins when all other foreground jobs have ended. */
  readonly isAlone?: boolean;
  /** True for a test in `test/hosts/`. Its CPU use comes in bursts, so `Limits.withHosts` limits these tests by their number. */
  readonly hasHosts?: boolean;
  /** The job is left out when it cannot begin before this time, as Date.now() counts. */
  readonly beginsBy?: number;
  run(): Promise<{ readonly tests: readonly TestResult[]; readonly output: string }>;
}

export interface JobResult {
  readonly name: string;
  readonly tests: readonly TestResult[];
  readonly seconds: number;
}

export interface Limits {
  /** How many jobs run in the foreground at once: `least` also on a busy machine, `most` on an idle one. */
  readonly least: number;
  readonly most: number;
  /** The maximum number of jobs with `hasHosts` that run at the same time. */
  readonly withHosts?: number;
}

const MEASURE_MS = 2_000;
/** One more job begins when the foreground has used less than this share of the processors. */
const ROOM_BELOW = 0.7;
/** Above this share, a job that ends is not replaced. */
const FULL_ABOVE = 0.92;

/** How many jobs may run in the foreground, after `running` ones have used this share of the processors. Pure. */
export function placesFor(running: number, share: number, { least, most }: Limits): number {
  const change = share < ROOM_BELOW ? 1 : share > FULL_ABOVE ? -1 : 0;
  return Math.max(least, Math.min(most, running + change));
}

/** Begins the jobs in the given order. Prints one line for a job that passed, and the whole output of one that failed. */
export async function runJobs(jobs: readonly Job[], limits: Limits): Promise<JobResult[]> {
  const waiting = new Set(jobs);
  const running = new Set<Job>();
  const results: JobResult[] = [];
  const countOf = (inBackground: boolean): number =>
    [...running].filter((job) => job.inBackground === inBackground).length;
  const countWithHosts = (): number => [...running].filter((job) => job.hasHosts === true).length;
  const isOpen = (name: string | undefined): boolean => [...waiting, ...running].some((job) => job.name === name);
  const { promise: ended, resolve, reject } = Promise.withResolvers<void>();
  let places = limits.least;

  const beginMore = (): void => {
    for (const job of waiting) {
      if (countOf(job.inBackground) >= (job.inBackground ? availableParallelism() : places) || isOpen(job.after))
        continue;
      if (
        job.isAlone === true &&
        (countOf(false) > 0 || [...waiting].some((other) => !other.inBackground && other.isAlone !== true))
      )
        continue;
      if (job.hasHosts === true && countWithHosts() >= (limits.withHosts ?? Infinity)) continue;
      waiting.delete(job);
      if (Date.now() > (job.beginsBy ?? Infinity)) {
        results.push(leftOut(job.name, 'the time of this run was over'));
        continue;
      }
      running.add(job);
      timed(job).then((result) => {
        results.push(result);
        running.delete(job);
        beginMore();
      }, reject);
    }
    if (waiting.size + running.size === 0) resolve();
  };

  const share = foregroundShare();
  const measuring = setInterval(() => {
    places = placesFor(countOf(false), share(), limits);
    beginMore();
  }, MEASURE_MS);
  beginMore();
  await ended.finally(() => clearInterval(measuring));
  return results;
}

async function timed({ name, run }: Job): Promise<JobResult> {
  const begun = performance.now();
  const { tests, output } = await run();
  const seconds = (performance.now() - begun) / 1000;
  const passed = tests.filter(({ outcome }) => outcome === 'passed').length;
  if (hasFailed(tests)) console.log(`\n${output.trimEnd()}\n✖ ${name} (${seconds.toFixed(1)} s)\n`);
  else if (tests.every(({ outcome }) => outcome === 'skipped')) console.log(`- ${name}: skipped`);
  else console.log(`✔ ${name}: ${passed} passed (${seconds.toFixed(1)} s)`);
  return { name, tests, seconds };
}

export const leftOut = (name: string, because: string): JobResult => ({
  name,
  tests: [{ name: 'all its tests', outcome: 'skipped', reason: `${LEFT_OUT}${because}` }],
  seconds: 0,
});

/** Returns a function that says which share of the processors was used since its last call, without processes of low priority. */
function foregroundShare(): () => number {
  const read = (): { used: number; all: number } => {
    const times = cpus().map((cpu) => cpu.times);
    const used = times.reduce((sum, { user, sys, irq }) => sum + user + sys + irq, 0);
    return { used, all: times.reduce((sum, { nice, idle }) => sum + nice + idle, used) };
  };
  let before = read();
  return () => {
    const { used, all } = before;
    before = read();
    return (before.used - used) / Math.max(1, before.all - all);
  };
}
