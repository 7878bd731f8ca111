/** A rolling reboot on the demo, as a user sees it: the plan on the ring, a pause, the run, its result, and an abort. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { untilRunIn } from '../../node/rolling/run-in-app.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

let demo: DemoApp;
let view: OpenPage;
let page: Page;
let guestsBefore = '';

const guests = async (): Promise<string> =>
  (await demo.api.guests(demo.cluster().id)).guests.map(({ node, state, vmid }) => `${vmid} ${node} ${state}`).join();
const shown = (id: string) => page.getByTestId(id);
async function inBothThemes(name: string): Promise<void> {
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await view.screenshot(`rolling-${name}-${colorScheme}`);
  }
}

before(async () => {
  demo = await DemoApp.start();
  view = await openPage(await demo.address());
  page = view.page;
  page.setDefaultTimeout(60_000);
  guestsBefore = await guests();
});
after(async () => {
  await view?.close();
  await demo?.close();
});

test('the plan asks about the guest with a local disk first, and shows the order and the moves on the ring', async () => {
  await shown('plan-rolling').click();
  await shown('stuck-102').getByText('Its disks are on local').waitFor();
  assert.ok(await shown('begin-rolling').isDisabled());
  await shown('plan-of-demo1').hover();
  await page.locator('[data-testid^="move-to-"]').getByText('web').waitFor();
  assert.deepEqual(await page.locator('.turn[data-testid^="turn-"]').allInnerTexts(), ['1', '2', '3']);
  await inBothThemes('1-plan');
  assert.deepEqual(await accessibilityProblems(page), []);
  await shown('stuck-102').getByLabel('Shut down and restart').check();
  await shown('plan-of-demo2').getByText('will be shut down and started again').waitFor();
  await shown('stuck-102').getByLabel('Migrate with local disks').check();
  await shown('plan-of-demo2').getByText('with a copy of its disks').waitFor();
  assert.equal(await guests(), guestsBefore);
});

test('the run reboots each node without an alarm, and brings every guest home', async () => {
  await shown('begin-rolling').click();
  await page.locator('[data-testid^="node-demo"][data-state="absent"]').waitFor();
  assert.equal(await shown('cluster-trouble').count(), 0);
  await inBothThemes('2-reboot');
  await page.evaluate("location.hash = '#/guests'");
  await shown('rolling-bar').getByText('Rolling reboot of demo:').waitFor();
  await inBothThemes('3-bar');
  await shown('rolling-bar').getByRole('button').click();
  await untilRunIn(demo.app, 'the end', ({ outcome }) => outcome !== null);
  await shown('run-end').getByText('Maintenance is done.').waitFor();
  await inBothThemes('4-done');
  assert.equal(await guests(), guestsBefore);
  assert.ok(demo.app.snapshot().lab?.demo?.tried.includes('rolling'));
  const { incidents } = await demo.api.incidents(demo.cluster().id, demo.cluster().rolling?.run.startedMs ?? 0);
  assert.deepEqual(
    incidents.map(({ headline }) => headline),
    ['demo1', 'demo2', 'demo3'].map((name) => `Ringmaster rebooted ${name} for maintenance`),
  );
  await page.getByRole('button', { name: 'Close the result' }).click();
  await shown('turn-marks').waitFor({ state: 'detached' });
});

test('the run of one node pauses for the person, and an abort brings its guest home', async () => {
  await shown('node-demo1').click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Update or reboot this node…' }).click();
  await page.getByLabel('Pause after draining each node').check();
  await shown('plan-of-demo1').getByText('Maintenance pauses before the reboot').waitFor();
  await page.getByRole('button', { name: 'Reboot 1 node' }).click();
  await shown('run-pause').getByText('demo1 is drained.').waitFor();
  await inBothThemes('5-pause');
  assert.deepEqual(await accessibilityProblems(page), []);
  await shown('run-abort').click();
  await inBothThemes('6-abort');
  await shown('abort-confirm').click();
  await shown('run-end').getByText('has aborted the maintenance').waitFor();
  assert.equal(await guests(), guestsBefore);
  assert.deepEqual(view.complaints, []);
});
