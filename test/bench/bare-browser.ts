/**
 * Chromium without a test driver, for measurements of an idle page. Playwright would copy every message of the page to the test,
 * keep every page visible, and hold on to elements.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';

export interface BareBrowser {
  /** Sends a command of the Chrome DevTools Protocol to the page. */
  send<T>(method: string, params?: object): Promise<T>;
  evaluate<T>(expression: string): Promise<T>;
  /** Waits until the expression is true. */
  until(expression: string): Promise<void>;
  /** Puts an empty tab in front of the page. */
  hide(): Promise<void>;
  /** Processor seconds of all processes of the browser. */
  seconds(): number;
  close(): Promise<void>;
}

/** proc_pid_stat(5) counts in hundredths of a second. */
const TICKS = 100;
const WITHIN_MS = 120_000;

/** Resolves in the page to the milliseconds until the screen is painted, and nothing on it is loading. */
export const timeVisit = (screen: string): string => `(async () => {
  const startedMs = performance.now();
  location.hash = '#/${screen}';
  const frame = () => new Promise((drawn) => requestAnimationFrame(drawn));
  await frame();
  do await frame(); while (document.querySelector('main .loading') !== null);
  return performance.now() - startedMs;
})()`;

export async function openBareBrowser(address: string): Promise<BareBrowser> {
  const profile = mkdtempSync(join(tmpdir(), 'ringmaster-bare-browser-'));
  const options = [
    '--headless=new',
    '--no-sandbox',
    '--disable-gpu',
    '--no-first-run',
    '--disable-extensions',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
    '--disable-quic',
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    '--no-proxy-server',
    '--window-size=1440,900',
    '--remote-debugging-port=0',
    `--user-data-dir=${profile}`,
  ];
  const child = spawn('/usr/bin/chromium', [...options, 'about:blank'], { stdio: 'ignore', detached: true });
  const group = child.pid ?? assert.fail('Chromium did not start');
  const portFile = join(profile, 'DevToolsActivePort');
  await until(() => existsSync(portFile) && readFileSync(portFile, 'utf8').includes('\n'), WITHIN_MS, 100);
  const tools = `http://127.0.0.1:${readFileSync(portFile, 'utf8').split('\n')[0]}/json`;
  const newTab = async (): Promise<{ webSocketDebuggerUrl: string }> =>
    (await fetch(`${tools}/new?about:blank`, { method: 'PUT' })).json() as Promise<{ webSocketDebuggerUrl: string }>;
  const socket = new WebSocket((await newTab()).webSocketDebuggerUrl);
  await once(socket, 'open');

  const waiting = new Map<number, (answer: { result?: unknown; error?: unknown }) => void>();
  socket.addEventListener('message', ({ data }) => {
    const answer = JSON.parse(String(data)) as { id: number };
    waiting.get(answer.id)?.({ error: undefined, ...answer });
  });
  const send = <T>(method: string, params: object = {}): Promise<T> =>
    new Promise((resolve, reject) => {
      const id = waiting.size + 1;
      waiting.set(id, ({ error, result }) => (error ? reject(new Error(JSON.stringify(error))) : resolve(result as T)));
      socket.send(JSON.stringify({ id, method, params }));
    });
  const evaluate = async <T>(expression: string): Promise<T> => {
    const how = { expression, awaitPromise: true, returnByValue: true };
    return (await send<{ result: { value: T } }>('Runtime.evaluate', how)).result.value;
  };
  const untilTrue = async (expression: string): Promise<void> => {
    // The first address leads to another one, which ends an evaluation.
    const holds = (): Promise<boolean> => evaluate<boolean>(`Boolean(${expression})`).catch(() => false);
    await until(holds, WITHIN_MS, 100);
    assert.ok(await holds(), `never true: ${expression}`);
  };
  await send('Page.navigate', { url: address });
  return {
    send,
    evaluate,
    until: untilTrue,
    hide: async () => {
      await newTab();
      await untilTrue('document.hidden');
    },
    seconds: () => secondsOfGroup(group),
    close: async () => {
      const ended = once(child, 'exit');
      process.kill(-group, 'SIGKILL');
      await ended;
      rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** Adds utime, stime, cutime and cstime of a process group: fields 14 to 17 of proc_pid_stat(5). */
export function secondsOfGroup(group: number): number {
  let ticks = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      if (Number(fields[2]) === group) ticks += fields.slice(11, 15).reduce((sum, one) => sum + Number(one), 0);
    } catch {
      // The process has ended meanwhile.
    }
  }
  return ticks / TICKS;
}
