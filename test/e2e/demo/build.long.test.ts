/** Builds a second cluster from the spare hosts of the Proxmox VE demo, without dragging. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';

let demo: DemoApp;
let view: OpenPage;

before(async () => {
  demo = await DemoApp.open();
  await demo.api.startDemo('proxmox');
  view = await openPage(await demo.address());
  view.page.setDefaultTimeout(120_000);
});
after(async () => {
  await view?.close();
  await demo?.close();
});

test('two hosts become a cluster by menu and keyboard, but not in read-only mode', async () => {
  const { page } = view;
  const at = (id: string) => page.getByTestId(id);
  const setReadOnly = (readOnly: boolean) => demo.api.markCluster(demo.hostId('pve5'), { colour: null, readOnly });
  await page.getByRole('button', { name: 'Actions for pve4' }).click();
  await page.getByRole('menuitem', { name: 'Build a cluster…' }).click();
  await at('draft-node-pve4').waitFor();
  await at('diagram-host-pve5').press('Enter');
  await at('draft-node-pve5').waitFor();
  await inAllLooks(view, 'build-demo-drawn');

  await setReadOnly(true);
  await at('build-cluster').and(page.locator(':disabled, [aria-disabled="true"]')).waitFor();
  await setReadOnly(false);
  await at('build-cluster').click();
  await at('build-dialog').getByLabel('Cluster name').fill('second');
  await inAllLooks(view, 'build-demo-form');
  assert.deepEqual(await accessibilityProblems(page), []);
  await at('build-review').click();
  await at('build-confirm').waitFor();
  await inAllLooks(view, 'build-demo-plan');
  await at('build-confirm').click();

  await at('build-drill').waitFor();
  await inAllLooks(view, 'build-demo-done');
  const { facts, members } = demo.cluster('second');
  assert.deepEqual(
    [members.map(({ state }) => state), facts.links],
    [
      ['member', 'member'],
      [0, 1],
    ],
  );
  await at('build-drill').click();
  await at('drill-name').waitFor();
  assert.deepEqual(view.complaints, []);
});
