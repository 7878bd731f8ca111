/**
 * `npm run bench -- window [--starts-only] [FOLDER]`: the packaged app with `--demo` in a real window, without a graphics card. It measures the seconds to
 * the window and to a demo that can be used, the idle load and the memory of all its processes, and the memory after
 * resets. A bare Electron window and the app without the demo show the floor. FOLDER is one that `npm run dist` has made; without it the
 * bench makes one.
 */
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { buildPackagedApp, electronProgram, whyNoPackagedApp } from '../e2e/packaged-app.ts';
import { openDesktop, type AppWindow } from '../e2e/real-window.ts';

const STARTS = 5;
const TARGET_RATIO = 1.5;
const RESETS = 3;
/**
 * The bench waits this long for the demo's first check-up to end. V8 collects the garbage of the start later still, so the idle load
 * is measured in two spans.
 */
const SETTLE_MS = 20_000;
const IDLE_MS = 30_000;
const PATIENCE_MS = 120_000;
/** The unit of the times in proc_pid_stat(5). */
const TICKS_PER_S = 100;

const RING = `document.querySelectorAll('[data-testid^="node-demo"][data-state="member"]').length === 3`;
/** The spare is shown once the demo has ended its start. */
const READY = `${RING} && document.querySelector('[data-testid="host-spare1"]') !== null`;

const EMPTY = `document.querySelector('[data-testid="try-demo"]') !== null`;

const CLICK_PROXMOX = `(document.querySelector('[data-testid="try-demo"]')?.click(), true)`;
const PROXMOX_READY = `document.querySelectorAll('[data-testid^="node-pve"][data-state="member"]').length === 3
  && document.querySelector('[data-testid="host-pve4"]') !== null`;

/** The rig finds a window by this title. */
const BARE_PROGRAM = `const { app, BrowserWindow } = require('electron');
app.enableSandbox();
app.whenReady().then(() => new BrowserWindow({ width: 1360, height: 860 }).loadURL('data:text/html,<title>Ringmaster</title>Bare'));`;

interface Usage {
  /** The main process has the back end and the demo. */
  readonly isMain: boolean;
  readonly seconds: number;
  /** The proportional set size, in which processes share the pages that they share. */
  readonly mib: number;
  /** The part of it that is mapped from files, such as Electron's code. */
  readonly fileMib: number;
}

function usageOf(folder: string): Usage[] {
  return readdirSync('/proc').flatMap((pid) => {
    const read = (name: string): string => readFileSync(`/proc/${pid}/${name}`, 'latin1');
    try {
      // Chromium starts some of its processes as /proc/self/exe, so their commands do not name the folder.
      if (!/^\d+$/.test(pid) || !read('maps').includes(join(folder, 'ringmaster'))) return [];
      const [user = 0, system = 0] = read('stat').split(') ')[1]?.split(' ').slice(11, 13).map(Number) ?? [];
      const sizes = read('smaps_rollup');
      const mibOf = (name: string): number => Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(sizes)?.[1]) / 1024;
      return {
        isMain: !read('cmdline').includes('--type='),
        seconds: (user + system) / TICKS_PER_S,
        mib: mibOf('Pss'),
        fileMib: mibOf('Pss_File'),
      };
    } catch {
      // The process has ended meanwhile.
      return [];
    }
  });
}

const sum = (all: readonly Usage[], part: 'seconds' | 'mib' | 'fileMib'): number =>
  all.reduce((to, one) => to + one[part], 0);
const main = (all: readonly Usage[]): Usage[] => all.filter(({ isMain }) => isMain);
const memoryWords = (all: readonly Usage[]): string =>
  `${sum(all, 'mib').toFixed(0)} MiB, of which the main process has ${sum(main(all), 'mib').toFixed(0)}; mapped files are ${sum(all, 'fileMib').toFixed(0)} of the total`;

async function idle(folder: string, title: string): Promise<void> {
  const before = usageOf(folder);
  await sleep(IDLE_MS);
  const after = usageOf(folder);
  const percent = (from: readonly Usage[], to: readonly Usage[]): string =>
    (((sum(to, 'seconds') - sum(from, 'seconds')) * 100_000) / IDLE_MS).toFixed(1);
  const ofMain = percent(main(before), main(after));
  console.log(`  ${title}: idle ${percent(before, after)} % of a core, of which the main process takes ${ofMain}`);
  console.log(`    memory ${memoryWords(after)}`);
}

