/**
 * Bytes that were appended to a large file. SQLite rewrites a whole row when it grows, so they get a row of their own in the table
 * `appended`, with the new attributes of the file. These rows are merged into the table `entry` later.
 */
import type { DatabaseSync } from 'node:sqlite';
import { DATABASE_FORMAT, type EntryRow } from './tables.ts';

/** A row of the table `appended`. Its `data` belongs at the offset `start` of the file. */
type AppendedRow = EntryRow & { readonly start: number };

const hasAppended = (database: DatabaseSync): boolean =>
  database.prepare('SELECT format FROM state').get()?.['format'] === DATABASE_FORMAT.withAppends;

/** Returns a function that turns a row of `entry` into the whole file, with its appended bytes. It throws if some bytes are missing. */
export function completeEntries(database: DatabaseSync): (entry: EntryRow) => EntryRow {
  const rows = hasAppended(database) ? database.prepare('SELECT * FROM appended ORDER BY rowid').all() : [];
  const byInode = Map.groupBy(rows as AppendedRow[], ({ inode }) => inode);
  return (entry) => {
    const appended = byInode.get(entry.inode);
    if (appended === undefined) return entry;
    const data = new Uint8Array(appended.reduce((length, row) => length + row.data.length, entry.data.length));
    data.set(entry.data);
    let end = entry.data.length;
    for (const row of appended) {
      if (row.start !== end) throw new Error(`inode ${entry.inode} ends at byte ${end}, but continues at ${row.start}`);
      data.set(row.data, end);
      end += row.data.length;
    }
    return { ...entry, ...appended.at(-1), data };
  };
}

/** Moves all appended bytes into `entry`, and sets format 1 again. A crash may undo this without loss, so it needs no sync. */
export function mergeAppended(database: DatabaseSync): void {
  if (!hasAppended(database)) return;
  const entries = database.prepare('SELECT * FROM entry WHERE inode IN (SELECT inode FROM appended)').all();
  const merged = (entries as EntryRow[]).map(completeEntries(database));
  const update = database.prepare(
    'UPDATE entry SET mtime = ?, epoch = ?, position = ?, writer = ?, data = ? WHERE inode = ?',
  );
  // Unlike BEGIN, a savepoint also works inside the transaction of a commit.
  database.exec('SAVEPOINT merge');
  try {
    for (const row of merged) update.run(row.mtime, row.epoch, row.position, row.writer, row.data, row.inode);
    database.exec(`DELETE FROM appended; UPDATE state SET format = ${DATABASE_FORMAT.plain}; RELEASE merge`);
  } catch (error) {
    if (database.isTransaction) database.exec('ROLLBACK');
    throw error;
  }
}
