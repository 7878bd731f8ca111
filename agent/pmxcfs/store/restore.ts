/** Replaces the database by a backup, and keeps the former one beside it. */
import { copyFileSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { moveFile, syncDirectory, syncFile } from '../../os/durable-file.ts';
import { DATABASE } from './backups.ts';
import { moveAside } from './replaced-databases.ts';
import { markLostWrites, UNFINISHED_RESTORE } from './store.ts';

/**
 * `backup` must be whole (checkDatabase); null: an empty database. Gives where the former one is; null when there was
 * none. What this node acknowledged since is not in it, and it says so to the others (ReplicaImage.mayHaveLostWrites).
 * Broken off between the two names, no pmxcfs starts until it is done again (Store.open).
 */
export function restoreFrom(backup: string | null, directory: string): string | null {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const unfinished = join(directory, UNFINISHED_RESTORE);
  for (const end of ['', '-wal', '-shm', '-journal']) rmSync(`${unfinished}${end}`, { force: true });
  if (backup !== null) {
    copyFileSync(backup, unfinished);
    if (existsSync(`${backup}-wal`)) copyFileSync(`${backup}-wal`, `${unfinished}-wal`);
  }
  markLostWrites(unfinished);
  syncFile(unfinished);
  const aside = moveAside(directory, backup === null ? 'given-up' : 'before-restore');
  moveFile(unfinished, join(directory, DATABASE));
  return aside;
}

/** In the agent's home, not beside the database: it must survive the loss of that directory. */
const tookPartFile = (home: string): string => join(home, 'took-part');

export const hasTakenPart = (home: string): boolean => existsSync(tookPartFile(home));

/** Remembers that this node has had the state of a cluster, and so may have acknowledged writes. */
export function noteTookPart(home: string): void {
  if (hasTakenPart(home)) return;
  mkdirSync(home, { recursive: true });
  writeFileSync(tookPartFile(home), 'This node has taken part in the tree of a cluster.\n');
  syncFile(tookPartFile(home));
  syncDirectory(home);
}

/** A node that has left its cluster begins anew with the next one. */
export const forgetTookPart = (home: string): void => rmSync(tookPartFile(home), { force: true });

/**
 * If a node has taken part and its database is missing, it is not a new node: creates an empty database that is marked
 * accordingly. True when the database was missing.
 */
export function replaceMissing(home: string, directory: string): boolean {
  // SQLite would take a truncated file for a new database.
  const bytes = statSync(join(directory, DATABASE), { throwIfNoEntry: false })?.size ?? 0;
  const isThere = bytes > 0 || existsSync(join(directory, UNFINISHED_RESTORE));
  if (isThere || !hasTakenPart(home)) return false;
  restoreFrom(null, directory);
  return true;
}
