/** The one canvas: a draft that begins on Topology, the same menus on both pages, steady cards, and several nodes at once. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { newConf } from '../../../agent/core/conf/index.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
let page: Page;
const applied: unknown[] = [];

const at = (id: string): Locator => page.getByTestId(id);
const shows = (id: string, text: string | RegExp): Promise<void> => at(id).filter({ hasText: text }).waitFor();
const card = (id: string): Locator => at(id).getByRole('button').first();
const goTo = (name: string): Promise<void> => page.getByRole('navigation').getByRole('link', { name }).click();
const press = async (...keys: string[]): Promise<void> => {
  for (const key of keys) await page.keyboard.press(key);
};

async function measure(...ids: string[]) {
  await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))');
  return Promise.all(ids.map(async (id) => (await at(id).boundingBox()) ?? assert.fail(id)));
}

async function readMenu(part: Locator): Promise<string[]> {
  await part.click({ button: 'right' });
  await page.getByRole('menuitem', { name: /^Edit/ }).waitFor();
  const entries = await page.getByRole('menuitem').allInnerTexts();
  await press('Escape');
  await page.getByRole('menu').waitFor({ state: 'detached' });
  return entries;
}

before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }]));
  served.api.applyConf = (...request) => Promise.reject(new Error(`apply ${applied.push(request)}`));
  const { openConf } = served.api;
  served.api.openConf = (id) => (id === 'unread' ? Promise.reject(new Error('It is empty.')) : openConf(id));
  view = await openPage(served.address());
  page = view.page;
  await at('draft-add-link').waitFor();
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('no card moves for a dragged host, the help, a draft or a new node', async () => {
  const ids = ['node-pve1', 'node-pve2', 'node-pve3'];
  for (const size of [
    { width: 1100, height: 700 },
    { width: 1440, height: 900 },
  ]) {
    await page.setViewportSize(size);
    const places = await measure(...ids);
    await at('host-spare1').hover({ position: { x: 80, y: 12 } });
    await page.mouse.down();
    await page.mouse.move(600, 300, { steps: 3 });
    await at('ghost-spare1').waitFor();
    assert.deepEqual(await measure(...ids), places, 'drag');
    await press('Escape', 'F1');
    await page.mouse.up();
    await at('help').waitFor();
    assert.deepEqual(await measure(...ids), places, 'help');
    await press('F1');
    await at('legend-link-1').press('Delete');
    await at('draft-problem').waitFor();
    assert.deepEqual(await measure(...ids), places, 'draft');
    await at('draft-discard').click();
    served.show(inventedSnapshot([{ name: 'prod', nodes: 4 }]));
    await at('node-pve4').waitFor();
    assert.deepEqual(await measure(...ids), places, 'new node');
    served.show(inventedSnapshot([{ name: 'prod', nodes: 3 }]));
    await at('node-pve4').waitFor({ state: 'detached' });
  }
});

test('an edit on Topology starts a draft, which is undone exactly, and reviewed before anything is applied', async () => {
  await at('node-pve2').getByText('pve2').dblclick();
  await page.getByRole('textbox', { name: 'Votes of pve2' }).fill('3');
  await press('Enter');
  await shows('draft-bar', /pve2 changes from 1 vote to 3 votes.*Votes needed\s*2 of 3\s*3 of 5/s);
  await shows('node-pve2', '1 → 3 votes');
  await shows('quorum-summary', '3 of 3 votes');
  await view.screenshot('canvas/draft');
  assert.deepEqual(await accessibilityProblems(page), []);
  await card('node-pve2').press('Control+z');
  await at('draft-bar').waitFor({ state: 'detached' });
  await press('Control+y');
  await at('draft-discard').click();
  await at('draft-bar').waitFor({ state: 'detached' });
  await press('Control+z');
  await at('draft-review').click();
  await page.getByRole('dialog').getByText('quorum_votes: 3').waitFor();
  await press('Escape');
  assert.deepEqual(applied, []);
});

test('a refused apply is shown although the plan is longer than the window', async () => {
  await page.setViewportSize({ width: 1440, height: 400 });
  await at('draft-review').click();
  await at('apply-go').click();
  await at('operation-failed').waitFor();
  const [error = assert.fail(), button = assert.fail()] = await measure('operation-failed', 'apply-go');
  await view.screenshot('canvas/refused');
  assert.ok(error.y + error.height <= button.y, 'the error is hidden below the buttons');
  await press('Escape');
  applied.length = 0;
  await page.setViewportSize({ width: 1440, height: 900 });
});

test('the text opens beside the canvas, and Configuration has the same draft with its undo', async () => {
  await at('draft-text').click();
  await at('conf-editor').locator(':focus').waitFor({ state: 'attached' });
  await press('End', 'Backspace', '2');
  await shows('node-pve2', '1 → 2 votes');
  await at('draft-text').click();
  await goTo('Configuration');
  await at('diagram-tab').click();
  await shows('draft-node-pve2', '1 → 2 votes');
  assert.equal(await at('conf-editor').isVisible(), false);
  assert.deepEqual(await accessibilityProblems(page), []);
  await card('draft-node-pve2').focus();
  await press('Control+z', 'Control+z');
  await shows('draft-node-pve2', '1 → 3 votes');
  await press('Control+z');
  await at('apply').and(page.locator(':disabled')).waitFor();
});

test('both pages have the same menus', async () => {
  const onConfiguration = [await readMenu(at('draft-node-pve1')), await readMenu(at('draft-link-1'))];
  await goTo('Topology');
  assert.deepEqual([await readMenu(at('node-pve1')), await readMenu(at('legend-link-1'))], onConfiguration);
  assert.match(onConfiguration.join(), /Edit name.*Open node page.*Remove pve1 from prod.*Remove link 1/s);
});

test('several members get votes together, but are not removed together', async () => {
  await card('node-pve1').click();
  await card('node-pve3').click({ modifiers: ['Shift'] });
  await press('+');
  for (const id of ['node-pve1', 'node-pve3']) await shows(id, '1 → 2 votes');
  await press('Delete');
  await page.getByText('Nodes leave a running cluster one at a time').first().waitFor();
  assert.equal(await at('remove-dialog').count(), 0);
  await press('Control+z');
  await at('draft-bar').waitFor({ state: 'detached' });
});

test('without a readable file, an edit is refused with the reason, and a node can still be removed', async () => {
  const snapshot = inventedSnapshot([{ name: 'prod', nodes: 3 }]);
  served.show({ ...snapshot, clusters: snapshot.clusters.map((cluster) => ({ ...cluster, id: 'unread' })) });
  await page.evaluate("location.hash = '#/topology?cluster=unread'");
  await at('draft-add-link').waitFor({ state: 'detached' });
  await card('node-pve2').dblclick();
  await page.getByText('corosync.conf cannot be read. It is empty.').first().waitFor();
  await press('Delete');
  await at('remove-dialog').waitFor();
  await press('Escape');
});

test('Topology shows an open file, whose five nodes keep their addresses and are edited together', async () => {
  served.show(inventedSnapshot([], 0));
  await page.setViewportSize({ width: 1100, height: 700 });
  const nodes = [1, 2, 3, 4, 5].map((nodeId) => ({
    nodeId,
    name: `n${nodeId}`,
    votes: 1,
    addresses: [0, 1].map((link) => ({ link, address: `10.0.${link}.${nodeId}` })),
  }));
  const text = newConf({ clusterName: 'five', transport: 'knet', secauth: 'on', nodes })
    .replace('10.0.0.5', 'a-host-with-a-long-name')
    .replace(
      'votequorum\n',
      '$&  expected_votes: 9\n  device {\n    model: net\n    net {\n      host: qnetd\n      algorithm: lms\n    }\n  }\n',
    );
  await goTo('Configuration');
  await page.getByText('Design or review a corosync.conf').waitFor();
  await at('file-chooser').setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer: Buffer.from(text) });
  await at('edit-tab').click();
  await shows('draft-node-n4', /10\.0\.0\.4.*10\.0\.1\.4/s);
  const [last = assert.fail(), canvas = assert.fail()] = await measure('draft-node-n5', 'diagram-canvas');
  assert.ok(last.y + last.height <= canvas.y + canvas.height);
  await view.screenshot('canvas/five');

  await goTo('Topology');
  await at('conf-editor').waitFor({ state: 'hidden' });
  await view.screenshot('canvas/file');
  const [first = assert.fail(), second = assert.fail()] = await measure('draft-node-n1', 'draft-node-n2');
  await page.mouse.move(first.x - 8, first.y - 4);
  await page.mouse.down();
  await page.mouse.move(second.x + 20, second.y + 20, { steps: 3 });
  await page.mouse.up();
  await card('draft-node-n2').click({ button: 'right' });
  await view.screenshot('canvas/several');
  await page.getByRole('menuitem', { name: 'Remove 2 nodes' }).click();
  for (const id of ['draft-node-n1', 'draft-node-n2']) await shows(id, 'removed');
  const notice = page.locator('.ringmaster-toast', { hasText: 'Set expected_votes' });
  await notice.waitFor();
  await press('Control+z');
  await page.getByRole('button', { name: 'Discard changes' }).and(page.locator(':disabled')).waitFor();
  assert.equal(await notice.count(), 0);
  await press('Control+a', 'Enter');
  await page.getByRole('textbox', { name: 'Votes of each selected node' }).fill('2');
  for (const id of ['draft-node-n1', 'draft-node-n5']) await shows(id, '1 → 2 votes');
  assert.deepEqual(view.complaints, []);
});
