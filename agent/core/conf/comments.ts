/** Finds the comments of a corosync.conf, and keeps those that an edit would remove together with a value, a line or a section. */
import { remembered } from './remembered.ts';
import { applyEdits, type TextEdit } from './text-edits.ts';

/** A key and a value of one word. A name, a path or a command may have several. */
const AFTER_VALUE = String.raw`(?<=^[ \t]*(?!exec_|cluster_name|logfile|key)\w+:[ \t]*[\w.:-]+[ \t]+)`;

/** Corosync knows only `#` at the start of a line. People also use the markers of other languages, and write notes after a value. */
const MARKER = new RegExp(
  [
    /#/.source,
    /(?<=^|[ \t]|^[^:]*:[ \t]*\d+)\/\//.source,
    /(?<=^[ \t]*|^[^:]*:[ \t]*[\w.:-]+[ \t]*);/.source,
    /(?<=^[ \t]*)\/\*/.source,
    String.raw`${AFTER_VALUE}(?:/\*|<-+|--+(?= )|(?=\())`,
    // Two words after a number are a note, unless they are its unit or another key.
    /(?<=^[ \t]*(?!exec_|cluster_name)\w+:[ \t]*\d+[ \t]+)(?!(?:m?s|m?sec\w*|milli\w*|min\w*)\b)(?=\p{L}+ \p{L}[^:{}]*$)/u
      .source,
  ].join('|'),
  'u',
);
/** Most lines fail this test, which is much faster. */
const MAY_HAVE_COMMENT = /[#;/]|^[^:]*:[ \t]*\S+[ \t]+\S/;
/** Corosync rejects a longer line, and the search for a marker is not linear. */
const MAX_LINE_LENGTH = 512;

interface Comment {
  /** 1-based position of its marker. */
  readonly column: number;
  /** Always begins with `#`. */
  readonly text: string;
}

/** Null for a line without a comment. A `;` at the end of a line is none. */
export function findComment(line: string): Comment | null {
  const start = line.slice(0, MAX_LINE_LENGTH);
  const marker = MAY_HAVE_COMMENT.test(start) ? MARKER.exec(start) : null;
  if (marker === null) return null;
  const [sign] = marker;
  const rest = line.slice(marker.index + sign.length).trimEnd();
  if (sign === ';' && rest === '') return null;
  const words = sign === '/*' ? rest.replace(/ ?\*\/$/, '') : rest;
  return { column: marker.index + 1, text: `#${sign === '' ? ' ' : ''}${words}` };
}

export const formatRemovalMark = (node: string): string => `# The node ${node} was removed here.`;

/** The app writes this comment, so an edit may delete it. */
export const isRemovalMark = (line: string): boolean => /^\s*# The node \S+ was removed here\.\s*$/.test(line);

/** A fix may replace the invisible characters in a comment, which is then still the same one. */
const identify = ({ text }: Comment): string => text.replaceAll(/[\s\p{C}]/gu, '');

/** Returns a function that tells how often a text has a comment. */
export function countComments(text: string): (comment: Comment) => number {
  const found = Map.groupBy(
    text.split(/[\r\n]/).flatMap((line) => findComment(line) ?? []),
    identify,
  );
  return (comment) => found.get(identify(comment))?.length ?? 0;
}

/** Cached, because the editor passes the same text once for each of its fixes. */
const splitLines = remembered((text) => text.split('\n'), 1);

const covers = (edit: TextEdit, line: number, column: number): boolean =>
  (edit.line < line || (edit.line === line && edit.column <= column)) &&
  (line < edit.endLine || (line === edit.endLine && column < edit.endColumn));

/**
 * Adds insertions to the edits, so that each comment that they would remove stays, on a line of its own above the edit.
 * `countMissing` says how often a comment must be put back; by default as often as the edits remove it without writing it again.
 */
export function keepComments(
  text: string,
  edits: readonly TextEdit[],
  countMissing?: (comment: Comment) => number,
): readonly TextEdit[] {
  const lines = splitLines(text);
  const covered = edits.flatMap((edit) =>
    lines.slice(edit.line - 1, edit.endLine).flatMap((line, index) => {
      const comment = findComment(line.split('\r')[0] ?? '');
      // An empty comment after a value is what remains while the user deletes one letter by letter.
      const isKept = comment !== null && !isRemovalMark(line) && (comment.text !== '#' || line.trim() === '#');
      const isCovered = isKept && covers(edit, edit.line + index, comment.column);
      return isCovered ? { edit, comment, indent: /^[ \t]*/.exec(line)?.[0] ?? '' } : [];
    }),
  );
  if (covered.length === 0) return edits;
  const removed = Map.groupBy(covered, ({ comment }) => identify(comment));
  const countWritten = countComments(edits.map((edit) => edit.text).join('\n'));
  const countLost = (comment: Comment): number => (removed.get(identify(comment))?.length ?? 0) - countWritten(comment);
  const restored = new Map<string, number>();
  const insertions = new Map<number, string>();
  const ending = lines[0]?.endsWith('\r') === true ? '\r\n' : '\n';
  for (const { edit, comment, indent } of covered) {
    const count = restored.get(identify(comment)) ?? 0;
    if (count >= (countMissing ?? countLost)(comment)) continue;
    restored.set(identify(comment), count + 1);
    const line = findFreeLine(edits, edit.line);
    insertions.set(line, `${insertions.get(line) ?? ''}${indent}${comment.text}${ending}`);
  }
  const added = [...insertions].map(([line, kept]) => ({ line, column: 1, endLine: line, endColumn: 1, text: kept }));
  return [...edits, ...added];
}

/** The nearest line, from this one upwards, whose start is not inside an edit. */
function findFreeLine(edits: readonly TextEdit[], line: number): number {
  const around = edits.find((edit) => edit.line < line && covers(edit, line, 1));
  return around === undefined ? line : findFreeLine(edits, around.line);
}

export const applyKeepingComments = (text: string, edits: readonly TextEdit[]): string =>
  applyEdits(text, keepComments(text, edits));
