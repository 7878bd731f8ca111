/** The tables of the database, and their rows. */
import { decodeName } from '../../core/tree/names.ts';
import type { TreeNode } from '../../core/tree/types.ts';

/**
 * The format versions of the database. In format 1, each file is one row of the table `entry`. In format 2, the end of a file may be in
 * the table `appended`. The store returns to format 1 when it closes, so that an upgrade can be rolled back to an older agent.
 */
export const DATABASE_FORMAT = { plain: 1, withAppends: 2 } as const;

export const isKnownFormat = (format: unknown): boolean => Object.values<unknown>(DATABASE_FORMAT).includes(format);

// shellcheck skip: This is SQL.
const COLUMNS_OF_A_FILE = `
    parent INTEGER NOT NULL,
    name BLOB NOT NULL,
    directory INTEGER NOT NULL,
    mtime INTEGER NOT NULL,
    epoch INTEGER NOT NULL,
    position INTEGER NOT NULL,
    writer INTEGER NOT NULL,
    data BLOB NOT NULL`;

// shellcheck skip: This is SQL.
export const SCHEMA = `
  CREATE TABLE IF NOT EXISTS entry (inode INTEGER PRIMARY KEY, ${COLUMNS_OF_A_FILE}) STRICT;
  CREATE TABLE IF NOT EXISTS appended (inode INTEGER NOT NULL, ${COLUMNS_OF_A_FILE}, start INTEGER NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS state (
    only INTEGER PRIMARY KEY CHECK (only = 1),
    format INTEGER NOT NULL,
    epoch INTEGER NOT NULL,
    position INTEGER NOT NULL,
    branch TEXT NOT NULL,
    promised INTEGER NOT NULL,
    local_from INTEGER,
    lineage TEXT NOT NULL,
    next_inode INTEGER NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS session (
    node INTEGER PRIMARY KEY,
    session INTEGER NOT NULL,
    floor INTEGER NOT NULL,
    done TEXT NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS provenance (only INTEGER PRIMARY KEY CHECK (only = 1), json TEXT NOT NULL) STRICT;
`;
/**
 * With a row: writes that this node acknowledged may be missing (ReplicaImage). A separate table, so that it can be
 * added to any backup.
 */
export const FORGETFUL = 'CREATE TABLE IF NOT EXISTS forgetful (only INTEGER PRIMARY KEY CHECK (only = 1)) STRICT;';

export interface StateRow {
  readonly format: number;
  readonly epoch: number;
  readonly position: number;
  readonly branch: string;
  readonly promised: number;
  readonly local_from: number | null;
  readonly lineage: string;
  readonly next_inode: number;
}

export type SessionText = {
  readonly node: number;
  readonly session: number;
  readonly floor: number;
  readonly done: string;
};

export type EntryRow = {
  readonly inode: number;
  readonly parent: number;
  readonly name: Uint8Array;
  readonly directory: number;
  readonly mtime: number;
  readonly epoch: number;
  readonly position: number;
  readonly writer: number;
  readonly data: Uint8Array;
};

export const nodeOf = (row: EntryRow): TreeNode => ({
  inode: row.inode,
  kind: row.directory === 1 ? 'directory' : 'file',
  parent: row.parent,
  name: decodeName(row.name),
  mtimeS: row.mtime,
  version: { epoch: row.epoch, index: row.position },
  writer: row.writer,
  data: row.data,
});
