/** Finds what somebody means by a few letters, the best first. fuzzysort matches each word. Pure. */
import { prepare, single, type Prepared } from 'fuzzysort';

export interface Findable {
  /** The text that is shown. */
  readonly text: string;
  /** Other words for it, such as addresses; found by their beginnings or as a part, but not by single letters. */
  readonly also?: string;
  /** The field's words for it, in lower case; found by their beginnings. */
  readonly terms?: readonly string[];
  /** Added to the points, to prefer one kind of thing among equal matches. */
  readonly bonus?: number;
}

export interface Found<Item> {
  readonly item: Item;
  readonly points: number;
  /** The places in the text that match: start and end. */
  readonly ranges: readonly (readonly [number, number])[];
  /** Every word of the query begins a word of the text. */
  readonly begins: boolean;
  /** Some words of the query begin a term, and the others a word of the text. */
  readonly isByTerm: boolean;
}

type Ranges = [number, number][];

/** Letters that are not side by side need this score of fuzzysort, which calls it a good match: `toti` for `token timeout`. */
const GOOD_SCORE = 0.5;
/** A match in the other words counts so many points less. The best match has 100. */
const NOT_SHOWN = 25;
/** A word begins after a sign or a space, and where letters and digits meet. */
const WORD_START = /(?<![\p{L}\d])|(?<=\d)(?!\d)|(?<!\d)(?=\d)/uy;

function isWordStart(text: string, at: number): boolean {
  WORD_START.lastIndex = at;
  return WORD_START.test(text);
}

/** fuzzysort is asked only about a text that can match. It would spend most of its time on preparing the others. */
interface Target {
  readonly text: string;
  /** Null when it has letters beyond ASCII, whose accents fuzzysort ignores. */
  readonly lower: string | null;
  prepared?: Prepared;
}

const BEYOND_ASCII = /[^ -~…’]/;
const targetOf = (text: string): Target => ({ text, lower: BEYOND_ASCII.test(text) ? null : text.toLowerCase() });

interface Texts {
  readonly text: Target;
  readonly also: Target;
}

const known = new WeakMap<Findable, Texts>();
function textsOf(item: Findable): Texts {
  return known.getOrInsertComputed(item, () => ({ text: targetOf(item.text), also: targetOf(item.also ?? '') }));
}

function hasLetters(text: string, word: string): boolean {
  let at = 0;
  for (const letter of word) if ((at = text.indexOf(letter, at) + 1) === 0) return false;
  return true;
}

interface Match {
  readonly points: number;
  readonly ranges: Ranges;
  readonly begins: boolean;
  readonly isTerm?: boolean;
}

function matchOf(word: string, target: Target, byLetters: boolean): Match | null {
  const { lower, text } = target;
  const canMatch = lower === null || (byLetters ? hasLetters(lower, word) : lower.includes(word));
  const result = canMatch ? single(word, (target.prepared ??= prepare(text))) : null;
  if (result === null) return null;
  const { indexes, score } = result;
  const [first = 0] = indexes;
  const end = first + indexes.length;
  if (indexes.at(-1) === end - 1)
    return { points: 100 * score, ranges: [[first, end]], begins: isWordStart(text, first) };
  if (!byLetters || score < GOOD_SCORE) return null;
  return { points: 100 * score, ranges: merged(indexes.map((at) => [at, at + 1])), begins: false };
}

/** The best match of any spelling of a word: at the beginning of a word of the text, else of a term, else anywhere. */
function findWord(spellings: readonly string[], item: Findable): Match | null {
  const { also, text } = textsOf(item);
  let best: Match | null = null;
  for (const word of spellings) {
    const other = matchOf(word, also, false);
    best = better(best, matchOf(word, text, spellings.length === 1));
    best = better(best, other && { points: other.points - NOT_SHOWN, ranges: [], begins: false });
    if (item.terms?.some((one) => one.startsWith(word)) !== true) continue;
    const points = (item.terms.includes(word) ? 100 : 90) - NOT_SHOWN;
    best = better(best, { points, ranges: [], begins: false, isTerm: true });
  }
  return best;
}

const rankOf = ({ begins, isTerm = false, points }: Match): number => (begins ? 2000 : isTerm ? 1000 : 0) + points;
const better = (one: Match | null, other: Match | null): Match | null =>
  one === null || (other !== null && rankOf(other) > rankOf(one)) ? other : one;

/** Every word of the query must be found. If nothing is, one wrong letter in a word is forgiven. No words: all, in order. */
export function find<Item extends Findable>(query: string, items: readonly Item[]): Found<Item>[] {
  const words = query
    .toLowerCase()
    .normalize('NFD')
    .replaceAll(/[\u0300-\u036f]/g, '')
    .normalize()
    .split(/\s+/)
    .filter((word) => word !== '');
  if (words.length === 0) return items.map((item) => ({ item, points: 0, ranges: [], begins: false, isByTerm: false }));
  const exact = search(
    words.map((word) => [word]),
    items,
  );
  return exact.length > 0 ? exact : search(words.map(withoutOneLetter), items);
}

const withoutOneLetter = (word: string): string[] =>
  word.length < 4 ? [word] : [word, ...Array.from(word, (_, index) => word.slice(0, index) + word.slice(index + 1))];

/** For each word its spellings, of which one must be found. */
function search<Item extends Findable>(words: readonly (readonly string[])[], items: readonly Item[]): Found<Item>[] {
  const found: Found<Item>[] = [];
  for (const item of items) {
    const matches: Match[] = [];
    for (const spellings of words) {
      const match = findWord(spellings, item);
      if (match === null) break;
      matches.push(match);
    }
    const [first] = matches;
    if (first === undefined || matches.length < words.length) continue;
    found.push({
      item,
      points: matches.reduce((sum, { points }) => sum + points / words.length, item.bonus ?? 0),
      ranges: matches.length === 1 ? first.ranges : merged(matches.flatMap(({ ranges }) => ranges)),
      begins: matches.every(({ begins }) => begins),
      isByTerm: matches.some(({ isTerm }) => isTerm) && matches.every(({ begins, isTerm }) => begins || isTerm),
    });
  }
  return found.sort((a, b) => b.points - a.points);
}

function merged(ranges: Ranges): Ranges {
  const out: Ranges = [];
  for (const [start, end] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = out.at(-1);
    if (last !== undefined && start <= last[1]) last[1] = Math.max(last[1], end);
    else out.push([start, end]);
  }
  return out;
}
