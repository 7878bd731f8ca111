/** Exports the plan of a draft from the editor and from the apply dialog, and opens the HTML file as its reader would. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { openPage, type OpenPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';

const COMMENT = '# <img src=x onerror="document.title=1"> ticket 42';

let demo: DemoApp;
let view: OpenPage;

before(async () => {
  demo = await DemoApp.start();
  view = await openPage(await demo.address());
  view.page.setDefaultTimeout(60_000);
  await view.page.getByTestId('ring').waitFor();
});
after(async () => {
  await view?.close();
  await demo?.close();
});

async function exportFrom(place: Locator | Page, format: 'html' | 'markdown'): Promise<{ name: string; text: string }> {
  await place.getByTestId('export-plan').click();
  const [download] = await Promise.all([
    view.page.waitForEvent('download'),
    view.page.getByTestId(`export-${format}`).click(),
  ]);
  return { name: download.suggestedFilename(), text: await readFile(await download.path(), 'utf8') };
}

test('the plan is saved as Markdown and as one HTML file', async () => {
  const { page } = view;
  const { file } = await demo.api.openConf(demo.cluster().id);
  const draft = file.text
    .replace('totem {', `${COMMENT}\n$&`)
    .replace('linknumber: 1', '$&\n    knet_link_priority: 20');
  await page.evaluate(`location.hash = '#/configuration'`);
  await page.getByTestId('apply').waitFor();
  assert.equal(await page.getByTestId('export-plan').count(), 0);
  await page
    .getByTestId('file-chooser')
    .setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer: Buffer.from(draft) });

  const markdown = await exportFrom(page, 'markdown');
  assert.match(markdown.name, /-change-v2\.md$/);
  assert.match(
    markdown.text,
    /knet_link_priority is set to 20[^]*before the countdown ends[^]*^\+ +config_version: 2$/m,
  );
  await view.screenshot('export-editor');

  await page.getByTestId('apply').click();
  const html = await exportFrom(page.getByTestId('apply-dialog'), 'html');
  await inAllLooks(view, 'export-dialog');
  assert.deepEqual(view.complaints, []);

  await page.goto('about:blank');
  const requests: string[] = [];
  page.on('request', (request) => requests.push(request.url()));
  await page.setContent(html.text);
  assert.deepEqual(await page.locator('h2').allInnerTexts(), [
    'Changes',
    'Restarts',
    'Consequences',
    'After a node failure',
    'Diagram',
    'Rollback',
    'Diff',
    'Previous file',
  ]);
  const shown = await page.locator('main').innerText();
  for (const part of [`+${COMMENT}`, 'within 60 s', 'demo3 ', 'priority default → 20'])
    assert.ok(shown.includes(part), part);
  assert.deepEqual(requests, []);
  await inAllLooks(view, 'export-html');
});
