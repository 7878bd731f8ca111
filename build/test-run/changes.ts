/** Asks git which files a landing changes. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';

/** A landing takes 35 minutes, so the commits of two landings lie further apart than this. */
const PAUSE_S = 45 * 60;

export interface Base {
  readonly commit: string;
  /** Says how it was found, for people. */
  readonly why: string;
}

/** Empty outside a repository. */
export const presentCommit = (): string => git('rev-parse', 'HEAD')?.trim() ?? '';

/** The commit that the landing builds on. Null when the history shows none, as in a shallow clone. */
export function baseOfLanding(): Base | null {
  const pushed = git('merge-base', 'HEAD', '@{upstream}')?.trim();
  if (pushed !== undefined && pushed !== presentCommit()) return { commit: pushed, why: 'the last pushed commit' };
  // A fresh clone does not know what was pushed last.
  const history = (git('log', '--first-parent', '--format=%H %ct') ?? '').split('\n').map((line) => line.split(' '));
  const [commit] = history.find(([, time], index) => Number(history[index - 1]?.[1]) - Number(time) > PAUSE_S) ?? [];
  return commit === undefined ? null : { commit, why: `the last commit before a pause of ${PAUSE_S / 60} minutes` };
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
