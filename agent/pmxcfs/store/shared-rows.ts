/**
 * Gives changed rows to the thread of the store in shared memory, where the thread waits for the next ones after each commit. A message
 * wakes the thread's event loop, which takes more processor time: 50 us there, not 19 us, and 20 us more in the main thread (measured).
 *
 * The thread needs its event loop for all other work. So it waits here only for a moment, and never while there is a message for it.
 */
import { encodeName } from '../../core/tree/names.ts';
import type { ChangedRows, Value } from './changed-rows.ts';

/** The states of the store's thread. */
const IS_ELSEWHERE = 0;
const WAITS = 1;
const HAS_ROWS = 2;
const HAS_MESSAGE = 3;
/** The numbers at the beginning of the memory: one of the above, and how many messages the main thread has sent. */
const STATE = 0;
const SENT = 1;
const HEAD_BYTES = 8;
const ROWS_BYTES = 256 * 1024;
/**
 * The thread waits so long for the next rows, and then goes back to its event loop. Writes in a row follow each other sooner.
 * Milliseconds.
 */
const WAIT_MS = 60;
/** This number stands before bytes. All numbers in the rows are safe integers, so that none is equal to it. */
const BYTES = -(2 ** 60);

export interface GivenRows {
  readonly id: number;
  readonly rows: ChangedRows;
}

export class SharedRows {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array<SharedArrayBuffer>;
  readonly #view: DataView;
  readonly #bytes: Uint8Array;
  #at = 0;
  /** Messages that the thread has got. */
  #received = 0;

  /** The main thread makes the memory, and the thread of the store is given it. */
  constructor(memory = new SharedArrayBuffer(HEAD_BYTES + ROWS_BYTES)) {
    this.memory = memory;
    this.#words = new Int32Array(memory, 0, 2);
    this.#view = new DataView(memory, HEAD_BYTES);
    this.#bytes = new Uint8Array(memory, HEAD_BYTES);
  }

  // --- the main thread ---

  /** Returns false when the thread does not wait here, or when the rows are too large: then they need a message. */
  give({ id, rows }: GivenRows): boolean {
    // The thread reads only what it was given, so that the memory is free while it waits.
    if (Atomics.load(this.#words, STATE) !== WAITS || !this.#write(id, rows)) return false;
    if (Atomics.compareExchange(this.#words, STATE, WAITS, HAS_ROWS) !== WAITS) return false;
    Atomics.notify(this.#words, STATE);
    return true;
  }

  /** Calls `send`, which sends one message to the thread, and has the thread look at it. */
  send(send: () => void): void {
    Atomics.add(this.#words, SENT, 1);
    send();
    if (Atomics.compareExchange(this.#words, STATE, WAITS, HAS_MESSAGE) === WAITS) Atomics.notify(this.#words, STATE);
  }

  // --- the thread of the store ---

  /** To be called for each message that the thread gets. */
  received(): void {
    this.#received = (this.#received + 1) | 0;
  }

  /** Waits for rows. Returns null when the thread is to go on with its event loop. */
  take(): GivenRows | null {
    Atomics.store(this.#words, STATE, WAITS);
    // The main thread first counts its message, and then looks whether this thread waits. This thread does the same in the other order. So
    // at least one of them notices the other, and no message is left lying.
    if (Atomics.load(this.#words, SENT) === this.#received) Atomics.wait(this.#words, STATE, WAITS, WAIT_MS);
    return Atomics.exchange(this.#words, STATE, IS_ELSEWHERE) === HAS_ROWS ? this.#read() : null;
  }

  // --- the bytes ---

  #write(id: number, { place, removed, entries, sessions }: ChangedRows): boolean {
    this.#at = 0;
    try {
      this.#value(id);
      this.#value(place[0]);
      this.#value(place[1]);
      this.#value(place[2]);
      this.#values(removed);
      this.#values(entries);
      this.#values(sessions);
      return true;
    } catch (error) {
      // There is no room.
      if (error instanceof RangeError) return false;
      throw error;
    }
  }

  #values(values: readonly Value[]): void {
    this.#value(values.length);
    // The lists are of several kinds to V8, so that `for of` would make an object for each value.
    for (let at = 0; at < values.length; at += 1) this.#value(values[at] ?? 0);
  }
  #value(value: Value): void {
    if (typeof value === 'number') {
      this.#view.setFloat64(this.#at, value);
      this.#at += 8;
      return;
    }
    const bytes = typeof value === 'string' ? encodeName(value) : value;
    this.#view.setFloat64(this.#at, BYTES);
    this.#view.setUint32(this.#at + 8, bytes.length);
    this.#bytes.set(bytes, this.#at + 12);
    this.#at += 12 + bytes.length;
  }

  #read(): GivenRows {
    this.#at = 0;
    const id = this.#number();
    const place = [this.#number(), this.#number(), this.#number()] as const;
    const removed = this.#list(() => this.#number());
    const entries = this.#list(() => this.#next());
    const sessions = this.#list(() => this.#number());
    return { id, rows: { kind: 'rows', place, removed, entries, sessions } };
  }

  #list<T>(next: () => T): T[] {
    const values: T[] = [];
    for (let left = this.#number(); left > 0; left -= 1) values.push(next());
    return values;
  }
  #next(): Value {
    const value = this.#number();
    if (value !== BYTES) return value;
    const from = this.#at + 4;
    this.#at = from + this.#view.getUint32(this.#at);
    // A copy, because the next rows overwrite these.
    return this.#bytes.slice(from, this.#at);
  }
  #number(): number {
    this.#at += 8;
    return this.#view.getFloat64(this.#at - 8);
  }
}
