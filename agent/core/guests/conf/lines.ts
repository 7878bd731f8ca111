/** Splits Proxmox VE's files into lines, and describes an unreadable line for an error message. Pure. */

export { linesOf, withoutComment } from '../../conf/saved-lines.ts';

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
