/** The folder of a node in the tree, nodes/NAME: finds its files, and moves them when the node gets another name. */
import type { TreeAccess } from '../../node/node.ts';
import { makeFolder, readOrNull } from '../../node/tree/tree-files.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';

/** Paths of all files below a folder, relative to it. Empty where there is no such folder. */
export async function filesBelow(tree: TreeAccess, folder: string): Promise<string[]> {
  const entries = await entriesOf(tree, folder);
  const found: string[] = [];
  for (const { kind, name } of entries) {
    if (kind !== 'directory') found.push(name);
    else for (const file of await filesBelow(tree, `${folder}/${name}`)) found.push(`${name}/${file}`);
  }
  return found;
}

/** Files at the top of the tree and in its folders for high availability and networks in which `word` stands as a word. */
export async function filesWith(tree: TreeAccess, word: string): Promise<string[]> {
  const found: string[] = [];
  for (const folder of ['', 'ha', 'sdn', 'mapping']) {
    for (const { kind, name } of await entriesOf(tree, folder)) {
      const path = folder === '' ? name : `${folder}/${name}`;
      if (kind !== 'file' || name.startsWith('.') || name.startsWith('corosync.conf')) continue;
      const words = (await readOrNull(tree, path))?.split(/[^A-Za-z0-9-]+/) ?? [];
      if (words.includes(word)) found.push(path);
    }
  }
  return found;
}

/**
 * Moves a node's files one by one, so that each is in exactly one place at every moment: a guest has one configuration in the
 * whole cluster. May be repeated after an interruption. A file that is in the new folder already is not overwritten, and the old
 * one then stays where it is.
 */
export async function moveNodeFolder(tree: TreeAccess, from: string, to: string): Promise<void> {
  const entries = await tree.list(from).catch((error: unknown) => {
    if (errnoOf(error) !== 'ENOENT') throw error;
    return null;
  });
  if (entries === null) return;
  await makeFolder(tree, to);
  const taken = new Set((await entriesOf(tree, to)).map(({ name }) => name));
  for (const { kind, name } of entries) {
    if (kind === 'directory') await moveNodeFolder(tree, `${from}/${name}`, `${to}/${name}`);
    else if (!taken.has(name)) await unlessGone(tree.rename(`${from}/${name}`, `${to}/${name}`));
  }
  await unlessGone(tree.remove(from));
}

const entriesOf = (tree: TreeAccess, path: string): ReturnType<TreeAccess['list']> =>
  tree.list(path).catch((error: unknown) => {
    if (errnoOf(error) !== 'ENOENT') throw error;
    return [];
  });

/**
 * Ignores the error when the file is already gone, because another node moved it, or when its folder got a new file meanwhile.
 */
async function unlessGone(change: Promise<void>): Promise<void> {
  try {
    await change;
  } catch (error) {
    const errno = errnoOf(error);
    if (errno !== 'ENOENT' && errno !== 'ENOTEMPTY') throw error;
  }
}
