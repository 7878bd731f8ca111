/**
 * Cluster-wide locks, as in pmxcfs: a lock is a directory priv/lock/NAME. Its owner renews it with utime. A contender
 * requests it with utime(0); the lock expires 120 s after its last renewal, by the clock of the contender's node. A lock
 * that nobody requests stays.
 */
import type { Tree } from './tree.ts';
import { sameVersion, type Operation, type Version } from './types.ts';

export const LOCK_LIFETIME_MS = 120_000;

/** `names`: the components of a path. */
export const isLockPath = (names: readonly string[]): boolean =>
  names.length === 3 && names[0] === 'priv' && names[1] === 'lock';

interface WatchedLock {
  readonly version: Version;
  /** When this node noticed its creation or last renewal. */
  readonly renewedAt: number;
  /** A contender on this node waits for it. */
  requested: boolean;
}

/** Knows when each lock was last renewed, and which ones are requested on this node. Times in milliseconds of a monotonic clock. */
export class LockWatch {
  private readonly locks = new Map<string, WatchedLock>();

  /** `paths` were created, changed or removed; `tree` is the tree after the change. */
  changed(tree: Tree, paths: readonly string[], now: number): void {
    for (const path of paths) {
      if (!path.startsWith('priv/lock/') || !isLockPath(path.split('/'))) continue;
      const found = tree.find(path);
      if (found.ok) this.watch(path, found.value.version, now);
      else this.locks.delete(path);
    }
  }

  /** The whole tree was replaced. Locks with an unchanged version keep their time. */
  replaced(tree: Tree, now: number): void {
    const directory = tree.find('priv/lock');
    const names = directory.ok ? tree.list(directory.value.inode) : [];
    const present = new Set(names.map(({ name }) => `priv/lock/${name}`));
    for (const path of this.locks.keys()) if (!present.has(path)) this.locks.delete(path);
    for (const { name, version } of names) this.watch(`priv/lock/${name}`, version, now);
  }

  /**
   * A contender requests the lock at `path`, whose entry has `version`. Returns the operation that removes the lock if it
   * has expired. Otherwise null: the contender gets EACCES, and `due` returns the operation later.
   */
  request(path: string, version: Version, now: number): Operation | null {
    const lock = this.watch(path, version, now);
    lock.requested = true;
    return now - lock.renewedAt < LOCK_LIFETIME_MS ? null : { kind: 'expireLock', path, version };
  }

  /** Operations that remove requested locks that have expired. Each is returned once. */
  due(now: number): Operation[] {
    const operations: Operation[] = [];
    for (const [path, lock] of this.locks) {
      if (!lock.requested || now - lock.renewedAt < LOCK_LIFETIME_MS) continue;
      lock.requested = false;
      operations.push({ kind: 'expireLock', path, version: lock.version });
    }
    return operations;
  }

  /** When `due` has the next operation; Infinity for never. */
  deadline(): number {
    let earliest = Infinity;
    for (const { requested, renewedAt } of this.locks.values())
      if (requested) earliest = Math.min(earliest, renewedAt + LOCK_LIFETIME_MS);
    return earliest;
  }

  private watch(path: string, version: Version, now: number): WatchedLock {
    const before = this.locks.get(path);
    if (before !== undefined && sameVersion(before.version, version)) return before;
    // After a renewal, contenders must request the lock again.
    const lock: WatchedLock = { version, renewedAt: now, requested: false };
    this.locks.set(path, lock);
    return lock;
  }
}
