/** Lists the files of a dropped folder, and fetches those that the desktop shell or the command line has named. */
import { MAX_FILES } from '../../../agent/core/intake/packing.ts';
import type { LocalFile } from '../../../electron/host/api.ts';
import { getBrowserFile, isBrowserHandle } from '../configuration/document/browser-files.ts';
import { localFiles } from '../../shared/connection/local-files.ts';
import type { DroppedFile } from '../../shared/stores/intake.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { bytes } from '../../shared/words/time.ts';

/** A million lines have about 120 MB. */
const MAX_BYTES = 4 * 1024 ** 3;

function checkCount(count: number): void {
  if (count > MAX_FILES)
    throw new Error(`The folder contains more than ${MAX_FILES} files. Select the subfolder that contains the logs.`);
}

/** Throws an Error for the user before anything is read. */
export function checkLimits(sizes: readonly number[]): void {
  checkCount(sizes.length);
  const total = sizes.reduce((sum, size) => sum + size, 0);
  if (total > MAX_BYTES)
    throw new Error(
      `The files total ${bytes(total)}, but the limit is ${bytes(MAX_BYTES)}. Export a shorter time range.`,
    );
}

export const isFolder = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry => entry.isDirectory;
const isFile = (entry: FileSystemEntry): entry is FileSystemFileEntry => entry.isFile;

export async function listFilesBelow(entries: readonly FileSystemEntry[]): Promise<DroppedFile[]> {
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
      checkCount(all.length);
    }
  }
  return files;
}

/** The file itself, or the files below a directory. */
export async function fetchLocalFiles({ handle, name }: LocalFile, signal: AbortSignal): Promise<DroppedFile[]> {
  if (isBrowserHandle(handle)) return [{ path: name, file: await getBrowserFile(handle) }];
  const { files: listed, notes } = await localFiles.list(handle);
  checkLimits(listed.map((file) => file.bytes));
  for (const note of notes) useToasts().show('warn', `Not all of ${name} was read`, note);
  const files: DroppedFile[] = [];
  for (const [index, { bytes: size, name: path, writtenMs }] of listed.entries()) {
    // The browser keeps large blobs on the disk.
    const parts: Blob[] = [];
    for (let offset = 0; offset < size;) {
      signal.throwIfAborted();
      const part = Uint8Array.fromBase64(await localFiles.readListed(handle, index, offset));
      if (part.length === 0) break;
      parts.push(new Blob([part]));
      offset += part.length;
    }
    files.push({ path, file: new File(parts, path, { lastModified: writtenMs }) });
  }
  return files;
}
