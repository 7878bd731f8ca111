/** The native dialogs for opening and saving files, including every download of the page. */
import { mkdtempSync, rmSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { basename, isAbsolute, join } from 'node:path';
import { app, dialog, type BrowserWindow } from 'electron';
import { saveLocalFile } from './host/local-files/disk.ts';
import type { FileWindow } from './host/local-files/local-files.ts';
import { reasonOf } from './host/saving.ts';

const PASTE_WITHIN_MS = 2000;

async function chooseToSave(window: BrowserWindow, title: string, suggestedPath: string): Promise<string | null> {
  const { canceled, filePath } = await dialog.showSaveDialog(window, {
    title,
    defaultPath: isAbsolute(suggestedPath) ? suggestedPath : join(app.getPath('home'), suggestedPath),
    properties: ['createDirectory'],
  });
  if (canceled || filePath === '') return null;
  return (await mayReplace(window, filePath)) ? filePath : chooseToSave(window, title, filePath);
}

/** The GTK dialog of Electron 41 replaces a file without asking, even with `showOverwriteConfirmation`. The dialogs of macOS and Windows ask. */
async function mayReplace(window: BrowserWindow, path: string): Promise<boolean> {
  if (process.platform !== 'linux' || (await stat(path).catch(() => null)) === null) return true;
  const { response } = await dialog.showMessageBox(window, {
    type: 'warning',
    title: 'Replace File',
    message: `${basename(path)} already exists. Replace it?`,
    detail: `The contents of ${path} will be overwritten.`,
    buttons: ['Cancel', 'Replace'],
    defaultId: 0,
    cancelId: 0,
  });
  return response === 1;
}

export function fileWindowOf(window: BrowserWindow, changed: () => void): FileWindow {
  let lastInputMs = -Infinity;
  window.webContents.on('input-event', (_event, { type }) => {
    if (['mouseDown', 'mouseUp', 'rawKeyDown', 'keyDown', 'gestureTap'].includes(type)) lastInputMs = performance.now();
  });
  return {
    changed,
    chooseToOpen: async (directory) => {
      const { filePaths } = await dialog.showOpenDialog(window, {
        title: 'Open File',
        ...(directory !== null && { defaultPath: directory }),
        properties: ['openFile'],
      });
      return filePaths[0] ?? null;
    },
    chooseToSave: (suggestedPath) => chooseToSave(window, 'Save As', suggestedPath),
    // The page has no permission to read the clipboard on its own.
    paste: () => {
      if (performance.now() - lastInputMs < PASTE_WITHIN_MS) window.webContents.paste();
    },
  };
}

/**
 * Electron's own dialog for a download has the URL as its title, and reports no failure. So the download goes to a private directory,
 * and is saved like any other file.
 */
export function askWhereToDownload(window: BrowserWindow): void {
  window.webContents.session.on('will-download', (_event, item) => {
    const name = item.getFilename();
    const fail = (error: unknown): void => {
      const detail = `Reason: ${reasonOf(error)}. Try again, or choose another location.`;
      const options = { type: 'error', title: 'Ringmaster', message: `${name} was not saved.`, detail } as const;
      if (!window.isDestroyed()) void dialog.showMessageBox(window, options);
    };
    const save = async (directory: string, state: string): Promise<void> => {
      const data = state === 'completed' ? await readFile(join(directory, 'download')).catch(() => null) : null;
      rmSync(directory, { recursive: true, force: true });
      if (data === null) throw new Error(`the download to ${directory} failed`);
      const path = await chooseToSave(window, `Save ${name}`, join(app.getPath('downloads'), name));
      // A download may be a key or a support bundle.
      if (path !== null) await saveLocalFile(path, data, 0o600);
    };
    try {
      const directory = mkdtempSync(join(app.getPath('temp'), 'ringmaster-download-'));
      item.setSavePath(join(directory, 'download'));
      item.once('done', (_done, state) => void save(directory, state).catch(fail));
    } catch (error) {
      item.cancel();
      fail(error);
    }
  });
}
