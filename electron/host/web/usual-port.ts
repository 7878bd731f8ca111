/**
 * Serves the app for browsers on the same port at each start. A browser stores data of the page, such as unsaved edits,
 * separately for each port.
 */
import { BROWSER_PORT } from '../stores/app-stores.ts';
import { readStore, updateStore } from '../stores/store.ts';
import type { BrowserServer } from './server.ts';

/**
 * `serve`: listens on a port; 0 chooses any free one. When the usual port is taken, another one serves until the next start.
 */
export async function onUsualPort(
  settingsDirectory: string,
  serve: (port: number) => Promise<BrowserServer>,
): Promise<BrowserServer> {
  const usual = readStore(settingsDirectory, BROWSER_PORT).value;
  if (usual !== null) return serve(usual).catch(() => serve(0));
  const server = await serve(0);
  try {
    updateStore(settingsDirectory, BROWSER_PORT, () => server.port);
  } catch {
    // On a full or read-only disk, the next start uses another port.
  }
  return server;
}
