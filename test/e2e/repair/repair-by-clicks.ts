/** Repairs a cluster in the page, from its alarm. */
import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import type { CauseKind, MissingNodesChoice } from '../../../electron/host/api.ts';
import type { OpenPage } from '../app.ts';

const MAX_CLICKS = 5;
const PLAN = { timeout: 90_000 };
const REPAIR = { timeout: 400_000 };

/** Prints the clicks, and the seconds from the first click to the end of the repair's health check. */
export async function repairByClicks(
  { page, screenshot }: OpenPage,
  causes: readonly CauseKind[],
  missingNodes?: MissingNodesChoice,
): Promise<void> {
  let clicks = 0;
  const click = async (target: Locator): Promise<void> => {
    clicks++;
    await target.click(PLAN);
  };
  const dialog = page.getByTestId('repair-dialog');
  const planned = dialog.locator('.views[aria-busy="false"]');
  await click(page.getByTestId('cluster-trouble').getByRole('button', { name: 'Repair…' }));
  const startedMs = Date.now();
  await planned.waitFor(PLAN);
  for (const kind of causes)
    assert.ok((await dialog.getByTestId(`cause-${kind}`).count()) > 0, `no cause ${kind}: ${await dialog.innerText()}`);
  if (missingNodes !== undefined) {
    await click(dialog.getByTestId(`missing-${missingNodes}`));
    await planned.waitFor(PLAN);
  }
  for (const box of await dialog.getByTestId('repair-confirmation').all()) await click(box);
  await screenshot(`repair-${causes.join('-')}`);
  assert.ok(await dialog.getByTestId('repair-confirm').isEnabled(), await dialog.innerText());
  await click(dialog.getByTestId('repair-confirm'));
  const operation = page.getByTestId('operation-repair');
  await page.getByTestId('running-line').filter({ has: operation }).waitFor(PLAN);
  await page.getByTestId('ended-line').filter({ has: operation }).waitFor(REPAIR);
  assert.equal(await operation.getAttribute('data-state'), 'done', await operation.innerText());
  console.log(`Repaired ${causes.join(' and ')}: ${clicks} clicks, ${Math.round((Date.now() - startedMs) / 1000)} s`);
  assert.ok(clicks <= MAX_CLICKS, `${clicks} clicks`);
}
