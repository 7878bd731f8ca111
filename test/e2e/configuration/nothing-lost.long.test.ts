/** On the demo: no page loses a comment or a draft, joins typed values, or does something harmful without a warning. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { setValue } from '../../../agent/core/conf/index.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';
import { replaceDraft } from './replace-draft.ts';

let demo: DemoApp;
let view: OpenPage;
let page: Page;

before(async () => {
  demo = await DemoApp.start();
  view = await openPage(await demo.address());
  page = view.page;
  page.setDefaultTimeout(60_000);
  await page.getByTestId('open-palette').waitFor();
});
after(async () => {
  await view?.close();
  await demo?.close();
});

const go = (address: string): Promise<unknown> => page.evaluate(`location.hash = '#/${address}'`);
const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
const readConf = async (): Promise<string> => (await demo.api.openConf(demo.cluster().id)).file.text;

/** The demo keeps its drafts in the storage of the window. */
const readDraft = (path: string): Promise<string | null> =>
  page.evaluate(
    `JSON.parse(Object.entries(sessionStorage).find(([key]) => key.endsWith('/${path}'))?.[1] ?? '{}').text ?? null`,
  );
const expectDraft = (path: string, pattern: RegExp | null): Promise<void> =>
  demo.waitFor(`the draft ${pattern}`, async () => {
    const text = await readDraft(path);
    return pattern === null ? text === null : pattern.test(text ?? '');
  });

