/**
 * Applies an operation to a tree. The result depends only on the tree, the operation and its stamp, so that it is the
 * same on every node. The errnos are those of pmxcfs where they were measured.
 */
import { err, ok, type Result } from '../result.ts';
import { sameBytes } from '../totem/bytes.ts';
import { extendBytes } from './extend-bytes.ts';
import { guestOf, type Tree } from './tree.ts';
import { isLockPath } from './locks.ts';
import { splitPath } from './names.ts';
import {
  CHOSEN_INODES,
  LIMITS,
  ROOT_INODE,
  sameVersion,
  type AnyOperation,
  type Change,
  type Condition,
  type Errno,
  type Operation,
  type Stamp,
  type Target,
  type TreeNode,
} from './types.ts';
import { isReserved } from './presentation.ts';

type Outcome = Result<Change, Errno>;
type Put = Change['put'][number];

const EMPTY = new Uint8Array();
const NOTHING: Change = { put: [], removed: [], names: false, paths: [] };

/** A path whose parent directory exists. */
interface ResolvedPath {
  readonly path: string;
  readonly names: readonly string[];
  readonly parent: TreeNode;
  readonly name: string;
  /** Undefined if nothing has this path. */
  readonly node: TreeNode | undefined;
}

/** On an error the tree is unchanged. */
export function applyOperation(tree: Tree, operation: AnyOperation, stamp: Stamp): Outcome {
  switch (operation.kind) {
    case 'conditional':
      return operation.conditions.every((condition) => isMet(tree, condition))
        ? applyOperation(tree, operation.operation, stamp)
        : err('ESTALE');
    case 'create':
      return create(tree, operation.path, operation.exclusive, stamp);
    case 'mkdir':
      return mkdir(tree, operation.path, stamp);
    case 'write':
      return write(tree, operation.target, operation.data, operation.create, stamp);
    case 'patch':
      return patch(tree, operation, stamp);
    case 'append':
      return append(tree, operation.target, operation.data, stamp);
    case 'rename':
      return rename(tree, operation.from, operation.to, operation.noReplace, stamp);
    case 'unlink':
      return unlink(tree, operation.path, stamp);
    case 'rmdir':
      return rmdir(tree, operation.path, stamp);
    case 'setTime':
      return setTime(tree, operation.target, operation.mtimeS, stamp);
    case 'expireLock':
      return expireLock(tree, operation, stamp);
    case 'sync':
      return ok(NOTHING);
    case 'createAs':
      return createAs(tree, operation.path, operation.inode, stamp);
  }
}

function isMet(tree: Tree, { path, contents }: Condition): boolean {
  const found = tree.find(path);
  if (!found.ok || contents === null) return !found.ok && contents === null;
  return found.value.kind === 'file' && sameBytes(found.value.data, contents);
}

// --- shared steps ---

/** `onRoot`: the error for the root itself, which has no parent. */
function resolvePath(tree: Tree, path: string, onRoot: Errno): Result<ResolvedPath, Errno> {
  const names = splitPath(path);
  if (!names.ok) return names;
  const name = names.value.at(-1);
  if (name === undefined) return err(onRoot);
  const parent = tree.walk(names.value.slice(0, -1));
  if (!parent.ok) return parent;
  if (parent.value.kind !== 'directory') return err('ENOTDIR');
  return ok({ path, names: names.value, parent: parent.value, name, node: tree.child(parent.value.inode, name) });
}

const hasRoom = (tree: Tree, grown: number, files: number): boolean =>
  tree.bytes + grown <= LIMITS.bytes && tree.entries + files <= LIMITS.entries;

/** Another guest has this path's VMID. `sources`: entries that release theirs in the same step. */
function isVmidTaken(tree: Tree, names: readonly string[], sources: readonly (TreeNode | undefined)[]): boolean {
  const guest = guestOf(names);
  const owner = guest === null ? undefined : tree.guest(guest.vmid);
  return owner !== undefined && !sources.some((source) => source?.inode === owner.inode);
}

/** Names each field, because V8 gives the result of `...node` another shape, and code that meets several shapes is slower. */
const stamped = (node: TreeNode, stamp: Omit<Stamp, 'inode'>, data: Uint8Array): TreeNode => ({
  inode: node.inode,
  kind: node.kind,
  parent: node.parent,
  name: node.name,
  mtimeS: stamp.mtimeS,
  version: stamp.version,
  writer: stamp.writer,
  data,
});

/** A directory's mtime changes with its list of names; its writer and version do not. */
function touchParent(tree: Tree, inode: number, stamp: Stamp): Put[] {
  const parent = tree.get(inode);
  if (parent === undefined || parent.mtimeS === stamp.mtimeS) return [];
  const node = stamped(parent, { mtimeS: stamp.mtimeS, version: parent.version, writer: parent.writer }, parent.data);
  tree.put(node);
  return [{ node, contents: false }];
}

