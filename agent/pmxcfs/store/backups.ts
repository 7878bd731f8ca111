/**
 * Copies of the database that are kept for a person. In backup/: one made at each start, which is before a node adopts
 * the state of a cluster, and one daily. The list also has the databases of replaced-databases.ts.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { backup, type DatabaseSync } from 'node:sqlite';
import { nextFileStamp } from '../../os/durable-file.ts';

export const DATABASE = 'config.db';

export interface Backup {
  readonly file: string;
  readonly bytes: number;
  /** Milliseconds since 1970. */
  readonly madeMs: number;
}

export const backupsDirectory = (directory: string): string => join(directory, 'backup');

/** Backups and replaced databases, newest first. */
export function backupsIn(directory: string): Backup[] {
  const found = [
    ...filesIn(backupsDirectory(directory), (name) => BACKUP_NAME.test(name)),
    ...filesIn(directory, (name) => name.startsWith(`${DATABASE}.`) && !name.endsWith('.unfinished')),
  ];
  return found.sort(newestFirst);
}

const newestFirst = (left: Backup, right: Backup): number => right.madeMs - left.madeMs;

function filesIn(directory: string, isWanted: (name: string) => boolean): Backup[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter(isWanted)
    .map((name) => {
      const file = join(directory, name);
      const { size, mtimeMs } = statSync(file);
      return { file, bytes: size, madeMs: mtimeMs };
    });
}

// --- backup/ ---

const MAX_BACKUPS = 7;
const HOUR_MS = 3_600_000;
/** A process that restarts again and again must not push out the good backups. */
const MIN_INTERVAL_MS = 6 * HOUR_MS;
export const BACKUP_EVERY_MS = 24 * HOUR_MS;

const UNFINISHED = /\.unfinished(-journal|-wal)?$/;
const BACKUP_NAME = /^config-(\d{4}-\d\d-\d\dT[\d-]+Z)\.db$/;

/** Makes a backup and removes the oldest ones. Null: the last backup is recent. Rejects as Store.backUp does. */
export async function makeBackup(
  store: { backUp(file: string): Promise<void> },
  directory: string,
  now: Date,
): Promise<string | null> {
  const folder = backupsDirectory(directory);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // The names have the order in which the backups were made. Their times have not, after a jump of the clock.
  const present = filesIn(folder, (name) => BACKUP_NAME.test(name)).sort((a, b) => (a.file < b.file ? 1 : -1));
  const last = present[0]?.madeMs ?? -Infinity;
  // A clock that was set back leaves backups of the future.
  if (Math.abs(now.getTime() - last) < MIN_INTERVAL_MS) return null;
  for (const name of readdirSync(folder)) if (UNFINISHED.test(name)) rmSync(join(folder, name), { force: true });
  const names = present.map(({ file }) => basename(file));
  const file = join(folder, `config-${nextFileStamp(now, names)}.db`);
  await store.backUp(file);
  for (const { file: old } of present.slice(MAX_BACKUPS - 1)) rmSync(old, { force: true });
  return file;
}

/** In pages of 4 KiB: a commit may have to wait for one step. */
const PAGES_PER_STEP = 64;
const MAX_TRIES = 5;

/**
 * Copies the committed contents into `file` while the database is written to. Where the last step meets a commit, Node
 * gives up at the very end and throws an error without a code (errcode 0, "not an error"; found on a slow disk): then
 * the copy starts again.
 */
export async function copyLive(database: DatabaseSync, file: string): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      await backup(database, file, { rate: PAGES_PER_STEP });
      return;
    } catch (error) {
      const hasNoCode = error instanceof Error && 'errcode' in error && error.errcode === 0;
      if (!hasNoCode || tries === MAX_TRIES) throw error;
      rmSync(file, { force: true });
    }
  }
}
