/** Asks git which files a landing changes. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { RELEASES } from '../releases.ts';

export interface Base {
  readonly commit: string;
  /** Says how it was found, for people. */
  readonly why: string;
}

/** Empty outside a repository. */
export const presentCommit = (): string => git('rev-parse', 'HEAD')?.trim() ?? '';

/** The last pushed commit, or the last release in a fresh clone, which does not know what was pushed. Null in a shallow clone. */
export function baseOfLanding(releases: readonly string[] = RELEASES): Base | null {
  const pushed = git('merge-base', 'HEAD', '@{upstream}')?.trim();
  if (pushed !== undefined && pushed !== presentCommit()) return { commit: pushed, why: 'the last pushed commit' };
  const release = releases.findLast((commit) => git('merge-base', '--is-ancestor', commit, 'HEAD') !== null);
  return release === undefined ? null : { commit: release, why: 'the last release' };
}

/** Maps each file that was committed since the base to the number of commits that have followed its last change. */
export function readAges(base: string): Map<string, number> {
  const log = git('log', '--format=%x01', '--name-only', '--no-renames', '-z', '--end-of-options', `${base}..HEAD`);
  const commits = (log ?? '').split('\x01').slice(1);
  const entries = commits.flatMap((paths, age) => paths.split(/\0\n?/).map((path) => [path, age] as const));
  for (const path of (git('diff', '--name-only', '--no-renames', '-z', 'HEAD') ?? '').split('\0'))
    entries.unshift([path, 0]);
  return new Map(entries.filter(([path]) => path !== '').toReversed());
}

/** Uncommitted changes count too. Null when git does not know the base. */
export function changedSince(base: string): string[] | null {
  const paths = (text: string | null): string[] => (text ?? '').split('\0').filter((path) => path !== '');
  const different = git('diff', '--name-only', '--no-renames', '-z', '--end-of-options', base, '--');
  if (different === null) return null;
  const untracked = paths(git('ls-files', '--others', '--exclude-standard', '-z'));
  const renames = git('diff', '--name-status', '--diff-filter=R', '-M', '-z', base, '--') ?? '';
  const former = new Map([...renames.matchAll(/R\d+\0([^\0]+)\0([^\0]+)\0/g)].map(([, from, to]) => [to, from]));
  const changed = paths(different).filter((path) => !hasOnlyOtherImports(`${base}:${former.get(path) ?? path}`, path));
  return [...changed, ...untracked];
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
