/** A digest of the paths and contents in a tree, without bookkeeping. Equal digests mean that neither copy has a file to lose. */
import { isBookkeeping } from '../tree/bookkeeping.ts';
import type { Hash } from '../tree/codec.ts';
import type { Tree } from '../tree/tree.ts';
import { ROOT_INODE, type TreeNode } from '../tree/types.ts';

/** The digest is the sum of one number per entry, so it does not depend on their order. */
const RANGE = 2 ** 52;
/** A call of `hash` costs as much as mixing this many bytes here. */
const MAX_MIXED_BYTES = 512;

/** Entries are immutable, and a directory with contents cannot be renamed, so an entry keeps its number. */
const numbers = new WeakMap<TreeNode, number>();

export function digestFiles(tree: Tree, hash: Hash): number {
  let sum = 0;
  for (const node of tree.all()) sum = (sum + numberOf(tree, node, hash)) % RANGE;
  return sum;
}

/** The path and the digest of each entry that is not bookkeeping. */
export const listFiles = (tree: Tree, hash: Hash): [string, number][] =>
  [...tree.all()].flatMap((node): [string, number][] => {
    const number = numberOf(tree, node, hash);
    return number === 0 ? [] : [[tree.pathOf(node.inode) ?? '', number]];
  });

function numberOf(tree: Tree, node: TreeNode, hash: Hash): number {
  let number = numbers.get(node);
  if (number === undefined) numbers.set(node, (number = digestEntry(tree, node, hash)));
  return number;
}

function digestEntry(tree: Tree, { data, inode, kind }: TreeNode, hash: Hash): number {
  const path = tree.pathOf(inode) ?? '';
  if (inode === ROOT_INODE || isBookkeeping(path)) return 0;
  const bytes = data.length > MAX_MIXED_BYTES ? hash(data) : data;
  let low = path.length;
  let high = kind === 'directory' ? -1 : data.length;
  for (let at = 0; at < path.length + bytes.length; at += 1) {
    const value = at < path.length ? path.charCodeAt(at) : (bytes[at - path.length] ?? 0);
    low = scramble(low + value + 1);
    high = scramble(high ^ low) + value;
  }
  return (scramble(high) >>> 12) * 2 ** 32 + (scramble(low ^ high) >>> 0);
}

/** A permutation of the 32-bit integers in which each input bit affects all output bits. */
function scramble(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
