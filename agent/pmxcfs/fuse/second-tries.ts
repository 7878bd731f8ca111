/**
 * Lets a program open a file whose name gets another file again and again.
 *
 * After ESTALE the kernel looks the path up a second time, but not a third time: another ESTALE goes to the program. So a
 * thread that has got one may read the file that it looks up next, even if that is replaced before the thread opens it.
 */
import type { TreeNode } from '../../core/tree/types.ts';
import type { Attributes } from './protocol.ts';

/** Each may keep the contents of one file in memory. A thread needs them for one system call. */
const MAX_THREADS = 256;

export interface FoundFile {
  readonly node: TreeNode;
  readonly attributes: Attributes;
}

export class SecondTries {
  /** By thread that got ESTALE: the file that it has looked up since then. The oldest entry is first. */
  readonly #found = new Map<number, FoundFile | null>();

  /** Call this when the thread gets ESTALE. */
  begin(pid: number): void {
    this.#found.delete(pid);
    this.#found.set(pid, null);
    for (const other of this.#found.keys()) {
      if (this.#found.size <= MAX_THREADS) break;
      this.#found.delete(other);
    }
  }
  /** Call this when the thread has looked up a name. `node` returns the file that has this name now. */
  lookedUp(pid: number, attributes: Attributes, node: () => TreeNode | undefined): void {
    if (!this.#found.has(pid)) return;
    const found = node();
    this.#found.set(pid, found?.kind === 'file' ? { node: found, attributes } : null);
  }
  /** The file with this inode, if the thread may still have it. */
  fileFor(pid: number, inode: number): FoundFile | null {
    const found = this.#found.get(pid);
    return found?.node.inode === inode ? found : null;
  }
  /** Call this when the thread has opened a file. */
  end(pid: number): void {
    this.#found.delete(pid);
  }
}
