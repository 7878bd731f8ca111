/** Design advice and live consequences in the editor, on the demo cluster and on a file. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Locator } from 'playwright-core';
import { confOf } from '../../unit/configuration/sample-designs.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

const WAIT = { timeout: 60_000 };
let app: DemoApp;
let view: OpenPage;

before(async () => {
  app = await DemoApp.start();
  view = await openPage(await app.address());
  await at('ring').waitFor(WAIT);
  await view.page.getByRole('navigation').getByRole('link', { name: 'Configuration' }).click();
});
after(async () => {
  await view?.close();
  await app?.close();
});

const at = (id: string): Locator => view.page.getByTestId(id);
const shows = (id: string, text: string | RegExp): Promise<void> => at(id).filter({ hasText: text }).waitFor(WAIT);

async function checkLooks(name: string): Promise<void> {
  for (const [width, height, colorScheme] of [
    [1100, 700, 'light'],
    [1440, 900, 'dark'],
  ] as const) {
    await view.page.setViewportSize({ width, height });
    await view.page.emulateMedia({ colorScheme });
    await view.screenshot(`design-advice/${name}-${colorScheme}`);
    assert.deepEqual(await accessibilityProblems(view.page), [], `${name} at ${width}`);
  }
}

test('a link that moves to the NFS network gets a warning', async () => {
  await shows('problems', 'No problems found');
  await at('draft-node-demo1').getByText('192.0.2.11').dblclick();
  await at('part-editor').getByRole('button', { name: '203.0.113.11' }).click();
  await shows('problems', 'Link 0 would share 203.0.113.0/24 with the NFS server 203.0.113.5');
  await view.page.getByRole('button', { name: 'Discard changes' }).click();
});

test('a link that is down and an offline node lower the failures tolerated, and nothing is green', async () => {
  await app.api.labCutLink('demo2', 1);
  await shows('consequence-links', '1 (0 now: link 1 is down)');
  await shows('problems', 'No errors or warnings');
  await app.api.labKill('demo3');
  await shows('consequence-nodes', '1 (0 now: demo3 is offline)');
  await checkLooks('degraded');
});

test('a fragile file gets advice instead of a green check mark, and the buttons lead to the remedies', async () => {
  await view.page.evaluate("location.hash = '#/configuration/file'");
  const open = (votes: readonly number[], links: number): Promise<void> =>
    at('file-chooser').setInputFiles({
      name: 'corosync.conf',
      mimeType: 'text/plain',
      buffer: Buffer.from(confOf(votes, links)),
    });
  await at('apply').waitFor({ state: 'detached' });
  await open([1, 1], 1);
  await shows('advice-two-nodes-no-qdevice', 'cannot tolerate a node failure');
  await shows('problems', 'No errors or warnings');
  await checkLooks('two-nodes');
  await at('advice-single-link').getByRole('button', { name: 'Add link' }).click();
  await at('draft-link-1').waitFor();
  await at('advice-two-nodes-no-qdevice').getByRole('button', { name: 'Add node' }).click();
  await shows('draft-quorum', '3 votes');
  await view.page.keyboard.press('Control+z');
  await at('advice-two-nodes-no-qdevice').getByRole('button', { name: 'Add QDevice' }).click();
  await view.page.getByLabel('QDevice host').press('Escape');
  await shows('qdevice', 'qnetd');
  await open([3, 1, 1], 2);
  await at('advice-node-holds-majority').getByRole('button', { name: 'Give every node one vote' }).click();
  await shows('problems', 'No problems found');
  assert.deepEqual(view.complaints, []);
});
