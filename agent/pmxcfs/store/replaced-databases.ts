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

/** Removes the oldest databases that were set aside for the same reason as `newest`. */
export function removeOldestAside(newest: string): void {
  const directory = dirname(newest);
  const reason = /^.+?(?=-\d{4}-\d\d-\d\dT)/.exec(basename(newest))?.[0];
  if (reason === undefined) return;
  const all = readdirSync(directory).filter((name) => name.startsWith(`${reason}-`) && /T[\d-]+Z?(-\d+)?$/.test(name));
  for (const name of all.sort().slice(0, -MAX_ASIDE))
    for (const part of ['', '-wal']) rmSync(join(directory, `${name}${part}`), { force: true });
}
