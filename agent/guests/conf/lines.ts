/** Splits Proxmox VE's files into lines as people save them, and names the lines that cannot be read. Pure. */

/** Any line end: LF, CRLF, or CR alone. Without a byte order mark. */
export const linesOf = (text: string): string[] => text.replace(/^\uFEFF/, '').split(/\r\r\n|\r\n|\r|\n/);

/** A value without the comment that a person has put behind it. A hash in a name is no comment: `iso/disc #1.iso`. */
export function withoutComment(value: string): string {
  const at = value.search(/\s#/);
  if (at === -1) return value;
  const comment = value.slice(at + 2);
  return /^\s/.test(comment) || !/[,=/.]/.test(comment) ? value.slice(0, at).trimEnd() : value;
}

const QUOTED_LENGTH = 60;

/** For a message: a value may have a mebibyte. */
export const quoted = (text: string): string =>
  `"${text.length > QUOTED_LENGTH ? `${text.slice(0, QUOTED_LENGTH)}...` : text}"`;

/** `index` counts from 0. */
export const lineName = (index: number, line: string): string => `line ${index + 1} (${quoted(line.trim())})`;

const MAX_LISTED = 5;

/** Joins names for a sentence. */
export const listed = (names: readonly string[]): string =>
  names.slice(0, MAX_LISTED).join(', ') + (names.length > MAX_LISTED ? ` and ${names.length - MAX_LISTED} more` : '');
