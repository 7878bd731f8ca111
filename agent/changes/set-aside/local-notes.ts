/**
 * What this node has found in its set-aside databases. The notes are outside of /etc/pve, because another merge can discard the
 * published record as well.
 */
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { notesFolder, releaseMark } from '../../pmxcfs/store/replaced-databases.ts';
import { parseStored, storedRecord, type SetAsideRecord } from './record.ts';

const noteFile = (database: string): string => join(notesFolder(dirname(database)), `${basename(database)}.json`);

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  replaceFile(file, text, 0o600);
}

/** The databases that have a note. They may have been deleted since. */
export function notedDatabases(directory: string): string[] {
  const folder = notesFolder(directory);
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names.filter((name) => name.endsWith('.json')).map((name) => join(directory, basename(name, '.json')));
}

export const readNote = (database: string): SetAsideRecord | null =>
  parseStored(storedRecord, readFileOrNull(noteFile(database))?.toString('utf8') ?? null);

export const writeNote = (database: string, record: SetAsideRecord): void =>
  write(noteFile(database), `${JSON.stringify(record)}\n`);

export const removeNote = (database: string): void => rmSync(noteFile(database), { force: true });

export const isReleased = (database: string): boolean => existsSync(releaseMark(database));

/** A released database counts toward the limit of five. */
export function setReleased(database: string, released: boolean): void {
  if (isReleased(database) === released) return;
  if (released) write(releaseMark(database), '');
  else rmSync(releaseMark(database), { force: true });
}
