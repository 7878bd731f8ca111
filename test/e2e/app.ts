/** Starts Ringmaster the way the README says, on a lab of its own, and opens it in Chromium. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { chromium, type Browser, type ConsoleMessage, type Page } from 'playwright-core';
import { PICTURES } from '../../build/test-run/environment.ts';
import { enterNode } from '../../electron/lab/open.ts';

export const project = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
export const artefacts = join(project, 'artefacts');
/** No test compares a screenshot: they are for people, who ask for them with --pictures. */
export const wantsPictures = process.env[PICTURES] !== undefined;

/** Time for `npm start` from nothing to an address, on a busy two-core machine. */
const START_DEADLINE_MS = 4 * 60_000;

export interface RunningApp {
  readonly directory: string;
  readonly address: string;
  /** Everything `npm start` printed. */
  readonly output: () => string;
  readonly stop: () => Promise<void>;
}

export async function startApp(...options: string[]): Promise<RunningApp> {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-e2e-'));
  const child = spawn('npm', ['start', '--', '--browser', '--no-open', '--dir', directory, ...options], {
    cwd: project,
    // Neither the hosts nor the choices of the person who runs the tests.
    env: { ...process.env, XDG_CONFIG_HOME: settingsOf(directory) },
    stdio: ['pipe', 'pipe', 'pipe'],
    detached: true,
  });
  let printed = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (printed += text));
  const lines = createInterface({ input: child.stdout });
  const address = await new Promise<string>((resolve, reject) => {
    const timer = setTimeout(
      () => reject(new Error(`npm start gave no address in time:\n${printed}`)),
      START_DEADLINE_MS,
    );
    lines.on('line', (line) => {
      printed += `${line}\n`;
      const found = /^\s*(http:\/\/127\.0\.0\.1:\d+\/\?token=\S+)\s*$/m.exec(printed)?.[1];
      // The app opens while the nodes still come.
      if (found === undefined || !printed.includes('The lab is ready.')) return;
      clearTimeout(timer);
      resolve(found);
    });
    child.once('exit', (code) => {
      clearTimeout(timer);
      reject(new Error(`npm start ended with ${code}:\n${printed}`));
    });
  }).catch(async (error: unknown) => {
    await end(child, directory);
    throw error;
  });
  return { directory, address, output: () => printed, stop: () => end(child, directory) };
}

/** Ctrl-C, as a person would: to the whole foreground group. The lab goes with it. */
async function end(child: ChildProcess, directory: string): Promise<void> {
  if (child.exitCode === null && child.signalCode === null && child.pid !== undefined) {
    const ended = new Promise((resolve) => child.once('exit', resolve));
    process.kill(-child.pid, 'SIGINT');
    await ended;
  }
  lab(directory, 'down');
  for (const folder of [directory, settingsOf(directory)]) rmSync(folder, { recursive: true, force: true });
}

const settingsOf = (directory: string): string => `${directory}-settings`;

/** Runs `npm run lab -- ...` on this app's lab; throws with its words when it fails. */
export function lab(directory: string, ...args: string[]): string {
  const [verb = 'status', ...rest] = args;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(project, 'electron/lab/command.ts'), verb, '--dir', directory, ...rest],
    { encoding: 'utf8', cwd: project },
  );
  if (status !== 0) throw new Error(`lab ${args.join(' ')} ended with ${status}:\n${stdout}${stderr}`);
  return stdout;
}

/** Runs a command on a node of this app's lab; throws with its words when it fails. */
export function runOnNode(directory: string, node: string, ...command: string[]): string {
  const { program, args, env, cwd } = enterNode(directory, node, command);
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8', env, cwd });
  if (status !== 0) throw new Error(`${command.join(' ')} on ${node} ended with ${status}:\n${stdout}${stderr}`);
  return stdout;
}

export interface OpenPage {
  readonly page: Page;
  /** Errors on the page's console so far: a CSP violation is one. */
  readonly complaints: readonly string[];
  readonly screenshot: (name: string) => Promise<void>;
  readonly close: () => Promise<void>;
}

/**
 * Chromium interrupts its downloads when a network interface of the machine gets or loses an address, even for a page from
 * loopback. The labs of other tests make such interfaces.
 */
const NETWORK_CHANGED = 'net::ERR_NETWORK_CHANGED';

/** Brings the page to the state that a screenshot would show, so that the assertions after one see the same without it. */
const DRAWN = `new Promise((drawn) => requestAnimationFrame(() => {
  for (const animation of document.getAnimations())
    if (animation.effect.getComputedTiming().endTime !== Infinity) animation.finish();
  requestAnimationFrame(drawn);
}))`;

export async function openPage(address: string, colorScheme: 'dark' | 'light' = 'dark'): Promise<OpenPage> {
  const browser: Browser = await chromium.launch({
    executablePath: '/usr/bin/chromium',
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--disable-background-networking',
      '--disable-component-update',
    ],
  });
  try {
    return await loadPage(browser, address, colorScheme);
  } catch (error) {
    // The caller gets nothing to close, and an open Chromium would keep its process alive.
    await browser.close();
    throw error;
  }
}

async function loadPage(browser: Browser, address: string, colorScheme: 'dark' | 'light'): Promise<OpenPage> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, colorScheme });
  const complaints: string[] = [];
  let brokenOff = 0;
  page.on('console', (message: ConsoleMessage) => {
    if (message.type() !== 'error') return;
    if (message.text().includes(NETWORK_CHANGED)) brokenOff += 1;
    else complaints.push(message.text());
  });
  page.on('pageerror', (error) => complaints.push(String(error)));
  await page.goto(address);
  for (let loads = 1, seen = 0; brokenOff > seen && loads < 5; loads += 1) {
    seen = brokenOff;
    await page.reload();
  }
  mkdirSync(artefacts, { recursive: true });
  return {
    page,
    complaints,
    screenshot: async (name) => {
      // Finished, not in the middle of a fade.
      if (wantsPictures) await page.screenshot({ path: join(artefacts, `${name}.png`), animations: 'disabled' });
      else await page.evaluate(DRAWN);
    },
    close: () => browser.close(),
  };
}
