/**
 * `npm run bench -- idle [agent|adopted] [SECONDS]`: the share of a core that browser and back end take on Topology while nothing
 * happens, with the page visible and hidden. Then a node dies, and the hidden page must raise its alarm.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildPage } from '../../build/page.ts';
import { project } from '../e2e/app.ts';
import { CorosyncHosts } from '../node/corosync-hosts.ts';
import { openBareBrowser, secondsOfGroup } from './bare-browser.ts';
import { BenchLab } from './bench-lab.ts';
import type { BackEndPlan } from './idle-back-end.ts';

const NAMES = ['pve1', 'pve2', 'pve3'];
/** The browser ends the work of its own start, and collects the garbage of it. */
const SETTLE_MS = 30_000;
const NEW_TAB_MS = 10_000;

interface Watched extends Pick<BackEndPlan, 'hosts' | 'knownHostsFile'> {
  killNode(): Promise<void>;
  remove(): Promise<void>;
}

const CLUSTERS: Readonly<Record<string, () => Promise<Watched>>> = {
  agent: async () => {
    const bench = new BenchLab();
    const lab = await bench.up('totem', NAMES.length);
    const { identityFile, knownHostsFile, nodes, user } = await lab.status();
    const hosts = nodes.map(({ address, name, port }) => ({ name, address, port, user, identityFile }));
    return { hosts, knownHostsFile, killNode: () => lab.kill('pve3'), remove: () => bench.down() };
  },
  adopted: async () => {
    const made = await CorosyncHosts.make(NAMES);
    await made.startCorosync(NAMES, made.conf('idle', NAMES, 3000));
    const hosts = NAMES.map((name) => made.host(name));
    return {
      hosts,
      knownHostsFile: made.paths.knownHosts,
      killNode: () => made.cutPower(['pve3']),
      remove: () => made.remove(),
    };
  },
};

export async function benchIdle([only, seconds = '60']: readonly string[]): Promise<void> {
  const staticDirectory = await buildPage(project);
  for (const [name, open] of Object.entries(CLUSTERS)) {
    if (only !== undefined && only !== name) continue;
    const cluster = await open();
    const settingsDirectory = mkdtempSync(join(tmpdir(), 'ringmaster-idle-'));
    const { hosts, knownHostsFile } = cluster;
    const plan: BackEndPlan = { hosts, knownHostsFile, settingsDirectory, staticDirectory };
    const backEnd = spawn(process.execPath, [join(import.meta.dirname, 'idle-back-end.ts'), JSON.stringify(plan)], {
      stdio: ['pipe', 'pipe', 'inherit'],
      detached: true,
    });
    try {
      const [address] = (await once(createInterface(backEnd.stdout), 'line')) as [string];
      await watch(name, address, backEnd.pid ?? 0, cluster, Number(seconds));
    } finally {
      backEnd.stdin.end();
      await cluster.remove();
      rmSync(settingsDirectory, { recursive: true, force: true });
    }
  }
}

async function watch(name: string, address: string, backEnd: number, cluster: Watched, seconds: number): Promise<void> {
  const browser = await openBareBrowser(address);
  const measure = async (state: string): Promise<void> => {
    const pageBefore = browser.seconds();
    const hostBefore = secondsOfGroup(backEnd);
    await sleep(seconds * 1000);
    const page = browser.seconds() - pageBefore;
    const host = secondsOfGroup(backEnd) - hostBefore;
    const share = (((host + page) / seconds) * 100).toFixed(2);
    console.log(
      `  ${name}, ${state}: browser ${page.toFixed(2)} s, back end ${host.toFixed(2)} s in ${seconds} s: ${share} % of a core`,
    );
  };
  try {
    await browser.until("document.body.innerText.includes('3 of 3 votes') && document.title.startsWith('Topology')");
    await sleep(SETTLE_MS);
    await measure('visible');
    await browser.hide();
    await sleep(NEW_TAB_MS);
    await measure('hidden');
    await cluster.killNode();
    const killed = performance.now();
    await browser.until("document.title.includes('degraded')");
    console.log(
      `  ${name}, hidden: the alarm comes ${((performance.now() - killed) / 1000).toFixed(1)} s after a death`,
    );
    await browser.send('Page.navigate', { url: 'about:blank' });
    await sleep(NEW_TAB_MS);
    const before = browser.seconds();
    await sleep(seconds * 1000);
    console.log(`  the same browser with empty pages: ${(browser.seconds() - before).toFixed(2)} s in ${seconds} s`);
  } finally {
    await browser.close();
  }
}
