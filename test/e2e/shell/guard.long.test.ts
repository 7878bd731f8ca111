/** The menus, the buttons and the gestures of the page in the states in which the guard refuses. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Locator } from 'playwright-core';
import type { ClusterView } from '../../../electron/host/api.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

let demo: DemoApp;
let view: OpenPage;
const cluster = (): ClusterView => demo.cluster('pve-demo');
const at = (id: string): Locator => view.page.getByTestId(id);
const open = (screen: string): Promise<unknown> => view.page.evaluate(`location.hash = '#/${screen}'`);

before(async () => {
  demo = await DemoApp.open();
  await demo.api.startDemo('proxmox');
  view = await openPage(await demo.address());
  view.page.setDefaultTimeout(30_000);
});
after(async () => {
  await view?.close();
  await demo?.close();
});

/** These entries change no node. An edit of the diagram only changes the draft. */
const HARMLESS =
  /^(Open|Show|Copy|Simulate|Check shutdown|Test the network|Save as capture|Save support|Add another host|Mark as off|Turn on read-only|Prefer|Edit name|Edit subnet|Remove link)/;

async function show(name: string): Promise<void> {
  for (const colorScheme of ['light', 'dark'] as const) {
    await view.page.emulateMedia({ colorScheme });
    await view.screenshot(`guard/${name}-${colorScheme}`);
  }
}

/** Returns the enabled entries that could change a node, and the whole text of the menu. */
async function readMenu(opening: Promise<void>, picture?: string): Promise<{ enabled: string[]; text: string }> {
  await opening;
  const menu = view.page.getByRole('menu');
  const text = await menu.innerText();
  const entries = await menu.getByRole('menuitem', { disabled: false }).locator('.text').allInnerTexts();
  if (picture !== undefined) await show(picture);
  await view.page.keyboard.press('Escape');
  await menu.waitFor({ state: 'detached' });
  return { enabled: entries.filter((entry) => !HARMLESS.test(entry)), text };
}

const readNodeMenu = (name: string, picture?: string) =>
  readMenu(at(`node-${name}`).click({ button: 'right' }), picture);
const readHostMenu = () => readMenu(view.page.getByRole('button', { name: 'Actions for pve4' }).click());

test('read-only mode disables every change with its reason, and no gesture opens a form', async () => {
  const { page } = view;
  await at('node-pve2').waitFor();
  await demo.api.markCluster(cluster().id, { colour: null, readOnly: true });
  await at('read-only-mode').waitFor();
  const menus = [
    await readNodeMenu('pve2', 'read-only-node'),
    await readMenu(at('cluster-menu').click(), 'read-only-cluster'),
    await readMenu(at('add-node').click()),
    await readMenu(at('legend-link-1').click({ button: 'right' })),
  ];
  assert.deepEqual(await accessibilityProblems(page), []);
  await at('view-list').click();
  await at('node-pve2').click();
  await at('node-pve2').getByRole('button').first().press('Delete');
  await page.getByText('This is not possible now', { exact: true }).waitFor();
  assert.equal(await page.getByRole('dialog').count(), 0);
  assert.ok(await at('remove-node').isDisabled());
  await at('view-ring').click();
  await open('guests');
  menus.push(await readMenu(at('guest-100').click({ button: 'right' }), 'read-only-guest'));
  await open('guests/ha');
  assert.ok(await at('ha-pause').isDisabled());
  await at('allow-changes').click();
  await at('ha-pause').and(page.locator(':enabled')).waitFor();
  assert.deepEqual(
    menus.flatMap(({ enabled }) => enabled),
    [],
  );
  for (const { text } of menus) assert.match(text, /pve-demo is in read-only mode/);
});

test('a standalone host shows its read-only mode, and has a way back', async () => {
  const { page } = view;
  await open('topology');
  await page.getByRole('button', { name: 'Actions for pve4' }).click();
  await page.getByRole('menuitem', { name: 'Turn on read-only mode' }).click();
  await at('host-pve4').getByText('Read-only mode').waitFor();
  const { enabled, text } = await readHostMenu();
  assert.deepEqual(enabled, ['Allow changes']);
  assert.match(text, /pve4 is in read-only mode/);
  await open('hosts');
  await at('host-read-only').getByRole('button').waitFor();
  await show('read-only-host');
  await at('host-read-only').getByRole('button', { name: 'Allow changes' }).click();
  await at('host-read-only').waitFor({ state: 'detached' });
  await open('topology');
  await page.getByRole('button', { name: 'Join pve4 to pve-demo…' }).waitFor();
});

test('a change on trial disables the other changes, and names itself', async () => {
  await demo.done(demo.apply((text) => `# A comment\n${text}`, 300_000, 'pve-demo'));
  await at('trial-keep').waitFor();
  const menus = [await readNodeMenu('pve2', 'trial-node'), await readMenu(at('cluster-menu').click())];
  await at('trial-back').click();
  await at('trial-bar').waitFor({ state: 'detached' });
  for (const { enabled, text } of menus) {
    assert.deepEqual(enabled, []);
    assert.match(text, /is changing corosync\.conf/);
  }
});

test('an offline node disables only what needs it', async () => {
  await demo.api.labKill('pve3');
  await at('node-pve3').and(view.page.locator('[data-state="absent"]')).waitFor();
  const { enabled, text } = await readNodeMenu('pve3', 'offline-node');
  assert.deepEqual(enabled, ['Wake pve3…', 'Put in maintenance mode…', 'Remove pve3 from pve-demo…']);
  assert.match(text, /This needs all nodes, and pve3 is offline/);
  assert.deepEqual(view.complaints, []);
});
