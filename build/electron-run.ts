/** Runs Electron for `npm start`, and explains why it has given no window. */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { readFileOrNull } from '../agent/os/durable-file.ts';
import { patientTimer, withinOr } from '../agent/os/wait.ts';
import { quote } from '../agent/core/shell-word.ts';

export type WindowEnd =
  /** The user has closed the window, or has ended its process. */
  | { readonly kind: 'closed' }
  /** Another process of the app runs, and has brought its window to the front. */
  | { readonly kind: 'open-already' }
  /** `reason` begins a sentence. `remedy` is whole sentences, or empty. */
  | { readonly kind: 'failed'; readonly reason: string; readonly remedy: string };

/** The first start on a slow disk, under a virus scanner, takes far less. */
const OPENS_WITHIN_MS = 90_000;
const LAST_WORDS_WITHIN_MS = 500;
const MAX_WORDS = 20_000;
const ENDED_ON_PURPOSE: readonly unknown[] = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGKILL'];

/** electron/main.ts writes into the file of `--report` how its start went: the exit code does not tell. */
export function runElectron(
  program: string,
  args: readonly string[],
  opensWithinMs = OPENS_WITHIN_MS,
): { readonly child: ChildProcess; readonly hasOpened: () => boolean; readonly ended: Promise<WindowEnd> } {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-start-'));
  const file = join(folder, 'report');
  const report = (): string => readFileOrNull(file)?.toString() ?? '';
  // Editors that are built on Electron pass this variable on, with which Electron is Node and has no windows.
  const env = { ...process.env, ELECTRON_RUN_AS_NODE: undefined };
  const child = spawn(program, [...args, `--report=${file}`], { env, stdio: ['inherit', 'inherit', 'pipe'] });
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    process.stderr.write(text);
    said = (said + text).slice(-MAX_WORDS);
  });
  const silent = new Promise((resolve) => child.once('close', resolve));
  const { promise, resolve } = Promise.withResolvers<WindowEnd>();
  const limit = patientTimer(() => {
    if (report() !== '') return;
    resolve(failure(program, said, `Electron has opened no window within ${opensWithinMs / 1000} s`));
    child.kill('SIGKILL');
  }, opensWithinMs);
  child.on('error', (error) =>
    resolve({ kind: 'failed', reason: `Electron cannot run (${error.message})`, remedy: '' }),
  );
  child.once('exit', (code, signal) => {
    // Its helper processes may keep the pipe open.
    void withinOr(silent, LAST_WORDS_WITHIN_MS, null).then(() => {
      const how = signal ?? `exit code ${code}`;
      if (report() === 'open-already') resolve({ kind: 'open-already' });
      else if (report() === '') resolve(failure(program, said, `Electron ended at its start with ${how}`));
      else if (code === 0 || ENDED_ON_PURPOSE.includes(signal)) resolve({ kind: 'closed' });
      else resolve(failure(program, said, `The window crashed with ${how}`));
    });
  });
  const ended = promise.finally(() => {
    clearInterval(limit);
    rmSync(folder, { recursive: true, force: true });
  });
  return { child, hasOpened: () => report() !== '', ended };
}

/** Knows the messages of Chromium (setuid_sandbox_host.cc, zygote_host_impl_linux.cc, ozone_platform_x11.cc) and of glibc's loader. */
function failure(program: string, said: string, otherwise: string): WindowEnd {
  const failed = (reason: string, remedy = ''): WindowEnd => ({ kind: 'failed', reason, remedy });
  if (/SUID sandbox helper binary|No usable sandbox/.test(said)) {
    const helper = quote(join(dirname(program), 'chrome-sandbox'));
    return failed(
      "Electron's sandbox cannot start, because this system allows it no user namespaces, as Ubuntu does since 24.04",
      `For a window at the next start, set up the sandbox's helper: sudo chown root:root ${helper} && sudo chmod 4755 ${helper}`,
    );
  }
  const library = /error while loading shared libraries: ([^:\s]+)/.exec(said)?.[1];
  if (library !== undefined) {
    return failed(
      `Electron needs the library ${library}, which it cannot load`,
      `For a window at the next start, install the libraries that this command names: ldd ${quote(program)} | grep "not found"`,
    );
  }
  if (/Missing X server|Failed to connect to Wayland display/.test(said))
    return failed('Electron cannot open the display');
  const lines = said.split(/\r?\n/).filter((line) => line.trim() !== '');
  // Chromium logs many harmless errors, each after its process, time and level in brackets.
  const last = lines.findLast((line) => /:FATAL:|^Ringmaster could not start/.test(line)) ?? lines.at(-1);
  return failed(otherwise, last === undefined ? '' : `Its last message was: ${last.replace(/^\[[^\]]*\] */, '')}`);
}