async function resets(window: AppWindow, folder: string): Promise<void> {
  for (let reset = 0; reset < RESETS; reset += 1) {
    await window.click('[data-testid="reset-demo"]');
    await window.until(`!(${READY})`, PATIENCE_MS);
    await window.until(READY, PATIENCE_MS);
  }
  await sleep(SETTLE_MS);
  console.log(`  after ${RESETS} resets: ${memoryWords(usageOf(folder))}`);
}

/** Resolves to a folder like that of the packaged app, whose program only opens a window with one word. */
export async function bareElectron(work: string): Promise<string> {
  const program = await electronProgram();
  const folder = join(work, 'bare');
  cpSync(dirname(program), folder, { recursive: true, verbatimSymlinks: true });
  renameSync(join(folder, basename(program)), join(folder, 'ringmaster'));
  const app = join(folder, 'resources', 'app');
  mkdirSync(app, { recursive: true });
  writeFileSync(join(app, 'package.json'), JSON.stringify({ name: 'bare', main: 'main.cjs' }));
  writeFileSync(join(app, 'main.cjs'), BARE_PROGRAM);
  return folder;
}

interface Subject {
  readonly title: string;
  readonly folder: string;
  readonly args?: readonly string[];
  /** The stages of its start in their order, each with an expression that is then true in the page. */
  readonly stages?: Readonly<Record<string, string>>;
  readonly afterIdle?: (window: AppWindow, folder: string) => Promise<void>;
}

/** Starts the program with an empty profile, and calls `use` when its last stage is reached. Resolves to the seconds until then. */
async function measure(
  { args = [], folder, stages = {}, title }: Subject,
  use?: (window: AppWindow) => Promise<void>,
): Promise<number> {
  const desktop = await openDesktop(folder);
  try {
    const begunMs = performance.now();
    const seconds = (): number => (performance.now() - begunMs) / 1000;
    const window = await desktop.open(...args);
    const times = [`window ${seconds().toFixed(2)} s`];
    for (const [stage, expression] of Object.entries(stages)) {
      await window.until(expression, PATIENCE_MS);
      times.push(`${stage} ${seconds().toFixed(2)} s`);
    }
    const total = seconds();
    console.log(`  ${title}: ${times.join(', ')}; ${sum(usageOf(folder), 'seconds').toFixed(1)} processor seconds`);
    await use?.(window);
    window.kill();
    await window.ended;
    return total;
  } finally {
    desktop.close();
  }
}

/** The subjects take turns, so that a changing load affects all alike. The first one is the floor. */
async function compareStarts(subjects: readonly Subject[]): Promise<void> {
  const times = subjects.map((): number[] => []);
  for (let start = 1; start <= STARTS; start += 1) {
    console.log(`Start ${start}`);
    for (const [index, subject] of subjects.entries()) times[index]?.push(await measure(subject));
  }
  const medians = times.map((all) => all.toSorted((a, b) => a - b)[STARTS >> 1] ?? NaN);
  console.log(`Medians (target: ${TARGET_RATIO} times the bare window)`);
  for (const [index, median] of medians.entries())
    console.log(
      `  ${subjects[index]?.title}: ${median.toFixed(2)} s, ${(median / (medians[0] ?? NaN)).toFixed(2)} times`,
    );
}

export async function benchWindow(args: readonly string[]): Promise<void> {
  const options = { 'starts-only': { type: 'boolean' } } as const;
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const [given] = positionals;
  const why = await whyNoPackagedApp();
  if (why !== false) throw new Error(`No window can open here: ${why}`);
  const work = mkdtempSync(join(tmpdir(), 'ringmaster-window-'));
  try {
    // An ordinary user starts the programs in it.
    chmodSync(work, 0o755);
    const folder = given === undefined ? await buildPackagedApp(work) : resolve(given);
    const subjects: Subject[] = [
      { title: 'A bare Electron window', folder: await bareElectron(work) },
      { title: 'The empty app', folder, stages: { usable: EMPTY } },
      {
        title: 'The demo',
        folder,
        args: ['--demo'],
        stages: { usable: READY },
        afterIdle: resets,
      },
    ];
    const stages = { offered: EMPTY, clicked: CLICK_PROXMOX, usable: PROXMOX_READY };
    await compareStarts([...subjects, { title: 'The Proxmox VE demo', folder, stages }]);
    if (values['starts-only'] === true) return;
    console.log('Idle');
    for (const subject of subjects)
      await measure(subject, async (window) => {
        await sleep(SETTLE_MS);
        await idle(subject.folder, 'after 20 s');
        await idle(subject.folder, 'after 50 s');
        await subject.afterIdle?.(window, subject.folder);
      });
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
