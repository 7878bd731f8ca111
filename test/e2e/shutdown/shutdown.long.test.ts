/** Shuts the Proxmox VE demo down and starts it again, on the page. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

let demo: DemoApp;
let view: OpenPage;

before(async () => {
  demo = await DemoApp.open();
  await demo.api.startDemo('proxmox');
  view = await openPage(await demo.address());
  view.page.setDefaultTimeout(30_000);
});
after(async () => {
  await view?.close();
  await demo?.close();
});

const bar = () => view.page.getByTestId('shutdown-bar');
const result = () => view.page.getByTestId('ended-line');

async function show(name: string): Promise<void> {
  for (const colorScheme of ['light', 'dark'] as const) {
    await view.page.emulateMedia({ colorScheme });
    await view.screenshot(`shutdown/${name}-${colorScheme}`);
  }
}

async function expectCalm(text: string, name: string): Promise<void> {
  await bar().getByText(text).waitFor();
  await show(name);
  assert.doesNotMatch(await view.page.locator('body').innerText(), /Repair|Unreachable|Continue without|No quorum/);
}

async function openPlan(): Promise<void> {
  await view.page.getByTestId('cluster-menu').click();
  await view.page.getByRole('menuitem', { name: 'Shut down cluster…' }).click();
}

async function shutDown(): Promise<void> {
  const { page } = view;
  await openPlan();
  const confirm = page.getByRole('dialog').getByRole('button', { name: 'Shut down cluster' });
  await page.getByText('shut down 5 guests in reverse startup order').waitFor();
  assert.ok(await confirm.isDisabled());
  await page.getByLabel('If a guest does not shut down').selectOption('180');
  await page.getByText('after 180 s is powered off').waitFor();
  await page.getByTestId('plan-confirmation').check();
  await show('1-plan');
  await confirm.click();
}

test('a cancellation starts the guests again', async () => {
  await shutDown();
  await expectCalm('Shut down VM 110', '2-stopping');
  await bar().getByRole('button', { name: 'Cancel the shutdown' }).click();
  await result().getByText('The shutdown of pve-demo was undone.').waitFor();
});

test('the app is calm while the cluster is off or starting, and the start restores it', async () => {
  const { page } = view;
  await shutDown();
  await expectCalm('No node responds', '3-off');
  assert.deepEqual(await accessibilityProblems(page), []);
  assert.deepEqual(await bar().getByRole('button').allInnerTexts(), ['Start cluster…']);
  assert.equal(await result().count(), 0, 'the result of the canceled shutdown is replaced');
  assert.deepEqual(
    demo.app.snapshot().lab?.nodes.flatMap(({ name, state }) => (state === 'running' ? [] : `${name} ${state}`)),
    ['pve1 stopped', 'pve2 stopped', 'pve3 stopped'],
  );
  await page.getByTestId('cluster-menu').click();
  await page.getByRole('menuitem', { name: 'Start cluster…' }).waitFor();
  await page.keyboard.press('Escape');
  await demo.api.labStart('pve1');
  await expectCalm('Power on pve2 and pve3', '4-no-quorum');
  await demo.api.labStart('pve2');
  await bar().getByRole('button', { name: 'Start without pve3' }).waitFor();
  await expectCalm('The nodes wait for pve3', '5-waiting');
  assert.equal(await page.getByTestId('health').getByRole('listitem').count(), 6);
  await page.getByTestId('node-pve3').getByText('Waiting for it to boot.').waitFor();
  await bar().getByRole('button', { name: 'Start cluster…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Start cluster' }).click();
  await result().getByText('pve-demo has started.').waitFor();
  await show('6-started');
  const { guests } = await demo.api.guests(demo.cluster('pve-demo').id);
  assert.deepEqual(
    guests.map(({ node, state }) => `${node} ${state}`),
    ['pve1', 'pve2', 'pve3', 'pve3', 'pve1'].map((node) => `${node} running`),
  );
  assert.equal(demo.cluster('pve-demo').health.label, 'Healthy');
  assert.equal(await bar().count(), 0);
  await result().getByRole('button', { name: 'Close' }).click();
  await result().waitFor({ state: 'detached' });
});

test('a refused shutdown is checked again without closing its dialog', async () => {
  const { page } = view;
  const { id } = demo.cluster('pve-demo');
  await openPlan();
  await demo.done(demo.apply((text) => setValue(text, 'totem', 'token', '4000'), 300_000, 'pve-demo'));
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('If a guest does not shut down').selectOption('180');
  await dialog.getByText('The cluster cannot be shut down now').waitFor();
  await show('7-refused');
  await demo.api.confirmConf(id);
  await demo.waitFor('the end of the trial', () => demo.cluster('pve-demo').facts.underWay.length === 0);
  await dialog.getByRole('button', { name: 'Check again' }).click();
  await dialog.getByText('shut down 5 guests in reverse startup order').waitFor();
  assert.equal(await dialog.getByRole('button', { name: 'Check again' }).count(), 0);
});
