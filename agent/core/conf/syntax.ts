/**
 * corosync.conf as lines and sections. Parsing never fails and loses nothing. Lines are classified as Corosync's own
 * parser does (coroparse.c), which looks for `{`, then `:`, then `}`.
 */
import { keyFact } from './keys.ts';
import { perDocument, remembered } from './remembered.ts';

/** 1-based; the end is exclusive. */
export interface Range {
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
}

interface Placed {
  /** 1-based number of the line. */
  readonly line: number;
  /** The line without its line feed. */
  readonly text: string;
}

export type Line =
  | (Placed & { readonly kind: 'blank' | 'comment' | 'bad' | 'close' })
  | (Placed & { readonly kind: 'open'; readonly name: string; readonly nameColumn: number; readonly after: string })
  | (Placed & { readonly kind: 'key' } & KeyText);

interface KeyText {
  readonly name: string;
  readonly nameColumn: number;
  readonly value: string;
  readonly valueColumn: number;
}

export interface Entry extends KeyText {
  readonly line: number;
}

export interface Section {
  readonly name: string;
  readonly nameColumn: number;
  /** Names from the outermost section to this one, joined by dots; '' for the file itself. */
  readonly path: string;
  /** Line of the opening brace; 0 for the file itself. */
  readonly line: number;
  /** Line of the closing brace; null while it is missing. */
  closeLine: number | null;
  readonly entries: Entry[];
  readonly sections: Section[];
}

export interface ConfDocument {
  readonly text: string;
  readonly lines: readonly Line[];
  /** The file itself, with everything in it. */
  readonly root: Section;
  /** Lines with a closing brace and no open section. */
  readonly strayCloses: readonly number[];
}

/**
 * The longest name that Corosync stores, in characters: the names of the sections down to a key and its own, with a dot
 * between them.
 */
export const MAX_PATH_LENGTH = 255;
/** A deeper section has too long a name even where each one is a single brace. It counts as one of this depth. */
const DEEPEST = MAX_PATH_LENGTH + 1;

const BLANK = /^[ \t]*$/;

/** The text without these characters at its ends. A regular expression would take time by the square of their number. */
function trimmed(text: string, atStart = ' \t', atEnd = ' \t'): string {
  let start = 0;
  let end = text.length;
  while (start < end && atStart.includes(text.charAt(start))) start += 1;
  while (end > start && atEnd.includes(text.charAt(end - 1))) end -= 1;
  return text.slice(start, end);
}

function classify(whole: string, line: number): Line {
  // Corosync removes one carriage return before the line feed, and no more (measured).
  const kind = classifyText(whole.endsWith('\r') ? whole.slice(0, -1) : whole, line);
  return { ...kind, text: whole };
}

