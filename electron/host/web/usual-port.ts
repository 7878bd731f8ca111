/**
 * Serves the app for browsers on the same port at each start. A browser stores data of the page, such as unsaved edits,
 * separately for each port.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../../agent/os/durable-file.ts';
import type { BrowserServer } from './server.ts';

/**
 * `serve`: listens on a port; 0 chooses any free one. When the usual port is taken, another one serves until the next start.
 */
export async function onUsualPort(
  settingsDirectory: string,
  serve: (port: number) => Promise<BrowserServer>,
): Promise<BrowserServer> {
  const file = join(settingsDirectory, 'browser-port');
  const usual = existsSync(file) ? Number(readFileSync(file, 'utf8')) : NaN;
  if (Number.isInteger(usual) && usual >= 1024 && usual <= 65_535) return serve(usual).catch(() => serve(0));
  const server = await serve(0);
  try {
    mkdirSync(settingsDirectory, { recursive: true, mode: 0o700 });
    replaceFile(file, `${server.port}\n`);
  } catch {
    // On a full or read-only disk, the next start uses another port.
  }
  return server;
}
