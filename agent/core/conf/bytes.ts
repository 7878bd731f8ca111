/** Turns the bytes of a file into the text of a corosync.conf, or says why they are none. */
import { err, ok, type Result } from '../result.ts';

/** /etc/pve holds no larger file. A reader need not read more than one byte beyond it. */
export const MAX_CONF_BYTES = 1024 * 1024;

/** The error completes a sentence that begins with the name of the file. */
export function confTextOf(bytes: Uint8Array): Result<string, string> {
  if (bytes.length > MAX_CONF_BYTES) return err('is larger than 1 MiB, which is too large for corosync.conf.');
  const wide = wideEncodingOf(bytes);
  if (wide !== null)
    return err(`is saved as ${wide}, which Corosync cannot read. Save it as UTF-8: iconv -f ${wide} -t UTF-8`);
  try {
    // Corosync takes a byte order mark for a letter, so the checks must see it.
    return ok(new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes));
  } catch {
    // Corosync reads bytes, and takes a comment in Latin-1.
    return bytes.includes(0)
      ? err('is not a text file.')
      : ok(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  }
}

/** By the byte order mark, or by the zeros beside the first four letters. The name is that of iconv(1). */
export function wideEncodingOf(bytes: Uint8Array): string | null {
  const start = Array.from(bytes.subarray(0, 8), (byte) =>
    byte === 0 ? '0' : ({ 0xff: 'F', 0xfe: 'E' }[byte] ?? 'x'),
  ).join('');
  if (/^(FE00|00EF)/.test(start)) return 'UTF-32';
  if (/^(FE|EF)/.test(start)) return 'UTF-16';
  return { x0x0x0x0: 'UTF-16LE', '0x0x0x0x': 'UTF-16BE' }[start] ?? null;
}