test('the first fix keeps a comment, and a draft of an older file returns after a discard and after a restore', async () => {
  await go('configuration');
  const first = await readConf();
  await replaceDraft(page, setValue(first, 'totem', 'token', '5000 # why'));
  await page.getByTestId('problems').getByText('# why').first().waitFor();
  await inAllLooks(view, 'nothing-lost/fix');
  await page.getByTestId('problems').locator('.fix').first().click();
  const MINE = /\n {2}# why\n {2}token: 5000\n/;
  await expectDraft('corosync.conf', MINE);

  const applied = demo.apply((text) => setValue(text, 'totem', 'token', '4000'));
  await applied;
  await demo.waitFor('the trial is kept', () =>
    demo.api.confirmConf(demo.cluster().id).then(
      () => true,
      () => false,
    ),
  );
  await demo.done(applied);
  const overtaken = page.getByTestId('conf-overtaken');
  await button('Discard my edit').click();
  await expectDraft('corosync.conf', null);
  await page.getByTestId('conf-editor').locator('.view-lines').click();
  await page.keyboard.press('Control+z');
  await expectDraft('corosync.conf', MINE);
  await overtaken.waitFor();

  await page.getByTestId('conf-history').click();
  await page.getByText('Show differences').first().click();
  await page.getByTestId('history-take').click();
  await page.getByTestId('file-answer-discard').click();
  await overtaken.waitFor({ state: 'detached' });
  assert.equal(await readDraft('corosync.conf'), first);
  await inAllLooks(view, 'nothing-lost/restored');
  await button('Undo restore').click();
  await expectDraft('corosync.conf', MINE);

  await page.getByTestId('conf-merge-theirs').click();
  await expectDraft('corosync.conf', /# why\n {2}token: 4000\n/);
  await button('Undo merge').click();
  await overtaken.waitFor();

  await go('topology');
  await page.getByTestId('draft-discard').click();
  await expectDraft('corosync.conf', null);
  await page.keyboard.press('Control+z');
  await expectDraft('corosync.conf', MINE);
  await page.getByTestId('draft-discard').click();
});

test('the firewall form refuses two ports without a comma, and a discarded draft returns', async () => {
  await go('firewall');
  await page.getByTestId('first-firewall').click();
  await page.getByTestId('rule-service').selectOption('tcp');
  await page.getByTestId('rule-ports').fill('22 80');
  await page.getByTestId('rule-add').click();
  await page.getByRole('alert').getByText('separated by commas').waitFor();
  await inAllLooks(view, 'nothing-lost/firewall');
  await page.getByTestId('rule-ports').fill('22, 80');
  await page.getByTestId('rule-add').click();
  await page.getByTestId('firewall-discard').click();
  await expectDraft('firewall/cluster.fw', null);
  await inAllLooks(view, 'nothing-lost/firewall-discarded');
  await button('Undo discard').click();
  await expectDraft('firewall/cluster.fw', /-dport 22,80\n/);
  await page.getByTestId('firewall-discard').click();
});

test('a restore warns of the running original, and so does the start of the copy', async () => {
  await go('guests');
  await button('Restore a backup…').click();
  await page.getByTestId('restore-warning').getByText('is running').waitFor();
  await inAllLooks(view, 'nothing-lost/restore');
  await button('Restore').click();
  await page
    .getByText(/Note: ipconfig0 has the same IP address as guest \d+ .* the same name/)
    .first()
    .waitFor();
  await inAllLooks(view, 'nothing-lost/restored-guest');
  const { id } = demo.cluster();
  const [vmid = 0] =
    demo.app.snapshot().operations.find(({ guests }) => guests?.doing === 'restore')?.guests?.vmids ?? [];
  await go(`guests/${vmid}`);
  await page.getByTestId('power-start').click();
  await page.getByTestId('guest-confirm').getByText('has the same IP address as').waitFor();
  await inAllLooks(view, 'nothing-lost/start');
  await button('Cancel').click();

  const started = await demo.ended(demo.api.changeGuests(id, { kind: 'start', vmids: [vmid] }));
  assert.match(started.steps.flatMap(({ output }) => output).join(), /ipconfig0 has the same IP address/);
  const { name, node } = (await demo.api.guests(id)).guests.find((guest) => guest.vmid === vmid) ?? assert.fail();
  const clone = { vmid, node, target: node, name: name ?? '', full: true, set: {}, resize: null, start: false };
  const { result } = await demo.ended(demo.api.changeGuests(id, { kind: 'clone', ...clone }));
  assert.match(result, /same IP address as guest \d+, guest \d+ .* same name/);
  assert.doesNotMatch(result, /MAC/);
});

test('a restore does not start a copy whose address a running guest has', async () => {
  await go('guests');
  await button('Restore a backup…').click();
  await page.getByTestId('restore-warning').getByText('is running').waitFor();
  await page.getByLabel('Start after restore').click();
  const countRunning = async (): Promise<number> =>
    (await demo.api.guests(demo.cluster().id)).guests.filter(({ state }) => state === 'running').length;
  const running = await countRunning();
  await button('Restore').click();
  await page
    .getByText(/was restored, but did not start: ipconfig0 has the same IP address as guest/)
    .first()
    .waitFor();
  await inAllLooks(view, 'nothing-lost/not-started');
  assert.equal(await countRunning(), running);
});

test('Files asks before it saves a broken storage.cfg, and the cluster is then not healthy', async () => {
  const good = await demo.read('demo1', 'storage.cfg');
  await go('files/storage.cfg');
  await page.getByTestId('file-text').locator('.view-lines').click();
  await page.keyboard.press('Control+Home');
  for (let at = 0; at < good.indexOf(': nas'); at += 1) await page.keyboard.press('ArrowRight');
  await page.keyboard.press('Delete');
  await page.getByTestId('file-discard').click();
  await go('hosts');
  await go('files/storage.cfg');
  await button('Undo discard').click();
  await page.getByTestId('file-save').click();
  await page.getByTestId('file-errors').getByText('"nfs nas"').waitFor();
  await inAllLooks(view, 'nothing-lost/storage');
  assert.equal(await demo.read('demo1', 'storage.cfg'), good);
  await button('Save anyway').click();
  await demo.waitFor('the finding', () => JSON.stringify(demo.cluster().health).includes('storage.cfg has an error'));
  assert.notEqual(demo.cluster().health.label, 'Healthy');
});

test('a settings file that is damaged while the window is open is named until that is dismissed', async () => {
  writeFileSync(join(demo.home, 'off-nodes.json'), '{"version": 1, "no');
  const notice = page.getByTestId('damaged-settings');
  await notice.getByText(/off-nodes\.json was damaged\..* A copy is kept as /).waitFor();
  await inAllLooks(view, 'nothing-lost/settings');
  assert.deepEqual(await accessibilityProblems(page), []);
  await notice.getByRole('button', { name: 'Dismiss' }).click();
  await notice.waitFor({ state: 'detached' });
  assert.deepEqual(view.complaints, []);
});
