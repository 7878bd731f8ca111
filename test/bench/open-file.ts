/**
 * `npm run bench -- open-file [FOLDER]`: the time from `ringmaster FILE` until the editor is painted and has the focus, next to the first paint of
 * a bare Electron window. The starts alternate, so both see the same load. FOLDER is one that `npm run dist` has made; without it the bench
 * makes one.
 */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { TEMPLATES } from '../../agent/core/conf/index.ts';
import { buildPackagedApp, whyNoPackagedApp } from '../e2e/packaged-app.ts';
import { openDesktop, type Desktop } from '../e2e/real-window.ts';
import { bareElectron } from './window.ts';

const STARTS = 5;
const TARGET_RATIO = 2.5;

/** Resolves in the page to the time of the first frame in which the condition holds. */
const firstFrameWith = (condition: string): string => `new Promise((resolve) => {
  const check = () => (${condition} ? setTimeout(() => resolve(Date.now())) : requestAnimationFrame(check));
  requestAnimationFrame(check);
})`;
const EDITOR_READY = "document.activeElement?.closest('.monaco-editor')?.textContent.includes('nodelist')";
/** The page's own record, because the bench connects to the window only after a delay. */
const BARE_PAINTED = `new Promise((resolve) => new PerformanceObserver((list) => {
  const paint = list.getEntriesByName('first-contentful-paint')[0];
  if (paint !== undefined) resolve(performance.timeOrigin + paint.startTime);
}).observe({ type: 'paint', buffered: true }))`;

async function measure(desktop: Desktop, readyAt: string, file?: string): Promise<number> {
  const startedMs = Date.now();
  const window = await desktop.open(...(file === undefined ? [] : [file]));
  const readyMs = await window.evaluate<number>(readyAt);
  if (file !== undefined) {
    await window.type('#');
    await window.until("document.title.startsWith('●')", 30_000);
    await window.press('z', 90, 2);
    await window.until("!document.title.startsWith('●')", 30_000);
    await window.click('[data-testid="close-file"]');
  }
  // A regular exit writes the caches, as it does for a user.
  await window.evaluate('void setTimeout(() => window.close(), 100)');
  await window.ended;
  return readyMs - startedMs;
}

const median = (times: readonly number[]): number => times.toSorted((a, b) => a - b)[times.length >> 1] ?? NaN;

export async function benchOpenFile([given]: readonly string[]): Promise<void> {
  const why = await whyNoPackagedApp();
  if (why !== false) throw new Error(`No window can open here: ${why}`);
  const work = mkdtempSync(join(tmpdir(), 'ringmaster-open-file-'));
  // An ordinary user starts the programs in it.
  chmodSync(work, 0o755);
  const file = join(work, 'corosync.conf');
  writeFileSync(file, TEMPLATES[0]?.text ?? '');
  const desktops: Desktop[] = [];
  try {
    const folders = [await bareElectron(work), given === undefined ? await buildPackagedApp(work) : resolve(given)];
    for (const folder of folders) desktops.push(await openDesktop(folder));
    const [bare, app] = desktops;
    if (bare === undefined || app === undefined) return;
    const times = { bare: [] as number[], app: [] as number[] };
    for (let start = 0; start <= STARTS; start += 1) {
      const bareMs = await measure(bare, BARE_PAINTED);
      const appMs = await measure(app, firstFrameWith(EDITOR_READY), file);
      const title = start === 0 ? 'first start, empty profile' : `start ${start}`;
      console.log(`  ${title.padEnd(28)} bare window ${bareMs.toFixed(0)} ms, ringmaster FILE ${appMs.toFixed(0)} ms`);
      if (start === 0) continue;
      times.bare.push(bareMs);
      times.app.push(appMs);
    }
    const ratio = (median(times.app) / median(times.bare)).toFixed(2);
    console.log(
      `Median: bare window ${median(times.bare).toFixed(0)} ms, ringmaster FILE ${median(times.app).toFixed(0)} ms: ${ratio} times (target: ${TARGET_RATIO})`,
    );
  } finally {
    for (const desktop of desktops) desktop.close();
    rmSync(work, { recursive: true, force: true });
  }
}
