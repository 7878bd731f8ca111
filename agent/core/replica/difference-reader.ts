/**
 * Reads the difference to another node's state while it arrives, hashes its entries and puts them into a tree. With a full tree all this
 * would take seconds after the last piece, for which the ring would have to wait.
 */
import { err, ok, type Result } from '../result.ts';
import { type ByteReader, decoded, joined } from '../totem/bytes.ts';
import { hashOf, treeNodeCodec, type Hash } from '../tree/codec.ts';
import { checked, entryFault, type Tree } from '../tree/tree.ts';
import { ReplicatedState, stateHeader, type StateHeader } from './replicated-state.ts';

interface Head {
  readonly header: StateHeader;
  /** Inodes that the other node does not have. */
  readonly removed: readonly number[];
  /** The count of the entries that follow. */
  readonly missing: number;
}

function readHead(input: ByteReader): Head {
  const header = stateHeader.read(input);
  const removed: number[] = [];
  // Not `items`: the rest of a long list may be on its way.
  for (let count = input.u32(); count > 0; count -= 1) removed.push(input.count());
  return { header, removed, missing: input.u32() };
}

export class DifferenceReader {
  private readonly before: Tree;
  private readonly hash: Hash;
  private head: Head | null = null;
  private tree: Tree | null = null;
  /** Entries that were read. */
  private count = 0;
  private fault: string | null = null;
  /** The beginning of what comes next. */
  private rest: Uint8Array = new Uint8Array();

  /** `before`: the tree to which this is the difference. It does not change. */
  constructor(before: Tree, hash: Hash) {
    this.before = before;
    this.hash = hash;
  }

  add(bytes: Uint8Array): void {
    this.rest = joined([this.rest, bytes]);
    this.head ??= this.next(readHead);
    if (this.head === null) return;
    this.tree ??= without(this.before, this.head.removed);
    while (this.count < this.head.missing) {
      const node = this.next((input) => treeNodeCodec.read(input));
      if (node === null) break;
      // Keeps the hash for the comparison.
      hashOf(node, this.hash);
      this.fault ??= entryFault(node);
      if (this.fault === null) this.tree.put(node);
      this.count += 1;
    }
    // A copy, which does not keep all the rest alive.
    this.rest = this.rest.slice();
  }

  /** Call this after the last piece. */
  done(): Result<ReplicatedState, string> {
    const { count, fault, head, rest, tree } = this;
    if (head === null || tree === null || count < head.missing) return err('it is truncated or damaged');
    if (rest.length > 0) return err('it is too long');
    if (fault !== null) return err(`an entry ${fault}`);
    const whole = checked(tree, head.header.nextInode);
    return whole.ok ? ok(new ReplicatedState(whole.value, head.header)) : whole;
  }

  /** Null when it has not arrived as a whole. */
  private next<T>(read: (input: ByteReader) => T): T | null {
    const found = decoded(this.rest, (input) => ({ value: read(input), rest: input.rest() }));
    if (!found.ok) return null;
    this.rest = found.value.rest;
    return found.value.value;
  }
}

function without(before: Tree, removed: readonly number[]): Tree {
  const tree = before.copy();
  for (const inode of removed) tree.remove(inode);
  return tree;
}
