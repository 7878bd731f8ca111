/** Cuts the bytes of a file into lines as they come, whatever editor or terminal has saved it. */
import { decoderFor } from '../../text-encoding.ts';

/** The rest of a longer line is dropped, so that a file without line ends cannot fill the memory. */
const MAX_LINE = 64 * 1024;

// eslint-disable-next-line no-control-regex -- Colour codes begin with ESC, and a reset leaves NUL bytes in a log.
const NOISE = /\u001b\[[0-9;]*[A-Za-z]|\u001b\]8;[^\u0007\u001b]*(?:\u0007|\u001b\\)|[\u0000\u001e\ufeff]+/g;
const NOISE_BEGINS = ['\u001b', '\u0000', '\u001e', '\ufeff'];

/** A part of a string keeps the whole string alive in V8, here a large piece of the file. Joining two strings copies them. */
export const copyOf = (text: string): string => ` ${text}`.slice(1);

const encoder = new TextEncoder();
/**
 * This shared buffer holds the text of the last call of `loadBytes`. V8 reads bytes several times faster than the characters of a
 * string.
 */
export const BYTES = new Uint8Array(516);
const beginning = BYTES.subarray(0, 512);

/** Copies the first 512 bytes of a text into `BYTES` as UTF-8, and marks their end with a zero byte. */
export const loadBytes = (text: string): void => void (BYTES[encoder.encodeInto(text, beginning).written] = 0);

export class LineSplitter {
  /** The number of lines that were cut. */
  longLines = 0;
  readonly #onLine: (line: string) => void;
  #decoder: InstanceType<typeof TextDecoder> | null = null;
  #rest = '';
  #isCut = false;

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine;
  }

  write(chunk: Uint8Array | string): void {
    const decoded =
      typeof chunk === 'string' ? chunk : (this.#decoder ??= decoderFor(chunk)).decode(chunk, { stream: true });
    // Text that is copied from a web page has no-break spaces.
    const text = decoded.includes('\u00a0') ? decoded.replaceAll('\u00a0', ' ') : decoded;
    const lines = text.split(text.includes('\r') ? /\r+\n?|\n/ : '\n');
    lines[0] = this.#rest + (lines[0] ?? '');
    const rest = lines.pop() ?? '';
    // A reset leaves a long run of NUL bytes, which is no loss.
    if (rest.length > MAX_LINE && (lines.length > 0 || !this.#isCut) && !rest.endsWith('\0')) this.longLines += 1;
    this.#isCut = rest.length > MAX_LINE;
    this.#rest = rest.slice(0, MAX_LINE);
    const isNoisy = NOISE_BEGINS.some((first) => text.includes(first));
    lines.forEach((line, at) => this.#onLine(isNoisy || at === 0 ? line.replace(NOISE, '') : line));
  }

  end(): void {
    if (this.#rest !== '') this.#onLine(this.#rest.replace(NOISE, ''));
    this.#rest = '';
  }
}
