/** Finds what somebody means by a few letters, the best first. fuzzysort matches each word. Pure. */
import { prepare, single, type Prepared } from 'fuzzysort';

export interface Findable {
  /** The text that is shown. */
  readonly text: string;
  /** Other words for it, such as addresses; found by their beginnings or as a part, but not by single letters. */
  readonly also?: string;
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

interface Texts {
  readonly text: Prepared;
  readonly also: Prepared;
}

const prepared = new WeakMap<Findable, Texts>();
function textsOf(item: Findable): Texts {
  const texts = prepared.get(item) ?? { text: prepare(item.text), also: prepare(item.also ?? '') };
  prepared.set(item, texts);
  return texts;
}

interface Match {
  readonly points: number;
  readonly ranges: Ranges;
  readonly begins: boolean;
}

function matchOf(word: string, text: Prepared, byLetters: boolean): Match | null {
  const result = single(word, text);
  if (result === null) return null;
  const ranges = merged(result.indexes.map((at) => [at, at + 1]));
  const isWhole = ranges.length === 1;
  if (!isWhole && !(byLetters && result.score >= GOOD_SCORE)) return null;
  return { points: 100 * result.score, ranges, begins: isWhole && isWordStart(text.target, ranges[0]?.[0] ?? 0) };
}

/** The best match of any spelling of a word. */
function findWord(spellings: readonly string[], { text, also }: Texts): Match | undefined {
  return spellings
    .flatMap((word) => {
      const other = matchOf(word, also, false);
      const hidden = other && { points: other.points - NOT_SHOWN, ranges: [], begins: false };
      return [matchOf(word, text, spellings.length === 1), hidden].filter((match) => match !== null);
    })
    .sort((a, b) => Number(b.begins) - Number(a.begins) || b.points - a.points)[0];
}

/** Every word of the query must be found. If nothing is, one wrong letter in a word is forgiven. No words: all, in order. */
export function find<Item extends Findable>(query: string, items: readonly Item[]): Found<Item>[] {
  const words = query
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== '');
  if (words.length === 0) return items.map((item) => ({ item, points: 0, ranges: [], begins: false }));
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
  const found = items.flatMap((item) => {
    const matches: Match[] = [];
    for (const spellings of words) {
      const match = findWord(spellings, textsOf(item));
      if (match === undefined) return [];
      matches.push(match);
    }
    return {
      item,
      points: matches.reduce((sum, { points }) => sum + points / words.length, item.bonus ?? 0),
      ranges: merged(matches.flatMap(({ ranges }) => ranges)),
      begins: matches.every(({ begins }) => begins),
    };
  });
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
