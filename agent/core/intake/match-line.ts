/** Finds the form of a line, however it was copied: with another bullet, spacing or letter case, with a remark, or wrapped. Pure. */
import type { LineForm, ReadLine } from './grammars/grammar.ts';
import { findStoppedDaemon } from './known-errors.ts';

interface Matcher {
  readonly form: LineForm;
  readonly anyCase: RegExp;
  readonly ownCase: RegExp;
  /** The words of the tool, by their lower case. */
  readonly words: ReadonlyMap<string, readonly string[]>;
}

const matchers = new Map<LineForm, Map<string, Matcher>>();

function compile(form: LineForm, tail: string): Matcher {
  const { pattern } = form;
  const source = `^(?:${pattern})${tail}$`;
  const words = pattern.replace(/\(\?<\w+>|\\[a-zA-Z]|\[(?:\\.|[^\]])*\]/g, ' ').match(/[a-z]+/gi) ?? [];
  const ownCase = new RegExp(tail === '' ? source : `^(?:${pattern})`);
  const byCase = Map.groupBy(new Set(words), (word) => word.toLowerCase());
  return { form, anyCase: new RegExp(source, 'di'), ownCase, words: byCase };
}

const toMatcher = (form: LineForm, tail: string): Matcher =>
  matchers.getOrInsert(form, new Map()).getOrInsertComputed(tail, () => compile(form, tail));

/** The forms that may come at one place of a text. In each list, the first that fits counts. */
export type FormSet = Readonly<Record<'closed' | 'open' | 'fallback', readonly Matcher[]>>;

export function prepareForms(forms: readonly LineForm[]): FormSet {
  const open = forms.filter(({ isOpen }) => isOpen).map((form) => toMatcher(form, '(?<tail>.*)'));
  return {
    closed: forms.flatMap((form) => {
      if (form.isOpen !== true) return toMatcher(form, '');
      return form.end === undefined ? [] : toMatcher(form, `(?<tail>.*(?:${form.end}))`);
    }),
    open: open.filter(({ form }) => form.isFallback !== true),
    fallback: open.filter(({ form }) => form.isFallback),
  };
}

const TOOL_GROUP = /^(?:state|kind|tool)/;

/** Gives the words of the tool their own letter case back. Names keep the one that they have. */
function restoreCase(match: RegExpExecArray, { ownCase, words }: Matcher): string {
  const [text] = match;
  const isUpperCase = text === text.toUpperCase();
  const kept = Object.entries(match.indices?.groups ?? {}).flatMap(
    ([name, range]: [string, [number, number] | undefined]) =>
      range === undefined || TOOL_GROUP.test(name) ? [] : [range],
  );
  const restore = (flipped: number): string =>
    text.replace(/[a-z]+/gi, (word, at: number) => {
      if (kept.some(([from, to]) => at >= from && at < to)) return word;
      const spellings = words.get(word.toLowerCase()) ?? [isUpperCase ? word.toLowerCase() : word];
      const usual = spellings.includes(word) ? word : (spellings[0] ?? word);
      return at === flipped ? (spellings.find((other) => other !== usual) ?? usual) : usual;
    });
  // A form may have a word in two spellings, as "Loaded: loaded" does.
  const places = [...text.matchAll(/[a-z]+/gi)].flatMap(({ 0: word, index }) =>
    words.get(word.toLowerCase())?.[1] ? index : [],
  );
  return [-1, ...places.slice(0, 4)].map(restore).find((restored) => ownCase.test(restored)) ?? restore(-1);
}

