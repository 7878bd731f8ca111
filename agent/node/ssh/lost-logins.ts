/**
 * A node whose authorized_keys has lost the cluster's keys says so with an empty file in the tree. The other nodes cannot log in there to
 * ask, and `pvecm status` logs in nowhere.
 */
import { FOLDER } from '../../core/tree/file-calls.ts';
import type { TreeAccess } from '../node.ts';
import { makeFoldersAbove, namesIn, removeAll } from '../tree/tree-files.ts';

const LOST = `${FOLDER}/lost-logins`;

export const nodesWithLostLogins = (tree: TreeAccess): Promise<string[]> => namesIn(tree, LOST);

/** Writes only when the state has changed. */
export async function noteLostLogins(tree: TreeAccess, node: string, areLost: boolean): Promise<void> {
  const path = `${LOST}/${node}`;
  if ((await nodesWithLostLogins(tree)).includes(node) === areLost) return;
  if (!areLost) return removeAll(tree, path);
  await makeFoldersAbove(tree, path);
  await tree.write(path, '');
}
