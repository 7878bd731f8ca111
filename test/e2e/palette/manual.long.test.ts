/** The palette searches the headings and the text of the manual, and opens the section. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';

test('a heading and a word of the text lead to their section, and a name finds no section', async (context) => {
  const demo = await DemoApp.open();
  context.after(() => demo.close());
  await demo.api.startDemo('proxmox');
  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  const manual = page.getByTestId('palette').getByRole('group', { name: 'Manual' });
  async function search(words: string): Promise<void> {
    await page.getByTestId('open-palette').click();
    await page.getByRole('combobox', { name: 'Search or run a command' }).fill(words);
  }

  await search('acknowledge a fencing');
  await manual.getByRole('option', { name: /Acknowledge a fencing/, selected: true }).waitFor();
  await inAllLooks(view, 'palette-manual');
  await page.keyboard.press('Enter');
  const heading = page.getByTestId('help').getByRole('heading', { name: 'Acknowledge a fencing' });
  await heading.waitFor();
  const isInSight = async (): Promise<boolean> => {
    const { y = -1 } = (await heading.boundingBox()) ?? {};
    return y >= 0 && y < (page.viewportSize()?.height ?? 0);
  };
  await demo.waitFor('the section', isInSight, 10_000);

  await search('POWEROFF_WAIT');
  await manual
    .getByRole('option', { name: /Before you rely on it|Shut down from a UPS/ })
    .first()
    .click();
  await page.getByTestId('help').getByText('POWEROFF_WAIT').waitFor();

  await search('pve2');
  await page.getByRole('option', { name: /^pve2/, selected: true }).waitFor();
  assert.equal(await manual.count(), 0);
  assert.deepEqual(view.complaints, []);
});
