/** The entries in memory, found by inode, by parent and name, or by path. apply.ts has the rules for changes. */
import { err, ok, type Result } from '../result.ts';
import { nameFault, splitPath } from './names.ts';
import {
  ANY_TREE_NODE,
  CHOSEN_INODES,
  LIMITS,
  NEVER,
  ROOT_INODE,
  type Errno,
  type Target,
  type TreeNode,
} from './types.ts';

const EMPTY = new Uint8Array();

export type GuestType = 'qemu' | 'lxc' | 'openvz';

const GUEST_TYPES: Readonly<Record<string, GuestType>> = { 'qemu-server': 'qemu', lxc: 'lxc', openvz: 'openvz' };
// pmxcfs takes 0102.conf and 4294967296.conf for ordinary files (measured).
const GUEST_FILE = /^([1-9][0-9]{0,9})\.conf$/;
const HIGHEST_VMID = 0xffffffff;

/** A guest's configuration file, nodes/NODE/TYPE/VMID.conf. A VMID belongs to one guest in the whole cluster. */
export interface Guest {
  readonly vmid: number;
  readonly node: string;
  readonly type: GuestType;
  readonly inode: number;
}

interface Place {
  readonly inode: number;
  readonly names: readonly string[];
  /** Null until it is asked for. */
  path: string | null;
}

export class Tree {
  /** Refers to ANY_TREE_NODE, because esbuild removes a constant that nothing uses. */
  static readonly shape = ANY_TREE_NODE;
  private nodes = new Map<number, TreeNode>();
  /** For each directory: name to inode. */
  private children = new Map<number, Map<string, number>>();
  private guestsByVmid = new Map<number, Guest>();
  private vmidOfInode = new Map<number, number>();
  private totalBytes = 0;
  private unusedInode: number;
  /** One write asks several times where its file is. */
  private lastPlace: Place | null = null;

  /** An empty tree. `nextInode`: for a tree that continues a stored one. */
  constructor(nextInode: number = ROOT_INODE + 1) {
    this.unusedInode = nextInode;
    this.put({
      inode: ROOT_INODE,
      kind: 'directory',
      parent: 0,
      name: '',
      mtimeS: 0,
      version: NEVER,
      writer: 0,
      data: EMPTY,
    });
  }

  /** The inode for the next entry. Inodes are never reused. */
  get nextInode(): number {
    return this.unusedInode;
  }
  /** Files and directories, without the root. */
  get entries(): number {
    return this.nodes.size - 1;
  }
  /** Bytes of all files. */
  get bytes(): number {
    return this.totalBytes;
  }
  get root(): TreeNode {
    // The constructor puts it there and `remove` refuses it.
    return this.nodes.get(ROOT_INODE) as TreeNode;
  }

  get(inode: number): TreeNode | undefined {
    return this.nodes.get(inode);
  }

  /** All entries and the root, in no particular order. */
  all(): Iterable<TreeNode> {
    return this.nodes.values();
  }

  child(parent: number, name: string): TreeNode | undefined {
    const inode = this.children.get(parent)?.get(name);
    return inode === undefined ? undefined : this.nodes.get(inode);
  }

  /** The entries of a directory, in an order that other changes do not affect. Empty for a file or an unknown inode. */
  list(parent: number): TreeNode[] {
    return [...this.eachIn(parent)];
  }
  /** The same one by one. The tree may change in between: an entry that is put anew then comes last. */
  *eachIn(parent: number): Generator<TreeNode, void> {
    for (const inode of this.children.get(parent)?.values() ?? []) {
      const node = this.nodes.get(inode);
      if (node !== undefined) yield node;
    }
  }

  /** The names in a directory and their inodes, in the same order. Takes a few milliseconds for 100 000 entries. */
  namesIn(parent: number): { readonly names: readonly string[]; readonly inodes: readonly number[] } {
    const found = this.children.get(parent);
    return { names: [...(found?.keys() ?? [])], inodes: [...(found?.values() ?? [])] };
  }

