/** Characters that look like a space, or like nothing, and come with text that was copied from a web page or a document. */
import { applyEdits } from '../edits.ts';
import type { ConfDocument } from '../syntax.ts';
import type { Diagnostic, Report, Subject } from './report.ts';

/** Each with its name in Unicode, and its replacement. */
const INVISIBLE: Readonly<Record<string, readonly [name: string, replacement: '' | ' ']>> = {
  '\u00a0': ['no-break space', ' '],
  '\u00ad': ['soft hyphen', ''],
  '\u2002': ['en space', ' '],
  '\u2003': ['em space', ' '],
  '\u2007': ['figure space', ' '],
  '\u2009': ['thin space', ' '],
  '\u200b': ['zero width space', ''],
  '\u200c': ['zero width non-joiner', ''],
  '\u200d': ['zero width joiner', ''],
  '\u200e': ['left-to-right mark', ''],
  '\u200f': ['right-to-left mark', ''],
  '\u202f': ['narrow no-break space', ' '],
  '\u2060': ['word joiner', ''],
  '\u3000': ['ideographic space', ' '],
  '\ufeff': ['byte order mark', ''],
};
const ANY = new RegExp(Object.keys(INVISIBLE).join('|'), 'gu');

/** One finding for the whole file. */
export function checkCharacters({ document }: Subject, report: Report): void {
  const affected = document.lines.filter(({ kind, text }) => kind !== 'comment' && text.search(ANY) >= 0);
  const [first] = affected;
  if (first === undefined) return;
  const index = first.text.search(ANY);
  const character = first.text.charAt(index);
  const [name = '', replacement] = INVISIBLE[character] ?? [];
  const code = `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;
  const edits = affected.map(({ line, text }) => {
    const cleaned = text.replaceAll(ANY, (found) => INVISIBLE[found]?.[1] ?? found);
    return { line, column: 1, endLine: line, endColumn: text.length + 1, text: cleaned };
  });
  report.warn({
    rule: 'strange-character',
    at: { line: first.line, column: index + 1, endLine: first.line, endColumn: index + 2 },
    message:
      affected.length === 1
        ? `This line contains an invisible ${name} (${code}).`
        : `${affected.length} lines contain invisible characters, such as the ${name} (${code}) here.`,
    why: 'Corosync reads such characters as part of the adjacent word. They often come with text copied from a web page.',
    fix: {
      title: `${replacement === '' ? 'Remove' : 'Replace'} ${affected.length === 1 ? `the ${name}` : 'all invisible characters'}`,
      edits,
    },
  });
}

/** Drops the findings that only these characters cause. If one of them is an error, the finding on the characters becomes one. */
export function explainByCharacters(
  { text }: ConfDocument,
  found: Diagnostic[],
  validate: (cleaned: string) => readonly Diagnostic[],
): Diagnostic[] {
  const cause = found.find(({ rule }) => rule === 'strange-character');
  if (cause === undefined) return found;
  const idOf = ({ line, rule }: Diagnostic): string => `${line} ${rule}`;
  const remaining = new Set(validate(applyEdits(text, cause.fix?.edits ?? [])).map(idOf));
  const others = found.filter((finding) => remaining.has(idOf(finding)));
  const errors = found.filter((finding) => finding.severity === 'error' && !remaining.has(idOf(finding)));
  const worst = errors.find(({ rejectedBy }) => rejectedBy === undefined) ?? errors[0];
  if (worst === undefined) return [cause, ...others];
  const { rejectedBy } = worst;
  const why = `${cause.why} ${rejectedBy ?? 'Corosync'} cannot use the file.`;
  return [{ ...cause, severity: 'error', why, ...(rejectedBy !== undefined && { rejectedBy }) }, ...others];
}
