/** Converts between the bytes of a file and the editor's text, which has LF line endings and no byte order mark. Pure. */
import { confTextOf, MAX_CONF_BYTES } from '../../../../agent/core/conf/index.ts';
import { err, ok, type Result } from '../../../../agent/core/result.ts';

export interface FileFormat {
  /** `latin1`: the file is not valid UTF-8. Each byte is one character, so every encoding is written back unchanged. */
  readonly encoding: 'utf-8' | 'latin1';
  /** `mixed` also covers a lone CR, and is saved as LF. */
  readonly lineEnding: 'lf' | 'crlf' | 'mixed';
  /** Corosync cannot read a byte order mark, so saving removes it. */
  readonly hasBom: boolean;
}

export interface FileText {
  readonly text: string;
  readonly format: FileFormat;
}

export const UNIX_FORMAT: FileFormat = { encoding: 'utf-8', lineEnding: 'lf', hasBom: false };

const UTF8_BOM = '\xEF\xBB\xBF';

export const asUnixText = (saved: string): string => saved.replace(/^\uFEFF/, '').replace(/\r\n?/g, '\n');

/** Bytes travel as a string with one character per byte. */
export const bytesToString = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
export const stringToBytes = (bytes: string): Uint8Array<ArrayBuffer> =>
  Uint8Array.from(bytes, (character) => character.charCodeAt(0));

/** The error completes a sentence that starts with the file name. */
export function decodeFile(bytes: string): Result<FileText, string> {
  const decoded = confTextOf(stringToBytes(bytes));
  if (!decoded.ok) return decoded;
  const raw = decoded.value;
  if (raw.includes('\0')) return err('is not a text file.');
  const isLatin1 = raw === bytes && /[\x80-\xFF]/.test(raw);
  const hasBom = bytes.startsWith(UTF8_BOM);
  const lineEnding = !raw.includes('\r') ? 'lf' : /\r(?!\n)|(?<!\r)\n/.test(raw) ? 'mixed' : 'crlf';
  const text = asUnixText(isLatin1 && hasBom ? raw.slice(UTF8_BOM.length) : raw);
  return ok({ text, format: { encoding: isLatin1 ? 'latin1' : 'utf-8', lineEnding, hasBom } });
}

/** The format that a file has after it is saved. */
export const savedFormatOf = ({ encoding, lineEnding }: FileFormat): FileFormat => ({
  encoding,
  lineEnding: lineEnding === 'crlf' ? 'crlf' : 'lf',
  hasBom: false,
});

export const isSameFormat = (a: FileFormat, b: FileFormat): boolean =>
  a.encoding === b.encoding && a.lineEnding === b.lineEnding && a.hasBom === b.hasBom;

/** The error is a whole sentence. */
export function encodeFile({ format, text }: FileText): Result<string, string> {
  const foreign = format.encoding === 'latin1' ? /[\u{100}-\u{10FFFF}]/u.exec(text) : null;
  if (foreign !== null) {
    const line = text.slice(0, foreign.index).split('\n').length;
    return err(
      `The file's encoding cannot represent "${foreign[0]}" (line ${line}). Remove the character, or convert the file to UTF-8.`,
    );
  }
  const lines = text.replace(/\r?\n/g, format.lineEnding === 'crlf' ? '\r\n' : '\n');
  const bytes = format.encoding === 'latin1' ? lines : bytesToString(new TextEncoder().encode(lines));
  return bytes.length > MAX_CONF_BYTES ? err('The text is larger than 1 MiB. Remove part of it.') : ok(bytes);
}

/** Sentences that say how saving treats an unusual file; '' for UTF-8 with LF. */
export function describeFormat({ encoding, hasBom, lineEnding }: FileFormat): string {
  return [
    hasBom && 'The file starts with a byte order mark (BOM), which Corosync cannot read. Saving removes it.',
    lineEnding === 'crlf' && 'The file has Windows line endings (CRLF). Saving keeps them.',
    lineEnding === 'mixed' && 'The file has mixed line endings. Saving converts them to LF.',
    encoding === 'latin1' && 'The file is not UTF-8 and is shown as Latin-1. Saving keeps its encoding.',
  ]
    .filter((sentence) => sentence !== false)
    .join(' ');
}
