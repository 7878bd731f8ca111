/** Packs a tar archive as a stream, with what browsers and Node both have. */
import { createTarPacker } from 'modern-tar';
import type { Chunks } from '../intake/gunzip.ts';

export interface PackedFile {
  /** With forward slashes. */
  readonly path: string;
  readonly bytes: number;
  read(): Chunks;
}

async function fill(stream: WritableStream<Uint8Array<ArrayBuffer>>, chunks: Chunks): Promise<void> {
  const writer = stream.getWriter();
  try {
    for await (const chunk of chunks) await writer.write(new Uint8Array(chunk));
    await writer.close();
  } catch (error) {
    // The reader of the stream gets the error.
    await writer.abort(error).catch(() => undefined);
  }
}

/** A tar archive with gzip, whose files are in `folder`. */
export function packed(folder: string, files: readonly PackedFile[], nowMs: number): AsyncIterable<Uint8Array> {
  const { controller, readable } = createTarPacker();
  const add = async (): Promise<void> => {
    for (const { bytes, path, read } of files)
      await fill(
        controller.add({ name: `${folder}/${path}`, size: bytes, mode: 0o644, mtime: new Date(nowMs) }),
        read(),
      );
    controller.finalize();
  };
  add().catch((error: unknown) => controller.error(error));
  const gzip = new CompressionStream('gzip');
  void fill(gzip.writable, readable);
  return gzip.readable;
}
