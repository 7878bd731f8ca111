/**
 * `npm run bench -- window [FOLDER]`: the packaged app with `--demo` in a real window, without a graphics card. It measures the seconds to
 * the window and to the ring, the idle load and the memory of all its processes, and the memory after resets. FOLDER is one that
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
const SETTLE_MS = 30_000;
const IDLE_MS = 30_000;
const PATIENCE_MS = 120_000;
/** The unit of the times in proc_pid_stat(5). */
const TICKS_PER_S = 100;

const RING = `document.querySelectorAll('[data-testid^="node-demo"][data-state="member"]').length === 3`;
/** The spare is shown once the demo has ended its start. */
const READY = `${RING} && document.querySelector('[data-testid="host-spare1"]') !== null`;

interface Usage {
  readonly kind: string;
  readonly seconds: number;
  /** The proportional set size, in which processes share the pages that they share. */
  readonly mib: number;
}

function usageOf(folder: string): Usage[] {
  return readdirSync('/proc').flatMap((pid) => {
    const read = (name: string): string => readFileSync(`/proc/${pid}/${name}`, 'latin1');
    try {
      const command = read('cmdline');
      // Chromium starts some of its processes as /proc/self/exe.
      if (!/^\d+$/.test(pid) || !read('maps').includes(join(folder, 'ringmaster'))) return [];
      const [user = 0, system = 0] = read('stat').split(') ')[1]?.split(' ').slice(11, 13).map(Number) ?? [];
      const mib = Number(/^Pss: +(\d+)/m.exec(read('smaps_rollup'))?.[1]) / 1024;
      return { kind: /--type=([\w-]+)/.exec(command)?.[1] ?? 'main', seconds: (user + system) / TICKS_PER_S, mib };
    } catch {
      // It is no process, or it has ended.
      return [];
    }
  });
}

const sum = (all: readonly Usage[], part: 'seconds' | 'mib'): number => all.reduce((to, one) => to + one[part], 0);

function byKind(of: (kind: string) => number, usage: readonly Usage[], digits: number): string {
  const kinds = [...new Set(usage.map(({ kind }) => kind))];
  return kinds.map((kind) => `${kind} ${of(kind).toFixed(digits)}`).join(', ');
}

const only = (usage: readonly Usage[], kind: string): Usage[] => usage.filter((one) => one.kind === kind);

function memoryWords(usage: readonly Usage[]): string {
  return `${sum(usage, 'mib').toFixed(0)} MiB (${byKind((kind) => sum(only(usage, kind), 'mib'), usage, 0)})`;
}

async function idleAndResets(window: AppWindow, folder: string): Promise<void> {
  await sleep(SETTLE_MS);
  const before = usageOf(folder);
  await sleep(IDLE_MS);
  const after = usageOf(folder);
  const percent = (from: readonly Usage[], to: readonly Usage[]): number =>
    ((sum(to, 'seconds') - sum(from, 'seconds')) * 100_000) / IDLE_MS;
  const parts = byKind((kind) => percent(only(before, kind), only(after, kind)), after, 1);
  console.log(`  idle     ${percent(before, after).toFixed(1)} % of a core (${parts})`);
  console.log(`  memory   ${memoryWords(after)}`);
  for (let reset = 0; reset < RESETS; reset += 1) {
    await window.click('[data-testid="reset-demo"]');
    await window.until(`!(${READY})`, PATIENCE_MS);
    await window.until(READY, PATIENCE_MS);
  }
  await sleep(SETTLE_MS);
  console.log(`  after ${RESETS} resets: ${memoryWords(usageOf(folder))}`);
}

export async function benchWindow([given]: readonly string[]): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'ringmaster-window-'));
  try {
    const folder = given === undefined ? await buildPackagedApp(work) : resolve(given);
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
        console.log(
          `  start ${start}  window ${opened}, ring ${ring}, all of the demo ${seconds()}; ${used} processor seconds`,
        );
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
