/** Tests the page of a node on the demo, and with invented packages, which the demo does not have. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '../../../agent/core/result.ts';
import type { NodeSoftware } from '../../../agent/core/updates/software.ts';
import type { BackendApi } from '../../../electron/host/api.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inventedGuest } from '../invented-guests.ts';
import { inventedLinkHistory } from '../invented-links.ts';
import { DemoApp } from '../serve-demo.ts';
import { serveInvented } from '../serve-invented.ts';

const DENIED =
  'https://example.com/debian answers 401 Unauthorized, so its updates are missing. The repository needs a valid login.';
const RUNNING = '6.1.0-28-amd64';
const NEXT = '6.1.0-30-amd64';
const UPDATES = [
  { name: 'corosync', from: '3.1.7-1', to: '3.1.7-1+deb12u2' },
  { name: 'libknet1', from: null, to: '1.25-1' },
];

const softwareOf = (isRefreshed: boolean): NodeSoftware => ({
  bootId: 'first',
  manager: 'apt',
  byHand: null,
  waiting: ok({
    updates: isRefreshed ? UPDATES : [],
    removals: [],
    keptBack: ['held'],
    unfinished: [],
    restarts: isRefreshed ? ['corosync'] : [],
    refusal: null,
  }),
  listsAgeS: isRefreshed ? 0 : 3 * 86_400,
  kernel: { running: RUNNING, next: NEXT, isPinned: false },
  rebootReason: `Kernel ${NEXT} is installed, and ${RUNNING} runs.`,
  versions: { kernel: RUNNING, system: 'Debian 12', corosync: '3.1.7', qemu: '7.2.22', pacemaker: null, proxmox: null },
  lastUpdate: { state: 'done', reason: null, lines: ['Setting up <b>openssl</b> ...'], nextLine: 1, begunMs: 1e12 },
});

async function look({ page, screenshot }: OpenPage, name: string): Promise<void> {
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await screenshot(`node-page-${name}-${colorScheme}`);
  }
  assert.deepEqual(await accessibilityProblems(page), []);
}

test('the page shows what waits, refreshes only by its button, and marks as old what a dead node has told', async (t) => {
  const served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }]));
  t.after(() => served.close());
  let refreshes = 0;
  Object.assign(served.api, {
    nodeSoftware: async () => softwareOf(refreshes > 0),
    refreshPackageLists: async () => {
      refreshes += 1;
      return { problems: [{ address: null, sentence: DENIED }] };
    },
    guests: async () => ({ guests: [inventedGuest(100, { node: 'pve2' })], missing: [] }),
    linkHistory: async (cluster, query) => {
      const history = await inventedLinkHistory(cluster, query);
      const share = (of: number) => history.series.peakUs.map((us) => (us === null ? null : us / of));
      return { ...history, load: { meanCpu: share(9000), peakCpu: share(6500), memory: share(7000), isOfApp: false } };
    },
  } satisfies Partial<BackendApi>);
  const view = await openPage(served.address());
  t.after(() => view.close());
  const { complaints, page } = view;
  await page.setViewportSize({ width: 1440, height: 1250 });
  const updates = page.getByTestId('node-updates');

  await page.getByTestId('node-pve2').click({ button: 'right' });
  await page.getByTestId('menu-node-page').click();
  await updates.getByText('No updates available. The package lists were refreshed 3 days ago.').waitFor();
  await page.getByTestId('needs-reboot').getByText(NEXT).waitFor();
  assert.deepEqual([/#\/node\/pve2/.test(page.url()), refreshes], [true, 0]);
  await page.getByTestId('refresh-lists').click();
  await updates.getByText('3.1.7-1+deb12u2').waitFor();
  await updates.getByText(DENIED).waitFor();
  await updates.getByRole('button', { name: /^The last update/ }).click();
  await updates.getByText('Setting up <b>openssl</b>').waitFor();
  await look(view, 'healthy');

  served.show(inventedSnapshot([{ name: 'prod', nodes: 3, off: [2] }]));
  await updates.getByText('The host is not connected. Showing data collected').waitFor();
  assert.ok(await page.getByTestId('refresh-lists').isDisabled());
  await look(view, 'dead');
  await page.evaluate("location.hash = '#/node/pve9'");
  await page.getByText('Node pve9 not found').waitFor();
  assert.deepEqual(complaints, []);
});

test('the demo has the page, without the parts that need packages', async (t) => {
  const demo = await DemoApp.start();
  t.after(() => demo.close());
  const view = await openPage(await demo.address());
  t.after(() => view.close());
  const { complaints, page } = view;
  await page.getByTestId('node-demo3').waitFor();
  await page.getByTestId('open-palette').click();
  await page.keyboard.type('demo3 kernel');
  await page.getByRole('option', { name: /Open node page/ }).click();
  await page.getByRole('heading', { name: 'demo3', level: 1 }).waitFor();
  await page.getByTestId('graph-cpu').locator('canvas').waitFor();
  await page.getByTestId('node-incidents').getByText('demo3 dropped out').waitFor();
  await page.getByTestId('guests').waitFor();
  assert.equal(await page.getByTestId('node-updates').count(), 0);
  await assert.rejects(demo.api.refreshPackageLists(demo.hostId('demo3')), /simulated machine has no packages/);
  await look(view, 'demo');
  await page.evaluate("location.hash = '#/guests'");
  await page.getByTestId('guests-of-demo2').getByRole('link').click();
  await page.getByRole('heading', { name: 'demo2', level: 1 }).waitFor();
  const { findings, unchecked } = await demo.api.checkUp(demo.cluster().id);
  assert.deepEqual([findings, unchecked], [[], []]);
  assert.deepEqual(complaints, []);
});
