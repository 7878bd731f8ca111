/** Rules for unbalanced braces. Corosync reports the line where it runs out of sections, and these find the line of the mistake. */
import { keyFact, SECTIONS } from '../keys.ts';
import { allSections, lineRange, sectionsAt, type ConfDocument, type Line, type Section } from '../syntax.ts';
import { removingLines, type Fix, type Report, type Subject } from './report.ts';

/** An unclosed section, and the line before which its brace belongs. */
interface Unclosed {
  readonly open: Extract<Line, { kind: 'open' }>;
  readonly before: number;
}

/**
 * Finds the place of a missing brace by the indentation: a section ends before the next line that is not indented deeper
 * than the section's name. Corosync itself reports the last line of the file.
 */
export function checkBraces({ document, dialect }: Subject, report: Report): void {
  for (const line of document.strayCloses) {
    report.error({
      rule: 'stray-closing-brace',
      at: lineRange(document, line),
      message: 'This "}" has no matching "{".',
      why: 'Corosync rejects the file.',
      fix:
        (line === document.strayCloses[0] ? locateImbalance(document) : null) ??
        removingLines('Remove the brace', line, line),
    });
  }
  const nested = [...allSections(document.root)].filter((section) => section.closeLine === null);
  if (nested.length === 0) return;
  // A brace that shares its line is not missing. Corosync 3 stops at that line, which has its own error.
  if (dialect !== 'corosync2' && document.lines.some(hasInlineClosingBrace)) return;
  // Use a guess only when it explains exactly the missing braces.
  const unclosed =
    [byIndentation(document), bySectionNames(document)].find(({ length }) => length === nested.length) ??
    nested.flatMap((section) => atEnd(document, section));
  const named = lineAtEnd(document);
  for (const { open, before } of unclosed) {
    const inside = before <= named;
    const where = inside ? 'before this line' : 'at the end of the file';
    report.error({
      rule: 'missing-closing-brace',
      at: lineRange(document, inside ? before : named),
      message: `The "${open.name}" section on line ${open.line} is not closed: its "}" is missing ${where}.`,
      why: 'Corosync rejects the file. It always reports the error on the last line, regardless of where the brace is missing.',
      fix: insertion(document, open, before),
    });
  }
  if (unclosed.some(({ before }) => before > named)) return;
  // Also report the line that Corosync's own message names.
  report.error({
    rule: 'section-open-at-end',
    at: lineRange(document, named),
    message: 'The file ends inside a section.',
    why: 'Corosync rejects the file and reports this line, but the brace is missing further up.',
  });
}

const hasInlineClosingBrace = (line: Line): boolean =>
  line.kind === 'open' ? line.after.includes('}') : line.kind === 'bad' && line.text.trim().startsWith('}');

/** The last line that Corosync reads, which it reports when a section is open at the end. */
function lineAtEnd({ lines }: ConfDocument): number {
  return lines.at(-1)?.text === '' ? Math.max(1, lines.length - 1) : lines.length;
}

const depth = (text: string): number => (/^[ \t]*/.exec(text)?.[0] ?? '').replaceAll('\t', '        ').length;

function byIndentation(document: ConfDocument): Unclosed[] {
  const stack: Extract<Line, { kind: 'open' }>[] = [];
  const found: Unclosed[] = [];
  let lastUsed = 0;
  const giveUp = (deeperThan: (level: number) => boolean): void => {
    for (let top = stack.at(-1); top !== undefined && deeperThan(depth(top.text)); top = stack.at(-1)) {
      found.push({ open: top, before: lastUsed + 1 });
      stack.pop();
    }
  };
  for (const line of document.lines) {
    if (line.kind === 'blank' || line.kind === 'comment') continue;
    const level = depth(line.text);
    if (line.kind === 'open') {
      giveUp((open) => open >= level);
      stack.push(line);
    } else if (line.kind === 'close') {
      giveUp((open) => open > level);
      stack.pop();
    } else giveUp((open) => open >= level);
    lastUsed = line.line;
  }
  giveUp(() => true);
  return found;
}

const joinPath = (parent: string, name: string): string => (parent === '' ? name : `${parent}.${name}`);

