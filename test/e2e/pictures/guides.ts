/** Follows the steps of each guide in agent/manual/guides on the demo, takes its picture on the way, and checks the result. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { linksOf, newConf } from '../../../agent/core/conf/index.ts';
import type { DemoApp } from '../serve-demo.ts';
import { waitUntilIdle } from './demo-page.ts';
import { repairButtonOfAlarm } from '../repair/repair-button.ts';

interface Scene {
  readonly page: Page;
  readonly demo: DemoApp;
  capture(): Promise<void>;
}

const click = (page: Page, name: string | RegExp): Promise<void> =>
  page.getByRole('button', { name, exact: true }).last().click();

async function open({ page }: Scene, screen: string): Promise<void> {
  await page
    .getByRole('navigation')
    .getByRole('link', { name: new RegExp(`^${screen}`) })
    .click();
  if (screen === 'Configuration') await page.locator('.view-line').first().waitFor();
}

/** Returns the file that the cluster has afterward. */
async function applyAndKeep({ demo, page }: Scene): Promise<string> {
  await click(page, 'Apply…');
  await click(page, 'Apply with automatic rollback');
  await click(page, 'Keep changes');
  await page.getByTestId('trial-bar').waitFor({ state: 'detached' });
  await waitUntilIdle(page, demo);
  return (await demo.api.openConf(demo.cluster().id)).file.text;
}

async function addLink(scene: Scene): Promise<void> {
  await open(scene, 'Configuration');
  await click(scene.page, 'Add link');
  await scene.page.getByTestId('add-link-now').and(scene.page.locator(':enabled')).waitFor();
  await scene.capture();
  await scene.page.getByTestId('add-link-now').click();
  assert.deepEqual(linksOf(await applyAndKeep(scene)), [0, 1, 2]);
}

async function removeDeadNode({ capture, demo, page }: Scene): Promise<void> {
  await demo.api.labKill('demo3');
  await page.locator('[data-testid="node-demo3"]:not([data-state="member"])').click({ button: 'right' });
  await page.getByRole('menuitem', { name: /^Remove demo3/ }).click();
  const confirm = page.getByTestId('remove-confirm');
  await confirm.and(page.locator(':enabled')).or(page.getByTestId('is-off')).first().waitFor();
  for (const box of await page.getByTestId('is-off').all()) await box.check();
  await capture();
  await confirm.click();
  await page.getByTestId('node-demo3').waitFor({ state: 'detached' });
  await waitUntilIdle(page, demo);
}

async function join({ page }: Scene, name: string, capture = async (): Promise<void> => undefined): Promise<void> {
  await click(page, new RegExp(`^Join ${name}`));
  await page.getByTestId('join-dialog').getByTestId('checks-passed').waitFor();
  await capture();
  await page.getByTestId('join-confirm').click();
  await page.locator(`[data-testid="node-${name}"][data-state="member"]`).waitFor();
}

const TWO_NODES = newConf({
  clusterName: 'branch',
  transport: 'knet',
  secauth: 'on',
  nodes: [1, 2].map((nodeId) => ({
    nodeId,
    name: `node${nodeId}`,
    votes: 1,
    addresses: [{ link: 0, address: `192.0.2.1${nodeId}` }],
  })),
});

/** By the name of the guide and of its picture, in the order of the manual. Each begins where the one before has ended. */
export const GUIDES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  // The demo has no SSH. e2e/hosts/one-address follows the other steps on real hosts.
  async connect(scene) {
    await open(scene, 'Hosts');
    await click(scene.page, /^Add a host/);
    await scene.page.getByLabel('Address', { exact: true }).fill('pve1.example.com');
    await scene.capture();
    await scene.page.keyboard.press('Escape');
  },
  async 'off-node'({ capture, demo, page }) {
    await demo.api.labKill('demo3');
    await page.locator('[data-testid="node-demo3"][data-status="offline"]').click({ button: 'right' });
    await page.getByRole('menuitem', { name: 'Mark as off on purpose…' }).click();
    await click(page, 'Mark as off');
    await page.locator('[data-testid="node-demo3"][data-status="off"]').waitFor();
    await page.getByTestId('cluster-trouble').waitFor({ state: 'detached' });
    await capture();
    await demo.api.labStart('demo3');
    await demo.waitFor('the end of the mark', () =>
      demo.cluster().members.every(({ offMark }) => offMark === undefined),
    );
  },
  async 'token-timeout'(scene) {
    const { page } = scene;
    await open(scene, 'Configuration');
    await page.getByTestId('conf-editor').locator('.view-lines').click();
    await page.keyboard.press('Control+End');
    await page.getByTestId('conf-editor').getByText('3000', { exact: true }).dblclick();
    await page.keyboard.insertText('5000');
    await page.mouse.move(0, 0);
    await scene.capture();
    assert.match(await applyAndKeep(scene), /token: 5000/);
  },
  'add-link': addLink,
  async 'move-network'(scene) {
    await open(scene, 'Configuration');
    await scene.page.getByTestId('draft-link-0').click({ button: 'right' });
    await scene.page.getByRole('menuitem', { name: /^Remove link 0/ }).click();
    await scene.capture();
    assert.deepEqual(linksOf(await applyAndKeep(scene)), [1, 2]);
  },
  'add-node': (scene) => join(scene, 'spare1', scene.capture),
  async 'replace-node'(scene) {
    await removeDeadNode(scene);
    await click(scene.page, /^Recover vm:101/);
    await scene.page.getByTestId('repair-confirmation').check();
    await click(scene.page, 'Repair');
    await scene.page.getByTestId('ended-line').getByText('The repair of demo is complete').waitFor();
    // A removed node with our agent leaves its cluster when it starts, so it stands for the new server.
    await scene.demo.api.labStart('demo3');
    await join(scene, 'demo3');
  },
  async 'add-qdevice'(scene) {
    const { page } = scene;
    await page.getByTestId('cluster-menu').click();
    await page.getByRole('menuitem', { name: 'Add a QDevice…' }).click();
    await page
      .getByTestId('qdevice-dialog')
      .getByLabel('Host')
      .selectOption({ value: scene.demo.hostId('spare2') });
    await page.getByTestId('qdevice-plan').waitFor();
    await scene.capture();
    await click(page, 'Add');
    await page.getByTestId('quorum-summary').getByText('5 of 5 votes').waitFor();
  },
  async 'lost-quorum'({ capture, demo, page }) {
    for (const name of ['demo2', 'demo3', 'spare1']) await demo.api.labKill(name);
    await demo.waitFor('lost quorum', () => !demo.cluster().quorum.quorate);
    await repairButtonOfAlarm(page).click();
    await page.getByTestId('missing-temporary').click();
    await page.getByTestId('repair-confirmation').first().waitFor();
    await page.locator('.views[aria-busy="false"]').waitFor();
    for (const box of await page.getByTestId('repair-confirmation').all()) await box.check();
    await capture();
    await click(page, 'Repair');
    await demo.waitFor('a writable /etc/pve', () => demo.cluster().writability === 'writable');
    for (const name of ['demo2', 'demo3', 'spare1']) await demo.api.labStart(name);
    await demo.waitFor('a healthy cluster', () => demo.cluster().health.isSound);
  },
  async 'design-file'({ capture, page }) {
    await page.evaluate("location.hash = '#/configuration/file'");
    await page.getByTestId('open-menu').waitFor();
    const buffer = Buffer.from(TWO_NODES);
    await page.getByTestId('file-chooser').setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer });
    await page.getByText('Design advice').waitFor();
    await capture();
  },
};
