/** Finds out whether this host, or a database on it, belongs to other software. */
import { closeSync, openSync, readSync } from 'node:fs';
import { messageOf } from '../core/result.ts';
import type { NodeLayout } from './layout.ts';
import { databaseOwner, FIRST_PAGE_BYTES, type DatabaseOwner } from './database-mark.ts';
import { foreignSoftware, readSigns, refusal, SIGNS_SCRIPT } from './foreign-software.ts';
import { runProgramSync } from './run-program.ts';

/** Milliseconds for the script, which only reads a few files, on a busy host. */
const SCRIPT_TIMEOUT_MS = 20_000;

/** Why nothing may be installed on this host, or null. Throws when that cannot be found out. */
export function whyForeign({ root }: Pick<NodeLayout, 'root'>): string | null {
  if (root !== '') return null;
  let printed = '';
  let why = 'the response is incomplete';
  try {
    printed = runProgramSync('sh', ['-c', SIGNS_SCRIPT], { timeoutMs: SCRIPT_TIMEOUT_MS, inheritsEnv: true });
  } catch (error) {
    why = messageOf(error);
  }
  const signs = readSigns(printed);
  if (signs === null) {
    throw new Error(`cannot determine whether other software manages this host (${why}): nothing was changed`);
  }
  const found = foreignSoftware(signs);
  return found === null ? null : refusal(found);
}

/** The owner of a database file; null when it is missing or empty. */
export function ownerOf(file: string): DatabaseOwner | null {
  let fd: number;
  try {
    fd = openSync(file, 'r');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null;
    throw error;
  }
  try {
    const page = new Uint8Array(FIRST_PAGE_BYTES);
    const read = readSync(fd, page, 0, page.length, 0);
    return read === 0 ? null : databaseOwner(page.subarray(0, read));
  } finally {
    closeSync(fd);
  }
}
