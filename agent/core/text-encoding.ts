/** Decodes text as browsers do: UTF-8, unless a byte order mark says UTF-16, which PowerShell's `>` writes. Pure. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

export const decoderFor = (start: Uint8Array, { fatal = false } = {}): InstanceType<typeof TextDecoder> =>
  new TextDecoder(getBOMEncoding(start) ?? 'utf-8', { fatal });

export const decodeText = (bytes: Uint8Array): string => decoderFor(bytes).decode(bytes);
