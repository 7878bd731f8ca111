/** Sorts dropped files and explains their logs in a thread of its own, so that the page stays quick. */
import type { DroppedFile } from '../../shared/stores/intake.ts';
import { readFiles, type ReadFiles } from '../../../agent/core/incidents/explain-files.ts';
import { LineFinder, type LinesAround, type WantedLine } from '../../../agent/core/incidents/lines/lines-around.ts';
import { Unpacker } from '../../../agent/core/intake/unpack.ts';
import { messageOf } from '../../../agent/core/result.ts';

export type Progress =
  | { readonly kind: 'reading'; readonly percent: number }
  | { readonly kind: 'read'; readonly files: ReadFiles }
  | { readonly kind: 'failed'; readonly message: string };

const tell = (progress: Progress): void => self.postMessage(progress);

async function explain(files: readonly DroppedFile[]): Promise<Progress> {
  const all = files.reduce((sum, { file }) => sum + file.size, 0);
  let done = 0;
  let told = 0;
  async function* read(file: File): AsyncGenerator<Uint8Array> {
    for await (const chunk of file.stream()) {
      yield chunk;
      const percent = Math.min(99, Math.floor((100 * (done += chunk.length)) / all));
      if (percent > told) tell({ kind: 'reading', percent: (told = percent) });
    }
  }
  const found = await readFiles(
    files.map(({ file, path }) => ({ name: path, writtenMs: file.lastModified, read: () => read(file) })),
  );
  return found.ok ? { kind: 'read', files: found.value } : { kind: 'failed', message: found.error.message };
}

async function find(files: readonly DroppedFile[], line: WantedLine): Promise<LinesAround> {
  const finder = new LineFinder(line);
  const unpacker = new Unpacker({ text: (...text) => finder.text(...text), passOver: () => undefined });
  // The explanation has named the damaged files.
  for (const { file, path } of files)
    await unpacker.read({ name: path, writtenMs: file.lastModified, read: () => file.stream() }).catch(() => undefined);
  return finder.found;
}

self.addEventListener(
  'message',
  ({ data: { files, line } }: MessageEvent<{ files: DroppedFile[]; line?: WantedLine }>) => {
    if (line !== undefined) void find(files, line).then((found) => self.postMessage(found));
    else explain(files).then(tell, (error: unknown) => tell({ kind: 'failed', message: messageOf(error) }));
  },
);
