/**
 * The desktop app in a real Electron window: as an ordinary user, on a display of its own, driven over Chromium's DevTools
 * protocol. Playwright's driver for Electron does not speak with every version.
 */
import { execFileSync, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { WebSocket } from 'ws';
import { byTestId, drivePage, hasElement, waitFor, type PageDriver } from '../../electron/page-driver.ts';
import { artefacts, wantsPictures } from './app.ts';

export const isRoot = process.getuid?.() === 0;
/** The account `nobody`. */
export const NOBODY = 65534;

interface Screen {
  /** The titles of the windows on the display, dialogs included. */
  readonly windows: () => string[];
  /** Presses a key in the newest window whose whole title matches. */
  readonly press: (title: RegExp, key: string) => void;
  /** Also counts menus and dialogs that have no title. */
  readonly countWindows: () => number;
  /** Clicks the bottom right button of a native dialog. In GTK's file dialogs, Enter does not press it. */
  readonly clickLastButton: (title: RegExp) => void;
  /** These two leave the focus where it is, so an open menu stays open. */
  readonly pressInFocused: (key: string) => void;
  readonly type: (text: string) => void;
}

export interface Display extends Screen {
  readonly number: number;
  readonly close: () => void;
}

export interface Desktop extends Screen {
  /** The user's folder of settings, which outlives the app. */
  readonly config: string;
  /** Starts the app and resolves to its window. */
  readonly open: (...args: string[]) => Promise<AppWindow>;
  /** Starts the app once more beside the open one; resolves to the exit code. */
  readonly startAgain: (...args: string[]) => Promise<number | null>;
  /** Starts the app, and collects what it prints. */
  readonly launch: (...args: string[]) => Launched;
  /** What a start with these arguments prints, without a display. */
  readonly print: (...args: string[]) => string;
  /** Starts the desktop's panel for the windows that open afterwards, and resolves to the function that asks it. */
  readonly startPanel: () => Promise<AskPanel>;
  readonly close: () => void;
}

export interface Launched {
  readonly child: ChildProcess;
  /** Both outputs so far. */
  readonly said: () => string;
  readonly ended: Promise<number | null>;
}

/** `choose LABEL` chooses an item in the tray's menu, and `click` clicks the last notification (desktop-panel.py). */
export type AskPanel = (command?: string) => Promise<{ menu: string[]; notifications: string[] }>;

/**
 * `program`: the folder that electron-builder has made. `asRoot`: starts it with the
 * options that `npm start` uses for root, because Chromium refuses its sandbox to root.
 */
export async function openDesktop(program: string, asRoot = false): Promise<Desktop> {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-desktop-'));
  const config = join(home, 'config');
  mkdirSync(config);
  const isNobody = isRoot && !asRoot;
  if (isNobody) {
    // Chromium's sandbox wants it so.
    chownSync(join(program, 'chrome-sandbox'), 0, 0);
    chmodSync(join(program, 'chrome-sandbox'), 0o4755);
    for (const folder of [home, config]) chownSync(folder, NOBODY, NOBODY);
  }
  const account = isNobody ? { uid: NOBODY, gid: NOBODY } : {};
  const usual = ['--disable-gpu', ...(asRoot ? ['--no-sandbox'] : [])];
  const display = await startDisplay(account);
  const DISPLAY = `:${display.number}`;
  const env = { PATH: process.env['PATH'], HOME: home, XDG_CONFIG_HOME: config, LANG: 'C.UTF-8', DISPLAY };
  const start = (args: readonly string[], stdio: 'inherit' | 'pipe' = 'inherit', more = {}): ChildProcess =>
    spawn(join(program, 'ringmaster'), [...usual, ...args], { ...account, env: { ...env, ...more }, cwd: home, stdio });
  const running: ChildProcess[] = [];
  let panel: ChildProcess | undefined;
  return {
    ...display,
    config,
    open: async (...args) => {
      const port = await freePort();
      const child = start([`--remote-debugging-port=${port}`, ...args]);
      running.push(child);
      return { ...(await connectWindow(port)), kill: () => void child.kill('SIGKILL'), ended: ended(child) };
    },
    launch: (...args) => {
      const child = start(args, 'pipe', { TMPDIR: home });
      running.push(child);
      let said = '';
      for (const output of [child.stdout, child.stderr]) output?.on('data', (text) => (said += String(text)));
      return { child, said: () => said, ended: new Promise((resolve) => child.once('close', resolve)) };
    },
    startAgain: (...args) => ended(start(args)),
    print: (...args) =>
      execFileSync(join(program, 'ringmaster'), args, {
        ...account,
        env: { HOME: home },
        cwd: home,
        encoding: 'utf8',
        timeout: 60_000,
      }),
    startPanel: async () => {
      const script = readFileSync(join(import.meta.dirname, 'desktop-panel.py'), 'utf8');
      const child = spawn('dbus-run-session', ['--', '/usr/bin/python3', '-c', script], {
        ...account,
        env,
        cwd: home,
        stdio: ['pipe', 'pipe', 'inherit'],
      });
      panel = child;
      const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
      const next = async <T>(): Promise<T> => JSON.parse(String((await answers.next()).value)) as T;
      Object.assign(env, { DBUS_SESSION_BUS_ADDRESS: (await next<{ bus: string }>()).bus });
      return (command = 'look') => {
        child.stdin.write(`${command}\n`);
        return next();
      };
    },
    close: () => {
      for (const child of running) child.kill('SIGKILL');
      panel?.stdin?.end();
      display.close();
      rmSync(home, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
    },
  };
}

/** A virtual display that nobody else uses. `within`: a command that runs another one in the namespaces of a host. */
export async function startDisplay(account: object, within: readonly string[] = []): Promise<Display> {
  const inside = (program: string, ...args: string[]): [string, string[]] =>
    within[0] === undefined ? [program, args] : [within[0], [...within.slice(1), program, ...args]];
  // It listens on an abstract socket only, which belongs to its network. One in /tmp could replace that of another display.
  const args = ['-displayfd', '3', '-screen', '0', '1440x900x24', '-nolisten', 'tcp', '-nolisten', 'unix'];
  const server = spawn(...inside('Xvfb', ...args), { ...account, stdio: ['ignore', 'ignore', 'ignore', 'pipe'] });
  const number = await new Promise<string>((resolve, reject) => {
    server.once('error', reject);
    server.once('exit', (code) => reject(new Error(`Xvfb ended with ${code}`)));
    server.stdio[3]?.once('data', (text) => resolve(String(text).trim()));
  });
  const env = { PATH: process.env['PATH'], LANG: 'C.UTF-8', DISPLAY: `:${number}` };
  const xdotool = (...words: string[]): string => {
    try {
      return execFileSync(...inside('xdotool', ...words), {
        env,
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'pipe'],
      }).trim();
    } catch {
      // It fails when it finds no window.
      return '';
    }
  };
  const named = (pattern: string): string[] =>
    xdotool('search', '--onlyvisible', '--name', pattern).split('\n').filter(Boolean);
  // The first one is the root window.
  const listTopWindows = (): string[] =>
    xdotool('search', '--onlyvisible', '--maxdepth', '1', '--name', '.*').split('\n').slice(1);
  return {
    number: Number(number),
    windows: () => named('.').map((window) => xdotool('getwindowname', window)),
    press: (title, key) => {
      xdotool('windowfocus', '--sync', named(`^(${title.source})$`).at(-1) ?? '');
      xdotool('key', key);
    },
    countWindows: () => listTopWindows().length,
    clickLastButton: (title) => {
      const window = named(`^(${title.source})$`).at(-1);
      const size = window === undefined ? null : /(\d+)x(\d+)/.exec(xdotool('getwindowgeometry', window));
      if (window === undefined || size === null) return;
      xdotool('mousemove', '--window', window, `${Number(size[1]) - 40}`, `${Number(size[2]) - 20}`, 'click', '1');
    },
    pressInFocused: (key) => void xdotool('key', key),
    type: (text) => void xdotool('type', text),
    close: () => server.kill(),
  };
}

export interface WindowPage extends PageDriver {
  /** Fills in and sends the dialog *Add a host*, from the page *Hosts*. */
  readonly addHost: (host: { address: string; port: number; user: string; key: string; name: string }) => Promise<void>;
  /** Drops files or folders of this machine on the middle of the page. */
  readonly drop: (...paths: string[]) => Promise<void>;
  readonly screenshot: (name: string) => Promise<void>;
  /** The number of pages that the app has open. */
  readonly pages: () => Promise<number>;
}

export interface AppWindow extends WindowPage {
  /** Ends the app at once, as a crash does. */
  readonly kill: () => void;
  /** The exit code of the app. */
  readonly ended: Promise<number | null>;
}

const ANSWER_MS = 15_000;

interface Target {
  readonly type: string;
  readonly url: string;
  readonly title: string;
  readonly webSocketDebuggerUrl: string;
}

/** `port` is that of --remote-debugging-port. */
export async function connectWindow(port: number): Promise<WindowPage> {
  const targets = async (): Promise<Target[]> => {
    const answer = await fetch(`http://127.0.0.1:${port}/json/list`);
    return ((await answer.json()) as Target[]).filter(({ type, url }) => type === 'page' && url !== 'about:blank');
  };
  // A page has its title only once its navigation has ended.
  const loaded = async (): Promise<Target | undefined> =>
    (await targets()).find(({ title }) => title.includes('Ringmaster'));
  const first = await waitFor(loaded, 180_000, 'the window');
  const socket = new WebSocket(first.webSocketDebuggerUrl);
  await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject));
  const waiting = new Map<number, (answer: Answer) => void>();
  socket.on('message', (data) => {
    const answer = JSON.parse(String(data)) as Answer;
    if (answer.id !== undefined) waiting.get(answer.id)?.(answer);
  });
  let last = 0;
  const send = async (method: string, params: object = {}): Promise<NonNullable<Answer['result']>> => {
    const id = ++last;
    const answer = new Promise<Answer>((resolve) => {
      waiting.set(id, resolve);
      // An answer is lost when the page is replaced meanwhile.
      setTimeout(() => resolve({ error: { message: 'no answer' } }), ANSWER_MS).unref();
    });
    socket.send(JSON.stringify({ id, method, params }));
    const { result, error } = await answer;
    waiting.delete(id);
    if (result === undefined) throw new Error(`${method}: ${error?.message ?? 'no result'}`);
    return result;
  };
  const page = drivePage(send);
  return {
    ...page,
    addHost: async ({ address, port, user, key, name }) => {
      await page.click(byTestId('add-host'));
      await page.click('#add-host input');
      // The fifth field is for jump hosts.
      for (const [index, text] of [address, String(port), user, key, '', name].entries()) {
        await page.evaluate(`document.querySelectorAll('#add-host input:not([type=checkbox])')[${index}].select()`);
        await page.type(text);
      }
      await page.click('button[form="add-host"]');
      await page.until(`${hasElement(byTestId(`host-${name}`))} && !(${hasElement('#add-host')})`, 60_000);
    },
    drop: async (...files) => {
      const data = { items: [], files, dragOperationsMask: 1 };
      for (const type of ['dragEnter', 'dragOver', 'drop'])
        await send('Input.dispatchDragEvent', { type, x: 600, y: 400, data });
    },
    screenshot: async (name) => {
      if (!wantsPictures) return;
      const { data } = await send('Page.captureScreenshot');
      mkdirSync(artefacts, { recursive: true });
      writeFileSync(join(artefacts, `${name}.png`), Buffer.from(data ?? '', 'base64'));
    },
    pages: async () => (await targets()).length,
  };
}

interface Answer {
  readonly id?: number;
  readonly result?: { readonly data?: string };
  readonly error?: { readonly message: string };
}

const ended = (child: ChildProcess): Promise<number | null> =>
  child.exitCode === null ? new Promise((resolve) => child.once('exit', resolve)) : Promise.resolve(child.exitCode);

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}
