/** Checks a copy of a database for damage: a damaged database must stay unchanged. */
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { ownerOf } from '../../os/check-owner.ts';
import { treeOf, type Tree } from '../../core/tree/tree.ts';
import { messageOf } from '../../core/result.ts';
import { DATABASE } from './backups.ts';
import { describeDamage, Store, StoreUnreadable } from './store.ts';

export interface CheckReport {
  /** One sentence for each problem, the worst first. */
  readonly problems: readonly string[];
  /** Null if it cannot be read. */
  readonly holds: {
    readonly tree: Tree;
    readonly entries: number;
    readonly bytes: number;
    readonly version: { readonly epoch: number; readonly index: number };
  } | null;
}

const MAX_PROBLEMS = 20;

/** `file` must exist and must not be in use (holderOf). Throws when there is no space for the copy. */
export function checkDatabase(file: string): CheckReport {
  // Does not even create a copy in another program's directory.
  if (ownerOf(file) === 'other') return { problems: ['the database belongs to another program'], holds: null };
  const folder = mkdtempSync(join(dirname(file), 'check-'));
  try {
    const copy = join(folder, DATABASE);
    copyFileSync(file, copy);
    if (existsSync(`${file}-wal`)) copyFileSync(`${file}-wal`, `${copy}-wal`);
    return check(folder, copy);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function check(folder: string, copy: string): CheckReport {
  const problems = pageProblems(copy);
  try {
    const store = Store.open(folder);
    try {
      const image = store.load();
      const tree = treeOf(image.nodes, image.nextInode);
      if (!tree.ok)
        return { problems: [...problems, `the directory structure is invalid: ${tree.error}`], holds: null };
      const { entries, bytes } = tree.value;
      return { problems, holds: { tree: tree.value, entries, bytes, version: image.version } };
    } finally {
      store.close();
    }
  } catch (error) {
    if (problems.length > 0) return { problems, holds: null };
    // The folder is that of the copy.
    const withoutFolder = (toolError: string): string => toolError.replaceAll(folder, '');
    const problem =
      error instanceof StoreUnreadable
        ? describeDamage(withoutFolder(error.file), error.toolError)
        : withoutFolder(messageOf(error));
    return { problems: [problem], holds: null };
  }
}

/** SQLite's own check of each page and row. */
function pageProblems(file: string): string[] {
  try {
    using database = new DatabaseSync(file);
    const rows = database.prepare(`PRAGMA integrity_check(${MAX_PROBLEMS})`).all() as { integrity_check?: string }[];
    return rows.map((row) => row.integrity_check ?? 'no response').filter((reason) => reason !== 'ok');
  } catch (error) {
    return [messageOf(error)];
  }
}

/** The process that has the database open for writing, or null. */
export function holderOf(file: string): number | null {
  if (!existsSync(file)) return null;
  const { ino } = statSync(file);
  for (const line of readFileSync('/proc/locks', 'utf8').split('\n')) {
    const [, kind, , access, pid, place] = line.split(/\s+/);
    if (kind === 'POSIX' && access === 'WRITE' && place?.endsWith(`:${ino}`) === true) return Number(pid);
  }
  return null;
}
