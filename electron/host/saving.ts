/**
 * Saves files of the app's settings: only one process writes at a time, and a failure becomes a sentence for the user.
 */
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { appendLine } from '../../agent/os/durable-file.ts';
import { messageOf } from '../../agent/core/result.ts';

/**
 * A lock that is older than this was left behind, because no write takes that long: its process has ended, or ran on another
 * machine that crashed. Milliseconds.
 */
const LEFT_BEHIND_MS = 10_000;
const POLL_MS = 10;
const pause = new Int32Array(new SharedArrayBuffer(4));

/** Runs the work while no other process changes this file in the same way: two apps may share their settings. */
export function oneAtATime<T>(file: string, work: () => T): T {
  const lock = `${file}.lock`;
  while (!take(lock)) {
    if (isLeftBehind(lock)) rmSync(lock, { force: true });
    else Atomics.wait(pause, 0, 0, POLL_MS);
  }
  try {
    return work();
  } finally {
    rmSync(lock, { force: true });
  }
}

function take(lock: string): boolean {
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx', mode: 0o600 });
    return true;
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false;
    // The lock was made, but a full disk has no room for the process id.
    if (codeOf(error) === 'ENOSPC') rmSync(lock, { force: true });
    throw error;
  }
}

function isLeftBehind(lock: string): boolean {
  try {
    if (Date.now() - statSync(lock).mtimeMs > LEFT_BEHIND_MS) return true;
    const holder = Number(readFileSync(lock, 'utf8'));
    // The owner of the lock has not written its process id yet.
    if (holder === 0) return false;
    process.kill(holder, 0);
    return false;
  } catch (error) {
    return codeOf(error) === 'ESRCH';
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