function addEntry(tree: Tree, at: ResolvedPath, kind: TreeNode['kind'], data: Uint8Array, stamp: Stamp): Outcome {
  if (!hasRoom(tree, data.length, 1)) return err('ENOSPC');
  if (kind === 'file' && isVmidTaken(tree, at.names, [])) return err('EEXIST');
  const { mtimeS, version, writer, inode } = stamp;
  const node: TreeNode = { inode, kind, parent: at.parent.inode, name: at.name, mtimeS, version, writer, data };
  tree.put(node);
  const put = [{ node, contents: true }, ...touchParent(tree, at.parent.inode, stamp)];
  return ok({ put, removed: [], names: true, paths: [at.path] });
}

function removeEntry(tree: Tree, at: ResolvedPath, node: TreeNode, stamp: Stamp): Outcome {
  tree.remove(node.inode);
  return ok({ put: touchParent(tree, at.parent.inode, stamp), removed: [node.inode], names: true, paths: [at.path] });
}

function replaceData(tree: Tree, node: TreeNode, data: Uint8Array, stamp: Stamp): Outcome {
  if (data.length > LIMITS.file) return err('EFBIG');
  if (data.length > node.data.length && !hasRoom(tree, data.length - node.data.length, 0)) return err('ENOSPC');
  const next = stamped(node, stamp, data);
  tree.put(next);
  return ok({
    put: [{ node: next, contents: true }],
    removed: [],
    names: false,
    paths: [tree.pathOf(node.inode) ?? ''],
  });
}

/** The file that an operation on contents applies to. */
function fileAt(tree: Tree, target: Target): Result<TreeNode, Errno> {
  const found = tree.find(target);
  if (!found.ok || found.value.kind === 'file') return found;
  return err('EISDIR');
}

// --- the operations ---

function create(tree: Tree, path: string, exclusive: boolean, stamp: Stamp): Outcome {
  const at = resolvePath(tree, path, exclusive ? 'EEXIST' : 'EISDIR');
  if (!at.ok) return at;
  if (isReserved(at.value.names)) return err(exclusive ? 'EEXIST' : 'EACCES');
  const { node } = at.value;
  if (node === undefined) return addEntry(tree, at.value, 'file', EMPTY, stamp);
  if (exclusive) return err('EEXIST');
  return node.kind === 'file' ? ok(NOTHING) : err('EISDIR');
}

function createAs(tree: Tree, path: string, inode: number, stamp: Stamp): Outcome {
  const isFree = inode >= CHOSEN_INODES.first && inode < CHOSEN_INODES.end && tree.get(inode) === undefined;
  return isFree ? create(tree, path, false, { ...stamp, inode }) : err('EINVAL');
}

function mkdir(tree: Tree, path: string, stamp: Stamp): Outcome {
  const at = resolvePath(tree, path, 'EEXIST');
  if (!at.ok) return at;
  if (at.value.node !== undefined || isReserved(at.value.names)) return err('EEXIST');
  return addEntry(tree, at.value, 'directory', EMPTY, stamp);
}

function write(tree: Tree, target: Target, data: Uint8Array, mayCreate: boolean, stamp: Stamp): Outcome {
  if (data.length > LIMITS.file) return err('EFBIG');
  if (typeof target === 'string') {
    const at = resolvePath(tree, target, 'EISDIR');
    if (!at.ok) return at;
    if (isReserved(at.value.names)) return err('EACCES');
    if (at.value.node === undefined) return mayCreate ? addEntry(tree, at.value, 'file', data, stamp) : err('ENOENT');
  }
  const node = fileAt(tree, target);
  return node.ok ? replaceData(tree, node.value, data, stamp) : node;
}

function patch(tree: Tree, operation: Extract<Operation, { kind: 'patch' }>, stamp: Stamp): Outcome {
  const { target, offset, data, size } = operation;
  const found = fileAt(tree, target);
  if (!found.ok) return found;
  const before = found.value.data;
  const isLength = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;
  if (!isLength(offset) || (size !== null && !isLength(size))) return err('EINVAL');
  // Writing no bytes past the end does not grow the file (write(2)).
  const end = data.length === 0 ? 0 : offset + data.length;
  const length = size ?? Math.max(before.length, end);
  if (end > LIMITS.file || length > LIMITS.file) return err('EFBIG');
  if (data.length === 0 && length === before.length) return ok(NOTHING);
  const next = new Uint8Array(length);
  next.set(before.subarray(0, length));
  if (offset < length) next.set(data.subarray(0, length - offset), offset);
  return replaceData(tree, found.value, next, stamp);
}

