/** Each database that another one replaced stays beside the present one, under a name that says why and when. */
import { copyFileSync, existsSync, readdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { moveFile, nextFileStamp, syncDirectory, syncFile } from '../../os/durable-file.ts';
import { DATABASE } from './backups.ts';

/** Per reason. One may be as large as a full tree, 127 MB, and an unsteady network makes many. */
const MAX_ASIDE = 5;

/** A free name. */
export function asideName(directory: string, reason: string): string {
  const series = `${DATABASE}.${reason}-`;
  const names = existsSync(directory) ? readdirSync(directory).filter((name) => name.startsWith(series)) : [];
  return join(directory, `${series}${nextFileStamp(new Date(), names)}`);
}

/** Moves the present database aside with its write-ahead log; null when there is none. */
export function moveAside(directory: string, reason: string): string | null {
  const file = join(directory, DATABASE);
  if (!existsSync(file)) {
    rmSync(`${file}-wal`, { force: true });
    return null;
  }
  const aside = asideName(directory, reason);
  if (existsSync(`${file}-wal`)) {
    copyFileSync(`${file}-wal`, `${aside}-wal`);
    syncFile(`${aside}-wal`);
  }
  moveFile(file, aside);
  for (const end of ['-wal', '-shm']) rmSync(`${file}${end}`, { force: true });
  syncDirectory(directory);
  removeOldestAside(aside);
  return aside;
}

/** The reason of a database that lost a merge. */
const SET_ASIDE = `${DATABASE}.set-aside`;
/** This many older ones stay as well until they are released. A full disk would do more harm than the loss of the next one. */
const MAX_UNRELEASED = 15;

/** The names of one series, oldest first. */
const namesOf = (directory: string, series: string): string[] =>
  (existsSync(directory) ? readdirSync(directory) : [])
    .filter((name) => name.startsWith(`${series}-`) && /T[\d-]+Z?(-\d+)?$/.test(name))
    .sort();

/** The paths of the databases that lost a merge, oldest first. */
export const setAsideDatabases = (directory: string): string[] =>
  namesOf(directory, SET_ASIDE).map((name) => join(directory, name));

/** The folder for what is known about these databases (changes/set-aside/local-notes.ts). */
export const notesFolder = (directory: string): string => join(directory, 'set-aside');

/** This file exists when the database holds no lost change, or an administrator has dismissed it. */
export const releaseMark = (file: string): string => join(notesFolder(dirname(file)), `${basename(file)}.released`);

/** Removes the oldest databases that were set aside for the same reason as `newest`. */
export function removeOldestAside(newest: string): void {
  const directory = dirname(newest);
  const series = /^.+?(?=-\d{4}-\d\d-\d\dT)/.exec(basename(newest))?.[0];
  if (series === undefined) return;
  const older = namesOf(directory, series)
    .slice(0, -MAX_ASIDE)
    .map((name) => join(directory, name));
  const unreleased = series === SET_ASIDE ? older.filter((file) => !existsSync(releaseMark(file))) : [];
  const kept = unreleased.slice(-MAX_UNRELEASED);
  for (const file of older.filter((each) => !kept.includes(each)))
    for (const part of [file, `${file}-wal`, releaseMark(file)]) rmSync(part, { force: true });
}
