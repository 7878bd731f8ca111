/**
 * Holds the records of all operations. One that locks or builds a real cluster is also a file in the settings directory, which the app and the
 * commands share. A damaged file gets a notice and a copy, like every settings file. It is never resumed, and it blocks nothing.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { isOfDemo } from '../fleet/demo-runs.ts';
import { listFolder, readStore, updateStore, type Store } from '../stores/store.ts';
import {
  isOpen,
  isUnfinishedBuild,
  OPERATION_FOLDER,
  outlastsItsEnd,
  RECORD_NAME,
  recordFile,
  type OperationRecord,
} from './record.ts';

const fileOf = (id: string): Store<OperationRecord> => recordFile(join(OPERATION_FOLDER, `${id}.json`));

const needsFile = (record: OperationRecord): boolean =>
  isUnfinishedBuild(record)
    ? !record.hostIds.some(isOfDemo)
    : record.isExclusive && !isOfDemo(record.clusterId ?? '') && (isOpen(record) || outlastsItsEnd(record));

export class OperationStore {
  readonly #directory: string | null;
  readonly #records = new Map<string, OperationRecord>();
  /** The ids of the records that are files, each with the state of its file at the last read. */
  readonly #stamps = new Map<string, string>();
  /** The ids of the records that are newer than their files. */
  readonly #unsaved = new Set<string>();

  /** Without a directory, the records stay in memory. */
  constructor(directory: string | null = null) {
    this.#directory = directory;
    this.reload();
  }

  /** In order of start. */
  get all(): OperationRecord[] {
    return [...this.#records.values()].sort((a, b) => a.startedMs - b.startedMs);
  }

  get(id: string): OperationRecord | undefined {
    return this.#records.get(id);
  }

  /** Reads the files that have changed. Returns whether there were any. */
  reload(): boolean {
    const directory = this.#directory;
    if (directory === null) return false;
    const names = listFolder(directory, OPERATION_FOLDER).names.filter((name) => RECORD_NAME.test(name));
    const ids = new Set([...names.map((name) => name.slice(0, -'.json'.length)), ...this.#stamps.keys()]);
    let hasChanged = false;
    for (const id of ids) {
      const stamp = readStamp(join(directory, fileOf(id).name));
      if (this.#unsaved.has(id) || stamp === this.#stamps.get(id)) continue;
      const { value } = readStore(directory, fileOf(id));
      if (value?.id === id) this.#records.set(id, value);
      else this.#records.delete(id);
      if (stamp === null) this.#stamps.delete(id);
      else this.#stamps.set(id, stamp);
      hasChanged = true;
    }
    return hasChanged;
  }

  /**
   * Stores what `change` makes of the present record, which another process may have written. Null removes the record. Throws a
   * sentence, and then nothing has changed.
   */
  update(id: string, change: (present: OperationRecord | undefined) => OperationRecord | null): void {
    const directory = this.#directory;
    const isFile = this.#stamps.has(id);
    let next = isFile ? null : change(this.#records.get(id));
    if (directory !== null && (isFile || this.#unsaved.has(id) || (next !== null && needsFile(next)))) {
      updateStore(directory, fileOf(id), ({ value }) => {
        if (isFile) next = change(value ?? undefined);
        return next !== null && needsFile(next) ? next : null;
      });
      this.#unsaved.delete(id);
      // The next reload reads the file again, because another process may have replaced it since.
      if (next !== null && needsFile(next)) this.#stamps.set(id, '');
      else this.#stamps.delete(id);
    }
    if (next === null) this.#records.delete(id);
    else this.#records.set(id, next);
  }

  /** Keeps a record in memory, because it could not be saved. */
  remember(record: OperationRecord): void {
    this.#stamps.delete(record.id);
    this.#unsaved.add(record.id);
    this.#records.set(record.id, record);
  }
}

function readStamp(path: string): string | null {
  try {
    const { ino, mtimeMs, size } = statSync(path);
    return `${ino} ${mtimeMs} ${size}`;
  } catch {
    return null;
  }
}
