/** The way into the app in a browser, without a lab: from the file that `npm start` opens to a page that works. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { writeRedirect } from '../../../build/open-browser.ts';
import { buildPage } from '../../../build/page.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { serveBrowser } from '../../../electron/host/web/server.ts';
import { openPage, project } from '../app.ts';

test('the file leads into the app, a reload and a second tab stay in, and no secret is left in the address', async () => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-entrance-'));
  const app = new HostApp({
    settingsDirectory: home,
    knownHostsFile: join(home, 'known_hosts'),
    lab: null,
    bundleDirectory: home,
    shell: 'browser',
  });
  const server = await serveBrowser(app, { staticDirectory: await buildPage(project) });
  const view = await openPage(pathToFileURL(writeRedirect(server.address(), home).file).href);
  try {
    const { page } = view;
    const works = (tab: Page): Promise<void> =>
      tab.getByRole('navigation').getByRole('link', { name: 'Hosts' }).waitFor({ timeout: 20_000 });
    await works(page);
    assert.equal(new URL(page.url()).origin, `http://127.0.0.1:${server.port}`);
    assert.equal(new URL(page.url()).search, '');
    assert.equal(await page.evaluate('document.referrer'), '');
    const loaded = await page.evaluate<string>(
      "performance.getEntriesByType('resource').map(({ name }) => name).join(' ')",
    );
    assert.doesNotMatch(loaded, /monaco/, 'the editor is large, and the first page has none');
    await page.reload();
    await works(page);
    const [second] = await Promise.all([page.waitForEvent('popup'), page.evaluate("void open('/', '_blank')")]);
    await works(second);
    assert.deepEqual(view.complaints, []);
  } finally {
    await view.close();
    await server.close();
    app.close();
    rmSync(home, { recursive: true, force: true });
  }
});
