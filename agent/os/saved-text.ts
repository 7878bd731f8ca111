/** Reads a text file as people save it: with a byte order mark, in UTF-16, or with the line ends of Windows. */
import { readFileSync } from 'node:fs';
import { decoderFor } from '../core/text-encoding.ts';

/** Returns the text with LF line ends. Throws for a file that is no text. */
export const readSavedText = (path: string): string => savedText(readFileSync(path), path);

/** `path`: where the bytes come from. */
export function savedText(bytes: Buffer, path: string): string {
  try {
    return decoderFor(bytes, { fatal: true })
      .decode(bytes)
      .replace(/\r+\n?/g, '\n');
  } catch (error) {
    throw new Error(`${path} is not a UTF-8 or UTF-16 text file`, { cause: error });
  }
}
