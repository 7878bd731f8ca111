/** Checks the disk under the database before a commit fails on it: SQLite's log has room for the first 4 MiB of a full disk. */
import {
  accessSync,
  closeSync,
  constants,
  fsyncSync,
  openSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { DATABASE } from './backups.ts';

export type DiskProblem = 'full' | 'read-only' | 'deleted';

/** With less, the next few writes fail. */
const MIN_BYTES = 256 * 1024;

export const inodeOfDatabase = (directory: string): number | null =>
  statSync(join(directory, DATABASE), { throwIfNoEntry: false })?.ino ?? null;

/** `inode`: of the database when it was opened. Writes nothing while the disk has free space. */
export function findDiskProblem(directory: string, inode: number | null): DiskProblem | null {
  try {
    if (inodeOfDatabase(directory) !== inode) return 'deleted';
    accessSync(directory, constants.W_OK);
    const { bavail, bsize } = statfsSync(directory);
    // Root can use the reserved blocks of a disk that is full for other users, so a real write decides.
    if (bavail * bsize < MIN_BYTES) testSpace(directory, MIN_BYTES);
    return null;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'EROFS' ? 'read-only' : code === 'ENOSPC' || code === 'EDQUOT' ? 'full' : null;
  }
}

/** Throws when the disk cannot take this many bytes. */
export function testSpace(directory: string, bytes: number): void {
  const file = join(directory, `${DATABASE}-room`);
  try {
    const fd = openSync(file, 'w', 0o600);
    try {
      // A single write(2) would store what fits, and report no error.
      writeFileSync(fd, new Uint8Array(bytes));
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
  } finally {
    rmSync(file, { force: true });
  }
}
