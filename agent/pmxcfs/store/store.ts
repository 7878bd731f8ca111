/**
 * The replica's stable storage: one SQLite file. What `commit` has written survives a crash of the process, of the
 * machine, and a power cut.
 *
 * SQLite writes a commit to its log (WAL), and `commit` then syncs the log by itself. With synchronous=FULL SQLite would call fsync(2),
 * which also writes the time of the last change, through the journal of the file system: on ext4 that takes 1.0 ms, and fdatasync(2)
 * 0.6 ms (measured). With synchronous=NORMAL SQLite still syncs the log before it copies it into the database, and the database after
 * that (sqlite.org/pragma.html#pragma_synchronous).
 *
 * Data that a killed process had written but not synced is read back from the page cache and looks stored. The same
 * holds for pages whose fsync failed. So opening the store writes the whole log into the file again and syncs it,
 * before anything relies on it.
 */
import {
  chmodSync,
  closeSync,
  existsSync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { APPLICATION_ID } from '../../os/database-mark.ts';
import { ownerOf } from '../../os/check-owner.ts';
import { nodeId } from '../../core/totem/ids.ts';
import { encodeName } from '../../core/tree/names.ts';
import type { StoredProvenance } from '../../core/replica/provenance.ts';
import {
  FRESH_IMAGE,
  type ClosedEpoch,
  type ReplicaImage,
  type SessionRow,
  type StoreRecord,
} from '../../core/replica/types.ts';
import { completeEntries, mergeAppended } from './appended-rows.ts';
import { copyLive, DATABASE } from './backups.ts';
import { asideName } from './replaced-databases.ts';
import { changedRows, ENTRY_COLUMNS, entryColumns, type ChangedRows, type OperationRecord } from './changed-rows.ts';
import {
  DATABASE_FORMAT,
  FORGETFUL,
  isKnownFormat,
  nodeOf,
  SCHEMA,
  type EntryRow,
  type SessionText,
  type StateRow,
} from './tables.ts';
import { moveFile, syncDirectory, syncFile, syncLater } from '../../os/durable-file.ts';
import { messageOf } from '../../core/result.ts';

/** Exists beside the database while `pmxcfs restore` replaces it. */
export const UNFINISHED_RESTORE = `${DATABASE}.restored.unfinished`;
/**
 * The length of SQLite's log with 1000 pages of 4 KiB. SQLite then copies them into the database, and the next commit overwrites the
 * beginning of the log (sqlite.org/pragma.html#pragma_wal_autocheckpoint).
 */
const LOG_BYTES = 1000 * (4096 + 24) + 32;
/** The table `appended` is merged at this many rows. It has no index, and every other write searches it. */
const MAX_APPENDED_ROWS = 128;

/** The file cannot be used as it is. The message says what to do. */
export class StoreDamaged extends Error {
  override readonly name = 'StoreDamaged';
}

/** SQLite cannot read the file. */
export class StoreUnreadable extends StoreDamaged {
  readonly file: string;
  readonly toolError: string;

  constructor(file: string, toolError: string) {
    super(`${describeDamage(file, toolError)}${DAMAGE_ADVICE}`);
    this.file = file;
    this.toolError = toolError;
  }
}

/** Another pmxcfs of this node has the file open. */
export class StoreHeld extends Error {
  override readonly name = 'StoreHeld';
}

/** The disk failed to read or write. `full`: it has no space, and the file is whole. */
export class DiskRefuses extends Error {
  override readonly name = 'DiskRefuses';
  readonly full: boolean;

  constructor(reason: string, full: boolean, cause: unknown) {
    super(reason, { cause });
    this.full = full;
  }
}

/** SQLite's result codes: the low byte of `errcode`. */
const BUSY = 5;
const LOCKED = 6;
const READONLY = 8;
const IOERR = 10;
const FULL = 13;
const CANTOPEN = 14;

const codeOf = (error: unknown): number =>
  error instanceof Error && 'errcode' in error && typeof error.errcode === 'number' ? error.errcode & 0xff : 0;

function diskRefuses(file: string, error: unknown): DiskRefuses | null {
  const code = codeOf(error);
  const system = error instanceof Error && 'syscall' in error && 'code' in error ? error.code : null;
  if (code === FULL || system === 'ENOSPC' || system === 'EDQUOT')
    return new DiskRefuses(`the disk that holds ${file} is full`, true, error);
  if (code !== IOERR && code !== READONLY && code !== CANTOPEN && system === null) return null;
  return new DiskRefuses(`the disk that holds ${file} reports an error (${messageOf(error)})`, false, error);
}

export class Store {
  readonly #directory: string;
  readonly #database: DatabaseSync;
  readonly #put: StatementSync;
  readonly #remove: StatementSync;
  readonly #append: StatementSync;
  readonly #removeAppended: StatementSync;
  readonly #setFormat: StatementSync;
  readonly #session: StatementSync;
  readonly #begin: StatementSync;
  readonly #place: StatementSync;
  readonly #beginTransaction: StatementSync;
  readonly #commit: StatementSync;
  /** The descriptor of SQLite's log. */
  readonly #log: number;
  /** While a backup is in progress, appends are merged at once, because backup-contents.ts reads only the table `entry`. */
  #backups = 0;
  #isClosed = false;

  /** Opens or creates `config.db`. Throws StoreDamaged, StoreHeld, DiskRefuses. */
  static open(directory: string): Store {
    const isNew = !existsSync(directory);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    if (isNew) syncDirectory(dirname(directory));
    const file = join(directory, DATABASE);
    if (!existsSync(file) && existsSync(join(directory, UNFINISHED_RESTORE)))
      throw new StoreDamaged(`a restore of ${file} was interrupted: run "pmxcfs restore" again`);
    claim(directory);
    let database: DatabaseSync | null = null;
    try {
      database = new DatabaseSync(file);
      // Locks the file: two processes that use one replica's file would each have a different tree.
      database.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL;');
      // The first write to a new file: a database without the mark counts as another program's.
      mark(database);
      database.exec('PRAGMA journal_mode = WAL;');
      database.exec('BEGIN EXCLUSIVE; COMMIT;');
      const check = database.prepare('PRAGMA quick_check(1)').get() as { quick_check?: string } | undefined;
      if (check?.quick_check !== 'ok') throw new StoreUnreadable(file, check?.quick_check ?? 'no response');
      refuseOtherFormat(database, file);
      database.exec(SCHEMA + FORGETFUL);
      const written = database.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get() as { busy?: number } | undefined;
      if (written?.busy !== 0)
        throw new DiskRefuses(`the write-ahead log of ${file} cannot be checkpointed`, false, null);
      syncDirectory(directory);
      database.exec('PRAGMA synchronous = NORMAL;');
      return new Store(directory, database);
    } catch (error) {
      closeQuietly(database);
      if (error instanceof StoreDamaged || error instanceof DiskRefuses) throw error;
      if (codeOf(error) === BUSY || codeOf(error) === LOCKED)
        throw new StoreHeld(`another pmxcfs is running on this node: ${file} is locked`, { cause: error });
      throw diskRefuses(file, error) ?? new StoreUnreadable(file, messageOf(error));
    }
  }

  private constructor(directory: string, database: DatabaseSync) {
    this.#directory = directory;
    this.#database = database;
    this.#put = database.prepare('INSERT OR REPLACE INTO entry VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)');
    this.#remove = database.prepare('DELETE FROM entry WHERE inode = ?');
    this.#append = database.prepare('INSERT INTO appended VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)');
    this.#removeAppended = database.prepare('DELETE FROM appended WHERE inode = ?');
    this.#setFormat = database.prepare('UPDATE state SET format = ?');
    this.#session = database.prepare('INSERT OR REPLACE INTO session VALUES (?, ?, ?, ?)');
    this.#begin = database.prepare("INSERT OR IGNORE INTO state VALUES (1, ?, 0, 0, '', 0, NULL, '[]', ?)");
    this.#place = database.prepare('UPDATE state SET epoch = ?, position = ?, next_inode = ?');
    this.#beginTransaction = database.prepare('BEGIN IMMEDIATE');
    this.#commit = database.prepare('COMMIT');
    this.#log = openSync(join(directory, `${DATABASE}-wal`), 'r+');
  }

  /**
   * Gives SQLite's log its usual length at once. `open` has emptied it, and a commit to a log that grows also writes its new length
   * to the disk (measured: 0.5 to 0.9 ms, then 0.2 ms). SQLite ignores what follows the last commit in the log, and takes a log
   * that begins with zeros for an empty one (sqlite.org/fileformat2.html, section 4).
   */
  layOutLog(): void {
    try {
      // It has commits.
      if (fstatSync(this.#log).size > 0) return;
      writeSync(this.#log, new Uint8Array(LOG_BYTES));
      fsyncSync(this.#log);
    } catch {
      // The disk is full: commits are slower, or fail with the reason.
    }
  }

  /** Returns FRESH_IMAGE for a new file. Throws StoreDamaged. */
  load(): ReplicaImage {
    const isMarked = this.#database.prepare('SELECT * FROM forgetful').get() !== undefined;
    const lost: Pick<ReplicaImage, 'mayHaveLostWrites'> = isMarked ? { mayHaveLostWrites: true } : {};
    const state = this.#database.prepare('SELECT * FROM state').get() as StateRow | undefined;
    if (state === undefined) return { ...FRESH_IMAGE, ...lost };
    const file = join(this.#directory, DATABASE);
    const entries = this.#database.prepare('SELECT * FROM entry').all() as EntryRow[];
    const sessions = this.#database.prepare('SELECT * FROM session ORDER BY node').all() as SessionText[];
    const provenance = this.#database.prepare('SELECT json FROM provenance').get() as { json: string } | undefined;
    try {
      return {
        nodes: entries.map(completeEntries(this.#database)).map(nodeOf),
        nextInode: state.next_inode,
        version: { epoch: state.epoch, index: state.position },
        branch: state.branch,
        promised: state.promised,
        localFrom: state.local_from,
        lineage: JSON.parse(state.lineage) as ClosedEpoch[],
        sessions: sessions.map((row): SessionRow => ({
          node: nodeId(row.node),
          session: row.session,
          floor: row.floor,
          done: JSON.parse(row.done) as number[],
        })),
        ...lost,
        ...(provenance && { provenance: JSON.parse(provenance.json) as StoredProvenance }),
      };
    } catch (error) {
      throw new StoreUnreadable(file, messageOf(error));
    }
  }

  /**
   * Writes all records in order, or none; they are on stable storage when it returns. Throws DiskRefuses: then the file
   * may or may not have them, and this store must not be used any more.
   */
  commit(records: readonly (StoreRecord | ChangedRows)[]): void {
    try {
      this.#beginTransaction.run();
      let from = 0;
      while (from < records.length) from = this.#write(records, from);
      this.#commit.run();
      fdatasyncSync(this.#log);
    } catch (error) {
      // A failed COMMIT may have ended the transaction.
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
      throw diskRefuses(join(this.#directory, DATABASE), error) ?? error;
    }
  }

  /** Writes the record at `from`, or a run of operations, and returns the index of the next record. */
  #write(records: readonly (StoreRecord | ChangedRows)[], from: number): number {
    const record = records[from];
    if (record === undefined) return records.length;
    if (record.kind === 'rows') this.#rows(record);
    else if (record.kind !== 'operation') this.#other(record);
    else {
      const run: OperationRecord[] = [];
      for (let each = records[from]; each?.kind === 'operation'; each = records[from + run.length]) run.push(each);
      this.#rows(changedRows(run));
      return from + run.length;
    }
    return from + 1;
  }

  #rows({ entries, place: [epoch, position, nextInode], removed, sessions }: ChangedRows): void {
    for (const inode of removed) this.#removeEntry(inode);
    for (let at = 0; at < entries.length; at += ENTRY_COLUMNS) this.#entry(entries.slice(at, at + ENTRY_COLUMNS));
    for (let at = 0; at < sessions.length;) {
      const [node = 0, session = 0, floor = 0, length = 0] = sessions.slice(at, at + 4);
      at += 4 + length;
      this.#row({ node: nodeId(node), session, floor, done: sessions.slice(at - length, at) });
    }
    if (this.#place.run(epoch, position, nextInode).changes !== 0) return;
    // A new file has no row yet.
    this.#begin.run(DATABASE_FORMAT.plain, FRESH_IMAGE.nextInode);
    this.#place.run(epoch, position, nextInode);
  }

  #other(record: Exclude<StoreRecord, OperationRecord>): void {
    switch (record.kind) {
      case 'promise':
        return this.#set('promised = ?', record.promised);
      case 'local':
        return this.#set('local_from = ?', record.from);
      case 'provenance':
        return this.#provenance(record.provenance);
      case 'epoch': {
        if (record.provenance !== undefined) this.#provenance(record.provenance);
        this.#database.exec('DELETE FROM forgetful');
        const { version, branch, lineage } = record;
        const columns = 'epoch = ?, position = ?, branch = ?, lineage = ?, local_from = NULL';
        return this.#set(columns, version.epoch, version.index, branch, JSON.stringify(lineage));
      }
      case 'adopt':
        return this.#adopt(record);
    }
  }

  #adopt({ put, removed, rest }: Extract<StoreRecord, { kind: 'adopt' }>): void {
    for (const inode of removed) this.#removeEntry(inode);
    for (const node of put) this.#entry(entryColumns(node));
    // `state` is created again below with format 1, which allows no appended rows.
    mergeAppended(this.#database);
    this.#database.exec('DELETE FROM session; DELETE FROM state; DELETE FROM forgetful; DELETE FROM provenance;');
    if (rest.provenance !== undefined) this.#provenance(rest.provenance);
    for (const row of rest.sessions) this.#row(row);
    const { version, branch, promised, localFrom, nextInode } = rest;
    const columns = 'epoch = ?, position = ?, branch = ?, promised = ?, local_from = ?, lineage = ?, next_inode = ?';
    const lineage = JSON.stringify(rest.lineage);
    this.#set(columns, version.epoch, version.index, branch, promised, localFrom, lineage, nextInode);
  }

  #set(columns: string, ...values: (string | number | null)[]): void {
    // A new file has no row yet.
    this.#begin.run(DATABASE_FORMAT.plain, FRESH_IMAGE.nextInode);
    this.#database.prepare(`UPDATE state SET ${columns}`).run(...values);
  }

  /** It has a table of its own, which older releases ignore, so the format stays the same. */
  #provenance(provenance: StoredProvenance): void {
    this.#begin.run(DATABASE_FORMAT.plain, FRESH_IMAGE.nextInode);
    this.#database.prepare('INSERT OR REPLACE INTO provenance VALUES (1, ?)').run(JSON.stringify(provenance));
  }

  #row(row: SessionRow): void {
    this.#session.run(row.node, row.session, row.floor, JSON.stringify(row.done));
  }

  #entry([start = 0, inode = 0, parent = 0, name, ...rest]: ReturnType<typeof entryColumns>): void {
    const nameBytes = typeof name === 'string' ? encodeName(name) : (name ?? '');
    if (start === 0) {
      this.#removeAppended.run(inode);
      this.#put.run(inode, parent, nameBytes, ...rest);
      return;
    }
    const { lastInsertRowid } = this.#append.run(inode, parent, nameBytes, ...rest, start);
    this.#setFormat.run(DATABASE_FORMAT.withAppends);
    if (lastInsertRowid >= MAX_APPENDED_ROWS || this.#backups > 0) mergeAppended(this.#database);
  }

  #removeEntry(inode: number): void {
    this.#removeAppended.run(inode);
    this.#remove.run(inode);
  }

  /** Makes a durable copy beside the database and returns its path. Commits wait for it. Throws DiskRefuses. */
  setAside(): string {
    const file = asideName(this.#directory, 'set-aside');
    const unfinished = `${file}.unfinished`;
    rmSync(unfinished, { force: true });
    try {
      this.#database.prepare('VACUUM INTO ?').run(unfinished);
      chmodSync(unfinished, 0o600);
      syncFile(unfinished);
      moveFile(unfinished, file);
      return file;
    } catch (error) {
      rmSync(unfinished, { force: true });
      throw diskRefuses(file, error) ?? error;
    }
  }

  /**
   * Makes a durable copy. Commits wait only while a few pages are copied. The copy includes commits made meanwhile. Rejects
   * with DiskRefuses, or when the store is closed before the end.
   */
  async backUp(file: string): Promise<void> {
    const unfinished = `${file}.unfinished`;
    rmSync(unfinished, { force: true });
    this.#backups += 1;
    try {
      mergeAppended(this.#database);
      await copyLive(this.#database, unfinished);
      chmodSync(unfinished, 0o600);
      await syncLater(unfinished);
      moveFile(unfinished, file);
    } catch (error) {
      rmSync(unfinished, { force: true });
      throw diskRefuses(file, error) ?? error;
    } finally {
      this.#backups -= 1;
    }
  }

  close(): void {
    // A second call must not close the descriptor again: its number may belong to another file by then.
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      mergeAppended(this.#database);
    } catch {
      // The disk is full or fails. The next start reads the appended rows as they are.
    }
    closeQuietly(this.#database);
    closeSync(this.#log);
  }
}

/**
 * Refuses a database of another program. The tree has the cluster's secrets (`priv/`), so only root may read the
 * directory and its databases, whoever created them. SQLite gives the files beside a database the same mode.
 */
function claim(directory: string): void {
  const file = join(directory, DATABASE);
  try {
    if (ownerOf(file) === 'other')
      throw new StoreDamaged(`${file} belongs to another program. Nothing was written to it.`);
    allow(directory, 0o700);
    const own = readdirSync(directory).filter((name) => name.startsWith(DATABASE));
    for (const name of own) allow(join(directory, name), 0o600);
    if (!own.includes(DATABASE)) closeSync(openSync(file, 'a', 0o600));
  } catch (error) {
    if (error instanceof StoreDamaged) throw error;
    throw new DiskRefuses(`the disk that holds ${file} reports an error (${messageOf(error)})`, false, error);
  }
}

function allow(path: string, mode: number): void {
  if ((statSync(path).mode & 0o777) !== mode) chmodSync(path, mode);
}

function mark(database: DatabaseSync): void {
  const present = database.prepare('PRAGMA application_id').get();
  if (present?.['application_id'] !== APPLICATION_ID) database.exec(`PRAGMA application_id = ${APPLICATION_ID}`);
}

/**
 * Marks a database that is not open: writes that its node acknowledged may be missing. Creates an empty one if needed.
 */
export function markLostWrites(file: string): void {
  using database = new DatabaseSync(file);
  mark(database);
  database.exec(`PRAGMA synchronous = FULL; ${FORGETFUL} INSERT OR IGNORE INTO forgetful VALUES (1);`);
  // Writes to the file itself, not to a log: the file is about to be renamed without one.
  database.exec('PRAGMA journal_mode = DELETE');
}

/** Before anything is written to it: a newer agent must find its database as it left it. */
function refuseOtherFormat(database: DatabaseSync, file: string): void {
  const isNew = database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'state'").get() === undefined;
  const state = isNew ? undefined : database.prepare('SELECT format FROM state').get();
  if (state === undefined || isKnownFormat(state['format'])) return;
  throw new StoreDamaged(
    `${file} has format ${String(state['format'])}, but this agent supports formats up to ${DATABASE_FORMAT.withAppends}. Nothing was changed. ` +
      'Reinstall the newer agent, or restore a backup made before that agent was installed: pmxcfs restore --list',
  );
}

/** Ignores errors: what cannot be written back is in the log, or was never acknowledged. */
function closeQuietly(database: DatabaseSync | null): void {
  try {
    database?.close();
  } catch {
    // A failing disk must not keep the process from ending.
  }
}

export const DAMAGE_ADVICE =
  '. Run "pmxcfs check" for details. List the backups with "pmxcfs restore --list", and restore one with "pmxcfs restore FILE". A cluster node can resynchronize from the others instead: "pmxcfs restore --from-cluster".';
export const describeDamage = (file: string, toolError: string): string => `${file} is damaged (${toolError})`;
