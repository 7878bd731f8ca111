/** Tells the user about clusters in trouble outside of the page. It belongs to the back end's bundle, because it needs the health rules. */
import { Notification, app, nativeImage, type BrowserWindow, type NativeImage } from 'electron';
import { areChanging, linkToCluster, look, withDot, withoutMarkup, type SeenClusters } from './attention.ts';
import type { Snapshot } from './host/api.ts';
import { ICON } from './window.ts';

function drawIcons(): Record<'dot' | 'marked' | 'plain', NativeImage> {
  const plain = nativeImage.createFromPath(ICON).resize({ width: 128, height: 128 });
  const marked = nativeImage.createFromBitmap(withDot(plain.toBitmap(), 128, 0.45), { width: 128, height: 128 });
  const dot = nativeImage.createFromBitmap(withDot(new Uint8Array(4 * 32 * 32), 32, 1), { width: 32, height: 32 });
  return { dot, marked, plain };
}

/** Tells about clusters in trouble by notifications while another window is in front, and by a mark on the icon. */
export function notifyOfHealth(
  window: BrowserWindow,
  state: () => Snapshot,
  open: (link: string) => void,
  updateTray: (now: Snapshot) => void,
): void {
  let icons: ReturnType<typeof drawIcons> | undefined;
  let seen: SeenClusters = new Map();
  let shown = 0;
  /**
   * By the cluster's id. A notification that is garbage-collected ignores its click (electron/electron#16922), and on Windows it can
   * still be clicked after its `close`. So each is held until the next one replaces it.
   */
  const latest = new Map<string, Notification>();
  const timer = setInterval(() => {
    const now = state();
    updateTray(now);
    const { clusters, operations, lab } = now;
    const found = look(seen, clusters, lab?.starting === true || areChanging(operations), Date.now());
    seen = found.seen;
    if (found.unhealthy === shown && found.news.length === 0) return;
    // Most starts never need the icons, and drawing them would delay the first page.
    const { dot, marked, plain } = (icons ??= drawIcons());
    if (found.unhealthy !== shown) {
      shown = found.unhealthy;
      // On a Mac and in some Linux desktops; the others have a mark on the window's icon.
      app.setBadgeCount(shown);
      if (process.platform === 'win32') window.setOverlayIcon(shown > 0 ? dot : null, shown > 0 ? 'Trouble' : '');
      if (process.platform === 'linux') window.setIcon(shown > 0 ? marked : plain);
    }
    if (found.news.length === 0 || (window.isVisible() && window.isFocused())) return;
    window.flashFrame(true);
    for (const { clusterId, title, body } of found.news) {
      const notification = new Notification({
        title,
        body: process.platform === 'linux' ? withoutMarkup(body) : body,
        icon: plain,
      });
      notification.on('click', () => open(linkToCluster(clusterId)));
      latest.get(clusterId)?.close();
      latest.set(clusterId, notification);
      notification.show();
    }
  }, 1000);
  window.on('focus', () => window.flashFrame(false));
  window.on('closed', () => clearInterval(timer));
}
