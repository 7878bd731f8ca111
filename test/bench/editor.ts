/**
 * `npm run bench -- editor`: the time from a key to the problems and the ring, for a corosync.conf of 32 nodes with 8 links. First the
 * language alone in Node, compared with a run of `corosync -t`; then the app's page in Chromium, on a cluster of that size.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { newConf, reviewChange } from '../../agent/core/conf/index.ts';
import { until } from '../../agent/os/wait.ts';
import { openPage } from '../e2e/app.ts';
import { inventedSnapshot } from '../e2e/invented-clusters.ts';
import { serveInvented } from '../e2e/serve-invented.ts';

const NODES = 32;
const LINKS = 8;
const KEYS = 200;
const AIM_MS = 50;

const file = (firstName: string): string =>
  newConf({
    clusterName: 'bench',
    transport: 'knet',
    secauth: 'off',
    nodes: Array.from({ length: NODES }, (_, index) => ({
      nodeId: index + 1,
      name: index === 0 ? firstName : `pve${index + 1}`,
      votes: 1,
      addresses: Array.from({ length: LINKS }, (_, link) => ({
        link,
        address: `10.10.${10 + link * 10}.${index + 1}`,
      })),
    })),
  });

interface Spread {
  readonly median: number;
  readonly p99: number;
}
function spread(times: readonly number[]): Spread {
  const sorted = [...times].sort((a, b) => a - b);
  const at = (part: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? 0;
  return { median: at(0.5), p99: at(0.99) };
}
const line = (what: string, { median, p99 }: Spread, more = ''): void =>
  console.log(
    `  ${what.padEnd(44)} median ${median.toFixed(2).padStart(7)} ms   p99 ${p99.toFixed(2).padStart(7)} ms${more}`,
  );

export async function benchEditor(): Promise<void> {
  const text = file(hostname());
  console.log(`${NODES} nodes, ${LINKS} links, ${text.split('\n').length} lines; ${KEYS} keys`);
  const typed = (index: number): string => text.replace('version: 2', `version: 2\n  token: ${1000 + index}`);
  const facts = { running: text, dialect: 'corosync3', hasTree: true, raisesVersion: true } as const;
  const ours: number[] = [];
  for (let index = 0; index < KEYS + 20; index += 1) {
    const now = typed(index);
    const begun = performance.now();
    reviewChange(now, facts);
    // V8 compiles during the first runs.
    if (index >= 20) ours.push(performance.now() - begun);
  }
  const language = spread(ours);
  line('problems, consequences, changes (Node)', language);
  peer(typed, language);
  await inThePage(file('pve1'));
}

function peer(typed: (index: number) => string, language: Spread): void {
  if (!existsSync('/usr/sbin/corosync'))
    return console.log("  not compared: Debian's package corosync is not installed");
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-bench-'));
  const times: number[] = [];
  for (let index = 0; index < 20; index += 1) {
    writeFileSync(join(directory, 'corosync.conf'), typed(index));
    const begun = performance.now();
    spawnSync('/usr/sbin/corosync', ['-t', '-c', join(directory, 'corosync.conf')]);
    times.push(performance.now() - begun);
  }
  rmSync(directory, { recursive: true, force: true });
  const theirs = spread(times);
  line('corosync -t of the same file', theirs, `   ratio ${(theirs.median / language.median).toFixed(1)}`);
}

/**
 * Types votes into the editor, and reads from the browser how long each key took. Each key makes a text that the page has not seen
 * lately, and changes a node, the centre, the consequences and the warnings.
 */
async function inThePage(text: string): Promise<void> {
  const served = await serveInvented(inventedSnapshot([{ name: 'bench', nodes: NODES }]), { bench: text });
  const view = await openPage(served.address());
  try {
    const { page } = view;
    await page.getByRole('navigation').getByRole('link', { name: 'Configuration' }).click();
    await page.getByTestId('conf-editor').getByText('quorum_votes').first().click();
    await page.keyboard.press('End');
    // A task that is queued in a frame's callback runs after that frame was painted.
    await page.evaluate(`(() => {
      window.__ring = []; window.__painted = [];
      let begun = 0;
      addEventListener('keydown', (event) => (begun = event.timeStamp), { capture: true });
      const mark = performance.mark.bind(performance);
      performance.mark = (name) => {
        if (name === 'corosync.conf: ring') {
          const key = begun;
          window.__ring.push(performance.now() - key);
          requestAnimationFrame(() => setTimeout(() => window.__painted.push(performance.now() - key)));
        }
        return mark(name);
      };
    })()`);
    for (let index = 0; index < KEYS; index += 1) {
      await page.keyboard.press('Shift+ArrowLeft');
      await page.waitForTimeout(50);
      await page.keyboard.press(String(2 + (index % 8)));
      const isPainted = async (): Promise<boolean> => (await page.evaluate<number>('window.__painted.length')) > index;
      // A question to the page takes processor time from the key that is measured.
      await page.waitForTimeout(100);
      if (!(await until(isPainted, 10_000))) throw new Error('a key did not redraw the ring');
    }
    for (const [what, list] of [
      ['key to the ring and the problems in the DOM', '__ring'],
      ['key to the painted ring, without a GPU', '__painted'],
    ] as const) {
      const times = spread(await page.evaluate<number[]>(list));
      line(what, times, `   ratio to the aim of ${AIM_MS} ms ${(times.median / AIM_MS).toFixed(2)}`);
    }
  } finally {
    await view.close();
    await served.close();
  }
}
