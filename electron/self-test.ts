/**
 * `ringmaster --self-test`: proves that a package starts. It opens the window, leads the demo through an edit and a join, and ends
 * with 0, or with 1 and the reason.
 */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { app, type BrowserWindow } from 'electron';
import { startProgram } from '../agent/os/run-program.ts';
import { patientTimer, withinOr } from '../agent/os/wait.ts';
import { messageOf } from '../agent/core/result.ts';
import { readManifest } from './host/agent/bootstrap.ts';
import type { OperationView, Snapshot } from './host/api.ts';
import type { HostApp } from './host/app.ts';
import { byTestId, drivePage, hasElement, waitFor, type PageDriver } from './page-driver.ts';

/** The limits leave room for a shared machine that builds packages. A healthy run takes a small part of them. */
const STEP_WITHIN_MS = 300_000;
const STATE_WITHIN_MS = 180_000;
/** Longer than all steps together. */
const CLEANUP_WITHIN_MS = 3_600_000;
const PAGE_ANSWERS_WITHIN_MS = 2000;

const member = (name: string): string => hasElement(`${byTestId(`node-${name}`)}[data-state="member"]`);

export class SelfTest {
  /** Holds the settings and Chromium's profile. The app may be open meanwhile, on its own. */
  readonly #folder = mkdtempSync(join(tmpdir(), 'ringmaster-self-test-'));
  #step = '';
  #limit: NodeJS.Timeout | undefined;
  #isOver = false;

  /** Make it before the app is ready, and before anything asks for the folder of the user's settings. */
  constructor() {
    app.setPath('userData', this.#folder);
    app.setPath('sessionData', this.#folder);
    // Without a listener Electron shows a dialog, and waits for a person.
    process.on('uncaughtException', (error) => this.fail(error));
    app.on('render-process-gone', (_event, _page, { reason }) => this.fail(`The renderer process exited (${reason}).`));
    // Ctrl-C and SIGTERM come here too, and would end the app with 0.
    app.on('before-quit', () => this.fail('The app received a request to quit.'));
    app.on('browser-window-created', (_event, window) => window.on('close', () => this.fail('The window was closed.')));
    removeAtExit(this.#folder);
    this.#begin('open the window');
  }

  /** Call it when the window has loaded its page. `bundleDirectory` is null for a checkout, which builds the agent when it needs it. */
  async run(window: BrowserWindow, host: HostApp, bundleDirectory: string | null): Promise<void> {
    const { debugger: protocol } = window.webContents;
    protocol.attach();
    // The window may lie behind others.
    await protocol.sendCommand('Emulation.setFocusEmulationEnabled', { enabled: true });
    const page = drivePage((method, params) => protocol.sendCommand(method, params));
    const state = (): Snapshot => host.snapshot();
    setInterval(() => {
      const reason = failureIn(state());
      if (reason !== null) this.fail(reason);
    }, 500);
    try {
      if (bundleDirectory !== null) {
        this.#begin('check the agent bundle');
        await checkBundle(bundleDirectory);
      }
      this.#begin('start the demo');
      // The page's button would show an error only as a passing message.
      await host.api.startDemo();
      await awaitRing(page, state);
      this.#begin('edit corosync.conf');
      await editConf(page, state);
      this.#begin('join a node');
      await joinNode(page, state);
    } catch (error) {
      const alerts = "[...document.querySelectorAll('[role=alert]')].map((one) => one.innerText).join(' ').trim()";
      const said = await withinOr(page.evaluate<string>(alerts), PAGE_ANSWERS_WITHIN_MS, '').catch(() => '');
      return this.fail(said === '' ? error : `${messageOf(error)}\nThe page says: ${said}`);
    }
    this.#tickOff();
    this.#end(0, `Ringmaster ${app.getVersion()} has passed its self-test on Electron ${process.versions.electron}.`);
  }

  fail(reason: unknown): void {
    this.#end(1, `The self-test failed at "${this.#step}": ${messageOf(reason)}`);
  }

  #begin(step: string): void {
    this.#tickOff();
    this.#step = step;
    this.#limit = patientTimer(() => this.fail(`It took more than ${STEP_WITHIN_MS / 1000} s.`), STEP_WITHIN_MS);
  }

  #tickOff(): void {
    clearInterval(this.#limit);
    if (this.#step !== '' && !this.#isOver) say(1, `ok  ${this.#step}`);
  }

  #end(code: 0 | 1, words: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    say(code === 0 ? 1 : 2, words);
    app.exit(code);
  }
}

function removeAtExit(folder: string): void {
  if (process.platform !== 'win32') {
    // Chromium writes its preferences and its cache index after Node has shut down, so another process must remove them.
    const script = 'exec 2>/dev/null; while kill -0 "$1"; do sleep 0.2; done; rm -rf "$2"';
    const options = { detached: true, timeoutMs: CLEANUP_WITHIN_MS };
    startProgram('/bin/sh', ['-c', script, 'sh', String(process.pid), folder], options);
    return;
  }
  app.on('quit', () => {
    try {
      rmSync(folder, { recursive: true, force: true });
    } catch {
      // Windows keeps the files that Chromium has open. They are in the system's temporary folder.
    }
  });
}

function say(descriptor: 1 | 2, line: string): void {
  try {
    writeSync(descriptor, `${line}\n`);
  } catch {
    // A start without a terminal has no output, and its exit code still counts.
  }
}

function failureIn({ lab, operations }: Snapshot): string | null {
  const failed = operations.find(({ state }) => state === 'failed');
  return lab?.demo?.failure ?? (failed === undefined ? null : `${failed.title}: ${failed.error}`);
}

async function checkBundle(directory: string): Promise<void> {
  const { program, runtimes } = await readManifest(directory);
  for (const arch of ['x64', 'arm64'])
    if (runtimes[arch] === undefined) throw new Error(`The package has no agent for ${arch} servers.`);
  for (const { file, sha256 } of [program, ...Object.values(runtimes)]) {
    const path = join(directory, file);
    const hash = createHash('sha256').update(await readFile(path));
    if (hash.digest('hex') !== sha256) throw new Error(`${path} is damaged.`);
  }
}

async function awaitRing(page: PageDriver, state: () => Snapshot): Promise<void> {
  for (const name of ['demo1', 'demo2', 'demo3']) await page.until(member(name), STATE_WITHIN_MS);
  await waitFor(async () => state().lab?.starting === false, STATE_WITHIN_MS, 'the demo has finished starting');
}

async function editConf(page: PageDriver, state: () => Snapshot): Promise<void> {
  await page.click('nav a[href^="#/configuration"]');
  await page.click(byTestId('edit-tab'));
  await page.click(`${byTestId('conf-editor')} .view-line`);
  await page.press('End', 35);
  await page.type('\n# written by the self-test');
  for (const button of ['apply', 'apply-go', 'trial-keep']) await page.click(byTestId(button));
  await ended(state, 'the change is kept', ({ kind, outcome }) => kind === 'apply-conf' && outcome === 'kept');
}

async function joinNode(page: PageDriver, state: () => Snapshot): Promise<void> {
  await page.click('nav a[href^="#/topology"]');
  await page.drag(byTestId('host-spare1'), byTestId('ring'));
  await page.click(byTestId('join-confirm'));
  await ended(state, 'the join is done', ({ kind }) => kind === 'join');
  await page.until(member('spare1'), STATE_WITHIN_MS);
}

const ended = (state: () => Snapshot, what: string, isIt: (operation: OperationView) => boolean): Promise<boolean> =>
  waitFor(async () => state().operations.some((one) => one.state === 'done' && isIt(one)), STATE_WITHIN_MS, what);
