/** Gives V8 other options while many writes follow each other, and while the process is idle. */

/** A row of writes is long when it has so many, and ends with a pause of ROW_ENDS_MS. */
const LONG_ROW = 100;
const ROW_ENDS_MS = 2_000;
/** A large write counts once more for each piece of this size. Bytes. */
const PIECE = 32 * 1024;

/** The process is idle when it has used less than this share of a core in each of IDLE_AFTER seconds. */
const IDLE_SHARE = 0.02;
const IDLE_AFTER = 10;

/** V8's defaults, as `node --v8-options` shows them. */
export const AS_USUAL = {
  'invocation-count-for-turbofan': 3000,
  'minimum-invocations-after-ic-update': 500,
  'heap-growing-percent': 0,
};

export const WHILE_WRITING: typeof AS_USUAL = {
  // By its defaults V8 takes tens of thousands of writes to optimise their code, and each of them takes a fifth more processor time
  // meanwhile (measured). At other times these two would have it compile code that runs only at the start, or a few times a second: that
  // took a third of the processor time of an idle node in its first minutes.
  'invocation-count-for-turbofan': 400,
  'minimum-invocations-after-ic-update': 60,
  // When few objects get old, V8 lets the heap grow by 10 MB until its next major collection, and buffers count too. With writes of
  // 512 KiB it then collects ten times a second, which costs a third of their rate (measured).
  'heap-growing-percent': 200,
};

export class V8Options {
  readonly #setFlag: (flag: string) => void;
  #inRow = 0;
  #idleSeconds = 0;

  /** `setFlag`: setFlagsFromString of node:v8. */
  constructor(setFlag: (flag: string) => void) {
    this.#setFlag = setFlag;
  }

  /** To be called for each write of any node. */
  wrote(bytes: number): void {
    const before = this.#inRow;
    this.#inRow += 1 + Math.floor(bytes / PIECE);
    if (before === 0) this.#endRowAfter(this.#inRow);
    if (before >= LONG_ROW || this.#inRow < LONG_ROW) return;
    this.#endIdle();
    this.#set(WHILE_WRITING);
  }

  /**
   * To be called once a second with the share of a core that the process has used. An idle node runs without V8's optimising compiler:
   * that takes a fifth of its processor time in the first minutes, and the node uses no less afterwards (measured).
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

  /** Ends the row unless it is longer than `length` after ROW_ENDS_MS. */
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
