/**
 * Finds the rows of the database that a run of operations changes, each once and in its last state. The main thread sends them to the
 * store's thread as lists of plain values, because it takes longer to copy the operations themselves (measured: 17 us, not 8 us).
 */
import type { StoreRecord } from '../../core/replica/types.ts';
import { LARGE_FILE_BYTES } from '../../core/tree/extend-bytes.ts';
import type { TreeNode } from '../../core/tree/types.ts';

export type OperationRecord = Extract<StoreRecord, { kind: 'operation' }>;
export type Value = number | string | Uint8Array;

export interface ChangedRows {
  readonly kind: 'rows';
  /** Epoch, position and next inode. */
  readonly place: readonly [number, number, number];
  /** Inodes. */
  readonly removed: readonly number[];
  /**
   * Ten values for each changed entry: an offset, and then the nine columns of the table `entry`. The name is text, or its bytes.
   * If the offset is 0, the last column is the whole file. Otherwise it has only the bytes that were appended at that offset.
   */
  readonly entries: readonly Value[];
  /** Each changed session has its node, its number, its floor, the length of its list `done`, and that list. */
  readonly sessions: readonly number[];
}

export const ENTRY_COLUMNS = 10;

/** A changed entry. The database already has its first `start` bytes, so only the rest must be written. */
interface ChangedEntry {
  readonly node: TreeNode;
  readonly start: number;
}

/** `run` has at least one operation. */
export function changedRows(run: readonly OperationRecord[]): ChangedRows {
  const last = run.at(-1);
  if (last === undefined) throw new Error('internal error: the list of operations is empty');
  const { nextInode, version } = last;
  const place = [version.epoch, version.index, nextInode] as const;
  const entries: Value[] = [];
  const sessions: number[] = [];
  if (run.length === 1) {
    for (const { node } of last.change.put) addEntry(entries, node, last.change.appendedAt ?? 0);
    addSession(sessions, last.session);
    return { kind: 'rows', place, removed: last.change.removed, entries, sessions };
  }
  const latest = latestOf(run);
  for (const { node, start } of latest.put) addEntry(entries, node, start);
  for (const session of latest.sessions) addSession(sessions, session);
  return { kind: 'rows', place, removed: latest.removed, entries, sessions };
}

export function entryColumns(node: TreeNode): Value[] {
  const columns: Value[] = [];
  addEntry(columns, node, 0);
  return columns;
}
function addEntry(columns: Value[], node: TreeNode, storedBytes: number): void {
  const { data, inode, kind, mtimeS, name, parent, version, writer } = node;
  const start = storedBytes < LARGE_FILE_BYTES ? 0 : storedBytes;
  columns.push(start, inode, parent, name, kind === 'directory' ? 1 : 0, mtimeS, version.epoch, version.index, writer);
  // With subarray() instead of slice(), postMessage() would copy the whole file to the thread.
  columns.push(start === 0 ? data : data.slice(start));
}
function addSession(sessions: number[], { done, floor, node, session }: OperationRecord['session']): void {
  sessions.push(node, session, floor, done.length);
  for (const counter of done) sessions.push(counter);
}

function latestOf(run: readonly OperationRecord[]): {
  readonly put: readonly ChangedEntry[];
  readonly removed: readonly number[];
  readonly sessions: Iterable<OperationRecord['session']>;
} {
  const entries = new Map<number, ChangedEntry | null>();
  const sessions = new Map<number, OperationRecord['session']>();
  for (const { change, session } of run) {
    for (const inode of change.removed) entries.set(inode, null);
    for (const { node } of change.put) {
      const start = Math.min(change.appendedAt ?? 0, entries.get(node.inode)?.start ?? Infinity);
      entries.set(node.inode, { node, start });
    }
    sessions.set(session.node, session);
  }
  const put: ChangedEntry[] = [];
  const removed: number[] = [];
  for (const [inode, entry] of entries) {
    if (entry === null) removed.push(inode);
    else put.push(entry);
  }
  return { put, removed, sessions: sessions.values() };
}
