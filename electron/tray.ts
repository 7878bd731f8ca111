/** Keeps the app in the system's tray when its window is closed, if the user wants that. The alarms then go on (window.ts). */
import { Menu, Notification, Tray, app, nativeImage, type BrowserWindow, type NativeImage } from 'electron';
import { trayView, withDot } from './attention.ts';
import type { Snapshot } from './host/api.ts';
import { escapeLabel } from './menu.ts';
import { bringForward, ICON } from './window.ts';

/** Pixels, at twice the usual density. The menu bar of a Mac does not scale an icon down. */
const SIDE = process.platform === 'darwin' ? 36 : 64;

function icon(isMarked: boolean): NativeImage {
  const size = { width: SIDE, height: SIDE };
  const plain = nativeImage.createFromPath(ICON).resize(size).toBitmap();
  return nativeImage.createFromBitmap(isMarked ? withDot(plain, SIDE, 0.6) : plain, { ...size, scaleFactor: 2 });
}

/** Returns the function that brings the tray up to date. */
export function keepInTray(
  window: BrowserWindow,
  state: () => Snapshot,
  open: (link: string) => void,
): (now: Snapshot) => void {
  let tray: Tray | null = null;
  let shown = '';
  const update = (now: Snapshot): void => {
    if (now.staysInTray !== true) {
      tray?.destroy();
      [tray, shown] = [null, ''];
      return;
    }
    const view = trayView(now);
    // A new menu would close the one that the user is reading.
    if (JSON.stringify(view) === shown) return;
    shown = JSON.stringify(view);
    const image = icon(view.isTroubled);
    // On a Mac a click opens the menu.
    tray ??= new Tray(image).on('click', () => process.platform === 'darwin' || bringForward(window));
    tray.setImage(image);
    tray.setToolTip(view.tooltip);
    const lines = view.lines.map(({ text, link }) => ({ label: escapeLabel(text), click: () => open(link) }));
    tray.setContextMenu(
      Menu.buildFromTemplate([
        ...lines,
        { type: 'separator' },
        { label: 'Open Ringmaster', click: () => bringForward(window) },
        { label: 'Quit', click: () => app.quit() },
      ]),
    );
  };

  let isQuitting = false;
  let hint: Notification | null = null;
  app.on('before-quit', () => (isQuitting = true));
  // This listener runs first, because a window that only hides has no question to ask.
  window.prependListener('close', (event) => {
    const now = state();
    const stays = !isQuitting && now.staysInTray === true;
    // The user may still answer a question with "Keep open".
    isQuitting = false;
    if (!stays) return;
    event.preventDefault();
    update(now);
    // A Mac would keep an empty black screen.
    if (process.platform === 'darwin' && window.isFullScreen())
      window.once('leave-full-screen', () => window.hide()).setFullScreen(false);
    else window.hide();
    if (hint !== null) return;
    // Some desktops have no tray, and nothing else would show that the app still runs.
    const body =
      'Ringmaster keeps running in the system tray and shows alerts. Start the app again to reopen the window.';
    hint = new Notification({ title: 'Ringmaster is still monitoring', body, silent: true });
    hint.on('click', () => bringForward(window)).show();
  });
  // A click on the icon in the Dock.
  app.on('activate', () => bringForward(window));
  window.on('closed', () => tray?.destroy());
  return update;
}
