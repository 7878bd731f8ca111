declare module '@openpgp/unbzip2-stream/lib/bit_iterator.js' {
  export interface BitReader {
    readonly bytesRead: number;
  }
  export default function bitIterator(nextChunk: () => Uint8Array | undefined): BitReader;
}

declare module '@openpgp/unbzip2-stream/lib/bzip2.js' {
  import type { BitReader } from '@openpgp/unbzip2-stream/lib/bit_iterator.js';

  const bzip2: {
    /** Returns the size of a block, in units of 100 000 bytes. */
    header(bits: BitReader): number;
    /** Unpacks one block. Returns the checksum so far, or null at the end of the stream. */
    decompress(
      bits: BitReader,
      put: (byte: number) => void,
      work: Int32Array,
      size: number,
      sum: number,
    ): number | null;
  };
  export default bzip2;
}
