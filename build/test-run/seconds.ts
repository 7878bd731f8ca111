/** The seconds that each job took in an earlier run. The dearest jobs begin first, so that none runs alone at the end. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { JobResult } from './schedule.ts';

const FILE = 'test/seconds.json';
/** The order of quicker jobs makes no difference. */
const NOTED_FROM = 5;

const noted = (): Record<string, number> => JSON.parse(readFileSync(FILE, 'utf8')) as Record<string, number>;

/** Returns a function that gives the noted seconds of a job. */
export function notedSeconds(): (name: string) => number {
  const seconds = noted();
  // A new long test may well be a dear one.
  return (name) => seconds[name] ?? (name.endsWith('.long.test.ts') ? 120 : 0);
}

export function dearestFirst<T extends { readonly name: string }>(jobs: readonly T[]): T[] {
  const secondsOf = notedSeconds();
  return jobs.toSorted((a, b) => secondsOf(b.name) - secondsOf(a.name) || a.name.localeCompare(b.name));
}

/** Notes the seconds of these jobs. Keeps those of the others, and of suites that were left out. */
export function noteSeconds(results: readonly JobResult[]): void {
  const seconds = noted();
  for (const { name, tests, seconds: took } of results)
    if (tests.some(({ outcome }) => outcome === 'passed')) seconds[name] = Math.round(took);
  const kept = Object.entries(seconds)
    .filter(([name, took]) => took >= NOTED_FROM || name.endsWith('.long.test.ts'))
    .filter(([name]) => !name.endsWith('.test.ts') || existsSync(name))
    .sort(([, a], [, b]) => b - a);
  writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(kept), null, 2)}\n`);
}
