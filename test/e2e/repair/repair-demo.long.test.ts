/** The failure that the demo offers to repair, from the Lab menu to the tick in Things to try. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';
import { repairByClicks } from './repair-by-clicks.ts';

test('a node of the demo gets a wrong authkey, and is repaired from the alarm', async (context) => {
  const demo = await DemoApp.start();
  context.after(() => demo.close());
  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  await page.getByTestId('lab-menu').click();
  await inAllLooks(view, 'repair-lab-menu');
  await page.getByRole('menuitem', { name: 'Give demo3 a wrong authkey' }).click();
  await page.locator('[data-testid="node-demo3"][data-state="absent"]').waitFor();
  await inAllLooks(view, 'repair-demo-alarm');
  await repairByClicks(view, ['authkey']);
  await page.locator('[data-testid="node-demo3"][data-state="member"]').waitFor();
  await page.getByTestId('cluster-trouble').waitFor({ state: 'detached' });
  await page.getByTestId('things-to-try').click();
  await page.locator('[data-testid="try-repair"][data-done="true"]').waitFor();
  await inAllLooks(view, 'repair-things-to-try');
  assert.deepEqual(view.complaints, []);
});
