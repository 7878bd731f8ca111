/**
 * Decides which version of a file a reader gets while the file is being changed: one version, whole.
 *
 * Many programs ask for the size first (fstat(2)) and then read so many bytes, as Node's readFile does. With the size
 * of one version and the bytes of the next they would take the beginning of a file for all of it. So a reader that asks
 * for fewer bytes than the present version has gets an earlier version whose size it may have learned: the one that was
 * present when it opened the file, or when it asked for the size.
 */
import { BriefMap } from '../../core/totem/brief-map.ts';
import { isSameProcess } from './callers.ts';
import type { Handle } from './handles.ts';
import { ATTRIBUTES_VALID_S, type Attributes } from './protocol.ts';

/**
 * How long after open(2) the earlier versions are kept. It is much longer than a program or this process can be held up on a
 * busy machine: a reader that comes later may get a part of a file. It has an end because a program may also open a file and
 * read it hours later.
 */
const OPENED_MS = 600_000;
/**
 * Versions take memory: they are kept for this many handles that were opened and not read yet, and this many for each.
 */
const MAX_OPENED = 256;
const MAX_VERSIONS = 4;

/**
 * An attribute reply that was on its way when the file changed is cached for `ATTRIBUTES_VALID_S` after it arrives. On a busy
 * machine the program that waits for it may run only seconds later.
 */
const OLD_SIZE_MS = (ATTRIBUTES_VALID_S + 60) * 1000;

/**
 * An entry for a changed file lasts so much longer, so that it is not renewed for each write. A Map keeps deleted entries for a while, and
 * each search for a key goes through all that it had.
 */
const AHEAD_MS = 1_000;

export interface OpenedHandle {
  /** The versions whose size the reader may know, the newest last. */
  readonly versions: Uint8Array[];
  readonly until: number;
  /** The reader's program has called fsync(2) since: see `barrier`. */
  isSynced: boolean;
}

export class ReaderVersions {
  readonly #now: () => number;
  /**
   * By inode that was changed and not opened since, until when the kernel may have an old size cached; the oldest
   * first.
   */
  readonly #changed = new Map<number, number>();
  /** No entry of `#changed` ends before. */
  #firstEnds = Infinity;
  /** Opened and not read yet, the oldest first. */
  readonly #opened = new BriefMap<Handle, OpenedHandle>();

  /** `now`: milliseconds of a monotonic clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** To be called when a file gets other contents, before the kernel is told to forget the old size. */
  changed(inode: number): void {
    const now = this.#now();
    if (this.#firstEnds < now) this.#forgetOld(now);
    if ((this.#changed.get(inode) ?? -Infinity) >= now + OLD_SIZE_MS) return;
    const until = now + OLD_SIZE_MS + AHEAD_MS;
    this.#changed.delete(inode);
    this.#changed.set(inode, until);
    if (this.#firstEnds === Infinity) this.#firstEnds = until;
  }

  #forgetOld(now: number): void {
    this.#firstEnds = Infinity;
    for (const [inode, until] of this.#changed) {
      if (until < now) this.#changed.delete(inode);
      else {
        this.#firstEnds = until;
        return;
      }
    }
  }

  /**
   * True once after each change: the kernel may have cached the size of an older version although it was told of the
   * change. The kernel cannot invalidate an inode that it does not know yet. When it looks up a file for the first time
   * (one that another node has just renamed to this name), the reply may still be on its way when it is told of the
   * change. To be called when the file is opened: by then the kernel knows the inode.
   */
  mayHaveOldSize(inode: number): boolean {
    const until = this.#changed.get(inode);
    this.#changed.delete(inode);
    return until !== undefined && until >= this.#now();
  }

  /** A file was opened for reading. `data`: its present contents. */
  opened(handle: Handle, data: Uint8Array): void {
    const now = this.#now();
    for (const [other, { until }] of this.#opened.all) {
      if (until >= now && this.#opened.size < MAX_OPENED) break;
      this.#opened.delete(other);
    }
    this.#opened.set(handle, { versions: [data], until: now + OPENED_MS, isSynced: false });
  }
  closed(handle: Handle): void {
    this.#opened.delete(handle);
  }
  handOver(): ReadonlyMap<Handle, OpenedHandle> {
    return this.#opened.all;
  }
  takeOver(opened: ReadonlyMap<Handle, OpenedHandle>): void {
    const until = this.#now() + OPENED_MS;
    for (const [handle, { versions, isSynced }] of opened) this.#opened.set(handle, { versions, isSynced, until });
  }
  /**
   * The first read(2) of a handle, which ends at `end`. `data`: the present contents. Returns the version for this
   * reader.
   */
  firstRead(handle: Handle, data: Uint8Array, end: number): Uint8Array {
    const opened = this.#opened.get(handle);
    if (opened === undefined) return data;
    this.#opened.delete(handle);
    if (data.length <= end || this.#now() > opened.until) return data;
    if (opened.isSynced) return opened.versions.findLast(({ length }) => length === end) ?? data;
    // A program that reads piece by piece fits none: it gets the last version whose size it was told.
    return opened.versions.findLast(({ length }) => length <= end) ?? opened.versions.at(-1) ?? data;
  }
  /**
   * To be called when a program calls fsync(2). Its open files show the present version from now on, with one exception. Another part of
   * the program may have asked for a file's size before, and read exactly so many bytes now. It gets the version that had this size:
   * otherwise it would take the beginning of a longer file for the whole.
   */
  barrier(pid: number): void {
    for (const [handle, opened] of this.#opened.all) if (isSameProcess(handle.pid, pid)) opened.isSynced = true;
  }

  /** The attributes for a reply to this thread. `contents` returns null where the inode is no file. */
  attributesFor(pid: number, attributes: Attributes, contents: () => Uint8Array | null): Attributes {
    if (this.#opened.size === 0) return attributes;
    const { ino } = attributes;
    const data = contents();
    if (data === null) return attributes;
    const now = this.#now();
    let isCacheable = true;
    for (const [handle, { versions, until }] of this.#opened.all) {
      if (handle.inode !== ino || until < now || versions.at(-1) === data) continue;
      if (!isSameProcess(handle.pid, pid)) isCacheable = false;
      else if (versions.push(data) > MAX_VERSIONS) versions.shift();
    }
    // Readers of another version must not get this size from the kernel's cache.
    return isCacheable ? attributes : { ...attributes, uncached: true };
  }
}
