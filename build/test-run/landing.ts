/** Chooses the long tests of `.ci/run`. The commit, its history and test/seconds.json decide; the clock does not. */
import { posix } from 'node:path';
import { CORE, distanceBetween, GENERATED } from './areas.ts';
import { changedSince, readAges, type Base } from './changes.ts';
import { importersInProduct, reachedFrom } from './imports.ts';
import { notedSeconds } from './seconds.ts';
import { lotOf, SHARES } from './turns.ts';

/** The noted seconds that fit into a landing on two cores, where about three files run side by side. */
export const LANDING_SECONDS = 3_600;
/** A module that more files import is part of the test rig. The core tests it, and its change makes no file due. */
const MAX_IMPORTERS = 3;
/** An import counts as so many folders of distance. */
const IMPORT_DISTANCE = 3;
/** The tests of a change wait one more round for every so many commits that have followed it. */
const COMMITS_PER_ROUND = 10;

export interface LandingFacts {
  readonly commit: string;
  /** The long test files. */
  readonly files: readonly string[];
  readonly changed: readonly string[];
  /** The number of commits since the last change of a file. An uncommitted file has no entry. */
  readonly ages: ReadonlyMap<string, number>;
  /** The test file and all that it imports. */
  readonly importsOf: (file: string) => ReadonlySet<string>;
  /** The files of the product that import this one directly. */
  readonly importersOf: (source: string) => readonly string[];
  readonly secondsOf: (file: string) => number;
}

export interface Choice {
  /** The core, then the due files, then the others. */
  readonly chosen: ReadonlyMap<string, string>;
  /** The core and the files that a change calls for, also those that did not fit. */
  readonly due: ReadonlySet<string>;
}

interface Claim {
  readonly file: string;
  readonly path: string;
  readonly distance: number;
}

const isSimulation = (file: string): boolean => file.startsWith('test/sim/');

/** The tests that the change of one file calls for. */
function claimsOf(path: string, { files, importsOf, importersOf }: LandingFacts): Claim[] {
  const importing = files.filter((file) => importsOf(file).has(path));
  // A test of real nodes starts the bundled agent, so its imports of the product say both too much and too little.
  const simulations = importing.filter(isSimulation).map((file) => ({ file, path, distance: IMPORT_DISTANCE }));
  if (path.startsWith('test/'))
    return importing.length > MAX_IMPORTERS ? simulations : importing.map((file) => ({ file, path, distance: 0 }));
  if (/\.(md|webp)$/.test(path)) return [];

  // Some folders, such as agent/os, have no long test of their own. The tests of their users cover them.
  const claims: Claim[] = [];
  const seen = new Set([path]);
  for (let imports = 0, sources = [path]; sources.length > 0 && (imports < 2 || claims.length === 0); imports += 1) {
    for (const file of files) {
      const distance = Math.min(...sources.map((source) => distanceBetween(source, file)));
      if (distance < Infinity) claims.push({ file, path, distance: distance + imports * IMPORT_DISTANCE });
    }
    sources = [...new Set(sources.flatMap(importersOf))].filter((source) => !seen.has(source));
    for (const source of sources) seen.add(source);
  }
  return [...claims, ...simulations];
}

/** Each changed folder gets its most direct and cheapest test, then each gets its second, and so on. Newer changes go first. Pure. */
export function chooseForLanding(facts: LandingFacts): Choice {
  const { ages, commit, files, changed, secondsOf } = facts;
  const bestFirst = (a: Claim, b: Claim): number =>
    a.distance - b.distance || secondsOf(a.file) - secondsOf(b.file) || a.file.localeCompare(b.file);
  const claims = [...Map.groupBy(changed.toSorted(), (path) => posix.dirname(path)).values()]
    .flatMap((paths) => {
      const all = paths.flatMap((path) => claimsOf(path, facts)).sort(bestFirst);
      const once = [...Map.groupBy(all, ({ file }) => file).values()].flatMap((same) => same.slice(0, 1));
      const age = Math.min(...paths.map((path) => ages.get(path) ?? 0));
      return once.map((claim, index) => ({ ...claim, round: index + Math.floor(age / COMMITS_PER_ROUND) }));
    })
    .sort((a, b) => a.round - b.round || bestFirst(a, b));

  const core = CORE.filter((file) => files.includes(file));
  const chosen = new Map<string, string>();
  let left = LANDING_SECONDS;
  const choose = (file: string, why: string): void => {
    if (chosen.has(file) || secondsOf(file) > left) return;
    chosen.set(file, why);
    left -= secondsOf(file);
  };
  for (const file of core) choose(file, 'core');
  for (const { file, path } of claims) choose(file, path === file ? 'changed' : `${path} changed`);
  for (const file of files.toSorted((a, b) => lotOf(commit, a) - lotOf(commit, b))) choose(file, 'its turn');
  return { chosen, due: new Set([...core, ...claims.map(({ file }) => file)]) };
}

/** The facts that do not depend on the commit. In a landing, some files run only a share of their cases. */
export function factsOfProject(files: readonly string[]): Omit<LandingFacts, 'ages' | 'commit' | 'changed'> {
  const noted = notedSeconds();
  const imports = new Map(
    files.map((file) => [file, new Set([...reachedFrom(file, 'with types')].map((source) => source.file))]),
  );
  const importers = importersInProduct();
  const runsShare = (file: string): boolean =>
    GENERATED.includes(file) || (isSimulation(file) && imports.get(file)?.has('test/turns.ts') === true);
  return {
    files,
    importsOf: (file) => imports.get(file) ?? new Set(),
    importersOf: (source) => importers.get(source) ?? [],
    secondsOf: (file) => Math.ceil(noted(file) / (runsShare(file) ? SHARES : 1)),
  };
}

export interface Landing extends Choice {
  readonly secondsOf: (file: string) => number;
  /** The choice and its reasons, for people. */
  readonly text: string;
}

export function landingAt(commit: string, base: Base | null, files: readonly string[]): Landing {
  const facts = factsOfProject(files);
  const { secondsOf } = facts;
  const changed = base === null ? null : changedSince(base.commit);
  const ages = base === null ? new Map<string, number>() : readAges(base.commit);
  const { chosen, due } = chooseForLanding({ ...facts, ages, commit, changed: changed ?? [] });
  const tooMany = [...due].filter((file) => !chosen.has(file)).length;
  const lines = [
    base === null || changed === null
      ? 'This checkout lacks the commit to compare with, so the changes are unknown. Name one with --since.'
      : `Commit ${commit.slice(0, 8)}, compared with ${base.commit.slice(0, 8)}, ${base.why}.`,
    `It runs ${chosen.size} of ${files.length} long test files:`,
    ...[...chosen].map(([file, why]) => `${String(secondsOf(file)).padStart(6)} s  ${file}: ${why}`),
    ...(tooMany > 0 ? [`${tooMany} more are due and do not fit. The summary names them.`] : []),
  ];
  return { chosen, due, secondsOf, text: lines.join('\n') };
}
