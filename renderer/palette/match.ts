/** Finds what somebody means by a few letters, the best first. Pure. */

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

/** Points from which on a word begins where the text has a word. */
const BEGINS = 80;

type Ranges = [number, number][];

/** The kind of a character: a letter, a digit, or neither (also beyond the end). Names in other alphabets are letters. */
function kindAt(text: string, index: number): 'letter' | 'digit' | null {
  const code = text.charCodeAt(index);
  if (code >= 48 && code <= 57) return 'digit';
  return (code >= 97 && code <= 122) || code > 127 ? 'letter' : null;
}

function isWordStart(text: string, index: number): boolean {
  const before = kindAt(text, index - 1);
  return before === null || (kindAt(text, index) === 'digit') !== (before === 'digit');
}

/** Points for a word that is in the text as it is. */
function wholePoints(word: string, text: string): { points: number; at: number } | null {
  let best: { points: number; at: number } | null = null;
  for (let at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
    const ends = kindAt(text, at + word.length) === null;
    const points = (isWordStart(text, at) ? (at === 0 ? BEGINS + 10 : BEGINS) : 45) + (ends ? 10 : 0);
    if (best === null || points > best.points) best = { points, at };
    if (points >= 90) break;
  }
  return best;
}

/** Rules out most texts quickly. */
function hasInOrder(word: string, text: string): boolean {
  let at = -1;
  for (const letter of word) {
    at = text.indexOf(letter, at + 1);
    if (at < 0) return false;
  }
  return true;
}

/** Points for letters that are in the text in this order: `toti` for `token timeout`. They continue, or begin a word. */
function letterPoints(word: string, text: string): { points: number; ranges: Ranges } | null {
  if (word.length < 2 || !hasInOrder(word, text)) return null;
  const walk = (letter: number, from: number, runs: Ranges): Ranges | null => {
    if (letter === word.length) return runs;
    const last = runs.at(-1);
    if (last !== undefined && text[last[1]] === word[letter]) {
      const longer = walk(letter + 1, last[1] + 1, [...runs.slice(0, -1), [last[0], last[1] + 1]]);
      if (longer !== null) return longer;
    }
    // More than three parts are no longer what somebody means.
    if (runs.length === 3) return null;
    for (let at = text.indexOf(word[letter] ?? '', from); at >= 0; at = text.indexOf(word[letter] ?? '', at + 1)) {
      if (!isWordStart(text, at)) continue;
      const next = walk(letter + 1, at + 1, [...runs, [at, at + 1]]);
      if (next !== null) return next;
    }
    return null;
  };
  const ranges = walk(0, 0, []);
  return ranges === null ? null : { points: 50 - 10 * ranges.length, ranges };
}

function findWord(
  word: string,
  text: string,
  also: string,
  byLetters: boolean,
): { points: number; ranges: Ranges } | null {
  const whole = wholePoints(word, text);
  if (whole !== null && whole.points >= BEGINS) {
    return { points: whole.points, ranges: [[whole.at, whole.at + word.length]] };
  }
  const other = wholePoints(word, also);
  if (other !== null && other.points > (whole?.points ?? 0) + 25) return { points: other.points - 25, ranges: [] };
  if (whole !== null) return { points: whole.points, ranges: [[whole.at, whole.at + word.length]] };
  const letters = byLetters ? letterPoints(word, text) : null;
  return letters ?? (other === null ? null : { points: other.points - 25, ranges: [] });
}

/** Lower case, computed once for each thing that can be found. */
const lowered = new WeakMap<Findable, { text: string; also: string }>();
function lower(item: Findable): { text: string; also: string } {
  const known = lowered.get(item);
  if (known !== undefined) return known;
  const fresh = { text: item.text.toLowerCase(), also: (item.also ?? '').toLowerCase() };
  lowered.set(item, fresh);
  return fresh;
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
  const found: Found<Item>[] = [];
  for (const item of items) {
    const { text, also } = lower(item);
    let points = item.bonus ?? 0;
    const ranges: Ranges = [];
    let begins = true;
    const all = words.every((spellings) => {
      let best: ReturnType<typeof findWord> = null;
      for (const word of spellings) {
        const one = findWord(word, text, also, spellings.length === 1);
        if (one !== null && (best === null || one.points > best.points)) best = one;
      }
      if (best === null) return false;
      points += best.points / words.length;
      ranges.push(...best.ranges);
      begins &&= best.ranges.length > 0 && best.points >= BEGINS;
      return true;
    });
    // Among equal matches the shorter text is meant.
    if (all) found.push({ item, points: points - Math.min(text.length, 100) / 10, ranges: merged(ranges), begins });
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
