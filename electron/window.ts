/** How the window behaves on the user's desktop: it remembers its place, and asks before it closes. */
import { join } from 'node:path';
import { app, dialog, screen, type BrowserWindow, type MessageBoxOptions } from 'electron';
import { withinOr } from '../agent/os/wait.ts';
import { closingQuestion } from './closing.ts';
import type { Snapshot } from './host/api.ts';
import type { LocalFiles } from './host/local-files/local-files.ts';
import { placeOn, readPlace, savePlace, type Rectangle } from './window-place.ts';

/** Beside this file's bundle (build/electron-shell.ts). */
export const ICON = join(import.meta.dirname, 'icon.png');

/** Moving and resizing report many times a second. */
const SAVE_AFTER_MS = 500;

const screens = (): Rectangle[] =>
  [screen.getPrimaryDisplay(), ...screen.getAllDisplays()].map(({ workArea }) => workArea);

/** Returns the place and size of a new window. */
export function lastBounds(directory: string): Rectangle {
  const { x, y, width, height } = placeOn(screens(), readPlace(directory));
  return { x, y, width, height };
}

export function rememberPlace(window: BrowserWindow, directory: string): void {
  if (readPlace(directory)?.maximised === true) window.maximize();
  const save = (): void => {
    if (!window.isDestroyed()) savePlace(directory, { ...window.getNormalBounds(), maximised: window.isMaximized() });
  };
  let timer: NodeJS.Timeout | undefined;
  const saveSoon = (): void => {
    clearTimeout(timer);
    timer = setTimeout(save, SAVE_AFTER_MS);
  };
  window.on('resize', saveSoon);
  window.on('move', saveSoon);
  window.on('close', save);
  window.on('closed', () => clearTimeout(timer));
}

/** Shows the window in front, also when it is minimised or hidden in the tray. */
export function bringForward(window: BrowserWindow): void {
  if (window.isMinimized()) window.restore();
  window.show();
}

const QUESTION = { type: 'warning', noLink: true, title: 'Ringmaster' } as const;
/** A page that has crashed or hangs must not keep the window open. Its edit is then restored at the next start. */
const DISCARD_WITHIN_MS = 3000;

/** `state` returns null until the back end is loaded. */
export function askBeforeClosing(window: BrowserWindow, state: () => Snapshot | null, files: LocalFiles): void {
  const ask = async (options: Omit<MessageBoxOptions, keyof typeof QUESTION>): Promise<number> =>
    (await dialog.showMessageBox(window, { ...QUESTION, ...options })).response;
  const findQuestion = (): ReturnType<typeof closingQuestion> => {
    const now = state();
    return now === null ? null : closingQuestion(now.operations, now.clusters);
  };

  async function mayClose(): Promise<boolean> {
    const question = findQuestion();
    const buttons = ['Keep open', 'Close anyway'];
    if (question !== null && (await ask({ ...question, buttons, defaultId: 0, cancelId: 0 })) !== 1) return false;
    if (!files.status.isModified) return true;
    const answer = await ask({
      message: `Save the changes to ${files.status.name}?`,
      detail: 'Your changes will be lost if you do not save them.',
      buttons: ['&Save', '&Don’t Save', 'Cancel'],
      normalizeAccessKeys: true,
      defaultId: 0,
      cancelId: 2,
    });
    if (answer === 0) return (await files.page?.settle('save')) === true;
    if (answer === 1) await withinOr(Promise.resolve(files.page?.settle('discard')), DISCARD_WITHIN_MS, false);
    return answer === 1;
  }

  let phase: 'open' | 'asking' | 'confirmed' = 'open';
  window.on('close', (event) => {
    // A window that hides in the tray (tray.ts) stops nothing.
    if (event.defaultPrevented) return;
    if (phase === 'confirmed') return void (phase = 'open');
    if (phase === 'open' && findQuestion() === null && !files.status.isModified) return;
    event.preventDefault();
    if (phase === 'asking') return;
    phase = 'asking';
    bringForward(window);
    void mayClose()
      .catch(() => false)
      .then((isConfirmed) => {
        phase = isConfirmed ? 'confirmed' : 'open';
        // Unlike destroy(), this still lets the page ask about edits that it holds in memory only.
        if (isConfirmed) app.quit();
      });
  });
}

/**
 * Asks the user before the window closes and loses edits that the page keeps in memory only (renderer/shared/drafts/store.ts).
 * Otherwise the window would stay open without any message.
 */
export function askBeforeLosingEdits(window: BrowserWindow): void {
  const { webContents } = window;
  let isClosing = false;
  let isAllowed = false;
  // Electron sends this event before it asks the page whether it may close.
  window.on('close', (event) => (isClosing = !event.defaultPrevented));
  webContents.on('will-prevent-unload', (event) => {
    if (isAllowed) {
      isAllowed = false;
      event.preventDefault();
      return;
    }
    const leave = isClosing ? (): void => window.destroy() : (): void => webContents.reload();
    const buttons = ['Keep open', isClosing ? 'Close anyway' : 'Reload anyway'];
    isClosing = false;
    const options = { ...QUESTION, buttons, defaultId: 0, cancelId: 0 };
    const question = {
      message: 'You have unsaved changes that would be lost.',
      detail: 'Drafts of very large files, and of files with keys or passwords, are not stored on this computer.',
    };
    bringForward(window);
    void dialog.showMessageBox(window, { ...options, ...question }).then(({ response }) => {
      if (response !== 1) return;
      isAllowed = true;
      leave();
    });
  });
}

const STORE_EVERY_MS = 1000;

/**
 * Writes the page's storage to the disk soon, so that edits survive a crash of the app. Chromium alone writes it seconds later,
 * and after many changes a minute later.
 */
export function storeSoon(window: BrowserWindow): void {
  const { session } = window.webContents;
  const timer = setInterval(() => session.flushStorageData(), STORE_EVERY_MS);
  window.on('closed', () => clearInterval(timer));
}
