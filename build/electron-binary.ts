/** Finds or downloads Electron's binary: the npm package contains a downloader only. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { downloadElectron, isHalfUnpacked, type DownloadTimes } from './electron-download.ts';
import { installedPackage } from './project.ts';

export type ElectronBinary =
  | { readonly kind: 'found'; readonly program: string }
  /** `reason` begins a sentence. */
  | { readonly kind: 'absent'; readonly reason: string };

export interface ElectronSearch {
  /** Gets the progress of a download. */
  readonly say?: (line: string) => void;
  /** The folder of the npm package; null when it is not installed. */
  readonly home?: string | null;
  readonly times?: DownloadTimes;
}

const NAMES: Readonly<Record<string, string>> = {
  darwin: 'Electron.app/Contents/MacOS/Electron',
  win32: 'electron.exe',
};

/**
 * Begins to download Electron when it is missing. The returned function tells at once whether a window can open. A download that
 * is not over then goes on for the next start, and `say` gets its end.
 */
export function prepareElectron(search: ElectronSearch): () => Promise<ElectronBinary> {
  const binary = findBinary(search);
  return async () => {
    const ready = await Promise.race([binary, new Promise<null>((resolve) => setImmediate(resolve, null))]);
    if (ready?.kind === 'absent') return ready;
    if (ready === null) void binary.then((late) => search.say?.(lateWords(late)));
    if (!hasDisplay()) return { kind: 'absent', reason: 'There is no display here for a window of Electron' };
    return ready ?? { kind: 'absent', reason: "Electron's binary is still being downloaded" };
  };
}

const lateWords = (binary: ElectronBinary): string =>
  binary.kind === 'found'
    ? 'Electron is downloaded: the next start can open the app in its own window.'
    : `${binary.reason}. The next start tries again.`;

const hasDisplay = (): boolean =>
  process.platform !== 'linux' || Boolean(process.env['DISPLAY'] ?? process.env['WAYLAND_DISPLAY']);

/** Downloads Electron when it is missing, and waits for as long as bytes arrive. Needs no display. */
export async function findBinary({
  say = () => undefined,
  home = installedPackage('electron'),
  times,
}: ElectronSearch = {}): Promise<ElectronBinary> {
  const override = process.env['ELECTRON_OVERRIDE_DIST_PATH'];
  const name = NAMES[process.platform] ?? 'electron';
  if (override !== undefined) {
    const program = join(override, name);
    if (existsSync(program)) return { kind: 'found', program };
    return { kind: 'absent', reason: `There is no Electron in ${override}` };
  }
  if (home === null) return { kind: 'absent', reason: 'Electron is not installed' };
  const program = join(home, 'dist', name);
  if (existsSync(program) && !isHalfUnpacked(home)) return { kind: 'found', program };
  const downloaded = await downloadElectron(home, say, times);
  if (downloaded.ok && existsSync(program)) return { kind: 'found', program };
  const why = downloaded.ok ? `its archive has no ${name}` : downloaded.error;
  return { kind: 'absent', reason: `Electron's binary could not be downloaded (${why})` };
}
