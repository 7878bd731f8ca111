/** Splits Proxmox VE's files into lines as people save and type them. */

/** Any line end: LF, CRLF, or CR alone. Without a byte order mark. */
export const linesOf = (text: string): string[] => text.replace(/^\uFEFF/, '').split(/\r\r\n|\r\n|\r|\n/);

/** A value without the comment that a person has put behind it. A hash in a name is no comment: `iso/disc #1.iso`. */
export function withoutComment(value: string): string {
  const at = value.search(/\s#/);
  if (at === -1) return value;
  const comment = value.slice(at + 2);
  return /^\s/.test(comment) || !/[,=/.]/.test(comment) ? value.slice(0, at).trimEnd() : value;
}
