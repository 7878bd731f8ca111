/** A monitoring key through the page: it is created on two nodes, follows a join, serves a second window, and is revoked. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import ssh2 from 'ssh2';
import { buildPage } from '../../../../build/page.ts';
import { serveBrowser } from '../../../../electron/host/web/server.ts';
import { openPage, project, type OpenPage } from '../../../e2e/app.ts';
import { inAllLooks } from '../../../e2e/looks.ts';
import { AppOnCluster } from '../../../node/app-on-cluster.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { ProceduresOnPve } from './procedures-on-pve.ts';

const WAIT_MS = 240_000;

describe('a monitoring key through the page', { skip: whyNoHosts() }, () => {
  const opened = new AsyncDisposableStack();
  const folder = opened.adopt(mkdtempSync(join(tmpdir(), 'ringmaster-key-')), (path) =>
    rmSync(path, { recursive: true }),
  );
  const pair = ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256 });
  let on: ProceduresOnPve;
  let monitor: AppOnCluster;
  let admin: OpenPage;

  async function openWindow({ app }: AppOnCluster): Promise<OpenPage> {
    const server = await serveBrowser(app, { staticDirectory: await buildPage(project) });
    opened.defer(() => server.close());
    const view = opened.adopt(await openPage(server.address()), (page) => page.close());
    view.page.setDefaultTimeout(WAIT_MS);
    return view;
  }

  async function openDialog(): Promise<void> {
    await admin.page.getByTestId('node-hp1').waitFor();
    await admin.page.keyboard.press('Control+k');
    await admin.page.keyboard.type('monitoring key');
    await admin.page.getByRole('option', { name: /^Create a monitoring key/ }).click();
  }

  before(async () => {
    on = opened.adopt(await ProceduresOnPve.up({ nodeCount: 2, spareCount: 1 }), (rig) => rig.remove());
    await on.addHosts(['hp1', 'hp2', 'hp3']);
    await until('the cluster', WAIT_MS, () => on.quorate(2));
    admin = await openWindow(on);
  });
  after(() => opened.disposeAsync());

  test('the dialog refuses a private key, and adds a public one', async () => {
    const { page } = admin;
    await openDialog();
    await page.getByLabel('Public key').fill(pair.private);
    await page.getByTestId('add-monitoring-key').click();
    await page.getByText('This is a private key').waitFor();
    await page.getByLabel('Public key').fill(pair.public);
    await page.getByTestId('add-monitoring-key').click();
    await page.getByTestId('monitoring-key').getByText('On hp1 and hp2.').waitFor();
    await inAllLooks(admin, 'monitoring-key');
    await page.keyboard.press('Escape');
  });

  test('a node that joins gets the key', async () => {
    await on.join(['hp3']);
    await until('the key on hp3', WAIT_MS, async () => {
      const { keys } = await on.app.api.listMonitoringKeys(on.cluster.id);
      return keys[0]?.nodes.length === 3;
    });
  });

  test('a window with the key shows the cluster, and offers no change', async () => {
    const identityFile = join(folder, 'key');
    writeFileSync(identityFile, pair.private, { mode: 0o600 });
    const { paths } = on.hosts;
    monitor = new AppOnCluster({ paths, path: () => '', remove: async () => undefined }, on.cluster.name);
    opened.defer(() => monitor.remove());
    for (const name of ['hp1', 'hp2', 'hp3']) await monitor.app.api.addHost({ ...on.hosts.login(name), identityFile });
    const view = await openWindow(monitor);
    await view.page.getByTestId('read-only-key').getByText('The nodes enforce read-only access.').waitFor();
    await until('the checks', WAIT_MS, () => monitor.quorate(3) && monitor.cluster.checkup.last !== null);
    await until('the same status', WAIT_MS, () => monitor.cluster.health.level === on.cluster.health.level);
    await inAllLooks(view, 'monitoring-key-window');
    await view.page.getByTestId('node-hp3').click({ button: 'right' });
    await view.page.getByRole('menuitem').first().waitFor();
    assert.doesNotMatch(await view.page.getByRole('menu').innerText(), /Remove|Rename|maintenance/);
  });

  test('that window follows a fault, also on a node whose pmxcfs is stopped', async () => {
    await on.run('hp3', 'systemctl stop pve-cluster');
    await until('the finding', WAIT_MS, () =>
      monitor.cluster.health.causes.some(({ message }) => /pmxcfs|pve-cluster/.test(message)),
    );
    assert.ok(monitor.app.snapshot().hosts.every(({ connection }) => connection.kind === 'connected'));
  });

  test('after Revoke, the open connections of that window end', async () => {
    await openDialog();
    await admin.page.getByTestId('revoke-monitoring-key').click();
    await admin.page.getByTestId('monitoring-key').waitFor({ state: 'detached' });
    await until('the refusals', WAIT_MS, () =>
      monitor.app.snapshot().hosts.every(({ connection }) => connection.kind !== 'connected'),
    );
  });
});
