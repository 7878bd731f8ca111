/**
 * Former versions on this node's disk: JSON lines in compressed files, each of which only grows. Other processes of the
 * node read them while pmxcfs writes.
 */
import { constants, gunzip, gzip } from 'node:zlib';
import { promisify } from 'node:util';
import { appendFile, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { isMissing, nextFileStamp } from '../../os/durable-file.ts';
import type { FormerVersion, StoredVersion } from './version.ts';

const pack = promisify(gzip);
const unpack = promisify(gunzip);

/**
 * About 50,000 versions of common size: years of changes by people, on a disk that has room for the tree (128 MiB) and its
 * backups anyway.
 */
export const MAX_BYTES = 32 * 1024 * 1024;
const FILE_BYTES = 4 * 1024 * 1024;
const DAY_MS = 86_400_000;
/** Long enough to look up how something was set a year ago; older settings describe machines that are gone. */
export const MAX_AGE_MS = 400 * DAY_MS;
/** A file ends after this time, so that old versions can be deleted with it. */
const FILE_MS = 30 * DAY_MS;
/** A longer time between two files may be a jump of the clock, and makes no version older. The limit of bytes holds all the same. */
const MAX_GAP_MS = 2 * FILE_MS;

/** Number of the stored format: raised when an older agent would misread a version. The first release wrote none. */
const FORMAT = 1;

const NAME = /^\d{4}-\d\d-\d\dT[\d-]+Z\.gz$/;

export const historyFolder = (treeState: string): string => join(treeState, 'history');

export class HistoryArchive {
  readonly #folder: string;
  /** After a crash the last file may end in the middle of a version, so each process begins its own. */
  #file: { readonly path: string; readonly begunMs: number; bytes: number } | null = null;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** One call at a time. */
  async append(versions: readonly StoredVersion[], nowMs: number): Promise<void> {
    const packed = await pack(
      versions.map((version) => `${JSON.stringify({ format: FORMAT, ...version })}\n`).join(''),
      { level: 6 },
    );
    if (this.#file === null || this.#file.bytes > FILE_BYTES || Math.abs(nowMs - this.#file.begunMs) > FILE_MS) {
      await mkdir(this.#folder, { recursive: true, mode: 0o700 });
      await this.#removeOldest(nowMs);
      const names = (await filesIn(this.#folder)).map((path) => basename(path));
      this.#file = {
        path: join(this.#folder, `${nextFileStamp(new Date(nowMs), names)}.gz`),
        begunMs: nowMs,
        bytes: 0,
      };
    }
    await appendFile(this.#file.path, packed, { mode: 0o600 });
    this.#file.bytes += packed.length;
  }

  async #removeOldest(nowMs: number): Promise<void> {
    let bytes = FILE_BYTES;
    let ageMs = 0;
    let laterMs = nowMs;
    for (const path of (await filesIn(this.#folder)).toReversed()) {
      const { size, mtimeMs } = await stat(path);
      bytes += size;
      const gapMs = laterMs - mtimeMs;
      if (Math.abs(gapMs) <= MAX_GAP_MS) ageMs += gapMs;
      laterMs = mtimeMs;
      if (bytes > MAX_BYTES || ageMs > MAX_AGE_MS) await rm(path, { force: true });
    }
  }
}

/** Oldest first. */
async function filesIn(folder: string): Promise<string[]> {
  try {
    const names = await readdir(folder);
    return names
      .filter((name) => NAME.test(name))
      .sort()
      .map((name) => join(folder, name));
  } catch (error) {
    if (isMissing(error)) return [];
    throw error;
  }
}

const NEWLINE = 0x0a;

/** Yields each version in whose line the text occurs, the newest first. It unpacks a file only when the newer ones are used up. */
async function* search(folder: string, wanted: string): AsyncGenerator<StoredVersion> {
  for (const path of (await filesIn(folder)).toReversed()) {
    // pmxcfs may remove the file, or be writing its end.
    const packed = await readFile(path).catch(() => Buffer.alloc(0));
    const options = { finishFlush: constants.Z_SYNC_FLUSH, chunkSize: 1024 * 1024 };
    const text = await unpack(packed, options).catch(() => Buffer.alloc(0));
    for (let at = text.lastIndexOf(wanted); at >= 0;) {
      const start = text.lastIndexOf(NEWLINE, at) + 1;
      const end = text.indexOf(NEWLINE, at);
      const version = parsed(text.toString('utf8', start, end < 0 ? text.length : end));
      if (version !== null) yield version;
      at = start === 0 ? -1 : text.lastIndexOf(wanted, start - 1);
    }
  }
}

/** Null for a line that is cut short, and for one that only a newer agent reads. */
function parsed(line: string): StoredVersion | null {
  try {
    const { format = FORMAT, ...version } = JSON.parse(line) as StoredVersion & { format?: number };
    return format > FORMAT ? null : version;
  } catch {
    return null;
  }
}

export const withoutContents = ({ contents: _, ...version }: StoredVersion): FormerVersion => version;

/** The last former versions of all files whose path begins like this, the last ended first. */
export async function recentVersions(folder: string, begin: string, most: number): Promise<FormerVersion[]> {
  const found: FormerVersion[] = [];
  for await (const version of search(folder, `"path":${JSON.stringify(begin).slice(0, -1)}`))
    if (version.path.startsWith(begin) && found.push(withoutContents(version)) === 2 * most) break;
  return found.sort(newestFirst).slice(0, most);
}

/** The former versions of a file, the last ended first, also from before it was renamed to this path. */
export async function versionsOf(folder: string, path: string): Promise<StoredVersion[]> {
  const found = new Map<string, StoredVersion>();
  const open = [{ path, untilMs: Infinity }];
  const seen = new Set<string>();
  for (let at = open.pop(); at !== undefined; at = open.pop()) {
    const { path: wanted, untilMs } = at;
    if (seen.has(wanted)) continue;
    seen.add(wanted);
    for (const version of (await Array.fromAsync(search(folder, JSON.stringify(wanted)))).reverse()) {
      if (version.endedMs > untilMs) continue;
      if (version.path === wanted) found.set(version.id, version);
      else if (version.renamedTo === wanted) open.push({ path: version.path, untilMs: version.endedMs });
    }
  }
  return [...found.values()].sort(newestFirst);
}

const newestFirst = (left: FormerVersion, right: FormerVersion): number => right.endedMs - left.endedMs;

/** Null when this node does not have it. */
export async function versionWith(folder: string, id: string): Promise<StoredVersion | null> {
  for await (const version of search(folder, `"id":${JSON.stringify(id)}`)) if (version.id === id) return version;
  return null;
}
