/**
 * Downloads Electron's binary with Electron's own downloader, which checks it against the checksums in the npm package. Electron's
 * installer tells no progress, so it only unpacks what the downloader has left in its cache.
 */
import { accessSync, constants, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as ElectronGet from '@electron/get';
import { runProgram, stderrOf } from '../agent/os/run-program.ts';
import { err, messageOf, ok, type Result } from '../agent/core/result.ts';

export interface DownloadTimes {
  /** The download is given up when no byte has arrived for this long. Nothing else limits it. */
  readonly silentMs: number;
  /** The time between two lines of progress. */
  readonly progressMs: number;
}

const USUAL_TIMES: DownloadTimes = { silentMs: 30_000, progressMs: 5_000 };

const unfinishedMark = (home: string): string => join(home, 'dist.unfinished');

/** An installer that was interrupted leaves a part of the files, and the program may be among them. */
export const isHalfUnpacked = (home: string): boolean => existsSync(unfinishedMark(home));

/** `home`: the folder of the npm package. Fails with a clause. */
export async function downloadElectron(
  home: string,
  say: (line: string) => void,
  times: DownloadTimes = USUAL_TIMES,
): Promise<Result<void, string>> {
  try {
    // A package that belongs to root could not take the files.
    accessSync(home, constants.W_OK);
    const arch = wantedArch();
    await fillCache(home, arch, say, times);
    writeFileSync(unfinishedMark(home), '');
    // The installer does nothing while this file says that it has finished.
    rmSync(join(home, 'path.txt'), { force: true });
    const options = { env: { npm_config_arch: arch }, inheritsEnv: true, timeoutMs: 2 * 3_600_000 };
    await runProgram(process.execPath, [join(home, 'install.js')], options);
    rmSync(unfinishedMark(home));
    return ok(undefined);
  } catch (error) {
    return err(reasonOf(error));
  }
}

/** `fetch` says only "fetch failed", and has the reason in its cause. A program says it in its first line. */
function reasonOf(error: unknown): string {
  const { cause } = error as { cause?: unknown };
  const words = stderrOf(error) || (cause instanceof Error && cause.message) || messageOf(error);
  return (words.split('\n')[0] ?? '').replace(/\.$/, '');
}

/** Chooses as Electron's installer does: a Node for x64 on Apple silicon gets the native Electron. */
export function wantedArch(): string {
  const isTranslated = process.platform === 'darwin' && cpus().some(({ model }) => model.includes('Apple'));
  const { ELECTRON_INSTALL_ARCH, npm_config_arch } = process.env;
  return ELECTRON_INSTALL_ARCH || npm_config_arch || (isTranslated ? 'arm64' : process.arch);
}

async function fillCache(home: string, arch: string, say: (line: string) => void, times: DownloadTimes): Promise<void> {
  // The installer must find the file in the cache, so this takes the same copy of the downloader and the same settings.
  const downloader = createRequire(join(home, 'install.js')).resolve('@electron/get');
  const { downloadArtifact } = (await import(pathToFileURL(downloader).href)) as typeof ElectronGet;
  const read = (name: string): unknown => JSON.parse(readFileSync(join(home, name), 'utf8'));
  const { env } = process;
  const asksMirror = env['electron_use_remote_checksums'] || env['npm_config_electron_use_remote_checksums'];
  const cacheRoot = env['electron_config_cache'];
  // The downloader cannot remove its part of a file when the app ends first.
  const tempDirectory = mkdtempSync(join(tmpdir(), 'ringmaster-electron-'));
  const tidy = (): void => rmSync(tempDirectory, { recursive: true, force: true });
  process.once('exit', tidy);
  const watch = watchProgress(say, times);
  try {
    await downloadArtifact({
      version: (read('package.json') as { version: string }).version,
      artifactName: 'electron',
      platform: env['ELECTRON_INSTALL_PLATFORM'] || env['npm_config_platform'] || process.platform,
      arch,
      tempDirectory,
      ...(cacheRoot !== undefined && { cacheRoot }),
      ...(!asksMirror && { checksums: read('checksums.json') as Record<string, string> }),
      downloadOptions: { quiet: true, signal: watch.silence, getProgressCallback: watch.arrived },
    });
  } catch (error) {
    throw watch.silence.aborted ? new Error(`nothing arrived for ${times.silentMs / 1000} s`) : error;
  } finally {
    watch.end();
    process.off('exit', tidy);
    tidy();
  }
}

interface Progress {
  readonly transferred: number;
  readonly total: number | null;
}

/** The silence is counted in looks, so that a laptop that slept or a busy process does not take its own pause for that of the server. */
const SILENT_POLLS = 10;

function watchProgress(
  say: (line: string) => void,
  { progressMs, silentMs }: DownloadTimes,
): { readonly silence: AbortSignal; arrived(progress: Progress): Promise<void>; end(): void } {
  const silence = new AbortController();
  let silentLooks = 0;
  let saidMs = -Infinity;
  const timer = setInterval(() => {
    silentLooks += 1;
    if (silentLooks > SILENT_POLLS) silence.abort();
  }, silentMs / SILENT_POLLS);
  return {
    silence: silence.signal,
    arrived: async ({ total, transferred }) => {
      silentLooks = 0;
      if (performance.now() - saidMs < progressMs) return;
      saidMs = performance.now();
      const part = total === null ? '' : ` of ${megabytes(total)} (${Math.floor((100 * transferred) / total)} %)`;
      say(`Downloading Electron: ${megabytes(transferred)}${part}`);
    },
    end: () => clearInterval(timer),
  };
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;
