/** Rules for lines, names and braces, from Corosync's parser (coroparse.c); each confirmed with corosync -t. */
import { storedEntries } from '../cmap.ts';
import {
  type ConfDocument,
  type Line,
  MAX_PATH_LENGTH,
  type Section,
  allSections,
  lineRange,
  nameRange,
  print,
  valueRange,
} from '../syntax.ts';
import { type Fix, type Mistake, type Report, type Subject, removingLines, replacing } from './report.ts';

/** In bytes, without the line feed. */
const MAX_LINE_LENGTH = 510;
const STORED = /^[A-Za-z0-9._/:-]*$/;

export function checkLines({ document }: Subject, report: Report): void {
  for (const line of document.lines) {
    // A character has at most three bytes for each unit of its length.
    const mayBeLong = line.text.length * 3 > MAX_LINE_LENGTH;
    if (!mayBeLong && line.kind !== 'open' && line.kind !== 'bad' && !line.text.includes('\0')) continue;
    const at = lineRange(document, line.line);
    if (mayBeLong && new TextEncoder().encode(line.text.replace(/\r$/, '')).length > MAX_LINE_LENGTH) {
      report.error({
        rule: 'line-too-long',
        at,
        message: `This line is longer than ${MAX_LINE_LENGTH} bytes.`,
        why: 'Corosync rejects the whole file, even if the line is a comment.',
      });
    }
    if (line.text.includes('\0')) {
      report.error({
        rule: 'nul-byte',
        at,
        message: 'This line contains a NUL byte.',
        why: 'Corosync reports the line as too long and rejects the file.',
        fix: replacing(
          'Remove the NUL bytes',
          { ...at, column: 1, endColumn: line.text.length + 1 },
          line.text.replaceAll('\0', ''),
        ),
      });
    }
    checkLine(line, at, report);
  }
}

/** Old editors of macOS, and some terminals, end lines with a carriage return alone. Corosync reads such lines as one. */
export function wrongLineEnds(document: ConfDocument): Mistake | null {
  const { lines } = document;
  // A carriage return inside a value or a comment is a letter to Corosync (measured), so only a lost section counts.
  const joined = lines.find(
    ({ text }) =>
      /[{}][ \t]*\r+[^\r]|\r[^\r]*[{}]/.test(text.slice(0, 4096)) && (lines.length <= 2 || !/^[ \t]*#/.test(text)),
  );
  if (joined === undefined) return null;
  const whole = { line: 1, column: 1, endLine: lines.length, endColumn: (lines.at(-1)?.text.length ?? 0) + 1 };
  return {
    rule: 'line-ends',
    at: { line: joined.line, column: 1, endLine: joined.line, endColumn: joined.text.indexOf('\r') + 2 },
    message: 'Lines end with a carriage return (CR) only.',
    why: 'Corosync needs line feeds (LF). It reads these lines as one and rejects the file.',
    fix: replacing('Convert line endings to LF', whole, print(document).replaceAll(/\r\n?/g, '\n')),
  };
}

/** Puts the rest of a line such as `node { nodeid: 1 }` on lines of its own. */
function splitAtBraces(rest: string, indent: string): string {
  const parts = rest.startsWith('#') ? [rest] : rest.split(/(?<=[{}])|(?=\})/).map((part) => part.trim());
  return parts.map((part) => (part === '' ? '' : `\n${indent}${part === '}' ? '' : '  '}${part}`)).join('');
}

