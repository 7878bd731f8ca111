/**
 * Earlier agents kept their database where Proxmox VE keeps its own, in /var/lib/pve-cluster. This moves it to our own
 * directory, once. Files of other programs stay as they are.
 */
import { copyFileSync, existsSync, linkSync, mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Node } from '../node/node.ts';
import type { NodeLayout } from '../os/layout.ts';
import { ownerOf } from '../os/check-owner.ts';
import { moveFile, syncDirectory, syncFile } from '../os/durable-file.ts';
import { DATABASE } from '../pmxcfs/store/backups.ts';
import { holderOf } from '../pmxcfs/store/store-check.ts';
import { StoreHeld } from '../pmxcfs/store/store.ts';

/** Exists in the new directory until the old one is cleared. */
const CLEARING = 'taken-over.unfinished';

export function moveDatabase(layout: NodeLayout, log: Node['log']): void {
  if (takeOverDatabase(layout.formerTreeState, layout.treeState))
    log('notice', `the /etc/pve database was moved from ${layout.formerTreeState} to ${layout.treeState}`);
  const unused = unusedDatabase(layout);
  if (unused !== null) log('warning', unusedWords(unused));
}

/**
 * Moves the database, its log and its backups. True when there was something to move. A crash at any time leaves either
 * the old directory whole or the new one. Throws StoreHeld while a pmxcfs uses the database.
 */
export function takeOverDatabase(from: string, to: string): boolean {
  if (existsSync(join(to, CLEARING))) clear(from, to);
  if (existsSync(to) && readdirSync(to).length > 0) return false;
  // Before the files are read: closing a file ends all locks that this process has on it (fcntl(2)).
  const holder = holderOf(join(from, DATABASE));
  const names = ownFiles(from);
  if (names.length === 0) return false;
  if (holder !== null) throw new StoreHeld(`pmxcfs (process ${holder}) is still using ${join(from, DATABASE)}`);

  const incoming = `${to}.incoming`;
  rmSync(incoming, { recursive: true, force: true });
  mkdirSync(join(incoming, 'backup'), { recursive: true, mode: 0o700 });
  for (const name of names) linkOrCopy(join(from, name), join(incoming, name));
  writeFileSync(join(incoming, CLEARING), '', { flush: true });
  for (const folder of [join(incoming, 'backup'), incoming]) syncDirectory(folder);
  moveFile(incoming, to);
  clear(from, to);
  return true;
}

/**
 * The database of an earlier agent that is not used, because the new directory has one too: an earlier agent has run again
 * meanwhile. Null without one.
 */
export function unusedDatabase({
  formerTreeState: from,
  treeState: to,
}: Pick<NodeLayout, 'formerTreeState' | 'treeState'>): string | null {
  const isInUse = existsSync(join(to, DATABASE)) && !existsSync(join(to, CLEARING));
  return isInUse && ownFiles(from).includes(DATABASE) ? join(from, DATABASE) : null;
}

/** Describes the database that `unusedDatabase` has found, and says what can be done with it. */
export const unusedWords = (file: string): string =>
  `${file} is a second /etc/pve database, left by an earlier agent. It is not in use. ` +
  `Inspect it with "pmxcfs check ${file}". To use it, stop pmxcfs and run "pmxcfs restore ${file}". If you do not need it, move it to another directory.`;

/** Removes the files of an earlier agent, and the directory if it is then empty. */
export function removeFormer(folder: string): void {
  for (const name of ownFiles(folder)) rmSync(join(folder, name), { force: true });
  for (const emptied of [join(folder, 'backup'), folder]) {
    try {
      rmdirSync(emptied);
    } catch {
      // It does not exist, or has files of another program.
    }
  }
}

function clear(from: string, to: string): void {
  removeFormer(from);
  rmSync(join(to, CLEARING), { force: true });
}

/** The names of our files in `folder`; none where a database of another program is among them. */
function ownFiles(folder: string): string[] {
  const within = (path: string): string[] => (existsSync(path) ? readdirSync(path) : []);
  const names = [
    ...within(folder).filter((name) => name.startsWith(DATABASE)),
    ...within(join(folder, 'backup'))
      .filter((name) => /^config-.*\.db/.test(name))
      .map((name) => join('backup', name)),
  ];
  const owners = names
    .filter((name) => !/-(wal|shm|journal|room)$/.test(name))
    .map((name) => ownerOf(join(folder, name)));
  return owners.includes('ours') && !owners.includes('other') ? names : [];
}

/** Links the file, or copies it to another file system. */
function linkOrCopy(from: string, to: string): void {
  try {
    linkSync(from, to);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && (error.code === 'EXDEV' || error.code === 'EPERM'))) throw error;
    copyFileSync(from, to);
    syncFile(to);
  }
}
