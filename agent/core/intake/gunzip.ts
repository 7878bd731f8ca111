/** Streams of bytes, with what browsers and Node both have. */
export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Unpacks the output of one gzip(1). The stream throws when the data is cut. A file may have several members: unpack.ts reads those. */
export const gunzipped = (packed: Uint8Array): AsyncIterable<Uint8Array> =>
  new Blob([packed.slice()]).stream().pipeThrough(new DecompressionStream('gzip'));
