/** The encoding of operations and of stored entries, and digests over it. */
import { briefCopy } from '../totem/brief-bytes.ts';
import type { Result } from '../result.ts';
import {
  ByteWriter,
  copiedBytes,
  count,
  decoded,
  flag,
  integer,
  list,
  oneOf,
  record,
  text,
  type Codec,
  type Kinds,
} from '../totem/bytes.ts';
import type { Tree } from './tree.ts';
import {
  LIMITS,
  type AnyOperation,
  type Condition,
  type Operation,
  type Target,
  type TreeNode,
  type Version,
} from './types.ts';

/** Bytes. pmxcfs accepts nested paths of 4032, and the kernel's PATH_MAX is 4096. */
const path = text(65_536);
const data = copiedBytes(LIMITS.file);
export const versionCodec: Codec<Version> = record({ epoch: count, index: count });

const target: Codec<Target> = {
  write: (out, value) => {
    out.flag(typeof value === 'number');
    if (typeof value === 'number') out.integer(value);
    else path.write(out, value);
  },
  read: (input) => (input.flag() ? input.count() : path.read(input)),
};
const sizeOrNull: Codec<number | null> = {
  write: (out, value) => {
    out.flag(value !== null);
    out.integer(value ?? 0);
  },
  read: (input) => {
    const isSet = input.flag();
    const size = input.count();
    return isSet ? size : null;
  },
};
const dataOrNull: Codec<Uint8Array | null> = {
  write: (out, value) => {
    out.flag(value !== null);
    if (value !== null) data.write(out, value);
  },
  read: (input) => (input.flag() ? data.read(input) : null),
};

const OPERATIONS: Kinds<Operation> = {
  create: record({ path, exclusive: flag }),
  mkdir: record({ path }),
  write: record({ target, data, create: flag }),
  patch: record({ target, offset: count, data, size: sizeOrNull }),
  append: record({ target, data }),
  rename: record({ from: path, to: path, noReplace: flag }),
  unlink: record({ path }),
  rmdir: record({ path }),
  setTime: record({ target, mtimeS: integer }),
  expireLock: record({ path, version: versionCodec }),
  sync: record({}),
  createAs: record({ path, inode: count }),
};
const anyOperation: Codec<AnyOperation> = oneOf<AnyOperation>({
  ...OPERATIONS,
  conditional: record({
    conditions: list<Condition>(record({ path, contents: dataOrNull }), 5),
    operation: oneOf<Operation>(OPERATIONS),
  }),
});

/** Operations and entries are encoded here: that is faster than a new writer for each. */
const encoded = new ByteWriter(1024);

export function encodeOperation(operation: AnyOperation): Uint8Array {
  encoded.clear();
  anyOperation.write(encoded, operation);
  return briefCopy(encoded.done());
}

/** Fails with the reason if the bytes are not exactly one operation. */
export const decodeOperation = (bytes: Uint8Array): Result<AnyOperation, string> =>
  decoded(bytes, (input) => anyOperation.read(input));

// --- entries ---

/** SHA-256, or another hash of at least 16 bytes. */
export type Hash = (bytes: Uint8Array) => Uint8Array;

export const treeNodeCodec = record<TreeNode>({
  inode: count,
  kind: {
    write: (out, kind) => out.flag(kind === 'directory'),
    read: (input) => (input.flag() ? 'directory' : 'file'),
  },
  parent: count,
  name: text(LIMITS.name),
  mtimeS: integer,
  version: versionCodec,
  writer: count,
  data,
});

/** Entries are immutable, so an entry's hash stays valid: only changed entries are hashed again. */
const hashes = new WeakMap<Hash, WeakMap<TreeNode, Uint8Array>>();

export function hashOf(node: TreeNode, hash: Hash): Uint8Array {
  let known = hashes.get(hash);
  if (known === undefined) hashes.set(hash, (known = new WeakMap()));
  let value = known.get(node);
  if (value === undefined) {
    encoded.clear();
    treeNodeCodec.write(encoded, node);
    value = hash(encoded.done());
    known.set(node, value);
  }
  return value;
}

/**
 * A digest of the whole tree that does not depend on the order of its entries: the sum of the entries' hashes, word by
 * word, hashed once more with the tree's counters. It detects accidents, not attacks (members are authenticated).
 */
export function digestTree(tree: Tree, hash: Hash): Uint8Array {
  const sums = new Uint32Array(4);
  for (const node of tree.all()) {
    const value = hashOf(node, hash);
    const words = new DataView(value.buffer, value.byteOffset, value.byteLength);
    // The sum wraps at 32 bits.
    for (let word = 0; word < sums.length; word += 1) sums[word] = (sums[word] ?? 0) + words.getUint32(word * 4);
  }
  const out = new ByteWriter();
  out.integer(tree.nextInode);
  out.integer(tree.entries);
  for (const sum of sums) out.u32(sum);
  return hash(out.done());
}
