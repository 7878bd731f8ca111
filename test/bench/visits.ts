/**
 * `npm run bench -- visits [ROUNDS] [SCREEN...]`: DOM nodes, listeners and heap of the page after 10 visits of every screen, and after 200.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SCREENS } from '../../renderer/shared/routing/address.ts';
import { inventedSnapshot } from '../e2e/invented-clusters.ts';
import { serveInvented } from '../e2e/serve-invented.ts';
import { openBareBrowser, timeVisit, type BareBrowser } from './bare-browser.ts';

const FIRST_ROUNDS = 10;
const FILES = {
  'firewall/cluster.fw': '[OPTIONS]\nenable: 1\n\n[RULES]\nIN SSH(ACCEPT)\n',
  'datacenter.cfg': 'keyboard: de\n',
};

export async function benchVisits([rounds = '200', ...only]: readonly string[]): Promise<void> {
  const screens = only.length > 0 ? only : SCREENS;
  const server = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }]), {}, FILES);
  const browser = await openBareBrowser(server.address());
  try {
    await browser.until("document.querySelector('nav')");
    for (let round = 1; round <= Number(rounds); round += 1) {
      for (const screen of screens) await browser.evaluate(timeVisit(screen));
      if (round === FIRST_ROUNDS || round % 100 === 0 || round === Number(rounds)) await count(round, browser);
    }
  } finally {
    await browser.close();
    await server.close();
  }
}

async function count(round: number, browser: BareBrowser): Promise<void> {
  // Timers hold what was closed for a moment, and one collection frees what keeps other things alive.
  for (let turn = 0; turn < 3; turn += 1) {
    await sleep(1000);
    await browser.send('HeapProfiler.collectGarbage');
  }
  const dom = await browser.send<{ nodes: number; jsEventListeners: number }>('Memory.getDOMCounters');
  const { usedSize } = await browser.send<{ usedSize: number }>('Runtime.getHeapUsage');
  const heap = (usedSize / 2 ** 20).toFixed(1);
  console.log(
    `  after ${round} visits: ${dom.nodes} DOM nodes, ${dom.jsEventListeners} listeners, ${heap} MiB of heap`,
  );
}
