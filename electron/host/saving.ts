/**
 * Saves files of the app's settings: only one process writes at a time, and a failure becomes a sentence for the user.
 */
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { appendLine } from '../../agent/os/durable-file.ts';
import { messageOf } from '../../agent/core/result.ts';

/** This empty file stays in its folder, because two processes could not safely remove it. */
const LOCK_FILE = '.lock';
const LOCK_TIMEOUT_MS = 10_000;
const lockedFolders = new Set<string>();

/**
 * Runs the work while no other process changes a file of this folder in the same way: two apps may share their settings. SQLite
 * takes a lock of the kernel, which ends with its process.
 */
export function oneAtATime<T>(file: string, work: () => T): T {
  const folder = dirname(file);
  if (lockedFolders.has(folder)) return work();
  const lock = join(folder, LOCK_FILE);
  // SQLite would not say why it cannot create the file.
  appendFileSync(lock, '', { mode: 0o600 });
  using database = new DatabaseSync(lock, { timeout: LOCK_TIMEOUT_MS });
  database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
  lockedFolders.add(folder);
  try {
    return work();
  } finally {
    lockedFolders.delete(folder);
  }
}

/** Does the work, whose error becomes a sentence that names the file. */
export function saving<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new Error(`${path} could not be saved, and is unchanged: ${reasonOf(error)}.`, { cause: error });
  }
}

/** Adds a line to a file of the settings, whole or not at all. Throws a sentence. */
export const saveLine = (path: string, line: string): void =>
  saving(path, () => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    appendLine(path, line, { flush: true });
  });

/** Returns the reason in a system error: "no space left on device" from "ENOSPC: no space left on device, write". */
export function reasonOf(error: unknown): string {
  const toolError = messageOf(error);
  return /^E[A-Z]+: ([^,]+)/.exec(toolError)?.[1] ?? toolError;
}

export const codeOf = (error: unknown): unknown => (error instanceof Error && 'code' in error ? error.code : undefined);
