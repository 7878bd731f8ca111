/** Chooses the long tests of `.ci/run`. The commit, its history and test/seconds.json decide; the clock does not. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { reachedFrom } from './imports.ts';
import { CORE, GENERATED } from './rooms.ts';
import { notedSeconds } from './seconds.ts';
import { lotOf, SHARES } from './turns.ts';

/** Names a commit up to which all changed long tests have passed. A fresh clone has nothing else to compare with. */
const LAST_PASSED = 'test/last-passed';

/** The noted seconds that fit into a landing on two cores, where about three files run side by side. */
export const LANDING_SECONDS = 4_500;
/** A module that more files import is part of the test rig. The core tests it, and its change makes no file due. */
const SUITE_IMPORTERS = 3;
/** Commits that land together are rebased together, and so have nearly the same time. */
const ONE_LANDING_S = 24 * 3600;

export interface LandingFacts {
  readonly commit: string;
  /** The long test files. */
  readonly files: readonly string[];
  /** The paths that have changed since the last passed commit, each with the seconds between its change and this commit. */
  readonly changed: ReadonlyMap<string, number>;
  /** The file and all that it imports. */
  readonly importsOf: (file: string) => readonly string[];
  readonly secondsOf: (file: string) => number;
}

export interface Choice {
  readonly why: string;
  /** It runs even when the landing then takes longer. */
  readonly isDue: boolean;
}

const isSimulation = (file: string): boolean => file.startsWith('test/sim/');

/** The core, then what has changed, then as many others as fit, in an order that differs with each commit. Pure. */
export function chooseForLanding({ commit, files, changed, importsOf, secondsOf }: LandingFacts): Map<string, Choice> {
  const imports = new Map(files.map((file) => [file, new Set(importsOf(file))]));
  const isSuite = (path: string): boolean =>
    path.startsWith('test/') && [...imports.values()].filter((all) => all.has(path)).length <= SUITE_IMPORTERS;
  const newestFirst = [...changed].sort(([a, ageOfA], [b, ageOfB]) => ageOfA - ageOfB || (a < b ? -1 : 1));

  function claimOf(file: string): Choice & { readonly rank: number } {
    if (CORE.includes(file)) return { why: 'core', isDue: true, rank: 0 };
    // A test of real nodes starts the bundled agent, so its imports of the product say both too much and too little.
    const change = newestFirst.find(([path]) => imports.get(file)?.has(path) && (isSimulation(file) || isSuite(path)));
    if (change === undefined) return { why: 'its turn', isDue: false, rank: 3 };
    const [path, age] = change;
    // When nobody moves the last passed commit on, the changes of past landings must not make each run longer than the last.
    const isDue = age < ONE_LANDING_S || isSimulation(file);
    return { why: path === file ? 'changed' : `${path} changed`, isDue, rank: isDue ? 1 : 2 };
  }

  const claims = files
    .map((file) => ({ file, lot: lotOf(commit, file), ...claimOf(file) }))
    .sort((a, b) => a.rank - b.rank || a.lot - b.lot);
  const chosen = new Map<string, Choice>();
  let left = LANDING_SECONDS;
  for (const { file, why, isDue } of claims) {
    if (!isDue && secondsOf(file) > left) continue;
    chosen.set(file, { why, isDue });
    left -= secondsOf(file);
  }
  return chosen;
}

/** Returns a function that gives the seconds of a file in a landing, where some run only a share of their cases. */
export function landingSeconds(): (file: string) => number {
  const noted = notedSeconds();
  return (file) => Math.ceil(noted(file) / (isSimulation(file) || file === GENERATED ? SHARES : 1));
}

export interface Landing {
  readonly chosen: ReadonlyMap<string, Choice>;
  readonly secondsOf: (file: string) => number;
  /** The choice and its reasons, for people. */
  readonly text: string;
}

export function landingAt(commit: string, files: readonly string[]): Landing {
  const secondsOf = landingSeconds();
  const base = readFileSync(LAST_PASSED, 'utf8').trim();
  const changed = changedSince(base);
  const chosen = chooseForLanding({
    commit,
    files,
    changed: changed ?? new Map(files.filter(isSimulation).map((file) => [file, 0])),
    importsOf: (file) => [...reachedFrom(file, 'with types')].map((source) => source.file),
    secondsOf,
  });
  const seconds = [...chosen.keys()].reduce((sum, file) => sum + secondsOf(file), 0);
  const lines = [
    changed === null
      ? `This checkout lacks the commit ${base} of ${LAST_PASSED}, so the changes are unknown. All simulations count as changed.`
      : `Commit ${commit.slice(0, 8)}, compared with ${base.slice(0, 8)} of ${LAST_PASSED}.`,
    `It runs ${chosen.size} of ${files.length} long test files:`,
    ...[...chosen].map(([file, { why }]) => `${String(secondsOf(file)).padStart(6)} s  ${file}: ${why}`),
    ...(seconds > LANDING_SECONDS
      ? [`The changed files make this landing longer. If some have landed already, name that commit in ${LAST_PASSED}.`]
      : []),
  ];
  return { chosen, secondsOf, text: lines.join('\n') };
}

/** Empty outside a repository. */
export const presentCommit = (): string => git('rev-parse', 'HEAD')?.trim() ?? '';

/** Uncommitted changes count too. Null when git does not know the base. */
export function changedSince(base: string): Map<string, number> | null {
  const paths = (text: string | null): string[] => (text ?? '').split('\0').filter((path) => path !== '');
  const different = git('diff', '--name-only', '--no-renames', '-z', '--end-of-options', base, '--');
  if (different === null) return null;
  const now = Number(git('log', '-1', '--format=%ct'));
  const uncommitted = paths(git('diff', '--name-only', '--no-renames', '-z', 'HEAD'));
  const ages = new Map(uncommitted.map((path) => [path, 0]));
  const log = git('log', '--name-only', '--no-renames', '-z', '--format=%x01%ct', `${base}..HEAD`) ?? '';
  for (const entry of log.split('\x01')) {
    const [time, ...changed] = entry.split(/\0\n?/);
    for (const path of changed) if (!ages.has(path)) ages.set(path, now - Number(time));
  }
  const untracked = paths(git('ls-files', '--others', '--exclude-standard', '-z'));
  const renames = git('diff', '--name-status', '--diff-filter=R', '-M', '-z', base, '--') ?? '';
  const former = new Map([...renames.matchAll(/R\d+\0([^\0]+)\0([^\0]+)\0/g)].map(([, from, to]) => [to, from]));
  const changed = paths(different).filter((path) => !hasOnlyOtherImports(`${base}:${former.get(path) ?? path}`, path));
  return new Map([...changed, ...untracked].map((path) => [path, ages.get(path) ?? 0]));
}

/** A move of files rewrites the imports of many tests. The type check covers that, so it makes none of them due. */
function hasOnlyOtherImports(revision: string, path: string): boolean {
  if (!/^test\/.*\.ts$/.test(path) || !existsSync(path)) return false;
  const before = git('show', revision);
  const withoutImports = (text: string): string => text.replace(/^import [^;]* from '[^']+';\r?\n/gm, '');
  return before !== null && withoutImports(before) === withoutImports(readFileSync(path, 'utf8'));
}

function git(...args: string[]): string | null {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8', maxBuffer: 1 << 28 });
  return status === 0 ? stdout : null;
}
