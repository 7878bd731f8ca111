/** The saved logs that the user has dropped or chosen. They stay open while other pages are shown. */
import { shallowRef } from 'vue';
import type { LinesAround, WantedLine } from '../../agent/core/incidents/lines/lines-around.ts';
import { MAX_FILES } from '../../agent/core/intake/unpack.ts';
import { messageOf } from '../../agent/core/result.ts';
import { visibleLine } from '../../agent/core/visible-text.ts';
import { isCapture, openCaptureFiles } from '../captures/captures.ts';
import { goTo } from '../routing/route.ts';
import { bytes } from '../words/time.ts';
import type { DroppedFile, Progress } from './explain-worker.ts';
import ExplainWorker from './explain-worker.ts?worker';

interface DroppedLogs {
  /** The names of the files and folders that were given. */
  readonly names: readonly string[];
  readonly progress: Progress;
}

/** A million lines have about 120 MB. */
const MAX_BYTES = 4 * 1024 ** 3;

export const dropped = shallowRef<DroppedLogs | null>(null);
let given: readonly DroppedFile[] = [];
let stop = (): void => undefined;

export function closeLogs(): void {
  stop();
  dropped.value = null;
}

/** Reads the open files again, because their lines are not kept. */
export function savedLinesAround(line: WantedLine): Promise<LinesAround> {
  const worker = new ExplainWorker();
  return new Promise<LinesAround>((resolve, reject) => {
    worker.addEventListener('message', ({ data }: MessageEvent<LinesAround>) => resolve(data));
    worker.addEventListener('error', () => reject(new Error('Reload the page.')));
    worker.postMessage({ files: given, line });
  }).finally(() => worker.terminate());
}

const tooManyFiles = (most: number): string =>
  `The folder contains more than ${most} files. Select the subfolder that contains the logs.`;

async function open(names: readonly string[], listing: Promise<readonly DroppedFile[]>): Promise<void> {
  closeLogs();
  const worker = new ExplainWorker();
  let isOpen = true;
  const end = (): void => {
    isOpen = false;
    worker.terminate();
  };
  const show = (progress: Progress): void => {
    if (!isOpen) return;
    dropped.value = { names: names.map(visibleLine), progress };
    if (progress.kind !== 'reading') end();
  };
  stop = end;
  worker.addEventListener('message', ({ data }: MessageEvent<Progress>) => show(data));
  worker.addEventListener('error', () =>
    show({ kind: 'failed', message: 'The log reader has crashed. Reload the page.' }),
  );
  show({ kind: 'reading', percent: 0 });
  goTo({ screen: 'timeline', rest: 'files' });
  try {
    const files = await listing;
    if (files.length > MAX_FILES) throw new Error(tooManyFiles(MAX_FILES));
    const size = files.reduce((sum, { file }) => sum + file.size, 0);
    if (size > MAX_BYTES)
      throw new Error(
        `The files total ${bytes(size)}, but the limit is ${bytes(MAX_BYTES)}. Export a shorter time range.`,
      );
    given = files;
    worker.postMessage({ files });
  } catch (error) {
    show({ kind: 'failed', message: messageOf(error) });
  }
}

const isFolder = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry => entry.isDirectory;
const isFile = (entry: FileSystemEntry): entry is FileSystemFileEntry => entry.isFile;

async function filesBelow(entries: readonly FileSystemEntry[]): Promise<DroppedFile[]> {
  const all = [...entries];
  const files = [] as DroppedFile[];
  for (const entry of all) {
    if (isFile(entry)) {
      // A link that leads nowhere is passed over, unless it has the name of a log.
      const file = await new Promise<File | null>((resolve, reject) =>
        entry.file(resolve, /\.log$/i.test(entry.name) ? reject : () => resolve(null)),
      );
      if (file !== null) files.push({ path: entry.fullPath.slice(1), file });
    }
    const reader = isFolder(entry) ? entry.createReader() : null;
    // Each call gives the next hundred entries.
    for (let count = -1; reader !== null && count !== all.length;) {
      count = all.length;
      all.push(...(await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject))));
      if (all.length > MAX_FILES) throw new Error(tooManyFiles(MAX_FILES));
    }
  }
  return files;
}

export function openFiles(files: readonly File[]): void {
  const found = files.map((file) => ({ path: file.webkitRelativePath || file.name, file }));
  const names = new Set(found.map(({ path }) => path.replace(/\/.*/, '')));
  const [first] = files;
  if (first === undefined) return;
  void isCapture(first).then((isOne) => (isOne ? openCaptureFiles(files) : open([...names], Promise.resolve(found))));
}

export const isPasting = shallowRef(false);

export const openText = (text: string): void => openFiles([new File([text], 'pasted text')]);

/** Call it in the handler of the drop: afterwards the browser empties the transfer. */
export function takeDrop({ files, items }: DataTransfer): void {
  const entries = [...items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  if (!entries.some(isFolder)) return openFiles([...files]);
  void open(
    entries.map(({ name }) => name),
    filesBelow(entries),
  );
}

export function chooseLogs(wantsFolder: boolean): void {
  const input = Object.assign(document.createElement('input'), {
    type: 'file',
    multiple: true,
    webkitdirectory: wantsFolder,
  });
  input.addEventListener('change', () => openFiles([...(input.files ?? [])]));
  input.click();
}
