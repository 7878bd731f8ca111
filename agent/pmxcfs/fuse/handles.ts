/**
 * Open files. A handle opened with O_TRUNC, or for a new file, buffers what is written and commits it whole at close or
 * fsync, so that nobody ever reads half of it. Every other handle writes through.
 */
import { BriefMap } from '../../core/totem/brief-map.ts';
import { LIMITS, type TreeNode } from '../../core/tree/types.ts';
import type { ErrnoName } from './protocol.ts';

const EMPTY = new Uint8Array(new ArrayBuffer(0));

export interface Handle {
  /** 0 while the file is still being created. */
  inode: number;
  /** Opened for writing. */
  readonly writes: boolean;
  /** The thread that opened it; 0 when unknown. */
  readonly pid: number;
  /** Opened with O_CREAT and O_TRUNC. */
  readonly truncates: boolean;
  /** Contents to commit; null for a handle that writes through. */
  buffer: Uint8Array | null;
  /** The buffer must be committed: the file was written to or truncated. */
  dirty: boolean;
  /** The last request that committed (its number in FUSE); 0n where there was none. */
  commit: bigint;
  /** Why a commit failed. The buffer is lost then, and each further write must fail too. */
  fault: ErrnoName | null;
  /** The process that wrote to the buffer last has crashed: the buffer may hold half a file. */
  isCrashed: boolean;
  /** The version that its reader has begun to read; null between two passes. */
  pass: Uint8Array | null;
  /** Tables of open files (FUSE's lock_owner, one for each process) that wrote to the buffer. */
  writers: Set<bigint>;
}

/** A file that was removed from the tree while it is open here. This node keeps it until it is closed. */
export interface Orphan {
  data: Uint8Array;
  /**
   * Another node has put another file in its place. Readers go on, as on any file system, and writes are refused: they
   * would be lost. (Of a file that another node removes, nothing is kept: measured.)
   */
  readonly isReplaced: boolean;
  readonly mtimeS: number;
  readonly mode: number;
}

export interface OpenFiles {
  readonly last: number;
  readonly open: ReadonlyMap<number, Handle>;
  readonly orphans: ReadonlyMap<number, Orphan>;
}

export class Handles {
  readonly #open = new BriefMap<number, Handle>();
  /** By inode, the number of its handles. */
  readonly #counts = new BriefMap<number, number>();
  readonly #orphans = new Map<number, Orphan>();
  #last = 0;