/** For files without indentation: a section ends before the next line that belongs further out, such as `node` in `node`. */
function bySectionNames({ lines }: ConfDocument): Unclosed[] {
  const stack: { readonly open: Unclosed['open']; readonly path: string }[] = [];
  const found: Unclosed[] = [];
  let lastUsed = 0;
  const closeDownTo = (length: number): void => {
    for (const { open } of stack.splice(length).reverse()) found.push({ open, before: lastUsed + 1 });
  };
  for (const line of lines) {
    if (line.kind === 'open') {
      const parents = ['', ...stack.map(({ path }) => path)];
      const level = parents.findLastIndex((parent) => Object.hasOwn(SECTIONS, joinPath(parent, line.name)));
      if (level >= 0) closeDownTo(level);
      stack.push({ open: line, path: joinPath(stack.at(-1)?.path ?? '', line.name) });
    } else if (line.kind === 'key') {
      const level = stack.findLastIndex(({ path }) => keyFact(path, line.name) !== null);
      if (level >= 0 && Object.hasOwn(SECTIONS, stack.at(-1)?.path ?? '')) closeDownTo(level + 1);
    } else if (line.kind === 'close') stack.pop();
    if (line.kind !== 'blank' && line.kind !== 'comment') lastUsed = line.line;
  }
  closeDownTo(0);
  return found;
}

/**
 * A surplus "}" has its cause above the first key or section that is one level too far out: either the opening line of its section
 * is missing, or a brace has closed that section too early.
 */
function locateImbalance(document: ConfDocument): Fix | null {
  const known = Object.keys(SECTIONS);
  const misplaced = [document.root, ...allSections(document.root)].flatMap(({ path, entries, sections }) => {
    const children = known.filter((child) => child === joinPath(path, child.slice(child.lastIndexOf('.') + 1)));
    const findHome = (item: { line: number; name: string }, belongs: (section: string) => boolean) => {
      const home = belongs(path) ? undefined : children.find(belongs);
      return home === undefined ? [] : { line: item.line, home };
    };
    return [
      ...entries.flatMap((entry) => findHome(entry, (section) => keyFact(section, entry.name) !== null)),
      ...sections.flatMap((inner) => findHome(inner, (section) => known.includes(joinPath(section, inner.name)))),
    ];
  });
  const [first] = misplaced.sort((a, b) => a.line - b.line);
  if (first === undefined || first.line > (document.strayCloses[0] ?? 0)) return null;
  const name = first.home.slice(first.home.lastIndexOf('.') + 1);
  const closed = sectionsAt(document, first.home).findLast(({ line }) => line < first.line)?.closeLine ?? null;
  if (closed !== null && name !== 'node' && name !== 'interface')
    return removingLines(`Remove the brace on line ${closed}, which closes "${name}" too early`, closed, closed);
  const indent = /^[ \t]*/.exec(document.lines[first.line - 1]?.text ?? '')?.[0] ?? '';
  // The lines inside the section are indented by one step for each name in its path.
  const levels = first.home.split('.').length;
  const text = `${indent.slice(0, Math.floor((indent.length * (levels - 1)) / levels))}${name} {\n`;
  return {
    title: `Add the missing "${name} {" before line ${first.line}`,
    edits: [{ line: first.line, column: 1, endLine: first.line, endColumn: 1, text }],
  };
}

function atEnd(document: ConfDocument, section: Section): Unclosed[] {
  const open = document.lines[section.line - 1];
  return open?.kind === 'open' ? [{ open, before: document.lines.length + 1 }] : [];
}

function insertion(document: ConfDocument, open: Line, before: number): Fix {
  const { lines } = document;
  const indent = /^[ \t]*/.exec(open.text)?.[0] ?? '';
  const title = 'Add the missing "}"';
  if (before <= lines.length) {
    return { title, edits: [{ line: before, column: 1, endLine: before, endColumn: 1, text: `${indent}}\n` }] };
  }
  const last = lines.length;
  const column = (lines.at(-1)?.text.length ?? 0) + 1;
  const text = column === 1 ? `${indent}}\n` : `\n${indent}}\n`;
  return { title, edits: [{ line: last, column, endLine: last, endColumn: column, text }] };
}
