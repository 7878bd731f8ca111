/**
 * Opens an address in the user's browser. The address contains a token, and every user of the machine can read a program's
 * arguments. So the browser opens a file that only this user can read, and the file redirects to the address.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgramSync } from '../agent/os/run-program.ts';

const OPENERS: Readonly<Record<string, readonly [string, ...string[]]>> = {
  darwin: ['open'],
  win32: ['cmd', '/c', 'start', ''],
};

/** The file is removed after this time, in milliseconds: long enough for a browser that starts from a slow disk. */
const MAX_AGE_MS = 60_000;

/** Resolves to false without a display, without a program that opens files, or when the file cannot be written. */
export function openInBrowser(address: string): Promise<boolean> {
  const headless = process.platform === 'linux' && !process.env['DISPLAY'] && !process.env['WAYLAND_DISPLAY'];
  if (headless) return Promise.resolve(false);
  const [program, ...args] = OPENERS[process.platform] ?? ['xdg-open'];
  let redirect: ReturnType<typeof writeRedirect>;
  try {
    redirect = writeRedirect(address, isSnap(defaultBrowser()) ? homedir() : runtimeDirectory());
  } catch {
    return Promise.resolve(false);
  }
  const { file, remove } = redirect;
  return new Promise((resolve) => {
    const child = spawn(program, [...args, file], { stdio: 'ignore', detached: true });
    child.on('error', () => {
      remove();
      resolve(false);
    });
    child.on('spawn', () => {
      child.unref();
      setTimeout(remove, MAX_AGE_MS).unref();
      process.once('exit', remove);
      resolve(true);
    });
  });
}

/** Writes a page that redirects to the address, into a new folder that only this user can enter. */
export function writeRedirect(address: string, directory: string): { readonly file: string; remove(): void } {
  const folder = mkdtempSync(join(directory, 'ringmaster-'));
  const file = join(folder, 'open.html');
  const html = `<!doctype html>
<meta charset="utf-8">
<meta name="referrer" content="no-referrer">
<meta name="color-scheme" content="dark light">
<meta http-equiv="refresh" content="0; url=${address}">
<title>Ringmaster</title>
`;
  writeFileSync(file, html, { mode: 0o600, flag: 'wx' });
  return { file, remove: () => rmSync(folder, { recursive: true, force: true }) };
}

const runtimeDirectory = (): string => process.env['XDG_RUNTIME_DIR'] || tmpdir();

/** The name of its desktop file; empty when it is not known. */
function defaultBrowser(): string {
  if (process.platform !== 'linux') return '';
  try {
    return runProgramSync('xdg-settings', ['get', 'default-web-browser'], {
      timeoutMs: 3000,
      inheritsEnv: true,
    }).trim();
  } catch {
    return '';
  }
}

/**
 * True for `firefox_firefox.desktop`. A browser from a snap cannot read /tmp or the runtime directory, only files in the home
 * directory that are not hidden (snapd's home interface).
 */
const isSnap = (desktopFile: string): boolean => /^[a-z0-9-]+_[\w.-]+\.desktop$/.test(desktopFile);
