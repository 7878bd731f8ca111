/**
 * New files whose creators were answered before the file is in the tree. The kernel locks a directory until a create is
 * answered, so that processes that create files in one directory would wait for one another: 16 of them made 80 files a
 * second, and 290 with drafts (measured, one machine with three nodes).
 *
 * Nobody on this node may notice the difference: each further request that concerns a draft waits until the file is in the
 * tree. There are two ways to get there:
 *
 * - The empty file is created at once. So write(2) fails where open(2) would have failed.
 * - The file is created by close(2), together with its contents: one operation instead of two. Then only close(2) can
 *   fail, as with the new contents of an old file. Shells ignore that error, so this needs a majority that has just
 *   confirmed another write. It is also created as soon as another process asks for it, or it is open for long.
 *
 * With O_EXCL only the tree can tell which of two processes made the file, and open(2) must not return before. The kernel helps there:
 * it has unlocked the directory when it asks for the attributes of the new file, to check the permissions (may_open in fs/namei.c,
 * fuse_permission in fs/fuse/dir.c of Linux). That request waits for the tree, and an error in its reply is the error of open(2).
 */
import { randomInt } from 'node:crypto';
import { BriefMap } from '../../core/totem/brief-map.ts';
import { isReserved } from '../../core/tree/presentation.ts';
import { splitPath } from '../../core/tree/names.ts';
import { guestOf, type Tree } from '../../core/tree/tree.ts';
import { CHOSEN_INODES, LIMITS } from '../../core/tree/types.ts';
import { CONF } from '../checked-tree.ts';
import { nameIn, OPCODE, u64, type Request } from './protocol.ts';

/** Processes that create files in one directory within this time count as competing for it. Milliseconds. */
const COMPETING_MS = 50;
/** When a program keeps a new file open for longer, the empty file is created on all nodes, so that they see it. Milliseconds. */
const OPEN_LONG_MS = 100;
/**
 * So many drafts in a row get consecutive inodes, from a random place on. The database is ordered by inode: a commit of files with
 * scattered ones writes a page for each.
 */
const RUN = 64;

/** A draft is a new file that a program of this node has created, and that is not in the tree yet. */
export interface Draft {
  readonly inode: number;
  readonly parent: number;
  readonly name: string;
  readonly path: string;
  /** The descriptor that created it. */
  readonly handle: number;
  /** Requests that are answered once the file is in the tree. */
  readonly waiting: Request[];
  /** Created with O_EXCL. */
  readonly isExclusive: boolean;
  /** True once this node has asked all nodes to create the file. */
  isSent: boolean;
  /** When the program created the file. Milliseconds. */
  readonly since: number;
}

/** The offset of the file name in the body of a request, by opcode. `request.node` is the directory that the name is in. */
const NAME_AT: ReadonlyMap<number, number> = new Map([
  [OPCODE.lookup, 0],
  [OPCODE.unlink, 0],
  [OPCODE.rmdir, 0],
  [OPCODE.mkdir, 8],
  [OPCODE.mknod, 16],
  [OPCODE.create, 16],
]);
const RENAME_AT: ReadonlyMap<number, number> = new Map([
  [OPCODE.rename, 8],
  [OPCODE.rename2, 16],
]);

/** Requests about a draft that are answered at once. All others wait until the file is in the tree. */
const ANSWERED_EARLY: ReadonlySet<number> = new Set([OPCODE.forget, OPCODE.getattr]);
/** Requests about a draft that are answered at once while `isSent` is false, because this node has the contents in a buffer. */
const ANSWERED_UNSENT: ReadonlySet<number> = new Set([
  ...ANSWERED_EARLY,
  OPCODE.getxattr,
  OPCODE.write,
  OPCODE.flush,
  OPCODE.release,
]);

export class Drafts {
  readonly #now: () => number;
  readonly #byInode = new BriefMap<number, Draft>();
  readonly #byHandle = new BriefMap<number, Draft>();
  /** By inode of a draft, the inode of the file that another node had made first. Kept while the descriptor is open. */
  readonly #replaced = new Map<number, number>();
  /** The last create: its directory, thread and time. */
  #last = { parent: 0, pid: 0, at: -Infinity };
  #nextInode = 0;
  /** `add` sets this, and `patience` clears it when it finds no unsent draft. It saves a search after each request. */
  #mayHaveUnsent = false;

  /** `now`: milliseconds of a monotonic clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  get(inode: number): Draft | undefined {
    return this.#byInode.get(inode);
  }

  /** Returns true while several processes create files in this directory. Must be called once for each create. */
  areCompeting({ node, pid }: Request): boolean {
    const { parent, pid: before, at } = this.#last;
    this.#last = { parent: node, pid, at: this.#now() };
    return node === parent && pid !== before && this.#last.at - at < COMPETING_MS;
  }

