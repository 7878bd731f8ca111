/** The keyboard focus when the help opens and closes. */
import { after, before, test } from 'node:test';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;

before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }]));
  view = await openPage(served.address());
});

after(async () => {
  await view?.close();
  await served?.close();
});

test('F1 puts the cursor into the search of the help, and Escape or F1 returns it', async () => {
  const { page } = view;
  const opener = page.getByRole('navigation').getByRole('link', { name: 'Hosts' });
  const focused = page.locator(':focus');
  const search = page.getByLabel('Search the manual');
  await opener.focus();
  await page.keyboard.press('F1');
  await search.and(focused).waitFor();
  await page.keyboard.type('quorum');
  await page.getByTestId('manual-results').waitFor();
  await page.keyboard.press('Escape');
  await page.keyboard.press('Escape');
  await opener.and(focused).waitFor();
  await search.focus();
  await page.keyboard.press('F1');
  await search.waitFor({ state: 'detached' });
  await opener.and(focused).waitFor();
});
