/** The graphs of links: what they say, that they ask and draw only in sight, and that a keyboard reads them. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { LinkHistory, LinkHistoryQuery } from '../../../electron/host/api.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inventedLinkHistory } from '../invented-links.ts';
import { serveInvented } from '../serve-invented.ts';

const asked: LinkHistoryQuery[] = [];

/** The nodes have measured only for so many milliseconds. */
let measuredMs = Infinity;

async function linkHistory(cluster: string, query: LinkHistoryQuery): Promise<LinkHistory> {
  asked.push(query);
  const history = await inventedLinkHistory(cluster, query);
  const cut = (points: readonly (number | null)[]): (number | null)[] =>
    points.map((value, at) => ((query.points - at - 1) * query.pointMs < measuredMs ? value : null));
  const { loss, meanUs, peakUs, retransmits } = history.series;
  return {
    ...history,
    series: { loss: cut(loss), meanUs: cut(meanUs), peakUs: cut(peakUs), retransmits: cut(retransmits) },
  };
}

async function incidents() {
  const timeOf = (hoursAgo: number): string => new Date(Date.now() - hoursAgo * 3_600_000).toISOString();
  const incident = (hoursAgo: number) => ({
    begin: timeOf(hoursAgo),
    end: timeOf(hoursAgo - 0.2),
    id: `${hoursAgo}`,
    nodes: ['pve3'],
    headline: 'pve3 dropped out',
  });
  return { incidents: [incident(30), incident(7.3)], nodes: [], notes: [] };
}

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }]));
  Object.assign(served.api, { incidents, linkHistory });
  view = await openPage(served.address());
  await view.page.getByRole('navigation').waitFor();
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('the page Network has the graphs of any two nodes, which a keyboard reads', async () => {
  const { page, screenshot } = view;
  assert.equal(asked.length, 0);
  await page.evaluate("location.hash = '#/network'");
  await page.getByTestId('graph-round-trip').getByText('420 µs, up to 6.00 ms').waitFor();
  await page.getByTestId('graph-retransmits').getByText('42 total').waitFor();
  await page.getByTestId('graph-loss').locator('canvas').waitFor();
  await page.getByTestId('graph-marks').getByText('1 incident').waitFor();
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await screenshot(`link-graphs-${colorScheme}`);
  }
  assert.deepEqual(await accessibilityProblems(page), []);

  const loss = page.getByRole('slider', { name: /^Packet loss: up to 25 %, worst / });
  await loss.press('Home');
  await page
    .getByTestId('graph-round-trip')
    .getByText(/: 400 µs, up to 600 µs$/)
    .waitFor();
  for (let hours = 0; hours < 6; hours += 1) await loss.press('PageUp');
  await page
    .getByTestId('graph-loss')
    .getByText(/: not measured$/)
    .waitFor();

  await page.getByRole('combobox', { name: 'From' }).selectOption('From pve2');
  await page.getByRole('combobox', { name: 'To', exact: true }).selectOption('To pve3');
  await loss.waitFor();
  assert.deepEqual([asked.at(-1)?.node, asked.at(-1)?.peer], [2, 3]);
});

test('the graphs of a young cluster begin with its first value, in the finest points', async () => {
  const { page, screenshot } = view;
  for (const [minutes, from] of [
    [12, 'From pve1'],
    [1, 'From pve2'],
  ] as const) {
    measuredMs = minutes * 60_000;
    await page.getByRole('combobox', { name: 'From' }).selectOption(from);
    const plot = page.getByTestId('graph-round-trip').locator(`[aria-valuemax="${minutes - 1}"]`);
    await plot.locator('canvas').waitFor();
    assert.ok(((await plot.locator('.u-over').boundingBox())?.height ?? 0) >= 120);
    await screenshot(`link-graphs-${minutes}-minutes`);
  }
  measuredMs = Infinity;
});

test("a node's panel has its graphs, and lets go of them out of sight", async () => {
  const { complaints, page, screenshot } = view;
  await page.evaluate("location.hash = '#/topology/pve1'");
  const graphs = page.getByRole('region', { name: 'Details of pve1' }).getByTestId('link-graphs');
  await graphs.scrollIntoViewIfNeeded();
  await graphs.locator('canvas').nth(2).waitFor();
  assert.deepEqual([asked.at(-1)?.node, asked.at(-1)?.peer], [1, null]);
  await screenshot('link-graphs-node');

  const hide = (hidden: boolean) =>
    page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${hidden}, configurable: true });
document.dispatchEvent(new Event('visibilitychange'))`);
  await hide(true);
  await page.locator('.uplot').first().waitFor({ state: 'detached' });
  await hide(false);
  await graphs.locator('canvas').nth(2).waitFor();
  assert.deepEqual(complaints, []);
});
