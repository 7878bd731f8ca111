/**
 * The tree as the kernel sees it: inodes with attributes. Adds the links and the virtual files of the root, which are
 * not stored (here: synthetic).
 */
import {
  LINKS,
  linkTarget,
  modeOf,
  VIRTUAL_FILES,
  virtualMode,
  type VirtualFile,
} from '../../core/tree/presentation.ts';
import { encodeName, joinPath, splitPath } from '../../core/tree/names.ts';
import type { Tree } from '../../core/tree/tree.ts';
import { ROOT_INODE, type Errno, type TreeNode } from '../../core/tree/types.ts';
import type { Draft } from './drafts.ts';
import type { Orphan } from './handles.ts';
import type { Attributes, DirectoryItem, DirectoryItems } from './protocol.ts';

/** Synthetic inodes lie far above those that the tree assigns: first the links, then the virtual files. */
const SYNTHETIC = 2 ** 48;
const LINK_NAMES = [...LINKS.keys()];

/** www-data on Debian, the group of all entries (measured). */
export const GROUP = 33;
const S_DIRECTORY = 0o040000;
const S_FILE = 0o100000;
const S_LINK = 0o120000;

const namesOf = (tree: Tree, inode: number): readonly string[] => tree.namesOf(inode) ?? [];

export interface InodeSources {
  readonly hostname: string;
  /** The contents of a virtual file; null when it does not exist. */
  virtual(name: VirtualFile): Uint8Array | null;
  /** A removed file that is still open here. */
  orphan(inode: number): Orphan | undefined;
  /** A new file that is not in the tree yet. */
  draft(inode: number): Draft | undefined;
}

export class Inodes {
  tree: Tree;
  writable = false;
  readonly #sources: InodeSources;

  constructor(tree: Tree, sources: InodeSources) {
    this.tree = tree;
    this.#sources = sources;
  }

  /** The inode of a name in a directory, or null. */
  child(parent: number, name: string): number | null {
    if (parent === ROOT_INODE) {
      const link = LINK_NAMES.indexOf(name);
      if (link >= 0) return SYNTHETIC + link;
      const virtual = VIRTUAL_FILES.findIndex((known) => known === name);
      if (virtual >= 0) return this.#virtualAt(virtual) === null ? null : SYNTHETIC + LINK_NAMES.length + virtual;
    }
    return this.tree.child(parent, name)?.inode ?? null;
  }

  /** Null when the inode does not exist any more. */
  attributes(inode: number): Attributes | null {
    if (inode >= SYNTHETIC) return this.#syntheticAttributes(inode);
    const node = this.tree.get(inode);
    if (node !== undefined) return this.#storedAttributes(node);
    const draft = this.#sources.draft(inode);
    if (draft !== undefined)
      return this.draftAttributes(inode, joinPath(this.tree.pathOf(draft.parent) ?? '', draft.name));
    const orphan = this.#sources.orphan(inode);
    if (orphan === undefined) return null;
    const { data, mtimeS, mode } = orphan;
    return { ino: inode, size: data.length, mtimeS, mode: S_FILE | mode, links: 0, gid: GROUP, uncached: true };
  }

  /** The permission bits that chmod(2) accepts: the present ones, and those with quorum. */
  modes(inode: number): number[] {
    const shown = (this.attributes(inode)?.mode ?? 0) & 0o7777;
    const node = this.tree.get(inode);
    return node === undefined ? [shown] : [shown, modeOf(namesOf(this.tree, inode), node.kind, true)];
  }

  /** A removed file that this node keeps, and that may be written to. */
  isWritableOrphan(inode: number): boolean {
    return this.tree.get(inode) === undefined && this.#sources.orphan(inode)?.isReplaced === false;
  }

  /** Can this name come and go without a change of the tree? */
  mayAppear(parent: number, name: string): boolean {
    return parent === ROOT_INODE && VIRTUAL_FILES.some((known) => known === name);
  }

