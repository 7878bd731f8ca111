/** Reads a backup of the database without changing it. Backups of all releases have the same tables. */
import { createHash } from 'node:crypto';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { decodeName } from '../../core/tree/names.ts';
import { EMPTIED_FILE, isAgentFile } from '../../core/tree/own-files.ts';
import { ROOT_INODE, type Version } from '../../core/tree/types.ts';

export interface BackupSummary {
  /** Equal for backups with the same files. */
  readonly fingerprint: string;
  /** The files that the agents do not write by themselves; 0 while the tree counts as emptied. */
  readonly files: number;
  readonly version: Version;
  /** Its corosync.conf. */
  readonly conf: string | null;
}

type Row = {
  readonly inode: number;
  readonly parent: number;
  readonly name: Uint8Array;
  readonly directory: number;
  readonly stamp: string;
};

/** An entry gets a new version with each change, so its contents need not be read. */
const ROWS = `SELECT inode, parent, name, directory,
  concat_ws(' ', inode, parent, hex(name), mtime, epoch, position, writer, length(data)) AS stamp FROM entry ORDER BY inode`;

/** Null when the file cannot be read. */
export const summarizeBackup = (file: string): BackupSummary | null => readBackup(file, summarize);

export const isIntact = (file: string): boolean =>
  readBackup(file, (database) => database.prepare('PRAGMA quick_check(1)').get()?.['quick_check']) === 'ok';

function readBackup<T>(file: string, read: (database: DatabaseSync) => T): T | null {
  try {
    // Otherwise SQLite would create a log and an index beside the file.
    using database = new DatabaseSync(`${pathToFileURL(file).href}?immutable=1`, { readOnly: true });
    return read(database);
  } catch {
    return null;
  }
}

function summarize(database: DatabaseSync): BackupSummary {
  const rows = (database.prepare(ROWS).all() as Row[]).filter(({ inode }) => inode !== ROOT_INODE);
  const folders = new Map(rows.flatMap((row) => (row.directory === 1 ? [[row.inode, row] as const] : [])));
  const pathOf = ({ name, parent }: Row): string => {
    const above = folders.get(parent);
    return above === undefined ? decodeName(name) : `${pathOf(above)}/${decodeName(name)}`;
  };
  const files = new Map(rows.flatMap((row) => (row.directory === 1 ? [] : [[pathOf(row), row.inode] as const])));
  const fingerprint = createHash('sha256');
  for (const { stamp } of rows) fingerprint.update(`${stamp}\n`);
  const state = database.prepare('SELECT epoch, position FROM state').get();
  const conf = database.prepare('SELECT data FROM entry WHERE inode = ?').get(files.get('corosync.conf') ?? 0)?.[
    'data'
  ];
  return {
    fingerprint: fingerprint.digest('hex'),
    files: files.has(EMPTIED_FILE) ? 0 : [...files.keys()].filter((path) => !isAgentFile(path)).length,
    version: { epoch: Number(state?.['epoch'] ?? 0), index: Number(state?.['position'] ?? 0) },
    conf: conf instanceof Uint8Array ? Buffer.from(conf).toString('utf8') : null,
  };
}