function checkLine(line: Line, at: ReturnType<typeof lineRange>, report: Report): void {
  if (line.kind === 'open') {
    if (/\{[{%]|[$#%]\{\S/.test(line.text) && !line.after.startsWith('#')) {
      report.error({
        rule: 'text-after-brace',
        at,
        message: 'This line contains a template placeholder. Replace it with the real value.',
        why: 'Corosync reads its "{" as the start of a section and rejects the file.',
      });
    } else if (line.after !== '') {
      report.error({
        rule: 'text-after-brace',
        at,
        message: 'Nothing may follow "{" on the same line.',
        why: 'Corosync rejects the file.',
        fix: replacing(
          'Move it to the next line',
          { ...at, column: line.text.indexOf('{') + 2 },
          splitAtBraces(line.after, /^[ \t]*/.exec(line.text)?.[0] ?? ''),
        ),
      });
    } else if (line.name === '') {
      report.error({
        rule: 'section-without-name',
        at,
        message: 'A section needs its name before "{", on the same line.',
        why: 'Corosync rejects the file.',
      });
    }
  } else if (line.kind === 'bad') {
    const word = line.text.trim();
    const equals = /^([A-Za-z0-9_]+)[ \t]*=[ \t]*(.*)$/.exec(word);
    const blanks = /^([A-Za-z0-9_]+)[ \t]+([^ \t].*)$/.exec(word);
    const pair = equals ?? blanks;
    report.error({
      rule: word.startsWith('}') ? 'text-after-closing-brace' : 'not-a-line',
      at,
      message: word.startsWith('}')
        ? '"}" must be on a line of its own.'
        : 'Expected a section, a "key: value" pair or a comment.',
      why: 'Corosync rejects the file. A comment must be on its own line and start with "#".',
      fix: word.startsWith('}')
        ? /^\}[\s;,]*$/.test(word)
          ? replacing('Keep only the brace', at, '}')
          : replacing('Move the rest to the next line', at, `}${splitAtBraces(word.slice(1).trim(), '')}`)
        : pair === null
          ? null
          : replacing(`Change to "${pair[1]}: ${pair[2]}"`, at, `${pair[1]}: ${pair[2]}`),
    });
  }
}

/** Corosync stores an entry under `section.key`, and refuses the file when that name is invalid. */
export function checkNames({ document }: Subject, report: Report): void {
  for (const { entry, section, path, key } of storedEntries(document)) {
    if (key === null || path === 'uidgid') continue;
    const fault = !STORED.test(key)
      ? 'contains an invalid character'
      : key.length < 3
        ? 'is too short'
        : key.length > MAX_PATH_LENGTH
          ? 'is too long'
          : null;
    if (fault === null) continue;
    // Corosync stores the sections of subsystems and daemons when they end, and reports that line.
    const late = ['logging.logger_subsys', 'logging.logging_daemon'].includes(path) ? section.closeLine : null;
    report.error({
      rule: 'name-not-stored',
      at: late === null ? nameRange(entry) : lineRange(document, late),
      message: `The name "${key}" ${fault}.`,
      why: 'Corosync rejects the file. Names may contain letters, digits and . _ / : -',
    });
  }
}

/** A comment after a value, and quotes around it, are part of the value. */
export function checkTrailing({ document }: Subject, report: Report): void {
  for (const section of allSections(document.root)) {
    for (const entry of section.entries) {
      const comment = /(?<![ \t])[ \t]+(#|\/\/).*$/.exec(entry.value);
      if (comment !== null) {
        const { text = '' } = document.lines[entry.line - 1] ?? {};
        const note = comment[0].trim().replace(/^\/\//, '#');
        const above = `${text.slice(0, entry.nameColumn - 1)}${note}${text.endsWith('\r') ? '\r\n' : '\n'}`;
        const kept = text.slice(0, entry.valueColumn - 1 + comment.index);
        report.warn({
          rule: 'trailing-comment',
          at: valueRange(entry),
          message: `"${comment[0].trim()}" is part of the value.`,
          why: 'Corosync does not support comments after a value.',
          fix: replacing('Move the comment to its own line', { ...valueRange(entry), column: 1 }, above + kept),
        });
      } else if (/^(".*"|'.*'|“.*”)$/.test(entry.value)) {
        report.warn({
          rule: 'quotes',
          at: valueRange(entry),
          message: 'The quotes are part of the value.',
          why: 'Corosync does not support quoted values.',
          fix: replacing('Remove the quotes', valueRange(entry), entry.value.slice(1, -1)),
        });
      }
    }
  }
}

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
      fix: removingLines('Remove the brace', line, line),
    });
  }
  const nested = [...allSections(document.root)].filter((section) => section.closeLine === null);
  if (nested.length === 0) return;
  // A brace that shares its line is not missing. Corosync 3 stops at that line, which has its own error.
  if (dialect !== 'corosync2' && document.lines.some(hasInlineClosingBrace)) return;
  const indented = byIndentation(document);
  // Use the indentation only when it explains exactly the missing braces.
  const unclosed = indented.length === nested.length ? indented : nested.flatMap((section) => atEnd(document, section));
  const named = lineAtEnd(document);
  for (const { open, before } of unclosed) {
    const inside = before <= named;
    const where = inside ? 'before this line' : 'at the end of the file';
    report.error({
      rule: 'missing-closing-brace',
      at: lineRange(document, inside ? before : named),
      message: `The "${open.name}" section on line ${open.line} is not closed: its "}" is missing ${where}.`,
      why: 'Corosync rejects the file. It always reports the last line, wherever the brace is missing.',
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
    }
    lastUsed = line.line;
  }
  giveUp(() => true);
  return found;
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