function append(tree: Tree, target: Target, data: Uint8Array, stamp: Stamp): Outcome {
  const found = fileAt(tree, target);
  if (!found.ok) return found;
  const before = found.value.data;
  if (before.length + data.length > LIMITS.file) return err('EFBIG');
  if (data.length === 0) return ok(NOTHING);
  const replaced = replaceData(tree, found.value, extendBytes(before, data), stamp);
  return replaced.ok ? ok({ ...replaced.value, appendedAt: before.length }) : replaced;
}

/** rename(2), except that a directory must be empty: pmxcfs refuses others (measured). */
function rename(tree: Tree, fromPath: string, toPath: string, noReplace: boolean, stamp: Stamp): Outcome {
  const from = resolvePath(tree, fromPath, 'EACCES');
  if (!from.ok) return from;
  const to = resolvePath(tree, toPath, 'EACCES');
  if (!to.ok) return to;
  if (isReserved(from.value.names) || isReserved(to.value.names)) return err('EACCES');
  const { node } = from.value;
  const target = to.value.node;
  if (node === undefined) return err('ENOENT');
  if (target !== undefined && noReplace) return err('EEXIST');
  if (target?.inode === node.inode) return ok(NOTHING);
  for (let above: TreeNode | undefined = to.value.parent; above !== undefined; above = tree.get(above.parent))
    if (above.inode === node.inode) return err('EINVAL');
  if (target !== undefined) {
    if (node.kind === 'file' && target.kind === 'directory') return err('EISDIR');
    if (node.kind === 'directory' && target.kind === 'file') return err('ENOTDIR');
    if (!tree.isEmpty(target.inode)) return err('ENOTEMPTY');
  }
  if (!tree.isEmpty(node.inode)) return err('ENOTEMPTY');
  if (node.kind === 'file' && isVmidTaken(tree, to.value.names, [node, target])) return err('EEXIST');

  if (target !== undefined) tree.remove(target.inode);
  const moved = stamped(
    { ...node, parent: to.value.parent.inode, name: to.value.name },
    { ...stamp, mtimeS: node.mtimeS },
    node.data,
  );
  tree.put(moved);
  const put = [{ node: moved, contents: false }, ...touchParent(tree, from.value.parent.inode, stamp)];
  if (to.value.parent.inode !== from.value.parent.inode) put.push(...touchParent(tree, to.value.parent.inode, stamp));
  return ok({ put, removed: target === undefined ? [] : [target.inode], names: true, paths: [fromPath, toPath] });
}

function unlink(tree: Tree, path: string, stamp: Stamp): Outcome {
  const at = resolvePath(tree, path, 'EISDIR');
  if (!at.ok) return at;
  if (isReserved(at.value.names)) return err('EACCES');
  const { node } = at.value;
  if (node === undefined) return err('ENOENT');
  return node.kind === 'file' ? removeEntry(tree, at.value, node, stamp) : err('EISDIR');
}

function rmdir(tree: Tree, path: string, stamp: Stamp): Outcome {
  const at = resolvePath(tree, path, 'EACCES');
  if (!at.ok) return at;
  if (isReserved(at.value.names)) return err('EACCES');
  const { node } = at.value;
  if (node === undefined) return err('ENOENT');
  if (node.kind !== 'directory') return err('ENOTDIR');
  return tree.isEmpty(node.inode) ? removeEntry(tree, at.value, node, stamp) : err('ENOTEMPTY');
}

function setTime(tree: Tree, target: Target, mtimeS: number, stamp: Stamp): Outcome {
  if (!Number.isSafeInteger(mtimeS)) return err('EINVAL');
  if (typeof target === 'string' && isReserved(target.split('/'))) return err('EACCES');
  const found = tree.find(target);
  if (!found.ok) return found;
  const node = found.value;
  if (node.inode === ROOT_INODE) return err('EACCES');
  const path = tree.pathOf(node.inode) ?? '';
  // Only its owner can renew a lock. utime(0) is a request to expire it (locks.ts) and changes nothing.
  const isLock = node.kind === 'directory' && isLockPath(path.split('/'));
  if (isLock && (mtimeS === 0 || node.writer !== stamp.writer)) return err('EACCES');
  const next = stamped(node, { ...stamp, mtimeS }, node.data);
  tree.put(next);
  return ok({ put: [{ node: next, contents: false }], removed: [], names: false, paths: [path] });
}

function expireLock(tree: Tree, operation: Extract<Operation, { kind: 'expireLock' }>, stamp: Stamp): Outcome {
  const at = resolvePath(tree, operation.path, 'EINVAL');
  if (!at.ok) return at;
  const { node, names } = at.value;
  if (node === undefined) return err('ENOENT');
  if (node.kind !== 'directory' || !isLockPath(names)) return err('EINVAL');
  // It was renewed, or released and taken again, in the meantime.
  if (!sameVersion(node.version, operation.version)) return err('EACCES');
  return tree.isEmpty(node.inode) ? removeEntry(tree, at.value, node, stamp) : err('ENOTEMPTY');
}
