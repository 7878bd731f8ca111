/** Mounts the images of a container on this node, and takes them away until the kernel has closed them. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readFileOrNull } from '../../os/durable-file.ts';
import { runProgram } from '../../os/run-program.ts';
import { until } from '../../os/wait.ts';
import { backingFile, isWithin, mounts } from '../storages/mounts.ts';
import { createNew, factsOf, findFile, realPath, setOwner } from '../storages/storage-files.ts';

/** Unmounting writes all that is left in memory, and a file system on shared storage is mounted only after its guard (mmp). */
const MOUNT_MS = 180_000;
const CLOSE_MS = 10_000;

/** `path`: a folder, an image of a file system, or a device with one. */
export async function mountVolume(path: string, at: string, options: readonly string[] = []): Promise<void> {
  const { kind } = await factsOf(path);
  const all = [...(kind === 'folder' ? ['bind'] : kind === 'file' ? ['loop'] : []), ...options];
  await runProgram('mount', [...(all.length === 0 ? [] : ['-o', all.join()]), path, at], { timeoutMs: MOUNT_MS });
}

/**
 * Makes the folder for a mount point in a container's root. A link in the container could lead to a folder of the node, so it is
 * refused. New folders belong to the container's root, who may be an unprivileged user here.
 */
export async function mountPointIn(root: string, at: string): Promise<string> {
  const { gid, uid } = await factsOf(root);
  let place = await realPath(root);
  for (const name of at.split('/').filter((one) => one !== '')) {
    place = join(place, name);
    const facts = await findFile(place, { followsLink: false });
    if (facts?.kind === 'link')
      throw new Error(`${at} is a symbolic link in the container and cannot be a mount point`);
    if (facts !== null) continue;
    if (!(await createNew(place, 'folder', 0o755)))
      throw new Error(`${at} in the container was just changed by another process`);
    await setOwner(place, uid, gid, { followsLink: false });
  }
  return place;
}

/** Lists the loop devices that were unmounted and may still be open, with their images. It outlasts a failed attempt. */
const loopsFile = (folder: string): string => `${folder}.loops`;

function openLoops(folder: string): [device: string, image: string][] {
  const noted = JSON.parse(readFileOrNull(loopsFile(folder))?.toString('utf8') || '[]') as [string, string][];
  return noted.filter(([device, image]) => backingFile(device) === image);
}

/** Something is mounted in this folder, or a loop device that was mounted there still has its image. */
export const isHeld = (folder: string): boolean =>
  mounts().some(({ at }) => isWithin(at, folder)) || openLoops(folder).length > 0;

/** Resolves when nothing is held any more. Rejects with a sentence that says what is. */
export async function unmountAll(folder: string): Promise<void> {
  const own = mounts().filter(({ at }) => isWithin(at, folder));
  const loops = own.flatMap(({ source }) => (backingFile(source) === null ? [] : [[source, backingFile(source)]]));
  if (loops.length > 0) writeFileSync(loopsFile(folder), JSON.stringify([...openLoops(folder), ...loops]));
  for (const { at } of own.reverse()) await runProgram('umount', [at], { timeoutMs: MOUNT_MS });
  // A process with a mount namespace of its own can keep the file system alive after umount.
  await until(() => openLoops(folder).length === 0, CLOSE_MS, 50);
  const [open] = openLoops(folder);
  if (open !== undefined)
    throw new Error(`${open[0]} is still attached to ${open[1]}: a process on this node is using it`);
  rmSync(loopsFile(folder), { force: true });
}
