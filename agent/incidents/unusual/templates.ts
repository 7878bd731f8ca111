/**
 * Groups the messages of one host by their template, as Drain does (He, Zhu, Zheng and Lyu, ICWS 2017): words with digits are
 * variables, and messages of one length and beginning share a template when most of their words are equal.
 */
import { copyOf } from '../lines/split-lines.ts';
import { natureOf, type Nature } from './natures.ts';

export interface Template {
  readonly nature: Nature;
  readonly words: string[];
  /** The number of half minutes in which it was logged. A flood says no more than one line does. */
  moments: number;
  /** When the last of them began, and the sample that counts its lines. */
  momentMs: number;
  sample: { count: number } | null;
}

const VARIABLE = '<*>';
const SIMILARITY = 0.7;
/** The rest of a message does not count for its template. */
const WORDS = 14;
const LENGTH = 300;
/** Beyond these limits, the new messages of a program share one template for each nature. */
const MOST = { ofProgram: 3_000, inGroup: 50, programs: 2_000, shapes: 50_000 };

const encoder = new TextEncoder();
const bytes = new Uint8Array(LENGTH + 1);
const room = bytes.subarray(0, LENGTH);

/** A hash of the words without digits, which finds the template of nearly every line. V8 reads bytes faster than a part of a string. */
function shapeOf(message: string, seed: number): number {
  const end = encoder.encodeInto(message, room).written;
  bytes[end] = 32;
  let hash = seed;
  let word = 0;
  let digits = 0;
  for (let at = 0, words = 0; at <= end && words < WORDS; at += 1) {
    const code = bytes[at] ?? 32;
    if (code !== 32) {
      word = (Math.imul(word, 31) + code) | 0;
      digits |= (47 - code) & (code - 58);
    } else if (word !== 0) {
      words += 1;
      hash = Math.imul(hash ^ (hash >>> 15), 16_777_619) ^ (digits < 0 ? 1 : word);
      word = digits = 0;
    }
  }
  return hash >> 1;
}

export class Templates {
  readonly #programs = new Map<string, { readonly seed: number; templates: number }>();
  readonly #shapes = new Map<number, Template>();
  readonly #groups = new Map<string, Template[]>();

  of(program: string, message: string): Template {
    let own = this.#programs.get(program);
    if (own === undefined) {
      if (this.#programs.size >= MOST.programs && program !== '') return this.of('', message);
      this.#programs.set(program, (own = { seed: Math.imul(this.#programs.size + 1, 0x9e3779b1), templates: 0 }));
    }
    // All lines of sudo are alike up to their command.
    const from = program === 'sudo' ? Math.max(0, message.indexOf('COMMAND=')) : 0;
    const shape = shapeOf(from === 0 ? message : message.slice(from), own.seed);
    let template = this.#shapes.get(shape);
    if (template !== undefined) return template;
    const text = copyOf(message.slice(from, from + LENGTH));
    const nature = natureOf(program, text);
    const words =
      text
        .match(/[^ ]+/g)
        ?.slice(0, WORDS)
        .map((word) => (/\d/.test(word) ? VARIABLE : word)) ?? [];
    // One word tells a harmless command from a fatal one, and one user from another.
    const front = words.slice(0, nature === 'action' ? Infinity : 2).join(' ');
    const isFull = own.templates >= MOST.ofProgram;
    const key = `${own.seed} ${nature} ${isFull ? '' : `${words.length} ${front}`}`;
    const group = this.#groups.get(key) ?? [];
    const isLike = (one: Template): boolean =>
      one.words.filter((word, at) => word === words[at]).length >= words.length * SIMILARITY;
    template = group.find(isLike) ?? group[isFull ? 0 : MOST.inGroup];
    if (template === undefined) {
      this.#groups.set(key, [...group, (template = { nature, words, moments: 0, momentMs: NaN, sample: null })]);
      own.templates += 1;
    }
    for (const [at, word] of template.words.entries()) if (word !== words[at]) template.words[at] = VARIABLE;
    if (this.#shapes.size >= MOST.shapes) this.#shapes.clear();
    this.#shapes.set(shape, template);
    return template;
  }
}