const BULLET = /^(?:[*•+-] )+/;
/** People point at the line that worries them. */
const REMARK = / (?:<[-=<]+|[←⬅]|#+ |\/\/ ).*$/u;

const tidy = (line: string): string => line.trim().replace(/\s+/g, ' ');

function findMatcher(
  line: string,
  some: readonly Matcher[],
  mayHaveRemark = true,
): { matcher: Matcher; text: string } | null {
  const bare = line.replace(BULLET, '');
  for (const text of mayHaveRemark && REMARK.test(bare) ? [bare, bare.replace(REMARK, '')] : [bare]) {
    const matcher = some.find(({ anyCase, form }) => anyCase.test(text) && (bare !== line || !form.needsBullet));
    if (matcher !== undefined) return { matcher, text };
  }
  return null;
}

function read(matcher: Matcher, text: string): Omit<ReadLine, 'depth'> {
  const { anyCase, form, ownCase } = matcher;
  const match = anyCase.exec(text);
  const isChanged = !ownCase.test(text) || text === text.toLowerCase() || text === text.toUpperCase();
  const restored = match !== null && isChanged ? restoreCase(match, matcher) : text;
  return { form, text: restored, groups: (restored === text ? match : anyCase.exec(restored))?.groups ?? {} };
}

/** How the lines of a text were wrapped, if they were. */
export interface Wrapping {
  /** The length of the longest line. */
  readonly width: number;
  /** A terminal breaks its lines inside of words, and a mail program between them. */
  readonly breaksWords: boolean;
}

const TERMINAL_WIDTH = 80;

export function measureWrapping(lines: readonly string[]): Wrapping {
  // No program can wrap a long address.
  const lengths = lines.flatMap((line) => (/\S\s+\S/.test(line) ? line.length : []));
  const width = lengths.reduce((most, length) => Math.max(most, length), 0);
  const full = lengths.filter((length) => length === width).length;
  const nearlyFull = lengths.filter((length) => length < width - 1 && length > width - 6).length;
  return { width, breaksWords: full > nearlyFull && (full > 3 || width === TERMINAL_WIDTH) };
}

const MIN_WIDTH = 40;
const MAX_WIDTH = 132;
/** A tab counts as one character here, and as up to eight where the line was wrapped. */
const TAB_SLACK = 7;
const MAX_PIECES = 10;

/** The first word of `next` would not have fitted on `line`. */
function mayWrap(line: string, next: string, { width }: Wrapping): boolean {
  const needed = line.length + TAB_SLACK * (line.split('\t').length - 1) + 1 + next.trim().search(/\s|$/);
  return width >= MIN_WIDTH && width <= MAX_WIDTH && needed > width - 2;
}

function joinPieces(pieces: readonly string[], { breaksWords, width }: Wrapping): string[] {
  const join = (glue: string): string =>
    tidy(pieces.map((piece) => `${piece}${piece.length === width ? glue : ' '}`).join(''));
  if (pieces.slice(0, -1).every(({ length }) => length !== width)) return [join(' ')];
  return (breaksWords ? ['', ' '] : [' ', '']).map(join);
}

/** Returns a quick test that fails for nearly every line that begins none of these forms, such as a line of a log. */
export function prepareQuickTest(forms: readonly LineForm[]): (lines: readonly string[], at: number) => boolean {
  const any = new RegExp(`^(?:${forms.map(({ pattern }) => pattern.replace(/\(\?<\w+>/g, '(?:')).join('|')})`, 'i');
  return (lines, at) =>
    [' ', ''].some((glue) =>
      any.test(
        tidy(
          lines
            .slice(at, at + 4)
            .join(glue)
            .slice(0, 400),
        ).replace(BULLET, ''),
      ),
    );
}

export interface Matching {
  readonly lines: readonly string[];
  readonly wrapping: Wrapping;
  /** The line belongs to something else, and so continues no other line. */
  readonly isOther: (line: string) => boolean;
}

const LOG_TIME = /^\s*\S+ +\d\d? \d\d:\d\d:\d\d /;

/** `last`: the index of the last line that it has taken. */
export function matchLine(
  { isOther, lines, wrapping }: Matching,
  { closed, fallback, open }: FormSet,
  at: number,
): (ReadLine & { readonly last: number }) | null {
  const standsAlone = (line: string): boolean =>
    /^[*•] /.test(line) || (findMatcher(line, closed) ?? findMatcher(line, open)) !== null || isOther(line);
  const indexes = [at];
  for (
    let next = at + 1;
    next < Math.min(lines.length, at + 2 * MAX_PIECES) && indexes.length < MAX_PIECES;
    next += 1
  ) {
    const line = tidy(lines[next] ?? '');
    if (line === '') continue;
    const isMessage = findMatcher(line, fallback) !== null && !mayWrap(lines[next - 1] ?? '', line, wrapping);
    // A daemon logs the same errors that a command prints.
    const isLogged =
      LOG_TIME.test(lines[at] ?? '') && !LOG_TIME.test(line) && mayWrap(lines[next - 1] ?? '', line, wrapping);
    if (isMessage || (standsAlone(line) && !(isLogged && findStoppedDaemon(line.replace(BULLET, '')) !== undefined)))
      break;
    indexes.push(next);
  }
  const pieces = indexes.map((index) => lines[index] ?? '');
  const joined = pieces.map((_, index) => joinPieces(pieces.slice(0, index + 1), wrapping));
  const readFirst = (count: number, some: readonly Matcher[]) => {
    for (const text of joined[count - 1] ?? []) {
      // A remark would hide the lines that were joined to it.
      const found = findMatcher(text, some, count === 1);
      if (found === null) continue;
      const depth = pieces[0]?.replaceAll('\t', '    ').search(/\S/) ?? 0;
      return { ...read(found.matcher, found.text), depth, last: indexes[count - 1] ?? at };
    }
    return null;
  };
  const continues = (count: number): boolean =>
    indexes[count] === (indexes[count - 1] ?? 0) + 1 && mayWrap(pieces[count - 1] ?? '', pieces[count] ?? '', wrapping);
  for (let count = pieces.length; count > 0; count -= 1) {
    const found = readFirst(count, closed);
    if (found !== null) return found;
  }
  // Nothing marks the end of an open line, so it goes on only where a wrap is likely.
  for (const some of [open, fallback])
    for (let count = 1; count <= pieces.length; count += 1) {
      if (readFirst(count, some) === null) continue;
      while (continues(count)) count += 1;
      return readFirst(count, some);
    }
  return null;
}
