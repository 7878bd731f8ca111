/**
 * Finds the rows of the database that a run of operations changes, each once and in its last state. The main thread sends them to the
 * store's thread as lists of plain values, because it takes longer to copy the operations themselves (measured: 17 us, not 8 us).
 */
import type { StoreRecord } from '../../core/replica/types.ts';
import type { TreeNode } from '../../core/tree/types.ts';

export type OperationRecord = Extract<StoreRecord, { kind: 'operation' }>;
export type Value = number | string | Uint8Array;

export interface ChangedRows {
  readonly kind: 'rows';
  /** Epoch, position and next inode. */
  readonly place: readonly [number, number, number];
  /** Inodes. */
  readonly removed: readonly number[];
  /** The columns of each changed entry, in the order of the table. The name is text, or its bytes. */
  readonly entries: readonly Value[];
  /** Each changed session has its node, its number, its floor, the length of its list `done`, and that list. */
  readonly sessions: readonly number[];
}

export const ENTRY_COLUMNS = 9;

/** `run` has at least one operation. */
export function changedRows(run: readonly OperationRecord[]): ChangedRows {
  const last = run.at(-1);
  if (last === undefined) throw new Error('internal error: the list of operations is empty');
  const { nextInode, version } = last;
  const place = [version.epoch, version.index, nextInode] as const;
  const entries: Value[] = [];
  const sessions: number[] = [];
  if (run.length === 1) {
    for (const { node } of last.change.put) addEntry(entries, node);
    addSession(sessions, last.session);
    return { kind: 'rows', place, removed: last.change.removed, entries, sessions };
  }
  const latest = latestOf(run);
  for (const node of latest.put) addEntry(entries, node);
  for (const session of latest.sessions) addSession(sessions, session);
  return { kind: 'rows', place, removed: latest.removed, entries, sessions };
}

export function entryColumns(node: TreeNode): Value[] {
  const columns: Value[] = [];
  addEntry(columns, node);
  return columns;
}
function addEntry(columns: Value[], { data, inode, kind, mtimeS, name, parent, version, writer }: TreeNode): void {
  columns.push(inode, parent, name, kind === 'directory' ? 1 : 0, mtimeS, version.epoch, version.index, writer, data);
}
function addSession(sessions: number[], { done, floor, node, session }: OperationRecord['session']): void {
  sessions.push(node, session, floor, done.length);
  for (const counter of done) sessions.push(counter);
}

function latestOf(run: readonly OperationRecord[]): {
  readonly put: readonly TreeNode[];
  readonly removed: readonly number[];
  readonly sessions: Iterable<OperationRecord['session']>;
} {
  const entries = new Map<number, TreeNode | null>();
  const sessions = new Map<number, OperationRecord['session']>();
  for (const { change, session } of run) {
    for (const inode of change.removed) entries.set(inode, null);
    for (const { node } of change.put) entries.set(node.inode, node);
    sessions.set(session.node, session);
  }
  const put: TreeNode[] = [];
  const removed: number[] = [];
  for (const [inode, node] of entries) {
    if (node === null) removed.push(inode);
    else put.push(node);
  }
  return { put, removed, sessions: sessions.values() };
}
