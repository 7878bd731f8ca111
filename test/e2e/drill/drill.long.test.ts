/** A drill on the Proxmox VE demo, from What if to the report. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

test('What if starts a drill, whose report Timeline keeps', async (context) => {
  const realNow = Date.now.bind(Date);
  let skippedMs = 0;
  context.mock.method(Date, 'now', () => realNow() + skippedMs);
  const demo = await DemoApp.open();
  context.after(() => demo.close());
  await demo.api.startDemo('proxmox');
  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  page.setDefaultTimeout(60_000);
  const shows = (id: string, text: RegExp): Promise<void> => page.getByTestId(id).filter({ hasText: text }).waitFor();
  async function showInBothThemes(name: string): Promise<void> {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await view.screenshot(`drill/${name}-${colorScheme}`);
    }
    assert.deepEqual(await accessibilityProblems(page), []);
  }

  await page.getByTestId('node-pve1').click({ modifiers: ['Alt'] });
  await page.getByTestId('what-if-drill').click();
  await shows('drill-refusals', /HA does not manage vm:110 on pve1/);
  await page.getByTestId('drill-guests').selectOption('migrate');
  await shows('drill-effects', /This interrupts web \(vm:100\)\./);
  assert.ok(await page.getByTestId('drill-start').isDisabled());
  await page.getByTestId('drill-name').fill('pve-demo');
  await showInBothThemes('plan');
  await page.getByTestId('drill-start').click();

  await shows('drill-state', /to be fenced/);
  await page.locator('[data-testid="node-pve1"][data-state="absent"]').waitFor();
  await shows('timeline-membership', /\d\.\d s/);
  await showInBothThemes('running');
  const hasEnded = async (): Promise<boolean> => {
    skippedMs += 2000;
    await demo.api.labStart('pve4');
    return demo.cluster('pve-demo').drill?.last.outcome !== null;
  };
  assert.ok(await until(hasEnded, 60_000, 100));
  await shows('drill-outcome', /Passed\. All interrupted workloads ran again after 12\d\.\d s/);
  await page.getByTestId('health-recovery').getByRole('button').first().click();
  await shows('last-drill', /Last confirmed by a drill: .* \(Isolate pve1\)/);
  await showInBothThemes('passed');
  assert.equal(await page.getByText('All interrupted workloads ran again').count(), 1);
  await page.getByRole('button', { name: 'Close the result' }).click();
  await page.getByTestId('operations-drawer').waitFor({ state: 'detached' });
  assert.equal(await page.getByTestId('ended-line').count(), 0);

  await page.getByRole('link', { name: /^Timeline/ }).click();
  await page.getByText('Drills', { exact: true }).click();
  await shows('drills', /Isolate pve1.*Passed/s);
  await showInBothThemes('timeline');
  await page.getByTestId('drill-move-back').click();
  await page.getByTestId('drill-move-back').waitFor({ state: 'detached' });
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByTestId('drill-report').click()]);
  await page.setContent(readFileSync(await download.path(), 'utf8'));
  await page.getByRole('cell', { name: 'pve-ha-lrm: service status vm:100 started' }).waitFor();
  await page.setViewportSize({ width: 800, height: 1400 });
  await page.emulateMedia({ media: 'print' });
  await view.screenshot('drill/report');
});
