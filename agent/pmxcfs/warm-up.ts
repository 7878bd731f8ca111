/**
 * Makes the first writes of a node fast. V8 compiles a function only after some hundred calls, and an administrator writes a few files a
 * day. So pmxcfs makes these calls itself after its start, by operations that change nothing. Measured in the first 0.6 s of writing:
 * 430 writes a second after 200 such operations, 600 after 800.
 */
import type { AnyOperation, Errno } from '../core/tree/types.ts';

const OPERATIONS = 800;
/**
 * Every node handles the operations of every node, so their cost grows with the square of the cluster's size. A larger cluster than this
 * makes fewer, and spends as much as this one. With 800 on each of 18 nodes, healthy members dropped out of the ring (measured).
 */
const FULL_UP_TO_NODES = 3;
/** A node that has just started has more urgent work: its guests start then. Milliseconds. */
const AFTER_START_MS = 30_000;
/** The warm-up waits until programs have changed nothing for this time. Milliseconds. */
const IN_USE_MS = 100;
/** How long to wait while programs write. Milliseconds. */
const PAUSE_MS = 200;

type Submit = (operation: AnyOperation, done: (errno: Errno | null) => void) => void;

export class WarmUp {
  readonly #submit: Submit;
  readonly #nodes: () => number;
  #isBegun = false;
  #submitted = 0;
  #changes = 0;
  /** Milliseconds of a monotonic clock. */
  #changedAt = -Infinity;

  constructor(nodes: () => number, submit: Submit) {
    this.#nodes = nodes;
    this.#submit = submit;
  }

  /** A program has changed the tree, on any node. Its writes must not wait for the warm-up, and have the same effect. */
  changed(): void {
    this.#changedAt = performance.now();
    this.#changes += 1;
  }

  /** To be called when the tree can be written to. Only the first call counts. */
  begin(): void {
    if (this.#isBegun) return;
    this.#isBegun = true;
    setTimeout(() => this.#next(), AFTER_START_MS).unref();
  }

  /** Submits one operation after the other. `sync` takes the same way through all nodes as a write. */
  #next(): void {
    const share = Math.min(1, FULL_UP_TO_NODES / this.#nodes()) ** 2;
    if (this.#submitted + this.#changes >= OPERATIONS * share) return;
    if (performance.now() - this.#changedAt < IN_USE_MS) return void setTimeout(() => this.#next(), PAUSE_MS).unref();
    this.#submitted += 1;
    // Not from within the replica's present step.
    setImmediate(() =>
      this.#submit({ kind: 'sync' }, (errno) => {
        if (errno === null) this.#next();
      }),
    );
  }
}
