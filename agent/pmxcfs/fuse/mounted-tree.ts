/**
 * Keeps the copy of the tree that the mount shows. Each change is applied to the node's own tree first, and then here. In between one
 * can see what was there before: open files and names in the kernel's cache depend on it. Both trees have the same entries, so that the
 * copy takes 13 MiB for 200 000 of them, and a microsecond for a change (measured).
 */
import { modeOf } from '../../core/tree/presentation.ts';
import type { Tree } from '../../core/tree/tree.ts';
import { canBeReused, sameVersion, type Change, type TreeNode } from '../../core/tree/types.ts';
import type { Handles } from './handles.ts';
import type { Inodes } from './inodes.ts';
import type { RemoteRenames } from './remote-renames.ts';
import type { Serving } from './serving.ts';

export interface MountedParts {
  readonly inodes: Inodes;
  readonly handles: Handles;
  readonly renames: RemoteRenames;
  readonly serving: Serving;
}

/** To be called when the node has received a whole tree from the others. Returns the entries of the former tree. */
export function replaceTree(now: Tree, { inodes, handles, renames, serving }: MountedParts): readonly TreeNode[] {
  const tree = now.copy();
  const former = [...inodes.tree.all()];
  const changed: number[] = [];
  for (const before of former) {
    const after = tree.get(before.inode);
    if (canBeReused(before.inode) && (after === undefined || !isSamePlace(before, after))) handles.lost(before.inode);
    if (after === undefined) {
      const isReplaced = tree.child(before.parent, before.name) !== undefined;
      if (isReplaced) keepOpenFile(before, true, { inodes, handles });
      continue;
    }
    if (!isSamePlace(before, after)) renames.note(after.inode);
    if (!sameVersion(before.version, after.version)) changed.push(after.inode);
  }
  handles.endOrphans((inode) => tree.get(inode) !== undefined);
  inodes.tree = tree;
  serving.allChanged(changed);
  return former;
}

/** `own` is true for a change that a program has made through this mount. */
export function applyChange(change: Change, own: boolean, { inodes, handles, renames, serving }: MountedParts): void {
  const { tree } = inodes;
  for (const inode of change.removed) {
    const node = tree.get(inode);
    if (node === undefined) continue;
    const isReplaced = !own && change.put.some(({ node: put }) => isSamePlace(put, node));
    if (own || isReplaced) keepOpenFile(node, isReplaced, { inodes, handles });
    serving.directoryChanged(node.parent);
    tree.remove(inode);
    serving.directoryChanged(inode);
  }
  for (const { node, contents } of change.put) {
    const before = tree.get(node.inode);
    if (before === undefined) handles.endOrphans((inode) => inode === node.inode);
    tree.put(node);
    // The kernel knows the inode of an open file, and forgets its size when it is told so: see reader-versions.ts.
    if (contents && before !== undefined && !handles.isOpen(node.inode)) serving.fileChanged(node.inode);
    if (before === undefined) serving.directoryChanged(node.parent);
    else if (!isSamePlace(before, node)) {
      // The kernel knows the new name where it requested the rename.
      if (!own) renames.note(node.inode);
      serving.directoryChanged(before.parent);
      serving.directoryChanged(node.parent);
    }
  }
}

/** Lets the programs that have a file open go on reading it. To be called while the mounted tree still has the file. */
function keepOpenFile(node: TreeNode, isReplaced: boolean, parts: Pick<MountedParts, 'inodes' | 'handles'>): void {
  const { inodes, handles } = parts;
  if (node.kind === 'file' && handles.isOpen(node.inode))
    handles.addOrphan(node, modeAt(inodes.tree, node), isReplaced);
}

const isSamePlace = (one: TreeNode, other: TreeNode): boolean => one.parent === other.parent && one.name === other.name;

const modeAt = (tree: Tree, node: TreeNode): number => modeOf(tree.namesOf(node.inode) ?? [], node.kind, true);
