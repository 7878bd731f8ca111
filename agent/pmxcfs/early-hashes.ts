/**
 * Computes the hashes of changed files shortly after the change. When a node joins or leaves, the nodes compare the hashes of all
 * files, and the ring waits meanwhile. With a full tree that would take half a second if the hashes were not known already.
 */
import { hashOf, type Hash } from '../core/tree/codec.ts';
import type { Change, TreeNode } from '../core/tree/types.ts';

/** A file that is written often is hashed once in this time. Milliseconds. */
const DELAY_MS = 200;
/** After this time the rest waits for the next turn of the event loop, so that the ring need not wait. Milliseconds. */
const AT_ONCE_MS = 1;

export class EarlyHashes {
  readonly #hash: Hash;
  /** Files and directories that have changed since their last hash, by inode. */
  readonly #changed = new Map<number, TreeNode>();
  #isPlanned = false;

  constructor(hash: Hash) {
    this.#hash = hash;
  }

  changed({ put, removed }: Change): void {
    for (const inode of removed) this.#changed.delete(inode);
    for (const { node } of put) this.#changed.set(node.inode, node);
    if (!this.#isPlanned) this.#computeIn(DELAY_MS);
  }

  #computeIn(ms: number): void {
    this.#isPlanned = true;
    setTimeout(() => this.#compute(), ms).unref();
  }

  #compute(): void {
    this.#isPlanned = false;
    const end = performance.now() + AT_ONCE_MS;
    for (const [inode, node] of this.#changed) {
      this.#changed.delete(inode);
      // Keeps the hash for the comparison.
      hashOf(node, this.#hash);
      if (performance.now() > end) break;
    }
    if (this.#changed.size > 0) this.#computeIn(0);
  }
}
