/** The window around the pages: its first screen, its alarm and its sidebar. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';
import { withRepairOffer } from '../invented-checkup.ts';
import { repairButtonOfAlarm } from '../repair/repair-button.ts';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
const added: unknown[] = [];
before(async () => {
  served = await serveInvented(inventedSnapshot([], 0));
  served.api.addHost = async ({ address }, isReadOnly) => {
    added.push([address, isReadOnly]);
    return { id: 'new' };
  };
  view = await openPage(served.address());
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('an outage has one primary button, its alarm has the cause and the harm, and the icon rail does not scroll sideways', async () => {
  const { page } = view;
  const offer = 'Continue without pve2 and pve3…';
  served.show(withRepairOffer(inventedSnapshot([{ name: 'prod', nodes: 3, off: [2, 3] }]), offer));
  await page.setViewportSize({ width: 1100, height: 700 });
  await page.evaluate("location.hash = '#/topology'");
  const alarm = page.getByTestId('cluster-trouble');
  await repairButtonOfAlarm(page).waitFor();
  assert.equal(
    await alarm.locator('p').innerText(),
    'pve2 and pve3 are not connected to pve1. The state of pve2 and pve3 is unknown. Read-only until one more node returns.',
  );
  assert.deepEqual(await alarm.getByRole('button').allInnerTexts(), [offer]);
  assert.deepEqual(await page.locator('main button.primary').allInnerTexts(), [offer]);
  const overflow = "(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)(document.querySelector('.sidebar'))";
  assert.equal(await page.evaluate(overflow), 0);
  served.show(inventedSnapshot([{ name: 'prod', nodes: 3, off: [3] }]));
  await alarm.getByRole('button', { name: 'What happened?' }).click();
  await page.waitForURL(/#\/timeline/);
});

test('the first screen offers an existing cluster first, and no page that would be empty', async () => {
  const { page } = view;
  served.show({ ...inventedSnapshot([], 0), offersDemo: true });
  await page.setViewportSize({ width: 1440, height: 900 });
  await page.evaluate("location.hash = '#/topology'");
  await page.getByTestId('connect-cluster').waitFor();
  await view.screenshot('look/welcome');
  assert.deepEqual(await page.locator('.welcome strong').allInnerTexts(), [
    'Connect to a cluster',
    'Open a file or report',
    'Try the demo',
  ]);
  const pages = await page.getByRole('navigation').locator('.text').allInnerTexts();
  assert.deepEqual(pages, ['Topology', 'Configuration', 'Timeline', 'Hosts']);
  await page.getByTestId('connect-cluster').click();
  await page.getByLabel('Address', { exact: true }).fill('127.0.0.1');
  await page.getByLabel('Read-only mode').check();
  await view.screenshot('look/connect');
  await page.getByRole('button', { name: 'Add and connect' }).click();
  await page.getByTestId('add-host-dialog').waitFor({ state: 'detached' });
  assert.deepEqual(added, [['127.0.0.1', true]]);
  await page.evaluate("location.hash = '#/topology'");
});
