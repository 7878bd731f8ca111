/**
 * How the mount of one node presents the tree: file modes, the links of the root, and virtual files. They follow from the
 * path and the host name, and are never stored.
 */
import { err, ok, type Result } from '../result.ts';
import { joinPath, splitPath } from './names.ts';
import type { Tree } from './tree.ts';
import type { Errno, TreeNode } from './types.ts';

export const VIRTUAL_FILES = ['.clusterlog', '.debug', '.members', '.rrd', '.version', '.vmlist'] as const;
export type VirtualFile = (typeof VIRTUAL_FILES)[number];

/** Links of the root, with their targets below nodes/HOSTNAME. */
export const LINKS: ReadonlyMap<string, string> = new Map([
  ['local', ''],
  ['lxc', 'lxc'],
  ['openvz', 'openvz'],
  ['qemu-server', 'qemu-server'],
]);

const virtualFiles: ReadonlySet<string> = new Set(VIRTUAL_FILES);

const isVirtualFile = (name: string): name is VirtualFile => virtualFiles.has(name);

/** No stored entry may have this path. `names`: its components. */
export const isReserved = (names: readonly string[]): boolean => {
  const [first] = names;
  return names.length === 1 && first !== undefined && (isVirtualFile(first) || LINKS.has(first));
};

export interface Appearance {
  readonly name: string;
  readonly kind: 'file' | 'directory' | 'link';
  /** Permission bits. */
  readonly mode: number;
  /** Bytes; 0 for a virtual file, whose contents are not known here. */
  readonly size: number;
  /** Seconds since 1970. */
  readonly mtimeS: number;
  /** A link's target, relative to the root. */
  readonly target: string | null;
  /** The stored entry; null for links and virtual files. */
  readonly node: TreeNode | null;
  readonly virtual: VirtualFile | null;
}

/** The inputs of the presentation besides the tree. */
export interface Viewer {
  readonly hostname: string;
  readonly writable: boolean;
}

const WRITE_BITS = 0o222;

/** Only root can read priv/ and nodes/NAME/priv/. All other entries belong to root and the group www-data. */
const isPrivate = (names: readonly string[]): boolean =>
  names[0] === 'priv' || (names[0] === 'nodes' && names[2] === 'priv');

/** Permission bits of a stored entry. Without quorum pmxcfs shows no write bits (measured). */
export function modeOf(names: readonly string[], kind: TreeNode['kind'], writable: boolean): number {
  const [open, secret] = kind === 'directory' ? [0o755, 0o700] : [0o640, 0o600];
  const mode = isPrivate(names) ? secret : open;
  return writable ? mode : mode & ~WRITE_BITS;
}

/** Permission bits of a virtual file; null stands for a link of the root. */
export const virtualMode = (name: VirtualFile | null): number =>
  name === null ? 0o755 : name === '.debug' ? 0o640 : 0o440;

/** The target of a link of the root, relative to the root; null for other names. */
export function linkTarget(name: string, hostname: string): string | null {
  const below = LINKS.get(name);
  return below === undefined ? null : joinPath(`nodes/${hostname}`, below).replace(/\/$/, '');
}

function virtualEntry(name: string, viewer: Viewer): Appearance | null {
  const target = linkTarget(name, viewer.hostname);
  const common = { name, size: 0, mtimeS: 0, node: null };
  if (target !== null) {
    const size = target.length;
    return { ...common, kind: 'link', mode: virtualMode(null), size, target, virtual: null };
  }
  if (!isVirtualFile(name)) return null;
  return { ...common, kind: 'file', mode: virtualMode(name), target: null, virtual: name };
}

function storedEntry(node: TreeNode, names: readonly string[], viewer: Viewer): Appearance {
  const { name, kind, mtimeS } = node;
  const mode = modeOf(names, kind, viewer.writable);
  return { name, kind, mode, size: node.data.length, mtimeS, target: null, node, virtual: null };
}

/** The entry at `path` ('' is the root). Does not follow links. */
export function present(tree: Tree, path: string, viewer: Viewer): Result<Appearance, Errno> {
  const names = splitPath(path);
  if (!names.ok) return names;
  const [first] = names.value;
  if (names.value.length === 1 && first !== undefined) {
    const found = virtualEntry(first, viewer);
    if (found !== null) return ok(found);
  }
  const node = tree.walk(names.value);
  return node.ok ? ok(storedEntry(node.value, names.value, viewer)) : node;
}

/** The entries of a directory, each made when it is asked for; in the root, links and virtual files come first. */
export function list(tree: Tree, path: string, viewer: Viewer): Result<Iterable<Appearance>, Errno> {
  const names = splitPath(path);
  if (!names.ok) return names;
  const found = tree.walk(names.value);
  if (!found.ok) return found;
  if (found.value.kind !== 'directory') return err('ENOTDIR');
  return ok(entriesIn(tree, found.value, names.value, viewer));
}

function* entriesIn(
  tree: Tree,
  directory: TreeNode,
  names: readonly string[],
  viewer: Viewer,
): Generator<Appearance, void> {
  if (names.length === 0)
    yield* [...LINKS.keys(), ...VIRTUAL_FILES].flatMap((name) => virtualEntry(name, viewer) ?? []);
  for (const node of tree.eachIn(directory.inode)) yield storedEntry(node, [...names, node.name], viewer);
}

/** Turns `local/x` into `nodes/HOST/x`, for callers that do not use the mount, where the kernel follows links. */
export function followLinks(path: string, hostname: string): string {
  const [first = '', ...rest] = path.split('/');
  const target = linkTarget(first, hostname);
  return target === null ? path : [target, ...rest].join('/');
}
