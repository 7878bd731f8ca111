/** The editor's diagram of a running cluster: its network and live state, What if, and the panes. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { accessibilityProblems, unreachable } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inAllLooks } from '../looks.ts';
import { serveInvented } from '../serve-invented.ts';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
let page: Page;

const at = (id: string): Locator => page.getByTestId(id);
const shows = (id: string, text: string | RegExp): Promise<void> => at(id).filter({ hasText: text }).waitFor();
const node = (name: string): Locator => at(`draft-node-${name}`).getByRole('button');
const boxOf = async (element: Locator) => (await element.boundingBox()) ?? assert.fail('it is not visible');

async function review(name: string): Promise<void> {
  assert.deepEqual(await accessibilityProblems(page), [], name);
  await inAllLooks(view, `ring-editor/${name}`);
}

before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 5, off: [4], brokenLink: [2] }]));
  served.api.forecastFailure = async (_, nodeIds, isQuorate) => ({
    isQuorate,
    resets: [],
    effects: [
      { name: `service of ${nodeIds.join()}`, fate: isQuorate ? 'moves' : 'stops', to: isQuorate ? ['pve3'] : [] },
    ],
    basis: 'Predicted by the test.',
  });
  view = await openPage(served.address());
  page = view.page;
  await page.getByRole('navigation').getByRole('link', { name: 'Configuration' }).click();
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('the diagram shows subnets, the active link, every address, and what is down', async () => {
  await shows('draft-link-0', /10\.10\.10\.0\/24\s*priority 1\s*active/);
  await shows('draft-link-1', /10\.10\.20\.0\/24\s*priority 1\s*partly down/);
  await shows('draft-node-pve1', /10\.10\.10\.1.*10\.10\.20\.1/s);
  await shows('draft-node-pve4', 'offline');
  await shows('draft-quorum', /4 of 5/);
  assert.equal(await at('draft-ring').getByTestId('broken-link').count(), 1);
  await review('live');
  await at('draft-view').click();
  await shows('draft-table', '10.10.20.2 down');
  await review('table');
  await at('draft-view').click();
});

test('no popover covers the vote total', async () => {
  await page.setViewportSize({ width: 1100, height: 700 });
  for (const part of [node('pve1'), node('pve2'), node('pve5'), at('draft-link-0'), at('draft-quorum')]) {
    await part.press('Enter');
    // A trial click waits until the popover has stopped moving.
    await at('part-editor').click({ trial: true });
    const [popover, total] = await Promise.all([boxOf(at('part-editor')), boxOf(at('draft-quorum'))]);
    const isBeside = popover.x + popover.width <= total.x || total.x + total.width <= popover.x;
    assert.ok(isBeside || popover.y + popover.height <= total.y || total.y + total.height <= popover.y);
    await page.keyboard.press('Escape');
    await part.and(page.locator(':focus')).waitFor();
  }
});

test('every control can be reached in a small window, and at 200 % zoom', async () => {
  for (const size of [
    { width: 550, height: 350 },
    { width: 920, height: 560 },
    { width: 1100, height: 700 },
  ]) {
    await page.setViewportSize(size);
    await view.screenshot(`ring-editor/small-${size.width}`);
    assert.deepEqual(await unreachable(page), [], `${size.width} px`);
  }
});

test('What if starts from the live state, and says what would move or stop', async () => {
  await at('draft-what-if').click();
  await at('draft-link-0').click();
  // pve4 is offline, and pve2 has no other link.
  await shows('draft-quorum', /Stays quorate\s*3 of 5/);
  await shows('draft-effects', 'service of 2 moves to pve3');
  const before = await boxOf(node('pve1'));
  await node('pve1').click();
  await shows('draft-quorum', /No quorum\s*2 of 5/);
  await shows('draft-effects', 'service of 1,2 stops');
  assert.deepEqual(await boxOf(node('pve1')), before);
  const pane = await boxOf(page.getByRole('region', { name: 'Consequences' }));
  assert.ok((await boxOf(at('draft-effects'))).y >= pane.y, 'the effects are scrolled out of sight');
  await review('what-if');
});

test('the network is split by mouse and keyboard', async () => {
  await at('view-split').click();
  await shows('split-verdict', /Neither side has quorum.*Offline and not counted: pve4/s);
  await node('pve2').click();
  await shows('split-verdict', 'Side B keeps quorum');
  await shows('split-side-B', /Quorate.*3 of 5 votes/s);
  await review('split');
  await page.keyboard.press('Enter');
  await shows('split-verdict', 'Neither side has quorum');
});

test('What if ends when another file is loaded', async () => {
  const other = 'nodelist {\n  node {\n    name: other\n    nodeid: 1\n    ring0_addr: 192.0.2.1\n  }\n}\n';
  await at('file-chooser').setInputFiles({ name: 'other.conf', mimeType: 'text/plain', buffer: Buffer.from(other) });
  await shows('draft-what-if', 'What if…');
  await page.getByRole('button', { name: 'Discard changes' }).click();
});

test('the panes are resized by mouse and keyboard, and keep their sizes', async () => {
  await page.setViewportSize({ width: 1440, height: 900 });
  const measure = async () => {
    const { width, height } = await boxOf(at('draft-ring'));
    return { width: Math.round(width), height: Math.round(height) };
  };
  const splitter = page.getByRole('separator', { name: 'Resize the diagram pane' });
  await splitter.hover();
  const initial = await measure();
  const { x, y } = await boxOf(splitter);
  await page.mouse.down();
  await page.mouse.move(x - 150, y + 100, { steps: 3 });
  await page.mouse.up();
  await page.getByRole('separator', { name: 'Resize the consequences pane' }).press('ArrowDown');
  const resized = await measure();
  assert.ok(Math.abs(resized.width - initial.width - 150) <= 3, `${initial.width} to ${resized.width}`);
  assert.ok(resized.height > initial.height);
  await page.reload();
  await at('draft-quorum').waitFor();
  assert.deepEqual(await measure(), resized);
  await splitter.dblclick();
  assert.equal((await measure()).width, initial.width);
  assert.deepEqual(view.complaints, []);
});