  add(parent: number, path: string, isExclusive: boolean, open: (inode: number) => number): Draft {
    const inode = this.#chooseInode();
    const name = path.slice(path.lastIndexOf('/') + 1);
    const since = this.#now();
    const handle = open(inode);
    const draft: Draft = { inode, parent, name, path, handle, isExclusive, waiting: [], isSent: false, since };
    this.#byInode.set(inode, draft);
    this.#byHandle.set(handle, draft);
    this.#mayHaveUnsent = true;
    return draft;
  }

  #chooseInode(): number {
    const runs = (CHOSEN_INODES.end - CHOSEN_INODES.first) / RUN;
    if (this.#nextInode % RUN === 0) this.#nextInode = CHOSEN_INODES.first + randomInt(runs) * RUN;
    return this.#nextInode++;
  }

  /** Returns the draft that was created with this descriptor, if `isSent` is still false. */
  unsent(handle: number): Draft | undefined {
    const draft = this.#byHandle.get(handle);
    return draft?.isSent === false ? draft : undefined;
  }
  /** In how many milliseconds `openFor` has the next draft to return; Infinity when there is none. */
  patience(): number {
    if (!this.#mayHaveUnsent) return Infinity;
    let first = Infinity;
    for (const { isSent, since } of this.#byInode.all.values()) if (!isSent) first = Math.min(first, since);
    this.#mayHaveUnsent = first !== Infinity;
    return first === Infinity ? Infinity : Math.max(0, first + OPEN_LONG_MS - this.#now());
  }
  /** Returns the drafts that programs have kept open for this time, and whose `isSent` is still false. */
  openFor(ms = OPEN_LONG_MS): readonly Draft[] {
    if (this.#byInode.size === 0) return [];
    return [...this.#byInode.all.values()].filter(({ isSent, since }) => !isSent && since + ms <= this.#now());
  }
  get isEmpty(): boolean {
    return this.#byInode.size === 0;
  }

  /** Removes the draft of a descriptor. `inode`: of the file in the tree, or null. */
  end(handle: number, inode: number | null): Draft | undefined {
    const draft = this.#byHandle.get(handle);
    if (draft === undefined) return undefined;
    this.#byHandle.delete(handle);
    this.#byInode.delete(draft.inode);
    if (inode !== null && inode !== draft.inode) this.#replaced.set(draft.inode, inode);
    return draft;
  }

  /** Translates an inode that the kernel knows into the inode in the tree. */
  inodeOf(node: number): number {
    return this.#replaced.size === 0 ? node : (this.#replaced.get(node) ?? node);
  }
  /** Returns the translations of `inodeOf`. There must be no draft any more. */
  handOver(): ReadonlyMap<number, number> {
    return this.#replaced;
  }
  takeOver(replaced: ReadonlyMap<number, number>): void {
    for (const [draft, inode] of replaced) this.#replaced.set(draft, inode);
  }
  /** The last descriptor of this inode was closed. */
  forget(inode: number): void {
    for (const [draft, now] of this.#replaced) if (now === inode) this.#replaced.delete(draft);
  }

  /** A draft that must be in the tree before the request is answered. */
  concernedBy(request: Request, tree: Tree): Draft | undefined {
    if (this.#byInode.size === 0) return undefined;
    const { node, opcode } = request;
    const draft = this.#byInode.get(node);
    if (draft !== undefined) {
      const needsNoFile = draft.isSent ? ANSWERED_EARLY : ANSWERED_UNSENT;
      const isOpening = draft.isExclusive && opcode === OPCODE.getattr;
      return needsNoFile.has(opcode) && !isOpening ? undefined : draft;
    }
    if (opcode === OPCODE.opendir || opcode === OPCODE.readdir) return this.#in(node);
    for (const { parent, name } of namesIn(request)) {
      // A directory that is removed or renamed must be empty.
      const inside = opcode === OPCODE.lookup ? undefined : tree.child(parent, name);
      const found = this.#in(parent, name) ?? (inside && this.#in(inside.inode));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  #in(parent: number, name?: string): Draft | undefined {
    for (const draft of this.#byInode.all.values())
      if (draft.parent === parent && (name === undefined || draft.name === name)) return draft;
    return undefined;
  }
}

/**
 * Returns true when the tree has no reason to refuse a new file at this path. It may refuse a guest's configuration for its
 * VMID, and corosync.conf for its contents.
 */
export function mayBeDraft(tree: Tree, path: string): boolean {
  const names = splitPath(path);
  if (!names.ok || path === CONF || isReserved(names.value) || guestOf(names.value) !== null) return false;
  return tree.entries * 2 < LIMITS.entries && !tree.walk(names.value).ok;
}

function namesIn({ opcode, node, body }: Request): { readonly parent: number; readonly name: string }[] {
  const at = NAME_AT.get(opcode);
  if (at !== undefined) return [{ parent: node, name: nameIn(body, at) }];
  const from = RENAME_AT.get(opcode);
  if (from === undefined) return [];
  const to = body.indexOf(0, from) + 1;
  return [
    { parent: node, name: nameIn(body, from) },
    { parent: u64(body, 0), name: nameIn(body, to) },
  ];
}
