/** The life of a Proxmox VE cluster through the page: from standalone hosts to three nodes, and back to one. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { setValue } from '../../../../agent/core/conf/index.ts';
import { buildPage } from '../../../../build/page.ts';
import type { OperationKind } from '../../../../electron/host/api.ts';
import { serveBrowser, type BrowserServer } from '../../../../electron/host/web/server.ts';
import { openPage, project, type OpenPage } from '../../../e2e/app.ts';
import { replaceDraft } from '../../../e2e/configuration/replace-draft.ts';
import { inAllLooks } from '../../../e2e/looks.ts';
import { AppOnCluster } from '../../../node/app-on-cluster.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { NODES, PveHosts } from '../../proxmox/pve-hosts.ts';

const WAIT_MS = 90_000;
const OPERATION_MS = 400_000;

describe('Proxmox VE membership through the page', { skip: whyNoHosts() }, () => {
  let hosts: PveHosts;
  let on: AppOnCluster;
  let server: BrowserServer;
  let view: OpenPage;
  let page: Page;

  const at = (id: string): Locator => page.getByTestId(id);
  const choose = (name: RegExp): Promise<void> => page.getByRole('menuitem', { name }).click();
  const openNodeMenu = (name: string): Promise<void> => at(`node-${name}`).click({ button: 'right' });
  const openScreen = (name: string): Promise<void> => page.getByRole('navigation').getByRole('link', { name }).click();
  const readConf = async (): Promise<string> => (await on.app.api.openConf(on.cluster.id)).file.text;

  /** Presses the button, and waits until its operation is done. */
  async function start(button: Locator, kind: OperationKind): Promise<void> {
    const known = on.app.snapshot().operations.map(({ id }) => id);
    await button.click();
    const find = () => on.app.snapshot().operations.find(({ id }) => !known.includes(id));
    const { id } = await until('the operation', WAIT_MS, () => find() ?? false);
    const ended = await on.ended(id, OPERATION_MS);
    assert.deepEqual([ended.kind, ended.state, ended.error], [kind, 'done', null]);
    await page.getByText(ended.result).first().waitFor();
    await page.keyboard.press('Escape');
  }

  async function assertVotes(votes: number): Promise<void> {
    const pattern = new RegExp(`Quorate: +Yes.*Expected votes: +${votes}\\n.*Total votes: +${votes}\\n`, 's');
    assert.match(await hosts.run('hp1', 'pvecm status'), pattern);
  }

  before(async () => {
    const staticDirectory = await buildPage(project);
    hosts = await PveHosts.up({ nodeCount: 0, spareCount: 3, hasQnetd: true });
    on = new AppOnCluster(hosts, 'virt');
    for (const name of NODES) await on.app.api.addHost(hosts.login(name));
    await until('the hosts', WAIT_MS, () => on.app.snapshot().hosts.every(({ adopted }) => adopted !== null));
    server = await serveBrowser(on.app, { staticDirectory });
    view = await openPage(server.address());
    page = view.page;
    page.setDefaultTimeout(WAIT_MS);
  });
  after(async () => {
    await view?.close();
    await server?.close();
    await (on === undefined ? hosts?.remove() : on.remove());
  });

  test('a cluster is created on a standalone host', async () => {
    await page.getByRole('button', { name: 'Actions for hp1' }).click();
    await choose(/^Build a cluster/);
    await at('draft-node-hp1').waitFor();
    await at('build-cluster').click();
    const dialog = at('build-dialog');
    await dialog.getByLabel('Cluster name').fill('virt');
    await at('build-review').click();
    await dialog.getByRole('button', { name: /steps with pvecm/ }).click();
    await dialog.getByText(`pvecm create virt --link0 ${hosts.address('hp1')}`).waitFor();
    await inAllLooks(view, 'pvecm-create');
    await start(at('build-confirm'), 'create');
    await assertVotes(1);
  });

  test('of two freshly installed hosts, one is dragged in and one is typed into corosync.conf', async () => {
    const waitUntilReady = (name: string) => at(`ghost-${name}`).and(page.locator('[data-state="ready"]')).waitFor();
    await at('host-hp2').dragTo(at('ring'), { sourcePosition: { x: 80, y: 12 } });
    await waitUntilReady('hp2');
    await openScreen('Configuration');
    // After a build, Configuration still shows the diagram of the drawn file. This test needs the text of the running cluster's file.
    await page.getByText('Cluster virt', { exact: true }).click();
    await page.getByText('corosync.conf of virt').waitFor();
    await at('edit-tab').click();
    const node = `node {\nname: hp3\nnodeid: 7\nring0_addr: ${hosts.address('hp3')}\n}\n`;
    await replaceDraft(page, setValue(await readConf(), 'totem', 'token', '4000').replace('nodelist {\n', `$&${node}`));
    await page.getByRole('button', { name: 'Join hp3…' }).click();
    assert.equal(await at('join-node-dialog').getByLabel('Address on link 0').inputValue(), hosts.address('hp3'));
    await at('join-node-continue').click();
    await waitUntilReady('hp3');
    assert.match(await at('plan-losses').innerText(), /hp2.*storage/s);
    assert.match(await at('plan-tolerance').innerText(), /0 → 1/);
    await inAllLooks(view, 'pvecm-join');
    await start(at('join-confirm'), 'join');
    await assertVotes(3);
    await hosts.assertKeysAuthorized(NODES);
    assert.doesNotMatch(await hosts.run('hp1', 'cat /etc/pve/corosync.conf'), /token: 4000|nodeid: 7/);
  });

  test('the rest of that draft is kept, and a new name opens the rename dialog', async () => {
    await openScreen('Configuration');
    await at('apply').and(page.locator(':enabled')).waitFor();
    await at('review-tab')
      .filter({ hasText: /Compare\s*1$/ })
      .waitFor();
    await page.getByRole('button', { name: 'Discard changes' }).click();
    await at('draft-node-hp3').getByRole('button').first().press('Enter');
    await page.getByLabel('Node name').fill('hp9');
    await page.getByLabel('Node name').press('Enter');
    await hosts.run('hp3', "echo 'lock: backup' > /etc/pve/qemu-server/100.conf");
    await at('review-name').click();
    await at('procedure-plan').getByText('Guest 100 is locked (backup)').waitFor();
    assert.equal(await at('rename-now').isDisabled(), true);
    await hosts.run('hp3', 'rm /etc/pve/qemu-server/100.conf');
    await at('rename-dialog').getByRole('button', { name: 'Check again' }).click();
    await at('procedure-plan').getByText('These get the name hp9').waitFor();
    await inAllLooks(view, 'pvecm-rename');
    await page.keyboard.press('Escape');
    await openScreen('Topology');
  });

  test('a node is separated', async () => {
    await openNodeMenu('hp3');
    await choose(/^Separate hp3/);
    assert.match(await at('plan-tolerance').innerText(), /1 → 0/);
    await inAllLooks(view, 'pvecm-separate');
    await start(at('separate-confirm'), 'remove-node');
    await assertVotes(2);
    await at('host-hp3').waitFor();
  });

  test('a QDevice that is typed into corosync.conf is set up, and removed again', async () => {
    const { id } = await on.app.api.addHost(hosts.login('qnetd'));
    await openScreen('Configuration');
    const device = `device {\nmodel: net\nvotes: 1\nnet {\nhost: ${hosts.address('qnetd')}\nalgorithm: ffsplit\n}\n}\n`;
    await replaceDraft(page, (await readConf()).replace('votequorum\n', `$&${device}`));
    await page.getByRole('button', { name: 'Set up the QDevice…' }).click();
    await at('qdevice-dialog')
      .getByLabel('Host', { exact: true })
      .locator(`option[value="${id}"]:checked`)
      .waitFor({ state: 'attached' });
    await at('qdevice-dialog').getByText('Checking the cluster').waitFor({ state: 'detached' });
    assert.equal(await at('plan-steps').count(), 1, await at('qdevice-dialog').innerText());
    await at('plan-steps').getByRole('button').click();
    await at('qdevice-dialog').getByText('corosync-qnetd-certutil -s').waitFor();
    await inAllLooks(view, 'pvecm-qdevice');
    await start(at('qdevice-confirm'), 'add-qdevice');
    await assertVotes(3);
    await at('conf-procedure-runs').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Discard changes', disabled: true }).waitFor();
    await openScreen('Topology');
    await at('cluster-menu').click();
    await choose(/^Remove the QDevice/);
    await start(at('remove-qdevice-confirm'), 'remove-qdevice');
    await assertVotes(2);
  });

  test('the dead node of a pair is removed, after the confirmation that it is off', async () => {
    await hosts.cutPower(['hp2']);
    await until('the loss of quorum', WAIT_MS, () => !on.cluster.quorum.quorate);
    await openNodeMenu('hp2');
    await choose(/^Remove hp2/);
    await at('is-off').waitFor();
    assert.ok(await at('remove-confirm').isDisabled());
    await at('is-off').check();
    await inAllLooks(view, 'pvecm-remove');
    await start(at('remove-confirm'), 'remove-node');
    await assertVotes(1);
    assert.deepEqual(view.complaints, []);
  });
});