  /** A tree of its own with the same entries. */
  copy(): Tree {
    const copy = new Tree(this.unusedInode);
    copy.nodes = new Map(this.nodes);
    copy.children = new Map();
    for (const [directory, names] of this.children) copy.children.set(directory, new Map(names));
    copy.guestsByVmid = new Map(this.guestsByVmid);
    copy.vmidOfInode = new Map(this.vmidOfInode);
    copy.totalBytes = this.totalBytes;
    return copy;
  }

  isEmpty(directory: number): boolean {
    return (this.children.get(directory)?.size ?? 0) === 0;
  }

  /** Follows `names` from the root. ENOENT: one is missing; ENOTDIR: a file is in the way. */
  walk(names: readonly string[]): Result<TreeNode, Errno> {
    let node = this.root;
    for (const name of names) {
      if (node.kind !== 'directory') return err('ENOTDIR');
      const next = this.child(node.inode, name);
      if (next === undefined) return err('ENOENT');
      node = next;
    }
    return ok(node);
  }

  /** The entry at a path ('' is the root) or with an inode. */
  find(target: Target): Result<TreeNode, Errno> {
    if (typeof target === 'number') {
      const node = this.nodes.get(target);
      return node === undefined ? err('ENOENT') : ok(node);
    }
    const names = splitPath(target);
    return names.ok ? this.walk(names.value) : names;
  }

  /** The components of the entry's path; null for an unknown inode. */
  namesOf(inode: number): readonly string[] | null {
    return this.placeOf(inode)?.names ?? null;
  }
  /** '' for the root; null for an unknown inode. */
  pathOf(inode: number): string | null {
    const place = this.placeOf(inode);
    return place && (place.path ??= place.names.join('/'));
  }
  private placeOf(inode: number): Place | null {
    if (this.lastPlace?.inode === inode) return this.lastPlace;
    const names: string[] = [];
    for (let at = inode; at !== ROOT_INODE;) {
      const node = this.nodes.get(at);
      if (node === undefined) return null;
      names.push(node.name);
      at = node.parent;
    }
    names.reverse();
    this.lastPlace = { inode, names, path: null };
    return this.lastPlace;
  }

  guest(vmid: number): Guest | undefined {
    return this.guestsByVmid.get(vmid);
  }
  /** All guests in ascending VMID. */
  guests(): Guest[] {
    return [...this.guestsByVmid.values()].sort((left, right) => left.vmid - right.vmid);
  }

  /** Adds an entry, or replaces the one with the same inode. Checks no rules: that is the caller's task. */
  put(node: TreeNode): void {
    const before = this.nodes.get(node.inode);
    if (before !== undefined && before.parent === node.parent && before.name === node.name) {
      // The entry keeps its position in the directory: a program may be in the middle of reading the list.
      this.nodes.set(node.inode, node);
      this.totalBytes += node.data.length - before.data.length;
      return;
    }
    if (before !== undefined) this.detach(before);
    this.nodes.set(node.inode, node);
    this.totalBytes += node.data.length;
    if (node.inode >= this.unusedInode && node.inode < CHOSEN_INODES.first) this.unusedInode = node.inode + 1;
    if (node.kind === 'directory' && !this.children.has(node.inode)) this.children.set(node.inode, new Map());
    if (node.inode === ROOT_INODE) return;
    let siblings = this.children.get(node.parent);
    // While a stored tree is loaded, an entry may come before its parent.
    if (siblings === undefined) this.children.set(node.parent, (siblings = new Map()));
    siblings.set(node.name, node.inode);
    this.noteGuest(node);
  }

  /** A directory must be empty. */
  remove(inode: number): void {
    const node = this.nodes.get(inode);
    if (node === undefined || inode === ROOT_INODE) return;
    this.detach(node);
    this.nodes.delete(inode);
    this.children.delete(inode);
  }

  private detach(node: TreeNode): void {
    this.lastPlace = null;
    this.totalBytes -= node.data.length;
    const siblings = this.children.get(node.parent);
    if (siblings?.get(node.name) === node.inode) siblings.delete(node.name);
    const vmid = this.vmidOfInode.get(node.inode);
    if (vmid === undefined) return;
    this.vmidOfInode.delete(node.inode);
    if (this.guestsByVmid.get(vmid)?.inode === node.inode) this.guestsByVmid.delete(vmid);
  }

