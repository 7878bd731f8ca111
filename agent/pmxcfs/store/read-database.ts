/** Reads a database that is not in use, and never writes to it. */
import { DatabaseSync } from 'node:sqlite';
import type { ClosedEpoch, ReplicaImage } from '../../core/replica/types.ts';
import type { TreeNode } from '../../core/tree/types.ts';
import { completeEntries } from './appended-rows.ts';
import { isKnownFormat, nodeOf, type EntryRow, type StateRow } from './tables.ts';

export type StoredTree = Pick<ReplicaImage, 'nodes' | 'nextInode' | 'version' | 'branch' | 'lineage' | 'localFrom'>;

/** pmxcfs calls this on the thread of the ring, so it yields after this many bytes. A row counts as ROW_BYTES at least. */
const STEP_BYTES = 1024 * 1024;
const ROW_BYTES = 1024;

/** Rejects when the file is missing or damaged, or has another format. */
export async function readDatabase(file: string): Promise<StoredTree> {
  using database = new DatabaseSync(file, { readOnly: true });
  const state = database.prepare('SELECT * FROM state').get() as StateRow | undefined;
  if (state === undefined || !isKnownFormat(state.format))
    throw new Error(`${file} is empty, or its format is not supported`);
  const complete = completeEntries(database);
  const nodes: TreeNode[] = [];
  const statement = database.prepare('SELECT * FROM entry WHERE inode > ? ORDER BY inode');
  for (let isDone = false; !isDone; await new Promise((resolve) => setImmediate(resolve))) {
    let bytes = 0;
    isDone = true;
    for (const row of statement.iterate(nodes.at(-1)?.inode ?? 0)) {
      const node = nodeOf(complete(row as EntryRow));
      nodes.push(node);
      bytes += Math.max(ROW_BYTES, node.data.length);
      isDone = bytes < STEP_BYTES;
      if (!isDone) break;
    }
  }
  return {
    nodes,
    nextInode: state.next_inode,
    version: { epoch: state.epoch, index: state.position },
    branch: state.branch,
    lineage: JSON.parse(state.lineage) as ClosedEpoch[],
    localFrom: state.local_from,
  };
}
