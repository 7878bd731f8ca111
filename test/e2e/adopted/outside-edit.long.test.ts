/** The editor on a real Corosync whose file another tool changes. Like pcs, that tool writes no config_version. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { removeKey } from '../../../agent/core/conf/index.ts';
import { buildPage } from '../../../build/page.ts';
import { serveBrowser, type BrowserServer } from '../../../electron/host/web/server.ts';
import { AppOnCluster } from '../../node/app-on-cluster.ts';
import { CorosyncHosts } from '../../node/corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../../node/lab-nodes.ts';
import { openPage, project, type OpenPage } from '../app.ts';

describe('corosync.conf is changed outside the app', { skip: whyNoCorosyncLab, timeout: 600_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;
  let server: BrowserServer;
  let view: OpenPage;
  let page: Page;

  const at = (id: string): Locator => page.getByTestId(id);
  const line = (words: string): Locator => at('conf-editor').locator('.view-line').filter({ hasText: words }).first();
  const setToken = (token: number): Promise<string> =>
    hosts.run('one', `sed -i 's/token: .*/token: ${token}/' /etc/corosync/corosync.conf && corosync-cfgtool -R`);
  async function typeComment(words: string): Promise<void> {
    await line('totem').click();
    await page.keyboard.press('End');
    await page.keyboard.insertText(`\n# ${words}`);
    await line(words).waitFor();
  }

  before(async () => {
    const staticDirectory = await buildPage(project);
    hosts = await CorosyncHosts.make(['one']);
    const conf = removeKey(hosts.conf('web', ['one'], 3000), 'totem', 'config_version');
    await hosts.startCorosync(['one'], conf);
    on = new AppOnCluster(hosts, 'web');
    await on.app.api.addHost(hosts.host('one'));
    await until('quorum', 60_000, () => on.quorate(1));
    server = await serveBrowser(on.app, { staticDirectory });
    view = await openPage(server.address());
    page = view.page;
    // Monaco renders only the visible lines, and the design advice takes room from them.
    await page.setViewportSize({ width: 1440, height: 1400 });
    await page.getByRole('link', { name: 'Configuration' }).first().click();
    await line('3000').waitFor();
  });
  after(async () => {
    await view?.close();
    await server?.close();
    await on?.remove();
  });

  test('the editor follows the file', async () => {
    await setToken(4000);
    await line('4000').waitFor();
  });

  test('an edit in progress is told so before Apply, and gets a plan after the merge', async () => {
    await typeComment('mine');
    await setToken(5000);
    assert.match(await at('conf-overtaken').innerText(), /while you were editing it\. You can apply again after/);
    await at('conf-merge').click();
    await line('5000').waitFor();
    await at('apply').click();
    await at('apply-go').and(page.locator(':enabled')).waitFor();
    await page.keyboard.press('Escape');
  });

  test('the history says that it lacks such changes', async () => {
    await at('conf-history').click();
    const dialog = at('history-dialog').filter({ hasText: 'Nothing applied yet' });
    assert.match(await dialog.innerText(), /applied with this app.* other tools are not listed/);
  });
});