  /** Only nodes/NODE/TYPE/VMID.conf is a guest: the directory three levels up must be nodes/. */
  private noteGuest(node: TreeNode): void {
    if (node.kind !== 'file' || !node.name.endsWith('.conf')) return;
    const type = this.nodes.get(node.parent);
    const owner = type === undefined ? undefined : this.nodes.get(type.parent);
    const nodes = owner === undefined ? undefined : this.nodes.get(owner.parent);
    if (type === undefined || owner === undefined || nodes?.parent !== ROOT_INODE) return;
    const guest = guestOf([nodes.name, owner.name, type.name, node.name]);
    if (guest === null) return;
    this.guestsByVmid.set(guest.vmid, { ...guest, inode: node.inode });
    this.vmidOfInode.set(node.inode, guest.vmid);
  }

  /** Sets the inode of the next entry, while one tree becomes another. Returns false when that inode is in use. */
  setNextInode(next: number): boolean {
    this.unusedInode = next;
    for (const inode of this.nodes.keys()) if (inode >= next && inode < CHOSEN_INODES.first) return false;
    return true;
  }

  /** Finds all guests, for a tree whose entries were put in any order. */
  indexGuests(): void {
    this.guestsByVmid.clear();
    this.vmidOfInode.clear();
    for (const node of this.nodes.values()) this.noteGuest(node);
  }
}

/** The guest whose configuration file has this path; null for other paths. `names`: the components of the path. */
export function guestOf(
  names: readonly string[],
): { readonly vmid: number; readonly node: string; readonly type: GuestType } | null {
  const [top, node, folder, file] = names;
  if (names.length !== 4 || top !== 'nodes' || node === undefined) return null;
  const type = Object.hasOwn(GUEST_TYPES, folder ?? '') ? GUEST_TYPES[folder ?? ''] : undefined;
  const vmid = Number(GUEST_FILE.exec(file ?? '')?.[1] ?? 0);
  return type === undefined || vmid === 0 || vmid > HIGHEST_VMID ? null : { vmid, node, type };
}

/**
 * The tree of stored entries, which may be in any order and without the root. Fails with the reason if they do not form a
 * valid tree: the store is damaged, and the caller must not continue with it.
 */
export function treeOf(nodes: Iterable<TreeNode>, nextInode: number): Result<Tree, string> {
  const tree = new Tree();
  const seen = new Set<number>();
  for (const node of nodes) {
    const fault = entryFault(node) ?? (seen.has(node.inode) ? 'is a duplicate' : null);
    if (fault !== null) return err(`entry ${node.inode} ${fault}`);
    seen.add(node.inode);
    tree.put(node);
  }
  return checked(tree, nextInode);
}

/** The same for a tree whose entries were checked with `entryFault` and put one by one. */
export function checked(tree: Tree, nextInode: number): Result<Tree, string> {
  const reachable = countReachable(tree);
  if (reachable !== tree.entries + 1) return err('a file or directory is not reachable from the root directory');
  if (tree.bytes > LIMITS.bytes || tree.entries > LIMITS.entries) return err('it exceeds the size or file count limit');
  if (!tree.setNextInode(nextInode)) return err('the next inode number is already in use');
  tree.indexGuests();
  return ok(tree);
}

/** Why no tree may have this entry, or null. */
export function entryFault(node: TreeNode): string | null {
  if (node.inode < ROOT_INODE) return 'has no valid inode';
  if (node.data.length > LIMITS.file) return 'is too large';
  if (node.kind === 'directory' && node.data.length > 0) return 'is a directory but contains file data';
  if (node.inode === ROOT_INODE) {
    return node.kind === 'directory' && node.parent === 0 && node.name === '' ? null : 'is not a valid root';
  }
  return nameFault(node.name) === null ? null : 'has an invalid name';
}

/** Counts the entries that can be reached from the root; entries without a parent, or in a cycle, cannot. */
function countReachable(tree: Tree): number {
  const open: TreeNode[] = [tree.root];
  let count = 0;
  for (let node = open.pop(); node !== undefined; node = open.pop()) {
    count += 1;
    // Not `push(...)`: a directory may have more entries than a call can have arguments.
    if (node.kind === 'directory') for (const child of tree.list(node.inode)) open.push(child);
  }
  return count;
}
