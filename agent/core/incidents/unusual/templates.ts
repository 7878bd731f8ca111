/**
 * Groups the messages of one host by their template, as Drain does (He, Zhu, Zheng and Lyu, ICWS 2017). "worker 17 started" and
 * "worker 4 started" have one template, because a word with a digit is a variable. Messages of the same length and beginning also
 * share a template when most of their words are equal.
 */
import { BYTES, loadBytes } from '../lines/split-lines.ts';
import { natureOf, type Nature } from './natures.ts';

export interface Template {
  readonly nature: Nature;
  /** The hash of each word, or `VARIABLE`. */
  readonly words: number[];
  /** How many of its messages were not in the cache. */
  wordings: number;
  /** How often it was logged. All its lines within half a minute are one burst, because a flood says no more than one line. */
  bursts: number;
  /** When the last burst began. */
  burstMs: number;
  /** The sample of the last burst, if one was kept. */
  sample: { count: number } | null;
}

const VARIABLE = 1;
/** The share of words that a message must have in common with a template. */
const SIMILARITY = 0.7;
/** Only the beginning of a message counts: so many words, within so many characters. */
const WORDS = 14;
const LENGTH = 300;
/** Limits on memory. Beyond them, new messages are added to a template that exists. */
const MOST = { ofProgram: 3_000, inGroup: 50, programs: 2_000, hashes: 50_000, wordings: 10_000 };

const mixed = (hash: number, word: number): number => Math.imul(hash ^ (hash >>> 15), 16_777_619) ^ word;

/** The word hashes of the last message. This buffer is reused, because most messages match a known template and need no copy. */
const last = { words: new Int32Array(WORDS), count: 0 };

/**
 * Hashes the message that begins at offset `from` of `BYTES`. It leaves the hash of each word in `last`, because numbers compare
 * faster than strings.
 */
function hashOf(from: number, seed: number): number {
  BYTES[from + LENGTH] = 0;
  let hash = seed;
  let count = 0;
  for (let at = from, code = 32; code !== 0 && count < WORDS; at += 1) {
    let word = 0;
    let digits = 0;
    for (code = BYTES[at] ?? 0; (code & ~32) !== 0; code = BYTES[(at += 1)] ?? 0) {
      word = (Math.imul(word, 31) + code) | 0;
      // This turns negative at the first digit. A comparison would cost a branch for each byte.
      digits |= (47 - code) & (code - 58);
    }
    if (word !== 0) hash = mixed(hash, (last.words[count++] = digits < 0 ? VARIABLE : word));
  }
  last.count = count;
  return hash;
}

function isLikeLast({ words }: Template): boolean {
  let equal = 0;
  for (let at = 0; at < last.count; at += 1) if (words[at] === last.words[at]) equal += 1;
  return equal >= last.count * SIMILARITY;
}

/** These programs log commands and packages. */
const NAMING = new Set('sudo doas pkexec dpkg yum dnf zypper'.split(' '));

/** A template ignores words with digits. This replaces the digits in names, so that `ifdown eno1` and `ifdown eno4` stay apart. */
const withNames = (text: string): string =>
  text
    .replace(/-(?=\d)/g, ' ')
    .replace(/(?<=[a-z])\d{1,3}(?!\d)/g, (digits) => String.fromCharCode(256 + Number(digits)));

export class Templates {
  /** The seed keeps the hashes of two programs apart. */
  readonly #programs = new Map<string, { readonly seed: number; readonly isCron: boolean; templates: number }>();
  /** Nearly every message is found here, without being judged or compared. */
  readonly #byHash = new Map<number, Template>();
  /** The leaves of Drain's tree: the templates of one program, nature, length and beginning. */
  readonly #groups = new Map<number, Template[]>();

  of(program: string, message: string, byteAt = -1): Template {
    let own = this.#programs.get(program);
    if (own === undefined) {
      if (this.#programs.size >= MOST.programs && program !== '') return this.of('', message);
      own = { seed: Math.imul(this.#programs.size + 1, 0x9e3779b1), isCron: /^cron/i.test(program), templates: 0 };
      this.#programs.set(program, own);
    }
    // The lines of sudo differ only from their command on.
    const from = program === 'sudo' ? Math.max(0, message.indexOf('COMMAND=')) : 0;
    const isNaming = NAMING.has(program);
    if (isNaming || byteAt < 0) loadBytes(isNaming ? withNames(message.slice(from, from + LENGTH)) : message);
    const hash = hashOf(isNaming || byteAt < 0 ? 0 : byteAt, own.seed);
    let template = this.#byHash.get(hash);
    if (template !== undefined) return template;
    const { words, count } = last;
    const nature = natureOf(program, message.slice(from, from + LENGTH));
    // An action or a job must match in every word, because one word tells a harmless command from a fatal one.
    const exactWords = nature === 'action' || own.isCron ? count : Math.min(count, 2);
    let front = count;
    for (let at = 0; at < exactWords; at += 1) front = mixed(front, words[at] ?? 0);
    const isFull = own.templates >= MOST.ofProgram;
    const key = mixed(mixed(own.seed, nature.charCodeAt(0)), isFull ? 0 : front);
    const group = this.#groups.get(key) ?? [];
    template = group.find(isLikeLast) ?? group[isFull ? 0 : MOST.inGroup];
    if (template === undefined) {
      template = { nature, words: [...words.subarray(0, count)], wordings: 0, bursts: 0, burstMs: NaN, sample: null };
      this.#groups.set(key, [...group, template]);
      own.templates += 1;
    }
    const known = template.words;
    for (let at = 0; at < known.length; at += 1) if (at >= count || known[at] !== words[at]) known[at] = VARIABLE;
    // Some messages never repeat, such as those with a random path. Caching them all would fill the cache, which is then emptied.
    if ((template.wordings += 1) > MOST.wordings) return template;
    if (this.#byHash.size >= MOST.hashes) this.#byHash.clear();
    this.#byHash.set(hash, template);
    return template;
  }
}