  /** The name of a virtual file; null for every other inode. */
  virtualName(inode: number): VirtualFile | null {
    return VIRTUAL_FILES[inode - SYNTHETIC - LINK_NAMES.length] ?? null;
  }
  isVirtualFile(inode: number): boolean {
    return this.virtualName(inode) !== null;
  }

  /** The items that the directory has now. Each is made when it is asked for. */
  items(directory: number): DirectoryItems {
    const parent = this.tree.get(directory)?.parent ?? 0;
    const items: DirectoryItem[] = [
      { ino: directory, name: '.', type: 'directory' },
      { ino: parent === 0 ? ROOT_INODE : parent, name: '..', type: 'directory' },
    ];
    if (directory === ROOT_INODE) {
      LINK_NAMES.forEach((name, index) => items.push({ ino: SYNTHETIC + index, name, type: 'link' }));
      VIRTUAL_FILES.forEach((name, index) => {
        if (this.#virtualAt(index) !== null)
          items.push({ ino: SYNTHETIC + LINK_NAMES.length + index, name, type: 'file' });
      });
    }
    const { names, inodes } = this.tree.namesIn(directory);
    return {
      length: items.length + names.length,
      at: (index) => {
        const name = names[index - items.length];
        const ino = inodes[index - items.length];
        if (name === undefined || ino === undefined) return items[index];
        return { ino, name, type: this.tree.get(ino)?.kind ?? 'gone' };
      },
    };
  }

  /** The contents of a file, virtual ones included; null when it is gone or no file. */
  data(inode: number): Uint8Array | null {
    if (inode >= SYNTHETIC) return this.#virtualAt(inode - SYNTHETIC - LINK_NAMES.length);
    const node = this.tree.get(inode);
    if (node === undefined && this.#sources.draft(inode) !== undefined) return new Uint8Array();
    if (node === undefined) return this.#sources.orphan(inode)?.data ?? null;
    return node.kind === 'file' ? node.data : null;
  }

  linkTarget(inode: number): string | null {
    const name = LINK_NAMES[inode - SYNTHETIC];
    return name === undefined ? null : linkTarget(name, this.#sources.hostname);
  }

  isSynthetic(inode: number): boolean {
    return inode >= SYNTHETIC;
  }

  /** Why this inode cannot be changed, or null. */
  whyReadOnly(inode: number): Errno | null {
    // Measured.
    if (this.isSynthetic(inode)) return 'EACCES';
    // A file that only this node keeps needs no quorum.
    if (this.isWritableOrphan(inode)) return null;
    return this.writable ? null : 'EACCES';
  }

  #virtualAt(index: number): Uint8Array | null {
    const name = VIRTUAL_FILES[index];
    return name === undefined ? null : this.#sources.virtual(name);
  }

  #syntheticAttributes(inode: number): Attributes | null {
    const target = this.linkTarget(inode);
    const shared = { ino: inode, mtimeS: 0, links: 1, gid: GROUP };
    if (target !== null)
      return { ...shared, size: encodeName(target).length, mode: S_LINK | virtualMode(null), uncached: false };
    const data = this.data(inode);
    const name = this.virtualName(inode);
    if (data === null || name === null) return null;
    return { ...shared, size: data.length, mode: S_FILE | virtualMode(name), uncached: true };
  }

  /** The attributes of a new file that will have this path. */
  draftAttributes(inode: number, path: string): Attributes {
    const names = splitPath(path);
    const mode = S_FILE | modeOf(names.ok ? names.value : [], 'file', this.writable);
    return { ino: inode, size: 0, mtimeS: Math.floor(Date.now() / 1000), mode, links: 1, gid: GROUP, uncached: true };
  }

  #storedAttributes(node: TreeNode): Attributes {
    const type = node.kind === 'directory' ? S_DIRECTORY : S_FILE;
    const mode = type | modeOf(namesOf(this.tree, node.inode), node.kind, this.writable);
    const links = node.kind === 'directory' ? 2 : 1;
    return { ino: node.inode, size: node.data.length, mtimeS: node.mtimeS, mode, links, gid: GROUP, uncached: false };
  }
}
