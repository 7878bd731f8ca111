/** Tunes V8, Node's JavaScript engine, for two situations: a long run of writes, and an idle process. */

/** After this many writes in a row, V8 gets the options WHILE_WRITING. A pause of ROW_ENDS_MS restores AS_USUAL. */
const LONG_ROW = 100;
const ROW_ENDS_MS = 2_000;
/** Each full piece of this many bytes counts as one more write, so that a few large writes change the options too. */
const PIECE = 32 * 1024;

/** The process counts as idle after it has used less than IDLE_SHARE of a core for IDLE_AFTER seconds. */
const IDLE_SHARE = 0.02;
const IDLE_AFTER = 10;

/** V8's defaults, as `node --v8-options` shows them. */
export const AS_USUAL = { 'heap-growing-percent': 0 };

export const WHILE_WRITING: typeof AS_USUAL = {
  // Lets the heap triple between two full garbage collections. By default V8 may allow only 10 MB of growth, buffers included. Writes
  // of 512 KiB then cause ten collections a second, and lose a third of their rate (measured).
  'heap-growing-percent': 200,
};

export class V8Options {
  readonly #setFlag: (flag: string) => void;
  #inRow = 0;
  #idleSeconds = 0;

  /** `setFlag` passes one option to V8. pmxcfs uses setFlagsFromString of node:v8, and tests record the calls. */
  constructor(setFlag: (flag: string) => void) {
    this.#setFlag = setFlag;
  }

  /** Counts a write. Call it for each change of the tree, whichever node made it. */
  wrote(bytes: number): void {
    const before = this.#inRow;
    this.#inRow += 1 + Math.floor(bytes / PIECE);
    if (before === 0) this.#endRowAfter(this.#inRow);
    if (before >= LONG_ROW || this.#inRow < LONG_ROW) return;
    this.#endIdle();
    this.#set(WHILE_WRITING);
  }

  /**
   * Turns V8's optimising compiler (TurboFan) off while the process is idle, and on again when it is busy. Call it once a second with
   * the share of a core that the process used in that second.
   *
   * On an idle node the compiler took a fifth of the processor time for some minutes, and saved none afterwards (measured).
   */
  used(share: number): void {
    if (share >= IDLE_SHARE) return this.#endIdle();
    this.#idleSeconds += 1;
    if (this.#idleSeconds === IDLE_AFTER) this.#setFlag('--no-turbofan');
  }

  #endIdle(): void {
    if (this.#idleSeconds >= IDLE_AFTER) this.#setFlag('--turbofan');
    this.#idleSeconds = 0;
  }

  /** Waits ROW_ENDS_MS, and ends the row if no write was counted meanwhile. `length` is the count at the start of the wait. */
  #endRowAfter(length: number): void {
    setTimeout(() => {
      if (this.#inRow > length) return this.#endRowAfter(this.#inRow);
      if (length >= LONG_ROW) this.#set(AS_USUAL);
      this.#inRow = 0;
    }, ROW_ENDS_MS).unref();
  }

  #set(options: typeof AS_USUAL): void {
    for (const [name, value] of Object.entries(options)) this.#setFlag(`--${name}=${value}`);
  }
}
