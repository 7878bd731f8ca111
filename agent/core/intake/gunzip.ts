/** Streams of bytes, with what browsers and Node both have. */
export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Safari cannot iterate over a stream. */
export async function* chunksOf<T>(stream: ReadableStream<T>): AsyncGenerator<T> {
  const reader = stream.getReader();
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    reader.cancel().catch(() => undefined);
  }
}

/** It throws when the data is cut, after it has passed on what came before. */
export async function* gunzipped(chunks: Chunks): AsyncGenerator<Uint8Array> {
  const { readable, writable } = new DecompressionStream('gzip');
  const writer = writable.getWriter();
  const feed = async (): Promise<void> => {
    // Small pieces keep the output of one step small: a flood of like lines packs a thousandfold.
    for await (const chunk of chunks)
      for (let at = 0; at < chunk.length; at += 4096)
        await writer.write(Uint8Array.from(chunk.subarray(at, at + 4096)));
    await writer.close();
  };
  feed().catch((error: unknown) => writer.abort(error).catch(() => undefined));
  yield* chunksOf<Uint8Array>(readable);
}
