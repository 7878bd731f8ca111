/** Tests that several chosen hosts join with one press. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { JoinPreflight } from '../../electron/host/api.ts';
import { openPage, type OpenPage } from './app.ts';
import { inventedSnapshot } from './invented-clusters.ts';
import { serveInvented } from './serve-invented.ts';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
const joined: (readonly string[])[] = [];
let apart: string | null = null;

before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }], 5));
  Object.assign(served.api, {
    preflightJoin: async (_cluster: string, hostIds: readonly string[]): Promise<JoinPreflight> => ({
      checks: [
        { id: 'network', title: 'The network between the hosts', state: 'pass', detail: 'every packet arrived' },
      ],
      places: hostIds.map((_, index) => ({
        nodeId: 4 + index,
        addresses: [{ link: 0, address: `10.10.10.${201 + index}` }],
      })),
      apart,
    }),
    join: async (_cluster: string, hostIds: readonly string[]) => {
      joined.push(hostIds);
      return { operation: 'op1' };
    },
  });
  view = await openPage(served.address());
  await view.page.getByTestId('host-spare1').waitFor();
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('all free hosts join with one press, and the dialog says that all come or none', async () => {
  const { page } = view;
  await page.getByTestId('choose-all').check();
  await page.getByTestId('join-chosen').click();
  const dialog = page.getByTestId('join-dialog');
  await dialog.getByText('Join 5 hosts to prod').waitFor();
  assert.match((await dialog.getByTestId('join-rule').textContent()) ?? '', /If one of them does not come, none joins/);
  assert.equal(await dialog.getByRole('row').count(), 6);
  await page.getByTestId('join-confirm').click();
  await dialog.waitFor({ state: 'detached' });
  assert.deepEqual(joined, [[1, 2, 3, 4, 5].map((number) => `free-${number}`)]);
});

test('chosen hosts are dragged onto the ring together, and any other alone', async () => {
  const { page } = view;
  await page.getByTestId('choose-all').uncheck();
  for (const name of ['spare2', 'spare4']) await page.getByTestId(`choose-${name}`).check();
  apart = 'pve2 has another version of the agent';
  for (const [from, title] of [
    ['spare4', 'Join 2 hosts to prod'],
    ['spare1', 'Join spare1 to prod'],
  ] as const) {
    const box = (await page.getByTestId(`host-${from}`).boundingBox()) ?? assert.fail(from);
    await page.mouse.move(box.x + 80, box.y + 12);
    await page.mouse.down();
    await page.mouse.move(600, 400, { steps: 5 });
    await page.mouse.up();
    const dialog = page.getByTestId('join-dialog');
    await dialog.getByText(title).waitFor();
    if (from === 'spare4') await dialog.getByText(/one after the other, because pve2 has another version/).waitFor();
    await page.keyboard.press('Escape');
    await dialog.waitFor({ state: 'detached' });
  }
  assert.deepEqual(view.complaints, []);
});