  open(
    inode: number,
    how: { readonly writes: boolean; readonly pid: number; readonly buffers: boolean; readonly truncates: boolean },
  ): number {
    this.#last += 1;
    const { writes, pid, truncates } = how;
    const buffer = how.buffers ? EMPTY : null;
    this.#open.set(this.#last, {
      inode,
      writes,
      pid,
      truncates,
      buffer,
      dirty: false,
      commit: 0n,
      fault: null,
      isCrashed: false,
      pass: null,
      writers: new Set(),
    });
    this.#count(inode, 1);
    return this.#last;
  }
  get(handle: number): Handle | undefined {
    return this.#open.get(handle);
  }
  close(handle: number): void {
    const found = this.#open.get(handle);
    if (found === undefined) return;
    this.#open.delete(handle);
    this.#count(found.inode, -1);
  }

  /** The file for this handle was created. */
  created(handle: number, inode: number): void {
    const found = this.#open.get(handle);
    if (found === undefined || found.inode === inode) return;
    this.#count(found.inode, -1);
    found.inode = inode;
    this.#count(inode, 1);
  }

  /**
   * To be called when a file is gone after a change of the ring. A new file may get its inode, so that programs that still have the old
   * one open can no longer write to it.
   */
  lost(inode: number): void {
    for (const handle of this.#open.all.values())
      if (handle.inode === inode && handle.writes) handle.fault ??= 'ESTALE';
  }

  isOpen(inode: number): boolean {
    return (this.#counts.get(inode) ?? 0) > 0;
  }

  isOpenForWriting(inode: number): boolean {
    if (!this.isOpen(inode)) return false;
    for (const handle of this.#open.all.values()) if (handle.inode === inode && handle.writes) return true;
    return false;
  }

  /** Returns the error with which the tree refused to create this file, or null. Ignores the errors of `lost` and of failed commits. */
  whyNotCreated(inode: number): ErrnoName | null {
    for (const handle of this.#open.all.values())
      if (handle.inode === inode && handle.commit === 0n && handle.fault !== 'ESTALE') return handle.fault;
    return null;
  }

  /** The threads that have it open. */
  openersOf(inode: number): number[] {
    return [...this.#open.all.values()].filter((handle) => handle.inode === inode).map(({ pid }) => pid);
  }

  /** The newest unused handle for writing on this inode whose thread is unknown. */
  untouched(inode: number): Handle | undefined {
    let found: Handle | undefined;
    for (const handle of this.#open.all.values())
      if (handle.inode === inode && handle.writes && handle.pid === 0 && handle.buffer === null) found = handle;
    return found;
  }

  handOver(): OpenFiles {
    return { last: this.#last, open: this.#open.all, orphans: this.#orphans };
  }
  takeOver({ last, open, orphans }: OpenFiles): void {
    this.#last = last;
    for (const [id, handle] of open) {
      // The array of bytes may be a part of a larger one, which `writeToBuffer` would write to.
      if (handle.buffer !== null) handle.buffer = new Uint8Array(handle.buffer);
      this.#open.set(id, handle);
      this.#count(handle.inode, 1);
    }
    for (const [inode, orphan] of orphans) this.#orphans.set(inode, orphan);
  }

  orphan(inode: number): Orphan | undefined {
    return this.#orphans.get(inode);
  }
  /** The same, except where another node has replaced the file. */
  writableOrphan(inode: number): Orphan | undefined {
    const orphan = this.orphan(inode);
    return orphan?.isReplaced === true ? undefined : orphan;
  }
  addOrphan(node: TreeNode, mode: number, isReplaced: boolean): void {
    this.#orphans.set(node.inode, { data: node.data, mtimeS: node.mtimeS, mode, isReplaced });
  }
  /** To be called when the tree has these inodes: a removed file came back, or a new one got its inode (canBeReused). */
  endOrphans(isInTree: (inode: number) => boolean): void {
    for (const inode of this.#orphans.keys()) if (isInTree(inode)) this.#orphans.delete(inode);
  }

  #count(inode: number, by: number): void {
    // The file is still being created.
    if (inode === 0) return;
    const count = (this.#counts.get(inode) ?? 0) + by;
    if (count > 0) this.#counts.set(inode, count);
    else {
      this.#counts.delete(inode);
      this.#orphans.delete(inode);
    }
  }
}

/** Writes to the buffer as far as a file may grow. Returns the number of bytes written; 0 when none fits. */
export function writeToBuffer(handle: Handle, at: number | 'end', data: Uint8Array): number {
  const before = handle.buffer ?? EMPTY;
  const offset = at === 'end' ? before.length : at;
  const size = Math.min(data.length, LIMITS.file - offset);
  if (size <= 0 && data.length > 0) return 0;
  const end = Math.max(before.length, offset + size);
  let buffer = before;
  if (end > before.buffer.byteLength) {
    // Leaves room to grow, so that many small writes do not copy the file each time.
    buffer = new Uint8Array(Math.min(LIMITS.file, Math.max(end, before.length * 2)));
    buffer.set(before);
  }
  if (buffer.length !== end) buffer = new Uint8Array(buffer.buffer, 0, end);
  buffer.set(size === data.length ? data : data.subarray(0, size), offset);
  handle.buffer = buffer;
  handle.dirty = true;
  handle.isCrashed = false;
  return size;
}

/** Returns the buffer itself, or a copy if it has spare room. The caller must not write to the buffer afterwards. */
export const contentsOf = (buffer: Uint8Array): Uint8Array =>
  buffer.length === buffer.buffer.byteLength ? buffer : buffer.slice();

/** Truncates or extends the buffer. */
export function resizeBuffer(handle: Handle, size: number): void {
  handle.buffer = resized(handle.buffer ?? EMPTY, size);
  handle.dirty = true;
}

/** A copy of `data` with this length; added bytes are zeros. */
export function resized(data: Uint8Array, size: number): Uint8Array {
  const next = new Uint8Array(size);
  next.set(data.subarray(0, Math.min(size, data.length)));
  return next;
}
