/**
 * Tells the kernel what to forget after a change of the tree (FUSE_NOTIFY_*).
 *
 * Uses only notifications that take no lock of a directory. A process that waits for our reply may hold that lock; a
 * thread that waits for it in turn would keep a killed pmxcfs and all who use the mount from ending (found under fault:
 * for 90 s nobody could unmount or restart).
 */
import type { Change, TreeNode } from '../../core/tree/types.ts';
import type { Tree } from '../../core/tree/tree.ts';
import type { DeviceWriter } from './device.ts';
import { namesValidS, type KernelFeatures } from './init.ts';
import { Message, put64 } from './protocol.ts';

const ROOT = 1;
/** How many inodes are invalidated without a pause. */
const BATCH = 2_000;

export class Invalidation {
  readonly #writer: DeviceWriter;
  #features: KernelFeatures = { epochs: false };

  constructor(writer: DeviceWriter) {
    this.#writer = writer;
  }

  initialized(features: KernelFeatures): void {
    this.#features = features;
    // Names may have changed before the features were known.
    this.names();
  }
  get features(): KernelFeatures {
    return this.#features;
  }

  /**
   * To be called before the operation is answered. `own`: the kernel requested the change itself, and knows what became
   * of names and directories.
   */
  changed(tree: Tree, change: Change, own: boolean): void {
    for (const { node } of change.put) this.#inode(node.inode, node.kind === 'directory');
    for (const inode of change.removed) this.#inode(inode, false);
    if (own || !change.names) return;
    for (const path of change.paths) {
      const parent = tree.find(path.slice(0, Math.max(0, path.lastIndexOf('/'))));
      if (parent.ok) this.#inode(parent.value.inode, true);
    }
    this.names();
  }

  /** Calls `then` when the kernel no longer uses any name that it has cached by now. */
  afterNamesExpire(then: () => void): void {
    if (this.#features.epochs) then();
    else setTimeout(then, namesValidS(this.#features) * 1000);
  }

  /** The modes of all entries changed. */
  modes(tree: Tree): void {
    this.#all(tree.all(), false);
  }

  /** The whole tree was replaced. `before`: the entries of the former one. */
  everything(before: readonly TreeNode[], now: Tree): void {
    this.#all(before, true);
    this.#all(now.all(), true);
  }

  /** Has each name looked up again. Returns false where the kernel cannot be told: there cached names expire soon. */
  names(): boolean {
    return this.#features.epochs && this.#writer.notify(newEpoch);
  }

  /** `lists`: also forget the cached lists of directories. */
  #all(nodes: Iterable<TreeNode>, lists: boolean): void {
    // A new lookup brings the attributes too.
    const lookedUp = this.names();
    this.#inode(ROOT, true);
    if (lookedUp && !lists) return;
    const list = [...nodes];
    const batch = (from: number): void => {
      for (const { inode, kind } of list.slice(from, from + BATCH)) this.#inode(inode, lists && kind === 'directory');
      if (from + BATCH < list.length) setImmediate(() => batch(from + BATCH));
    };
    batch(0);
  }

  #inode(inode: number, list: boolean): void {
    this.#writer.notify(invalidInode(inode, list));
  }
}

// --- the notifications: `unique` is 0, and the code stands where a reply has its errno ---

const CODE = { invalInode: 2, incEpoch: 8 } as const;

function notification(code: number, bytes: number): Message {
  const message = new Message(16 + bytes);
  message.view.setUint32(0, 16 + bytes, true);
  message.view.setInt32(4, code, true);
  return message;
}

const oneInode = notification(CODE.invalInode, 24);
/**
 * Invalidates the attributes of the inode, and with `list` the cached list of a directory. Valid until the next call.
 *
 * `list` must be false for a file. The kernel would wait for pages that a program is reading through mmap(2), and these wait for
 * our reply (invalidate_inode_pages2_range, Linux). It drops them by itself when it learns of the new attributes (FUSE_AUTO_INVAL_DATA).
 */
export function invalidInode(inode: number, list: boolean): Buffer {
  put64(oneInode.view, 16, inode);
  put64(oneInode.view, 24, list ? 0 : -1);
  return oneInode.bytes;
}

/** Invalidates all names. Takes no lock. */
const newEpoch = notification(CODE.incEpoch, 0).bytes;
