/** Repairs a cluster in the page, from its alarm. */
import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import type { CauseKind, RepairRequest } from '../../../electron/host/api.ts';
import type { OpenPage } from '../app.ts';
import { repairButtonOfAlarm } from './repair-button.ts';

const MAX_CLICKS = 5;
const PLAN = { timeout: 90_000 };
const REPAIR = { timeout: 400_000 };

/**
 * Makes the choices of `request` in the dialog, and resolves when the repair is done. `causes` names the screenshot. `startedMs` is the
 * time of the first click.
 */
export async function repairByClicks(
  { page, screenshot }: OpenPage,
  causes: readonly CauseKind[],
  { fileEdit, keepDataOf, missingNodes, strayNodes, text }: RepairRequest = {},
): Promise<{ readonly clicks: number; readonly startedMs: number }> {
  let clicks = 0;
  const click = async (target: Locator): Promise<void> => {
    clicks++;
    await target.click(PLAN).catch(async (error: unknown) => {
      throw new Error(`The page shows:\n${await page.locator('body').innerText()}`, { cause: error });
    });
  };
  const dialog = page.getByTestId('repair-dialog');
  const planned = dialog.locator('.views[aria-busy="false"]');
  const choose = async (testId: string): Promise<void> => {
    await click(dialog.getByTestId(testId));
    await planned.waitFor(PLAN);
  };
  const name = `repair-${[...causes, missingNodes ?? []].flat().join('-')}`;
  await click(repairButtonOfAlarm(page));
  const startedMs = Date.now();
  await planned.waitFor(PLAN);
  if (text !== undefined) {
    await click(dialog.getByTestId('repair-file-tab'));
    await click(dialog.locator('.view-line').first());
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
    for (const keys of ['Control+A', 'Control+V']) await page.keyboard.press(keys);
    await choose('repair-replan');
  }
  if (strayNodes !== undefined) await choose(`stray-${strayNodes}`);
  if (fileEdit !== undefined) await choose(`edit-${fileEdit}`);
  if (missingNodes !== undefined) await choose(`missing-${missingNodes}`);
  if (keepDataOf !== undefined) await choose(`keep-${keepDataOf}`);
  for (const box of await dialog.getByTestId('repair-confirmation').all()) await click(box);
  await screenshot(name);
  assert.ok(await dialog.getByTestId('repair-confirm').isEnabled(), await dialog.innerText());
  await click(dialog.getByTestId('repair-confirm'));
  const operation = page.getByTestId('operation-repair');
  await page.getByTestId('running-line').filter({ has: operation }).waitFor(PLAN);
  await page.getByTestId('ended-line').filter({ has: operation }).waitFor(REPAIR);
  assert.equal(await operation.getAttribute('data-state'), 'done', await operation.innerText());
  assert.ok(clicks <= MAX_CLICKS, `${clicks} clicks`);
  return { clicks, startedMs };
}
