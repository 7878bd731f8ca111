/** Bytes of files, for display and editing. Pure. */

export type Contents =
  | { readonly kind: 'text'; readonly text: string }
  /** `dump`: the first bytes in hexadecimal. */
  | { readonly kind: 'binary'; readonly dump: string };

const DUMPED_BYTES = 1024;

export const base64OfText = (text: string): string => new TextEncoder().encode(text).toBase64();

/** Identifies a file as the back end does: by its SHA-256 in hexadecimal. */
export async function digestOf(bytes: Uint8Array<ArrayBuffer>): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)).toHex();
}

export function contentsOf(bytes: Uint8Array): Contents {
  if (!bytes.includes(0)) {
    try {
      return { kind: 'text', text: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes) };
    } catch {
      // Not UTF-8.
    }
  }
  return { kind: 'binary', dump: hexDump(bytes.subarray(0, DUMPED_BYTES)) };
}

/** Formats the bytes as `hexdump -C` does. */
function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let offset = 0; offset < bytes.length; offset += 16) {
    const row = [...bytes.subarray(offset, offset + 16)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const plain = row.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.')).join('');
    lines.push(`${offset.toString(16).padStart(8, '0')}  ${hex.padEnd(47)}  |${plain}|`);
  }
  return lines.join('\n');
}

/** `rw-r-----` of permission bits. */
export function modeWords(mode: number): string {
  return [6, 3, 0]
    .map((shift) => {
      const bits = (mode >> shift) & 7;
      return `${bits & 4 ? 'r' : '-'}${bits & 2 ? 'w' : '-'}${bits & 1 ? 'x' : '-'}`;
    })
    .join('');
}
