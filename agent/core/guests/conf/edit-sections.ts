/** Changes one section of a file such as storage.cfg. Every other byte stays as it is, also in a comment that is not UTF-8. Pure. */
import { withoutComment } from './lines.ts';
import { readSections, type Section } from './sections.ts';

/** Null removes an option. */
export type OptionChanges = ReadonlyMap<string, string | null>;

/** Each character of these texts is one byte of the file. */
interface Lines {
  readonly mark: string;
  /** Each with its line end, counted as readSections counts them. */
  readonly lines: string[];
  readonly end: string;
}

function split(file: Buffer): Lines {
  const [, mark = '', text = ''] = /^(\xEF\xBB\xBF)?(.*)$/s.exec(file.toString('latin1')) ?? [];
  const end = text.includes('\r\n') ? '\r\n' : '\n';
  const whole = text === '' || /[\r\n]$/.test(text) ? text : `${text}${end}`;
  return { mark, end, lines: whole.match(/[^\r\n]*(?:\r\r\n|\r\n|\r|\n)/g) ?? [] };
}

/* eslint-disable no-restricted-globals -- The edit must keep every other byte, and the page does not import this file. */
const joined = (mark: string, lines: readonly string[]): Buffer => Buffer.from(mark + lines.join(''), 'latin1');
const optionLine = (key: string, value: string): string => `\t${key} ${Buffer.from(value).toString('latin1')}`;
/* eslint-enable no-restricted-globals */
const isEmpty = (line = ''): boolean => line.trim() === '';

export const sectionIn = (file: Buffer, id: string): Section | undefined =>
  readSections(file.toString('utf8')).sections.find((one) => one.id === id);

export function withNewSection(file: Buffer, type: string, id: string, options: OptionChanges): Buffer {
  const { end, lines, mark } = split(file);
  const body = [...options].flatMap(([key, value]) => (value === null ? [] : [optionLine(key, value)]));
  const added = [...(isEmpty(lines.at(-1)) ? [] : ['']), `${type}: ${id}`, ...body];
  return joined(mark, [...lines, ...added.map((line) => line + end)]);
}

export function withChangedSection(file: Buffer, { line, lineOf }: Section, changes: OptionChanges): Buffer {
  const { end, lines, mark } = split(file);
  let added = '';
  for (const [key, value] of changes) {
    const at = lineOf.get(key);
    if (at === undefined) {
      if (value !== null) added += optionLine(key, value) + end;
      continue;
    }
    const former = (lines[at] ?? '').replace(/[\r\n]+$/, '');
    const comment = key === 'comment' ? '' : former.slice(withoutComment(former).length);
    const next = (value === null ? '' : optionLine(key, value)) + comment;
    lines[at] = next === '' ? '' : next + end;
  }
  lines.splice(Math.max(line, ...lineOf.values()) + 1, 0, added);
  return joined(mark, lines);
}

/** Lines that have only a comment stay. */
export function withoutSection(file: Buffer, { line, lineOf }: Section): Buffer {
  const { lines, mark } = split(file);
  const gone = new Set([line, ...lineOf.values()]);
  const after = Math.max(...gone) + 1;
  if (isEmpty(lines[line - 1]) && isEmpty(lines[after])) gone.add(after < lines.length ? after : line - 1);
  return joined(
    mark,
    lines.filter((_, index) => !gone.has(index)),
  );
}
