/**
 * Changes files of the tree for a person in the app. A file is replaced or removed only while it is the one that the person has
 * seen. A change of a locked guest's file rejects with a sentence.
 */
import { createHash } from 'node:crypto';
import type { Node, TreeAccess } from '../../node/node.ts';
import { makeFoldersAbove, moveFolder, unless } from '../../node/tree/tree-files.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import { followLinks } from '../../core/tree/presentation.ts';
import { lockIn, lockRefusal, refuseLocked } from '../../core/changes/edit-files/locked-guests.ts';

type Editor = Pick<Node, 'hostname' | 'tree'>;

export type FileOutcome =
  | { readonly kind: 'done' }
  /** The file has other contents by now, given in base64; null when somebody has removed it. */
  | { readonly kind: 'changed'; readonly contents: string | null }
  /** EACCES, ENOSPC and the like (tree/types.ts). */
  | { readonly kind: 'refused'; readonly errno: string };

/** SHA-256 of the contents that the person has seen, in hexadecimal; null: there was no such file. */
export type SeenFile = string | null;

const digestOf = (base64: string): string => createHash('sha256').update(Buffer.from(base64, 'base64')).digest('hex');

/** Calls `change` with the present contents, if they are those that the person has seen. */
async function ifSeen(
  { hostname, tree }: Editor,
  path: string,
  seen: SeenFile,
  change: (present: string | null) => Promise<void>,
): Promise<FileOutcome> {
  return outcome(async () => {
    for (;;) {
      const present = await unless('ENOENT', null, () => tree.read(path));
      if ((present === null ? null : digestOf(present)) !== seen) return { kind: 'changed', contents: present };
      const lock = lockIn(followLinks(path, hostname), present);
      if (lock !== null) throw new Error(lockRefusal(lock));
      // Someone changed it after it was read: look again.
      if (await unless('ESTALE', false, () => change(present).then(() => true))) return { kind: 'done' };
    }
  });
}

async function outcome(work: () => Promise<FileOutcome>): Promise<FileOutcome> {
  try {
    return await work();
  } catch (error) {
    const errno = errnoOf(error);
    if (errno === null) throw error;
    return { kind: 'refused', errno };
  }
}

/** Contents in base64. A new file gets the folders above it, which may have been deleted with its former version. */
export const writeFile = (node: Editor, path: string, contents: string, seen: SeenFile): Promise<FileOutcome> =>
  ifSeen(node, path, seen, async (present) => {
    // A former version from the time of a backup has its lock, and no operation would end that.
    const lock = lockIn(followLinks(path, node.hostname), contents);
    if (lock !== null)
      throw new Error(
        `The line "lock: ${lock.word}" would lock ${lock.guest} permanently, so the file was not changed. Remove that line and try again.`,
      );
    if (present === null) await makeFoldersAbove(node.tree, path);
    await node.tree.write(path, contents, { contents: present });
  });

/** `seen`: null for a folder, which must be empty. */
export const removeFile = (node: Editor, path: string, seen: SeenFile): Promise<FileOutcome> =>
  seen === null
    ? outcome(async () => {
        if ((await node.tree.stat(path)).kind !== 'directory') return { kind: 'refused', errno: 'ENOTDIR' };
        await node.tree.remove(path);
        return { kind: 'done' };
      })
    : ifSeen(node, path, seen, (present) => node.tree.remove(path, { contents: present }));

/**
 * Renames a file or folder and never replaces another one. A folder moves file by file; a file whose new path is taken stays
 * where it is (EEXIST).
 */
export const renameFile = ({ hostname, tree }: Editor, from: string, to: string): Promise<FileOutcome> =>
  outcome(async () => {
    const { kind } = await tree.stat(from);
    if (to.startsWith(`${from}/`)) return { kind: 'refused', errno: 'EINVAL' };
    if (await unless('ENOENT', false, () => tree.stat(to).then(() => true)))
      return { kind: 'refused', errno: 'EEXIST' };
    await refuseLocked(tree, hostname, from);
    await makeFoldersAbove(tree, to);
    if (kind !== 'directory') await tree.rename(from, to, true);
    else if ((await moveFolder(tree, from, to)).length > 0) return { kind: 'refused', errno: 'EEXIST' };
    return { kind: 'done' };
  });

export const makeNewFolder = (tree: TreeAccess, path: string): Promise<FileOutcome> =>
  outcome(async () => {
    await makeFoldersAbove(tree, path);
    await tree.makeDirectory(path);
    return { kind: 'done' };
  });
