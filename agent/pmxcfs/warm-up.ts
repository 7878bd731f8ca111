/**
 * Makes the first writes of a node fast. V8 compiles a function only after some hundred calls, and an administrator writes a few files a
 * day. So pmxcfs makes these calls itself after its start, by operations that change nothing. Measured in the first 0.6 s of writing:
 * 430 writes a second after 200 such operations, 600 after 800.
 */
import { setFlagsFromString } from 'node:v8';
import type { AnyOperation, Errno } from '../tree/types.ts';

const OPERATIONS = 800;
/** A node that has just started has more urgent work: its guests start then. Milliseconds. */
const AFTER_START_MS = 30_000;
/** The warm-up waits until programs have changed nothing for this time. Milliseconds. */
const IN_USE_MS = 100;
/** How long to wait while programs write. Milliseconds. */
const PAUSE_MS = 200;
/** After this many changes without a pause of ROW_ENDS_MS, V8 is told to optimise sooner. */
const LONG_ROW = 100;
const ROW_ENDS_MS = 2_000;

/**
 * By its defaults V8 takes tens of thousands of writes to optimise their code, and each of them takes a fifth more processor time meanwhile
 * (measured). At other times these options would have it compile code that runs only at the start, or a few times a second: that took a
 * third of the processor time of an idle node in its first minutes.
 */
const SOONER = '--invocation-count-for-turbofan=400 --minimum-invocations-after-ic-update=60';
/** The defaults, as `node --v8-options` shows them. */
const AS_USUAL = '--invocation-count-for-turbofan=3000 --minimum-invocations-after-ic-update=500';

type Submit = (operation: AnyOperation, done: (errno: Errno | null) => void) => void;

export class WarmUp {
  readonly #submit: Submit;
  #isBegun = false;
  #submitted = 0;
  #changes = 0;
  /** Counts the writes of programs and of the warm-up since the last pause of ROW_ENDS_MS. */
  #inRow = 0;
  /** Milliseconds of a monotonic clock. */
  #changedAt = -Infinity;

  constructor(submit: Submit) {
    this.#submit = submit;
  }

  /** A program has changed the tree, on any node. Its writes must not wait for the warm-up, and have the same effect. */
  changed(): void {
    this.#changedAt = performance.now();
    this.#changes += 1;
    this.#countInRow();
  }

  #countInRow(): void {
    this.#inRow += 1;
    if (this.#inRow === 1) this.#endRowAfter(1);
    if (this.#inRow === LONG_ROW) setFlagsFromString(SOONER);
  }

  /** Gives V8 its usual options back unless more than `length` writes are counted after ROW_ENDS_MS. */
  #endRowAfter(length: number): void {
    setTimeout(() => {
      if (this.#inRow > length) return this.#endRowAfter(this.#inRow);
      if (length >= LONG_ROW) setFlagsFromString(AS_USUAL);
      this.#inRow = 0;
    }, ROW_ENDS_MS).unref();
  }

  /** To be called when the tree can be written to. Only the first call counts. */
  begin(): void {
    if (this.#isBegun) return;
    this.#isBegun = true;
    setTimeout(() => this.#next(), AFTER_START_MS).unref();
  }

  /** Submits one operation after the other. `sync` takes the same way through all nodes as a write. */
  #next(): void {
    if (this.#submitted + this.#changes >= OPERATIONS) return;
    if (performance.now() - this.#changedAt < IN_USE_MS) return void setTimeout(() => this.#next(), PAUSE_MS).unref();
    this.#submitted += 1;
    this.#countInRow();
    // Not from within the replica's present step.
    setImmediate(() =>
      this.#submit({ kind: 'sync' }, (errno) => {
        if (errno === null) this.#next();
      }),
    );
  }
}
