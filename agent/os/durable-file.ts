/**
 * Files that survive a power cut and a full disk: first the contents are synced, then the rename, then the directory. The
 * app uses them too, also on Windows.
 */
import {
  chmodSync,
  closeSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { messageOf } from '../core/result.ts';

/** Replaces `file` in one step: readers see the old contents or the new ones, and the file is never absent. */
export function replaceFile(file: string, data: string | Uint8Array, mode = 0o644): void {
  mkdirSync(dirname(file), { recursive: true });
  const partial = `${file}.${process.pid}`;
  // A crash may have left this file with another mode, which writing would keep.
  rmSync(partial, { force: true });
  try {
    writeFileSync(partial, data, { mode, flush: true });
    // Not limited by the umask.
    chmodSync(partial, mode);
    moveFile(partial, file);
  } catch (error) {
    rmSync(partial, { force: true });
    throw error;
  }
}

/** The same without blocking the thread: a disk that hangs delays the caller only. */
export async function replaceFileLater(file: string, data: string, mode = 0o644): Promise<void> {
  const partial = `${file}.${process.pid}.later`;
  await rm(partial, { force: true });
  try {
    await writeFile(partial, data, { mode, flush: true });
    await rename(partial, file);
  } catch (error) {
    // The unfinished file takes room on a disk that may be full.
    await rm(partial, { force: true });
    throw error;
  }
  await syncLater(dirname(file));
}

/** Throws EEXIST where there is such a file. One that cannot be written whole is removed again. */
export function writeNewFile(file: string, data: Uint8Array, mode: number): void {
  const descriptor = openSync(file, 'wx', mode);
  try {
    writeFileSync(descriptor, data);
    fsyncSync(descriptor);
  } catch (error) {
    rmSync(file, { force: true });
    throw error;
  } finally {
    closeSync(descriptor);
  }
}

interface LineOptions {
  /** The permissions of a new file. */
  readonly mode?: number;
  /** Return when the line is on stable storage. */
  readonly flush?: boolean;
}

/**
 * Adds a line to a file that several processes write to. Throws when it cannot be written whole, and then leaves no part of
 * it. After a line that a crash has cut short it begins a new one.
 */
export function appendLine(file: string, line: string, { mode = 0o600, flush = false }: LineOptions = {}): void {
  const descriptor = openSync(file, 'a+', mode);
  try {
    const { size } = fstatSync(descriptor);
    const data = Buffer.from(`${endsInLine(descriptor, size) ? '' : '\n'}${line}\n`);
    let written = 0;
    try {
      // A nearly full disk takes a part of the data, and reports an error only for the rest.
      while (written < data.length) written += writeSync(descriptor, data, written);
      if (flush) fsyncSync(descriptor);
    } catch (error) {
      // Otherwise another process has added a line since.
      if (fstatSync(descriptor).size === size + written) ftruncateSync(descriptor, size);
      throw error;
    }
  } finally {
    closeSync(descriptor);
  }
}

function endsInLine(descriptor: number, size: number): boolean {
  const last = Buffer.alloc(1);
  return size === 0 || (readSync(descriptor, last, 0, 1, size - 1) === 1 && last[0] === 0x0a);
}

/** Renames within one directory. */
export function moveFile(from: string, to: string): void {
  renameSync(from, to);
  syncDirectory(dirname(to));
}

/** Keeps a file that cannot be understood under another name. Returns a sentence that names it. Never throws. */
export const putDamagedAside = (file: string): string => putAside(file, 'damaged', 'is damaged');

/** Does the same for a file with a format that only a newer agent reads. */
export const putNewerAside = (file: string, format: number, known: number): string =>
  putAside(file, 'newer', `has format ${format}, but this agent supports format ${known}`);

function putAside(file: string, suffix: string, why: string): string {
  const aside = `${file}.${suffix}-${fileStamp(new Date())}`;
  try {
    renameSync(file, aside);
    return `${file} ${why}. It is kept as ${aside}.`;
  } catch (error) {
    return `${file} ${why}, and cannot be renamed: ${messageOf(error)}`;
  }
}

export function syncFile(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Makes the names of new, renamed and removed files durable. */
export function syncDirectory(path: string): void {
  // Windows cannot open a folder for this.
  if (process.platform !== 'win32') syncFile(path);
}

/** Syncs a file or a directory without blocking the thread. */
export async function syncLater(path: string): Promise<void> {
  await using handle = await open(path, 'r');
  await handle.sync();
}

/** Null where the file does not exist. */
export function readFileOrNull(file: string): Buffer | null {
  // Daemons look for some missing files every second, and an exception costs ten times as much as this call.
  if (statSync(file, { throwIfNoEntry: false }) === undefined) return null;
  try {
    return readFileSync(file);
  } catch (error) {
    if (isMissing(error)) return null;
    // Errors of reading, unlike those of opening, do not name the file.
    if (error instanceof Error && !('path' in error)) error.message = `${file}: ${error.message}`;
    throw error;
  }
}

export const isMissing = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'ENOENT' || error.code === 'ENOTDIR');

/** A time as part of a file name; names sort by time. */
export const fileStamp = (time: Date): string => time.toISOString().replaceAll(/[:.]/g, '-');

/**
 * The stamp for a new file in a series whose oldest files are deleted. It sorts after all `names`, also when the clock was set back:
 * the new file would otherwise be the first to go.
 */
export function nextFileStamp(now: Date, names: readonly string[]): string {
  const times = names.flatMap((name) => {
    const [, day, hour, minute, second, ms = '000'] =
      /(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d)(?:-(\d{3}))?Z/.exec(name) ?? [];
    return Date.parse(`${day}T${hour}:${minute}:${second}.${ms}Z`) + 1 || [];
  });
  return fileStamp(new Date(Math.max(now.getTime(), ...times)));
}
