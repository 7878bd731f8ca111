/** Reads and writes the user's own files. Everything is asynchronous, so a hanging network share does not block the back end. */
import { createHash, randomBytes } from 'node:crypto';
import type { Stats } from 'node:fs';
import { access, constants, open, readlink, realpath, rename, rm, stat, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { MAX_CONF_BYTES } from '../../../agent/core/conf/bytes.ts';
import { isMissing, syncLater } from '../../../agent/os/durable-file.ts';
import type { ReadOutcome, WriteOutcome } from '../api.ts';
import { codeOf, reasonOf } from '../saving.ts';

/** The file is writable, but cannot be replaced: its directory is read-only, its owner is another user, or it is a mount point. */
const CANNOT_REPLACE: readonly unknown[] = ['EACCES', 'EPERM', 'EBUSY', 'EROFS', 'EINVAL', 'ENOTSUP', 'ENOSYS'];

const digestOf = (data: Uint8Array): string => createHash('sha256').update(data).digest('hex');

export async function readLocalFile(path: string): Promise<ReadOutcome> {
  try {
    // Opening a FIFO would block, and a device may never end.
    const stats = await stat(path);
    if (stats.isDirectory()) return { kind: 'failed', reason: `${path} is a directory.`, isDirectory: true };
    if (!stats.isFile()) return { kind: 'failed', reason: `${path} is not a regular file.` };
    const data = await withFile(path, 'r', (file) => readStart(file, MAX_CONF_BYTES + 1));
    const isWritable =
      (stats.mode & 0o222) !== 0 &&
      (await access(path, constants.W_OK).then(
        () => true,
        () => false,
      ));
    return {
      kind: 'found',
      bytes: data.toString('latin1'),
      digest: digestOf(data),
      ...(!isWritable && { isReadOnly: true }),
    };
  } catch (error) {
    return isMissing(error)
      ? { kind: 'missing' }
      : { kind: 'failed', reason: `${path} cannot be read: ${reasonOf(error)}.` };
  }
}

const PART_BYTES = 1024 * 1024;

export const readPart = (path: string, offset: number): Promise<Buffer> =>
  withFile(path, 'r', (file) => readStart(file, PART_BYTES, offset));

export async function writeIfUnchanged(path: string, data: Uint8Array, digest: string | null): Promise<WriteOutcome> {
  const present = await readLocalFile(path);
  if (present.kind !== 'missing' && (present.kind !== 'found' || present.digest !== digest)) return present;
  try {
    await saveLocalFile(path, data);
    return { kind: 'written', digest: digestOf(data) };
  } catch (error) {
    return { kind: 'failed', reason: `${path} cannot be written: ${reasonOf(error)}.` };
  }
}

/** Replaces the file atomically, and keeps its mode, its owner and the links to it. Where that is impossible, it writes in place. */
export async function saveLocalFile(path: string, data: Uint8Array, newMode = 0o666): Promise<void> {
  const target = await followLinks(path);
  const old = await stat(target).catch((error: unknown) => (isMissing(error) ? null : Promise.reject(error)));
  if (old === null) return replace(target, data, null, newMode);
  if (!old.isFile()) throw new Error('it is not a regular file');
  // A rename ignores the file's permissions, and so does root.
  if ((old.mode & 0o222) === 0) throw new Error('the file is read-only');
  await access(target, constants.W_OK);
  if (old.nlink > 1) return overwrite(target, data);
  try {
    await replace(target, data, old, 0o600);
  } catch (error) {
    if (!CANNOT_REPLACE.includes(codeOf(error))) throw error;
    await overwrite(target, data);
  }
}

/** Unlike realpath(3), this also follows a link whose target does not exist yet. */
async function followLinks(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch (error) {
    if (!isMissing(error)) throw error;
    const target = await readlink(path).catch(() => null);
    return target === null ? path : followLinks(resolve(await realpath(dirname(path)), target));
  }
}

async function replace(target: string, data: Uint8Array, old: Stats | null, mode: number): Promise<void> {
  const partial = join(dirname(target), `.${basename(target).slice(0, 50)}.${randomBytes(6).toString('hex')}.tmp`);
  const file = await open(partial, 'wx', mode);
  try {
    try {
      await file.writeFile(data);
      // File systems such as /etc/pve and FAT assign owner and mode themselves, and refuse these calls.
      const made = await file.stat();
      if (old !== null && (made.uid !== old.uid || made.gid !== old.gid)) await file.chown(old.uid, old.gid);
      if (old !== null && made.mode !== old.mode) await file.chmod(old.mode & 0o7777);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(partial, target);
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  }
  // The file is saved. Windows and some network file systems cannot sync a directory.
  await syncLater(dirname(target)).catch(() => undefined);
}

/** Writes the added length first, so a full disk fails before any old byte has changed. */
function overwrite(target: string, data: Uint8Array): Promise<void> {
  return withFile(target, 'r+', async (file) => {
    const { size } = await file.stat();
    try {
      await writeRange(file, data, size, data.length);
      await file.sync();
    } catch (error) {
      await file.truncate(size);
      throw error;
    }
    await writeRange(file, data, 0, Math.min(size, data.length));
    await file.truncate(data.length);
    await file.sync();
  });
}

async function readStart(file: FileHandle, length: number, offset = 0): Promise<Buffer> {
  const buffer = Buffer.allocUnsafe(length);
  let filled = 0;
  while (filled < length) {
    const { bytesRead } = await file.read(buffer, filled, length - filled, offset + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return buffer.subarray(0, filled);
}

async function writeRange(file: FileHandle, data: Uint8Array, from: number, to: number): Promise<void> {
  for (let at = from; at < to;) at += (await file.write(data, at, to - at, at)).bytesWritten;
}

async function withFile<T>(path: string, flags: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
  await using file = await open(path, flags);
  return await work(file);
}
