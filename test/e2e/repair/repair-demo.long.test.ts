/** Repairs on the demo: the failure that it offers, from the Lab menu to the tick in Things to try, and a forced quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertProtectsFirst } from '../../fixes/forced-quorum.ts';
import { openPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';
import { repairByClicks } from './repair-by-clicks.ts';
import { repairButtonIn, repairButtonOfAlarm } from './repair-button.ts';

test('a node of the demo gets a wrong authkey, and is repaired from the alarm', async (context) => {
  const demo = await DemoApp.start();
  context.after(() => demo.close());
  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  await page.getByTestId('lab-menu').click();
  await inAllLooks(view, 'repair-lab-menu');
  await page.getByRole('menuitem', { name: 'Give demo3 a wrong authkey' }).click();
  await page.locator('[data-testid="node-demo3"][data-state="absent"]').waitFor();
  await repairButtonOfAlarm(page).getByText('Copy the key to demo3').waitFor();
  await inAllLooks(view, 'repair-demo-alarm');
  await repairByClicks(view, ['authkey']);
  await page.locator('[data-testid="node-demo3"][data-state="member"]').waitFor();
  await page.getByTestId('cluster-trouble').waitFor({ state: 'detached' });
  await page.getByTestId('things-to-try').click();
  await page.locator('[data-testid="try-repair"][data-done="true"]').waitFor();
  await inAllLooks(view, 'repair-things-to-try');
  assert.deepEqual(view.complaints, []);
});

test('after Repair has forced quorum, the page asks to protect the data before the other nodes are started', async (context) => {
  const demo = await DemoApp.start();
  context.after(() => demo.close());
  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  for (const name of ['demo1', 'demo2']) await demo.api.labKill(name);
  await demo.waitFor('quorum is lost', () => !demo.cluster().quorum.quorate);
  await repairByClicks(view, ['no-majority'], { missingNodes: 'temporary' });
  const absence = page.getByTestId('finding-node-absent');
  await absence.getByText('Do not start or reconnect demo1 and demo2 yet.').waitFor();
  await repairButtonIn(absence).getByText('Choose the side to keep…').waitFor();
  await repairButtonOfAlarm(page).waitFor();
  assertProtectsFirst(demo.cluster());
  assert.doesNotMatch(JSON.stringify(demo.app.snapshot().operations), /Bring demo\d back/);
  await inAllLooks(view, 'forced-quorum');
  await assert.rejects(
    demo.api.planQDevice(demo.cluster().id, { hostId: demo.hostId('spare2') }),
    /Do not start or reconnect/,
  );
  await page.getByRole('link', { name: 'Timeline' }).click();
  await page.getByTestId('incident').getByText('Do not start or reconnect demo1 and demo2 yet.').first().waitFor();
  await inAllLooks(view, 'forced-quorum-timeline');
  assert.deepEqual(view.complaints, []);
});

test('a split brain of the demo: the forced node is kept, and the others are held until the network works', async (context) => {
  const demo = await DemoApp.start();
  context.after(() => demo.close());
  const { api } = demo;
  const read = (node: string, path: string): Promise<string> => demo.read(node, path).catch(() => '');
  const write = (node: string, path: string): Promise<void> =>
    demo.waitFor(`a write on ${node}`, async () => {
      await api.writeFile(demo.hostId(node), path, btoa('text'), null).catch(() => null);
      return (await read(node, path)) === 'text';
    });
  await api.labCut(['demo1']);
  await demo.waitFor('two partitions', () => demo.cluster().islands.length === 2);
  await api.expectVotes(demo.hostId('demo1'), 1);
  await write('demo1', 'alone');
  await write('demo2', 'majority');

  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  await repairButtonOfAlarm(page).click();
  await page.getByTestId('keep-demo2').waitFor();
  const cards = (await page.getByTestId('repair-side').allInnerTexts()).map((text) => text.replace(/\s+/g, ' '));
  assert.match(
    cards.join('\n'),
    /^demo2 and demo3 Quorate .*vm:101.* here majority\ndemo1 Forced quorum .*vm:100 .* here alone$/,
  );
  await inAllLooks(view, 'repair-split-brain');
  await page.getByRole('button', { name: 'Cancel' }).click();
  await repairByClicks(view, ['finding'], { keepDataOf: 'demo1' });

  const listHeld = (): readonly string[] => demo.cluster().findings.find(({ id }) => id === 'node-held')?.nodes ?? [];
  await api.labHeal();
  await api.labKill('demo2');
  await api.labStart('demo2');
  await demo.waitFor('the hold after a boot', () => listHeld().join() === 'demo2,demo3');
  assert.equal(demo.cluster().members.filter(({ state }) => state === 'member').length, 1);
  await inAllLooks(view, 'repair-held');
  await page.reload();
  await repairByClicks(view, ['finding']);
  await demo.waitFor('the kept file', async () => (await read('demo3', 'alone')) === 'text');
  assert.deepEqual([await read('demo3', 'majority'), listHeld()], ['', []]);
  assert.deepEqual(view.complaints, []);
});