function classifyText(text: string, line: number): Line {
  if (BLANK.test(text)) return { kind: 'blank', line, text };
  if (/^[ \t]*#/.test(text)) return { kind: 'comment', line, text };
  const brace = text.indexOf('{');
  if (brace >= 0) {
    const name = trimmed(text.slice(0, brace), ' \t', ' \t:');
    const nameColumn = text.search(/[^ \t]/) + 1;
    return { kind: 'open', line, text, name, nameColumn, after: trimmed(text.slice(brace + 1)) };
  }
  const colon = text.indexOf(':');
  if (colon >= 0) {
    const value = trimmed(text.slice(colon + 1));
    const blanks = text.slice(colon + 1).search(/[^ \t]/);
    return {
      kind: 'key',
      line,
      text,
      name: trimmed(text.slice(0, colon)),
      nameColumn: text.search(/[^ \t]/) + 1,
      value,
      valueColumn: value === '' ? colon + 2 : colon + 2 + blanks,
    };
  }
  return { kind: trimmed(text) === '}' ? 'close' : 'bad', line, text };
}

/** The editor reads the draft, the running file and a few variants of them many times at each key. */
const KEPT_DOCUMENTS = 12;
/** In characters. A file of 32 nodes with 8 links has a quarter of that, and a daemon must not hoard larger ones. */
const LONGEST_KEPT = 48_000;
const keptDocumentOf = remembered(parseUncached, KEPT_DOCUMENTS);

/** Accepts any text. `print` returns the same text. Callers share the result, and must not change it. */
export const parse = (text: string): ConfDocument =>
  (text.length > LONGEST_KEPT ? parseUncached : keptDocumentOf)(text);

/** For a text that is read only once, and must not push the draft out of the cache. */
export function parseUncached(text: string): ConfDocument {
  const lines = text.split('\n').map((part, index) => classify(part, index + 1));
  const root: Section = { name: '', nameColumn: 1, path: '', line: 0, closeLine: null, entries: [], sections: [] };
  const open: Section[] = [root];
  const strayCloses: number[] = [];
  const inside = (): Section => open.at(-1) ?? root;
  for (const line of lines) {
    if (line.kind === 'open') {
      const { name, nameColumn } = line;
      const parent = open[Math.min(open.length, DEEPEST) - 1] ?? root;
      const path = parent.path === '' ? name : `${parent.path}.${name}`;
      const section: Section = { name, nameColumn, path, line: line.line, closeLine: null, entries: [], sections: [] };
      parent.sections.push(section);
      open.push(section);
    } else if (line.kind === 'close') {
      if (open.length === 1) strayCloses.push(line.line);
      else {
        inside().closeLine = line.line;
        open.pop();
      }
    } else if (line.kind === 'key') {
      const { name, nameColumn, value, valueColumn } = line;
      inside().entries.push({ name, nameColumn, value, valueColumn, line: line.line });
    }
  }
  root.closeLine = lines.length;
  return { text, lines, root, strayCloses };
}

export const print = (document: ConfDocument): string => document.text;

/** Every section inside this one, outer sections first. */
export function* allSections(section: Section): Generator<Section> {
  const next = section.sections.toReversed();
  for (let one = next.pop(); one !== undefined; one = next.pop()) {
    yield one;
    for (const child of one.sections.toReversed()) next.push(child);
  }
}

/** Sections with this path: `totem.interface`. Corosync counts a section only at its full path. */
export const sectionsAt = (document: ConfDocument, path: string): Section[] => [
  ...(sectionsByPath(document).get(path) ?? []),
];

const sectionsByPath = perDocument((document: ConfDocument) => {
  const found = new Map<string, Section[]>();
  for (const section of allSections(document.root)) {
    found.getOrInsert(section.path, []).push(section);
  }
  return found;
});

/**
 * The entry in effect: the last one (measured). Repeated sections merge, and `totem.transport` outside of all sections
 * counts as an entry of `totem`. A number written in that way is stored as text: it hides earlier entries and is itself
 * not read.
 */
export function entryAt(document: ConfDocument, path: string, name: string): Entry | null {
  const inside = sectionsAt(document, path)
    .flatMap((section) => section.entries)
    .findLast((entry) => entry.name === name);
  const dotted = document.root.entries.findLast((entry) => entry.name === `${path}.${name}`);
  if (dotted === undefined || (inside !== undefined && dotted.line < inside.line)) return inside ?? null;
  return keyFact(path, name)?.type.kind === 'number' ? null : dotted;
}

const FILE_START: Range = { line: 1, column: 1, endLine: 1, endColumn: 2 };

/** A place that is about a key, also where the file leaves the key out: `totem.secauth`. */
export interface PlaceOfKey extends Range {
  readonly key: string;
}

/** Returns the place at which a finding about a key is shown: at its value, else at the name of its section, else at the start of the file. */
export function placeOfKey(document: ConfDocument, path: string, name: string): PlaceOfKey {
  const entry = entryAt(document, path, name);
  const range = entry === null ? placeOfSection(sectionsAt(document, path)[0]) : valueRange(entry);
  return { ...range, key: `${path}.${name}` };
}
export const placeOfSection = (section: Section | undefined): Range =>
  section === undefined ? FILE_START : nameRange(section);

export const valueRange = (entry: Entry): Range => {
  const endColumn = entry.valueColumn + Math.max(1, entry.value.length);
  return { line: entry.line, column: entry.valueColumn, endLine: entry.line, endColumn };
};
export const nameRange = (at: Pick<Entry, 'name' | 'nameColumn' | 'line'>): Range => {
  const endColumn = at.nameColumn + Math.max(1, at.name.length);
  return { line: at.line, column: at.nameColumn, endLine: at.line, endColumn };
};
/** The whole line without its indentation. */
export function lineRange(document: ConfDocument, line: number): Range {
  const text = document.lines[line - 1]?.text.replace(/\r$/, '') ?? '';
  const column = Math.max(1, text.search(/[^ \t]/) + 1);
  return { line, column, endLine: line, endColumn: Math.max(column + 1, text.trimEnd().length + 1) };
}
