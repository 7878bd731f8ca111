/** Reaches local files in the best way available: through the desktop shell, through the browser's file API, or by upload and download. */
import type { LocalFile } from '../../../../electron/host/api.ts';
import { isDesktop, localFiles, servesLocalFiles } from '../../../shared/connection/local-files.ts';
import { saveFile } from '../../../shared/ui/save-file.ts';
import {
  adoptBrowserFile,
  isBrowserHandle,
  readBrowserFile,
  readStart,
  setRecentInBrowser,
  writeBrowserFile,
} from './browser-files.ts';
import type { FileAccess } from './file-actions.ts';
import { bytesToString, decodeFile, stringToBytes, type FileText } from './file-format.ts';

export const fileAccess: FileAccess = {
  read: async (handle) => {
    if (isBrowserHandle(handle)) return readBrowserFile(handle);
    return servesLocalFiles.value ? localFiles.read(handle) : null;
  },
  write: async (handle, bytes, digest) => {
    if (isBrowserHandle(handle)) return writeBrowserFile(handle, bytes, digest);
    if (servesLocalFiles.value) return localFiles.write(handle, bytes, digest);
    return { kind: 'failed', reason: 'Ringmaster is not connected to its back end. Use Save As.' };
  },
  addRecent: (handle) => (isBrowserHandle(handle) ? setRecentInBrowser(handle, true) : localFiles.addRecent(handle)),
  removeRecent: (handle) =>
    isBrowserHandle(handle) ? setRecentInBrowser(handle, false) : localFiles.removeRecent(handle),
  chooseToSave: async (name, near) => {
    if (isDesktop) return localFiles.chooseToSave(name, near);
    const choice = window.showSaveFilePicker?.({ suggestedName: name });
    return choice === undefined ? 'download' : adoptBrowserFile(choice);
  },
  download: (name, bytes) => saveFile(name, new Blob([stringToBytes(bytes)])),
};

/** A `File` can be read but not written. Resolves to null when the user cancels. */
export async function chooseToOpen(near: string | null): Promise<LocalFile | File | null> {
  if (isDesktop) return localFiles.chooseToOpen(near);
  const choice = window.showOpenFilePicker?.();
  return choice === undefined ? chooseUpload() : adoptBrowserFile(choice.then(([first]) => first));
}

function chooseUpload(): Promise<File | null> {
  const input = Object.assign(document.createElement('input'), { type: 'file' });
  return new Promise((resolve) => {
    for (const event of ['change', 'cancel']) input.addEventListener(event, () => resolve(input.files?.[0] ?? null));
    input.click();
  });
}

/** Call this during the drop event. Resolves to a file that can be saved in place, where that is possible. */
export async function claimDropped(file: File, { items }: DataTransfer): Promise<LocalFile | File> {
  const native = isDesktop ? undefined : [...items].find(({ kind }) => kind === 'file')?.getAsFileSystemHandle?.();
  const claimed = isDesktop ? localFiles.claimDropped(file.name) : native && adoptBrowserFile(native);
  return (await claimed?.catch(() => null)) ?? file;
}

/** Rejects with a sentence when the file is too large, not text, or unreadable. */
export async function readUpload(file: File): Promise<FileText> {
  const data = await readStart(file).catch(() => {
    throw new Error(`${file.name} is a directory, or cannot be read.`);
  });
  const decoded = decodeFile(bytesToString(data));
  if (!decoded.ok) throw new Error(`${file.name} ${decoded.error}`);
  return decoded.value;
}
