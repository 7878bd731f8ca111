/**
 * `npm run bench -- window [FOLDER]`: the packaged app with `--demo` in a real window, without a graphics card. It measures the seconds to
 * the window, to the ring and to a demo that can be used, the idle load and the memory of all its processes, and the memory after resets. FOLDER is one that
 * `npm run dist` has made; without it the bench makes one.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildPackagedApp } from '../e2e/packaged-app.ts';
import { openDesktop, type AppWindow } from '../e2e/real-window.ts';

const STARTS = 3;
const RESETS = 3;
/** V8 collects the garbage of the start, and the first check-up ends. */
const SETTLE_MS = 20_000;
const IDLE_MS = 30_000;
const PATIENCE_MS = 120_000;
/** The unit of the times in proc_pid_stat(5). */
const TICKS_PER_S = 100;

const RING = `document.querySelectorAll('[data-testid^="node-demo"][data-state="member"]').length === 3`;
/** The spare is shown once the demo has ended its start. */
const READY = `${RING} && document.querySelector('[data-testid="host-spare1"]') !== null`;

interface Usage {
  /** The main process has the back end and the demo. */
  readonly isMain: boolean;
  readonly seconds: number;
  /** The proportional set size, in which processes share the pages that they share. */
  readonly mib: number;
}

function usageOf(folder: string): Usage[] {
  return readdirSync('/proc').flatMap((pid) => {
    const read = (name: string): string => readFileSync(`/proc/${pid}/${name}`, 'latin1');
    try {
      // Chromium starts some of its processes as /proc/self/exe, so their commands do not name the folder.
      if (!/^\d+$/.test(pid) || !read('maps').includes(join(folder, 'ringmaster'))) return [];
      const [user = 0, system = 0] = read('stat').split(') ')[1]?.split(' ').slice(11, 13).map(Number) ?? [];
      const mib = Number(/^Pss: +(\d+)/m.exec(read('smaps_rollup'))?.[1]) / 1024;
      return { isMain: !read('cmdline').includes('--type='), seconds: (user + system) / TICKS_PER_S, mib };
    } catch {
      // The process has ended meanwhile.
      return [];
    }
  });
}

const sum = (all: readonly Usage[], part: 'seconds' | 'mib'): number => all.reduce((to, one) => to + one[part], 0);
const main = (all: readonly Usage[]): Usage[] => all.filter(({ isMain }) => isMain);
const memoryWords = (all: readonly Usage[]): string =>
  `${sum(all, 'mib').toFixed(0)} MiB, of which the main process has ${sum(main(all), 'mib').toFixed(0)}`;

async function idleAndResets(window: AppWindow, folder: string): Promise<void> {
  await sleep(SETTLE_MS);
  const before = usageOf(folder);
  await sleep(IDLE_MS);
  const after = usageOf(folder);
  const percent = (from: readonly Usage[], to: readonly Usage[]): string =>
    (((sum(to, 'seconds') - sum(from, 'seconds')) * 100_000) / IDLE_MS).toFixed(1);
  const ofMain = percent(main(before), main(after));
  console.log(`  idle     ${percent(before, after)} % of a core, of which the main process takes ${ofMain}`);
  console.log(`  memory   ${memoryWords(after)}`);
  for (let reset = 0; reset < RESETS; reset += 1) {
    await window.click('[data-testid="reset-demo"]');
    await window.until(`!(${READY})`, PATIENCE_MS);
    await window.until(READY, PATIENCE_MS);
  }
  await sleep(SETTLE_MS);
  console.log(`  after ${RESETS} resets: ${memoryWords(usageOf(folder))}`);
}

async function withoutDemo(folder: string): Promise<void> {
  const desktop = await openDesktop(folder);
  try {
    const window = await desktop.open();
    await window.until(`document.querySelector('[data-testid="try-demo"]') !== null`, PATIENCE_MS);
    console.log(`  the empty app has ${memoryWords(usageOf(folder))}`);
    window.kill();
    await window.ended;
  } finally {
    desktop.close();
  }
}

export async function benchWindow([given]: readonly string[]): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'ringmaster-window-'));
  try {
    const folder = given === undefined ? await buildPackagedApp(work) : resolve(given);
    await withoutDemo(folder);
    for (let start = 1; start <= STARTS; start += 1) {
      const desktop = await openDesktop(folder);
      try {
        const begunMs = performance.now();
        const seconds = (): string => `${((performance.now() - begunMs) / 1000).toFixed(1)} s`;
        const window = await desktop.open('--demo');
        const opened = seconds();
        await window.until(RING, PATIENCE_MS);
        const ring = seconds();
        await window.until(READY, PATIENCE_MS);
        const used = sum(usageOf(folder), 'seconds').toFixed(1);
        console.log(`  start ${start}  window ${opened}, ring ${ring}, usable ${seconds()}; ${used} processor seconds`);
        if (start === STARTS) await idleAndResets(window, folder);
        window.kill();
        await window.ended;
      } finally {
        desktop.close();
      }
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
