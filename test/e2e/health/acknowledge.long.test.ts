/** On the Proxmox VE demo, a node that its watchdog has reset keeps the status amber until the warning is acknowledged. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';

test('a reset is shown after the node has rejoined, and ends with its button', async (context) => {
  const demo = await DemoApp.open();
  context.after(() => demo.close());
  await demo.api.startDemo('proxmox');
  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  page.setDefaultTimeout(100_000);
  const status = page.getByTestId('cluster-card');
  await status.getByText('Healthy').waitFor();
  await page.getByRole('link', { name: 'Topology' }).click();
  assert.equal(await page.getByTestId('health-management').getByTestId('evidence-age').innerText(), 'now');
  await inAllLooks(view, 'health-passed');

  await demo.api.labCut(['pve3']);
  const isReset = (): boolean =>
    demo.app
      .observations()
      .some(({ observation: { resetLog } }) => resetLog?.state === 'known' && resetLog.value.resets.length > 0);
  await demo.waitFor('the reset', isReset, 100_000);
  await demo.api.labHeal();
  await status.getByText('pve3 was reset').waitFor();
  await page.getByTestId('cluster-trouble').waitFor({ state: 'detached' });
  const warning = page.getByTestId('finding-node-fenced');
  await warning.getByText('pve3 was reset by its watchdog at').waitFor();
  await inAllLooks(view, 'health-reset');
  await warning.getByRole('button', { name: 'Open Timeline' }).click();
  await page.waitForURL(/timeline/);
  await page.getByRole('link', { name: 'Topology' }).click();
  await warning.getByRole('button', { name: 'Acknowledge' }).click();
  await status.getByText('Healthy').waitFor();
  await page.getByRole('button', { name: 'Run the health check' }).click();
  await page.getByTestId('checkup-age').getByText('Last full check').waitFor();
  assert.equal(await warning.count(), 0);
  assert.deepEqual(view.complaints, []);
});
