/**
 * Copies of the database that are kept for a person. In backup/: those that backup-schedule.ts asks for
 * and retention.ts keeps. The list also has the databases of replaced-databases.ts.
 */
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { backup, type DatabaseSync } from 'node:sqlite';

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
    ...listRegularBackups(directory),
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

const BACKUP_NAME = /^config-(\d{4}-\d\d-\d\dT[\d-]+Z)\.db$/;

/** The oldest first. The names have the order in which the backups were made. Their times have not, after a jump of the clock. */
export const listRegularBackups = (directory: string): Backup[] =>
  filesIn(backupsDirectory(directory), (name) => BACKUP_NAME.test(name)).sort((a, b) => (a.file < b.file ? -1 : 1));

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
