/** Mounts the file systems of a stopped container in one folder, as the container itself would see them. */
import { existsSync, mkdirSync, readdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { tryLock, withProcessLock } from '../gate/process-lock.ts';
import { isHeld, mountPointIn, mountVolume, unmountAll } from './container-mounts.ts';

export interface PlacedVolume {
  /** A folder, or the image of a file system. */
  readonly path: string;
  /** The path at which the container sees it. The root, /, comes first. */
  readonly at: string;
}

/** The file systems of containers are mounted below this folder: nobody may delete it with its contents. */
const HOME = '/run/ringmaster/container-files';
const folderOf = (vmid: number): string => join(HOME, String(vmid));
const lockOf = (vmid: number): string => `container-files-${vmid}`;

/** Mounts the volumes, calls `work`, and unmounts them. Missing mount points are made in the root. */
export const withContainerFiles = <T>(
  vmid: number,
  volumes: readonly PlacedVolume[],
  work: (root: string) => Promise<T>,
): Promise<T> =>
  withProcessLock(lockOf(vmid), `the files of CT ${vmid}`, async () => {
    const folder = folderOf(vmid);
    await unmountAll(folder);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    try {
      for (const { at, path } of volumes) await mountVolume(path, at === '/' ? folder : await mountPointIn(folder, at));
      return await work(folder);
    } finally {
      await unmountAll(folder);
      rmdirSync(folder);
    }
  });

/** Unmounts what a killed backup or restore has left. Rejects while one still runs. */
export async function releaseContainerFiles(vmid: number): Promise<void> {
  if (!isHeld(folderOf(vmid))) return;
  const unlock = await tryLock(lockOf(vmid));
  if (unlock === null) throw new Error(`a backup or restore task has mounted the disks of CT ${vmid}`);
  await unmountAll(folderOf(vmid)).finally(unlock);
}

/** For the node's service: does the same for all containers, and leaves running backups and restores alone. */
export async function releaseAbandonedFiles(): Promise<void> {
  for (const vmid of existsSync(HOME) ? readdirSync(HOME).map(Number).filter(Number.isInteger) : []) {
    const unlock = isHeld(folderOf(vmid)) ? await tryLock(lockOf(vmid)) : null;
    if (unlock !== null) await unmountAll(folderOf(vmid)).finally(unlock);
  }
}
