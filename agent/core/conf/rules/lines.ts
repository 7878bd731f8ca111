/** Rules for lines and names, from Corosync's parser (coroparse.c); each confirmed with corosync -t. */
import { storedEntries } from '../cmap.ts';
import { findComment } from '../comments.ts';
import { SECTIONS } from '../keys.ts';
import {
  type ConfDocument,
  type Line,
  MAX_PATH_LENGTH,
  allSections,
  lineRange,
  nameRange,
  print,
  valueRange,
} from '../syntax.ts';
import { type Mistake, type Report, type Subject, replacing } from './report.ts';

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
    checkLine(line, document.lines[line.line], at, report);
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

function checkLine(line: Line, next: Line | undefined, at: ReturnType<typeof lineRange>, report: Report): void {
  if (line.kind === 'open') {
    if (/^\s*exec_[^{]*:/.test(line.text) && line.after !== '') {
      report.error({
        rule: 'text-after-brace',
        at,
        message: 'A command cannot contain "{". Move it into a script.',
        why: 'Corosync reads its "{" as the start of a section and rejects the file.',
      });
    } else if (line.after !== '') {
      report.error({
        rule: 'text-after-brace',
        at,
        message: 'Nothing may follow "{" on the same line.',
        why: 'Corosync rejects the file.',
        fix: replacing(
          'Move the text to the next line',
          { ...at, column: line.text.indexOf('{') + 2 },
          splitAtBraces(line.after, /^[ \t]*/.exec(line.text)?.[0] ?? ''),
        ),
      });
    } else if (line.name === '') {
      report.error({
        rule: 'section-without-name',
        at,
        message: 'The section name must come before "{", on the same line.',
        why: 'Corosync rejects the file.',
      });
    }
  } else if (line.kind === 'bad') {
    const word = line.text.trim();
    const equals = /^([A-Za-z0-9_]+)[ \t]*=[ \t]*(.*)$/.exec(word);
    const blanks = /^([A-Za-z0-9_]+)[ \t]+([^ \t].*)$/.exec(word);
    const pair = equals ?? blanks;
    const lacksBrace =
      Object.keys(SECTIONS).some((path) => path.split('.').at(-1) === word) && next?.text.trim() !== '{';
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
          : replacing(
              'Move the text after the brace to the next line',
              at,
              `}${splitAtBraces(word.slice(1).trim(), '')}`,
            )
        : pair === null
          ? lacksBrace
            ? replacing('Add the opening brace', at, `${word} {`)
            : null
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

/** A name, a path or a command may contain `#` and `;`. */
const FREE_TEXT = /^(cluster_name|logfile|exec_.*)$/;

/** A comment after a value, and quotes around it, are part of the value. */
export function checkTrailing({ document }: Subject, report: Report): void {
  for (const section of allSections(document.root)) {
    for (const entry of section.entries) {
      const { text = '' } = document.lines[entry.line - 1] ?? {};
      const comment = findComment(text);
      const isPartOfWord = FREE_TEXT.test(entry.name) && !/[ \t]/.test(text.charAt((comment?.column ?? 0) - 2));
      if (comment !== null && comment.column >= entry.valueColumn && !isPartOfWord) {
        const above = `${text.slice(0, entry.nameColumn - 1)}${comment.text}${text.endsWith('\r') ? '\r\n' : '\n'}`;
        const kept = text.slice(0, comment.column - 1).trimEnd();
        report.warn({
          rule: 'trailing-comment',
          at: valueRange(entry),
          message: `"${text.slice(comment.column - 1).trim()}" is part of the value.`,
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
