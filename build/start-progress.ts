/** Prints the lines of `npm start` with their seconds, and says what it is doing when it has been silent for some time. */
import { Worker } from 'node:worker_threads';

/** A busy machine may add a second to it. Milliseconds. */
const SILENT_MS = 4_000;

const lineOf = (ms: number, words: string): string => `${(ms / 1000).toFixed(1).padStart(5)} s  ${words}`;

/** Runs in a thread, because Node blocks the main one while it loads modules. It is passed as text, and can use only its arguments. */
function remind(line: typeof lineOf, begunMs: number, silentMs: number): void {
  const { writeSync } = process.getBuiltinModule('node:fs');
  let remindedMs = 0;
  let timer: NodeJS.Timeout | undefined;
  process.getBuiltinModule('node:worker_threads').parentPort?.on('message', (told: Told) => {
    clearTimeout(timer);
    const waitFrom = (saidMs: number): void => {
      timer = setTimeout(say, Math.max(0, saidMs + silentMs - Date.now()));
    };
    const say = (): void => {
      writeSync(1, `${line(Date.now() - begunMs, `Still ${told.doing.join(', and ')} ...`)}\n`);
      remindedMs = Date.now();
      waitFrom(remindedMs);
    };
    if (told.doing.length > 0) waitFrom(Math.max(told.saidMs, remindedMs));
  });
}

interface Told {
  readonly doing: readonly string[];
  readonly saidMs: number;
}

export class StartProgress {
  readonly #begunMs = Date.now();
  readonly #doing = new Set<string>();
  readonly #thread: Worker;
  #saidMs = this.#begunMs;

  constructor(silentMs = SILENT_MS) {
    const program = `(${String(remind)})(${String(lineOf)}, ${this.#begunMs}, ${silentMs})`;
    this.#thread = new Worker(program, { eval: true, execArgv: [] });
    // It fails when nobody reads the output any more.
    this.#thread.on('error', () => undefined).unref();
  }

  readonly say = (words: string): void => {
    this.#saidMs = Date.now();
    console.log(lineOf(this.#saidMs - this.#begunMs, words));
    this.#tell();
  };

  /** `doing` follows the word "Still": `building the page`. */
  readonly during = async <T>(doing: string, work: () => Promise<T>): Promise<T> => {
    this.#doing.add(doing);
    this.#tell();
    try {
      return await work();
    } finally {
      this.#doing.delete(doing);
      this.#tell();
    }
  };

  #tell(): void {
    this.#thread.postMessage({ doing: [...this.#doing], saidMs: this.#saidMs } satisfies Told);
  }
}
