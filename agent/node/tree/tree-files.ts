/** Reads and makes files and folders of the tree. */
import { errnoOf } from '../../core/tree/file-calls.ts';
import type { TreeAccess } from '../node.ts';

export const toBase64 = (text: string): string => Buffer.from(text, 'utf8').toString('base64');
export const fromBase64 = (base64: string): string => Buffer.from(base64, 'base64').toString('utf8');

export async function unless<T>(errno: string, otherwise: T, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (errnoOf(error) === errno) return otherwise;
    throw error;
  }
}

export const readOrNull = (tree: Pick<TreeAccess, 'read'>, path: string): Promise<string | null> =>
  unless<string | null>('ENOENT', null, async () => fromBase64(await tree.read(path)));

/** Sorted; empty when the folder does not exist. */
export const namesIn = (tree: TreeAccess, path: string): Promise<string[]> =>
  unless<string[]>('ENOENT', [], async () => (await tree.list(path)).map(({ name }) => name).sort());

/** Removes a file, or a folder with all it contains. What others write into the folder meanwhile stays, and the folder with it. */
export async function removeAll(tree: TreeAccess, path: string): Promise<void> {
  const kind = await unless('ENOENT', null, async () => (await tree.stat(path)).kind);
  if (kind === null) return;
  if (kind === 'directory') for (const name of await namesIn(tree, path)) await removeAll(tree, `${path}/${name}`);
  await removeUnlessNeeded(tree, path);
}

/** Others may have removed it a moment ago, or written a file into the folder. */
const removeUnlessNeeded = (tree: TreeAccess, path: string): Promise<void> =>
  unless('ENOENT', undefined, () => unless('ENOTEMPTY', undefined, () => tree.remove(path)));

/** False when something has the new path, or another guest the number. */
async function moveFile(tree: TreeAccess, from: string, to: string): Promise<boolean> {
  const isTaken = await unless('ENOENT', false, () => tree.stat(to).then(() => true));
  return !isTaken && (await unless('EEXIST', false, () => tree.rename(from, to).then(() => true)));
}

/**
 * Moves a folder with all it contains. Files move one by one, because pmxcfs renames no folder that is not empty (measured).
 * Broken off, it is completed by the next call. Returns the paths below the folder that could not be moved because something
 * else has them, for instance a guest with the same number.
 */
export async function moveFolder(tree: TreeAccess, from: string, to: string): Promise<string[]> {
  const left: string[] = [];
  const move = async (below: string): Promise<void> => {
    await makeFolder(tree, `${to}${below}`);
    for (const { name, kind } of await unless('ENOENT', [], () => tree.list(`${from}${below}`))) {
      const path = `${below}/${name}`;
      if (kind === 'directory') await move(path);
      else if (!(await moveFile(tree, `${from}${path}`, `${to}${path}`))) left.push(path.slice(1));
    }
    await removeUnlessNeeded(tree, `${from}${below}`);
  };
  await move('');
  return left;
}

/** Makes a folder unless it is there. */
export async function makeFolder(tree: TreeAccess, path: string): Promise<void> {
  // Looking costs nothing, and a change of the ring would leave the outcome of a write open.
  const isThere = await unless('ENOENT', false, () => tree.stat(path).then(() => true));
  if (!isThere) await unless('EEXIST', undefined, () => tree.makeDirectory(path));
}

/** Makes the missing folders on the way to a file. */
export async function makeFoldersAbove(tree: TreeAccess, path: string): Promise<void> {
  const names = path.split('/').slice(0, -1);
  for (const index of names.keys()) await makeFolder(tree, names.slice(0, index + 1).join('/'));
}

/** Changes a file, and keeps what others write at the same moment. Resolves to the new text. `change` may be called several times. */
export async function editFile(tree: TreeAccess, path: string, change: (text: string) => string): Promise<string> {
  for (;;) {
    const text = await readOrNull(tree, path);
    if (text === null) throw new Error(`Configuration file '${path}' does not exist`);
    const next = change(text);
    if (next === text) return text;
    const contents = toBase64(text);
    if (await unless('ESTALE', false, () => tree.write(path, toBase64(next), { contents }).then(() => true)))
      return next;
  }
}
