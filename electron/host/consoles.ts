/**
 * The open consoles. A page asks for output when it has shown the last, so a program that prints without end waits on its
 * host, and neither the page nor the memory fills up. Recent output is kept for a page that was reloaded.
 */
import { randomBytes } from 'node:crypto';
import { StringDecoder } from 'node:string_decoder';
import type { ConsoleOutput, TerminalSize } from './api.ts';
import type { Terminal } from './ssh/terminal.ts';

/** Characters that are kept of each console. */
const MAX_SCROLLBACK = 400_000;
/** Characters that are read from the host before the page has asked for them. */
const AHEAD = 200_000;
/** Characters of one answer. */
const MAX_ANSWER_LENGTH = 100_000;
/** A read without new output is answered after this time, so that a page that is gone is noticed. */
const ANSWER_WITHIN_MS = 25_000;
/** A console that no page has read for this time is closed. The time in which this computer sleeps does not count. */
const ABANDONED_AFTER_MS = 60 * 60_000;

interface Console {
  readonly terminal: Terminal;
  /** The kept output, and the position of its first character in all output. */
  text: string;
  start: number;
  /** The position up to which a page has shown the output. */
  shown: number;
  ended: string | null;
  readMs: number;
  readonly waiting: Set<() => void>;
}

const CONSOLE_CLOSED = 'This console was closed.';

export class Consoles {
  readonly #open = new Map<string, Console>();
  readonly #sweep = setInterval(() => this.#closeAbandoned(), 60_000).unref();

  /** Takes over a terminal. The id cannot be guessed: it belongs to the page that opened the console. */
  add(terminal: Terminal): string {
    const id = randomBytes(16).toString('hex');
    const one: Console = {
      terminal,
      text: '',
      start: 0,
      shown: 0,
      ended: null,
      readMs: performance.now(),
      waiting: new Set(),
    };
    this.#open.set(id, one);
    const { output } = terminal;
    // A character may arrive in two pieces.
    const decoder = new StringDecoder('utf8');
    const take = (text: string): void => {
      one.text += text;
      const surplus = one.text.length - MAX_SCROLLBACK;
      if (surplus > 0) {
        one.text = one.text.slice(surplus);
        one.start += surplus;
      }
      if (endOf(one) - one.shown > AHEAD) output.pause();
      wake(one);
    };
    output.on('data', (chunk: Buffer) => take(decoder.write(chunk)));
    void terminal.ended.then((reason) => {
      one.ended = reason ?? 'The shell has ended.';
      take(decoder.end());
    });
    return id;
  }

  /** Output from the position `from` on. Waits until there is some. */
  async read(id: string, from: number): Promise<ConsoleOutput> {
    const one = this.#open.get(id);
    if (one === undefined) return { at: from, text: '', ended: CONSOLE_CLOSED };
    one.readMs = performance.now();
    one.shown = Math.max(one.shown, Math.min(from, endOf(one)));
    if (endOf(one) - one.shown <= AHEAD) one.terminal.output.resume();
    if (endOf(one) <= from && one.ended === null) await changeOf(one);
    const at = Math.max(from, one.start);
    const text = one.text.slice(at - one.start, at - one.start + MAX_ANSWER_LENGTH);
    return { at, text, ended: at + text.length >= endOf(one) ? one.ended : null };
  }

  async write(id: string, text: string): Promise<void> {
    await this.#open.get(id)?.terminal.write(text);
  }

  resize(id: string, size: TerminalSize): void {
    this.#open.get(id)?.terminal.resize(size);
  }

  close(id: string): void {
    const one = this.#open.get(id);
    if (one === undefined) return;
    this.#open.delete(id);
    one.ended ??= CONSOLE_CLOSED;
    // Its channel closes only after all output has been read.
    one.terminal.output.resume();
    one.terminal.close();
    wake(one);
  }

  closeAll(): void {
    clearInterval(this.#sweep);
    for (const id of [...this.#open.keys()]) this.close(id);
  }

  #closeAbandoned(): void {
    for (const [id, { readMs }] of this.#open) if (performance.now() - readMs > ABANDONED_AFTER_MS) this.close(id);
  }
}

const endOf = ({ start, text }: Console): number => start + text.length;

function wake(one: Console): void {
  for (const answer of one.waiting) answer();
  one.waiting.clear();
}

function changeOf(one: Console): Promise<void> {
  return new Promise((resolve) => {
    const answer = (): void => {
      clearTimeout(timer);
      one.waiting.delete(answer);
      resolve();
    };
    const timer = setTimeout(answer, ANSWER_WITHIN_MS);
    one.waiting.add(answer);
  });
}
