/** Entries of the replicated tree, operations on them, and the changes that an operation makes. */

export type Errno =
  | 'EACCES'
  | 'EEXIST'
  | 'EFBIG'
  | 'EINVAL'
  | 'EIO'
  | 'EISDIR'
  | 'ENAMETOOLONG'
  | 'ENOENT'
  | 'ENOSPC'
  | 'ENOTDIR'
  | 'ENOTEMPTY'
  /** A condition of the operation was not met (ConditionalOperation). */
  | 'ESTALE';

/** A position in the replicated history. Epochs ascend; within one epoch the index counts operations. */
export interface Version {
  readonly epoch: number;
  readonly index: number;
}

/** The version of a database that was never written to. */
export const NEVER: Version = { epoch: 0, index: 0 };

/** Negative if `left` is older than `right`, positive if it is newer. */
const compareVersions = (left: Version, right: Version): number => left.epoch - right.epoch || left.index - right.index;

export const sameVersion = (left: Version, right: Version): boolean => compareVersions(left, right) === 0;

/** One entry. Immutable: a change puts a new object under the same inode. */
export interface TreeNode {
  readonly inode: number;
  readonly kind: 'file' | 'directory';
  readonly parent: number;
  /** One path component (see names.ts for bytes that are not UTF-8); '' for the root. */
  readonly name: string;
  /** Seconds since 1970. */
  readonly mtimeS: number;
  /** The operation that last changed this entry. */
  readonly version: Version;
  /** The node that submitted that operation; 0 for the root of a new tree. */
  readonly writer: number;
  /** A file's contents; empty for a directory. Immutable. */
  readonly data: Uint8Array;
}

/**
 * Works around a fault of V8 13; no code reads this object.
 *
 * V8 chooses a memory layout for tree entries from the first values that it sees. It would expect small inodes, and change the layout
 * at the first large one (CHOSEN_INODES). After that change it recompiles the code of writes endlessly, and 32 writers lose up to a
 * quarter of their rate (measured). These nulls make V8 choose a layout that fits every value. Keep the fields in the order of
 * TreeNode.
 */
export const ANY_TREE_NODE: Record<keyof TreeNode, null> = {
  inode: null,
  kind: null,
  parent: null,
  name: null,
  mtimeS: null,
  version: null,
  writer: null,
  data: null,
};

/** FUSE requires this inode for the root. The root's `parent` is 0. */
export const ROOT_INODE = 1;

/**
 * Inodes that a node chooses at random (`createAs`), because the kernel must know the inode before the
 * tree has the file. With as many files as the tree can hold, two are equal once in a billion.
 */
export const CHOSEN_INODES = { first: 2 ** 40, end: 2 ** 48 } as const;

/**
 * True for an inode that may belong to another file later. A node creates a file in its own tree before a majority has the operation.
 * If the ring breaks then, the file can be lost, and the next new file gets the same inode. This cannot happen to CHOSEN_INODES,
 * which are random.
 */
export const canBeReused = (inode: number): boolean => inode < CHOSEN_INODES.first;

/**
 * A path relative to the mount, without a leading slash; or an inode, so that an operation on an open file still finds it
 * after a rename, and fails with ENOENT once it is removed.
 */
export type Target = string | number;

export type Operation =
  /** Makes an empty file. If it exists: an error if `exclusive`, otherwise no change. */
  | { readonly kind: 'create'; readonly path: string; readonly exclusive: boolean }
  | { readonly kind: 'mkdir'; readonly path: string }
  /** Replaces the whole contents. `create`: makes a missing file (only with a path as target). */
  | { readonly kind: 'write'; readonly target: Target; readonly data: Uint8Array; readonly create: boolean }
  /** Writes `data` at `offset` (a hole reads as zeros), then truncates or extends the file to `size` unless it is null. */
  | {
      readonly kind: 'patch';
      readonly target: Target;
      readonly offset: number;
      readonly data: Uint8Array;
      readonly size: number | null;
    }
  /** Appends at the end that the file has when the operation is delivered, so that concurrent appends are all kept. */
  | { readonly kind: 'append'; readonly target: Target; readonly data: Uint8Array }
  | { readonly kind: 'rename'; readonly from: string; readonly to: string; readonly noReplace: boolean }
  | { readonly kind: 'unlink'; readonly path: string }
  | { readonly kind: 'rmdir'; readonly path: string }
  | { readonly kind: 'setTime'; readonly target: Target; readonly mtimeS: number }
  /** Removes the lock priv/lock/NAME unless it was renewed since `version` (locks.ts). */
  | { readonly kind: 'expireLock'; readonly path: string; readonly version: Version }
  /**
   * Changes nothing. When it is answered, the submitting node has applied every write that any node acknowledged before
   * the submission, because the operation has its position in the total order.
   */
  | { readonly kind: 'sync' }
  /** Makes an empty file, unless it exists by now, under an inode that the submitting node has chosen. */
  | { readonly kind: 'createAs'; readonly path: string; readonly inode: number };

/** True if the file has exactly these contents; null: if nothing has this path. */
export interface Condition {
  readonly path: string;
  readonly contents: Uint8Array | null;
}

/**
 * Carried out only if all conditions are true at its position in the total order, otherwise ESTALE. So a program can read
 * a file, decide, and write without overwriting a change that was made in between.
 */
export interface ConditionalOperation {
  readonly kind: 'conditional';
  readonly conditions: readonly Condition[];
  readonly operation: Operation;
}

export type AnyOperation = Operation | ConditionalOperation;

/** The inputs of an operation besides the tree; equal on all nodes. */
export interface Stamp {
  /** For an entry that the operation makes: `tree.nextInode`. */
  readonly inode: number;
  /** Seconds since 1970, by the submitting node's clock. */
  readonly mtimeS: number;
  /** The submitting node. */
  readonly writer: number;
  readonly version: Version;
}

/** The changes of an operation, for the store and for watchers. */
export interface Change {
  /** New and changed entries. `contents`: the data changed, not only the attributes. */
  readonly put: readonly { readonly node: TreeNode; readonly contents: boolean }[];
  /** Inodes of removed entries. */
  readonly removed: readonly number[];
  /** An entry was created, removed or renamed. */
  readonly names: boolean;
  /** Created, changed and removed paths, without parents of which only the mtime changed. */
  readonly paths: readonly string[];
  /** Set only by an append: the offset at which the new bytes begin. `put` then contains just that file. */
  readonly appendedAt?: number;
}

export const LIMITS = {
  /** Bytes of one file. */
  file: 1024 * 1024,
  /** Bytes of all files. */
  bytes: 128 * 1024 * 1024,
  /** Files and directories, without the root. */
  entries: 262_144,
  /** Bytes of one name. */
  name: 255,
} as const;
