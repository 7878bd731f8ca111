/** Nodes and the QDevice in the editor: on the demo they lead to the real procedures, and in a file they edit the text. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { deviceOf, model, parse, setValue } from '../../../agent/core/conf/index.ts';
import type { OperationKind } from '../../../electron/host/api.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';
import { replaceDraft } from './replace-draft.ts';

let demo: DemoApp;
let view: OpenPage;
let page: Page;

const at = (id: string): Locator => page.getByTestId(id);
const button = (name: string): Locator => page.getByRole('button', { name, exact: true });
const waitForText = (id: string, text: string | RegExp): Promise<void> => at(id).filter({ hasText: text }).waitFor();
const openEditor = (): Promise<void> =>
  page.getByRole('navigation').getByRole('link', { name: 'Configuration' }).click();
const card = (name: string): Locator => at(`draft-node-${name}`).getByRole('button');
const readConf = async (): Promise<string> => (await demo.api.openConf(demo.cluster().id)).file.text;

async function check(name: string): Promise<void> {
  await inAllLooks(view, `design/${name}`);
  assert.deepEqual(await accessibilityProblems(page), [], name);
}

async function run(confirm: Locator, kind: OperationKind): Promise<void> {
  const known = demo.app.snapshot().operations.map(({ id }) => id);
  const find = () => demo.app.snapshot().operations.find(({ id }) => !known.includes(id));
  await confirm.click();
  await demo.waitFor(`the ${kind} operation`, () => find() !== undefined);
  const ended = await demo.ended(Promise.resolve({ operation: find()?.id ?? '' }));
  assert.deepEqual([ended.kind, ended.state, ended.error], [kind, 'done', null]);
  await page.getByText(ended.result).first().waitFor();
  await page.keyboard.press('Escape');
}

before(async () => {
  demo = await DemoApp.start();
  view = await openPage(await demo.address());
  page = view.page;
  page.setDefaultTimeout(30_000);
  await at('ring').waitFor();
  await openEditor();
});
after(async () => {
  await view?.close();
  await demo?.close();
});

test('a host that is dragged onto the diagram is proposed for a join', async () => {
  await at('diagram-host-spare1').waitFor();
  await check('live');
  await at('diagram-host-spare1').dragTo(at('draft-quorum'));
  await waitForText('join-dialog', /Join spare1 to demo.*Ready to join/s);
  await at('join-dialog').getByRole('button', { name: 'Close' }).click();
  await openEditor();
});

test('a typed node joins with its addresses, and the rest of the draft stays', async () => {
  const node = 'node {\nname: spare1\nnodeid: 9\nring0_addr: 192.0.2.99\nring1_addr: 198.51.100.14\n}';
  await replaceDraft(
    page,
    setValue(await readConf(), 'totem', 'token', '4000').replace(/^\}(?=\s+quorum \{)/m, `${node}\n}`),
  );
  await button('Join spare1…').waitFor();
  await check('typed-node');
  await button('Join spare1…').click();
  const address = at('join-node-dialog').getByLabel('Address on link 0');
  assert.equal(await address.inputValue(), '192.0.2.99');
  await waitForText('join-node-dialog', 'spare1 does not have this address');
  assert.ok(await at('join-node-continue').isDisabled());
  await check('join-dialog');
  // This is on the network for guests, which the join would never choose by itself.
  await address.fill('203.0.113.14');
  await address.press('Enter');
  await waitForText('join-dialog', /Link 0\s*203\.0\.113\.14/);
  await at('join-dialog').getByRole('button', { name: 'Close' }).click();
  await openEditor();
  await button('Join spare1…').click();
  await address.fill('192.0.2.14');
  await address.press('Enter');
  await run(at('join-confirm'), 'join');
  const { nodelist, totem } = model(parse(await readConf()));
  assert.deepEqual([nodelist.at(-1)?.name, nodelist.at(-1)?.nodeId, totem.token], ['spare1', 4, 3000]);
  await openEditor();
  await at('apply').and(page.locator(':enabled')).waitFor();
  await waitForText('review-tab', /Compare\s*1$/);
  await page
    .getByText(/token.*3000.*4000/)
    .first()
    .waitFor();
  await button('Discard changes').click();
});

test('a member is renamed and removed by its procedure', async () => {
  await card('spare1').getByText('spare1').dblclick();
  await check('member');
  await page.getByLabel('Node name').fill('demo4');
  await page.keyboard.press('Enter');
  await at('rename-dialog').getByRole('button', { name: 'Cancel' }).click();
  await at('rename-dialog').waitFor({ state: 'detached' });
  await card('spare1').press('Delete');
  await run(at('remove-confirm'), 'remove-node');
  await at('draft-node-spare1').waitFor({ state: 'detached' });
});

test('a deleted node and a typed QDevice lead to their procedures, one after the other', async () => {
  const device = 'device {\nmodel: net\nvotes: 1\nnet {\nhost: 192.0.2.14\ntie_breaker: highest\n}\n}\n';
  const text = (await readConf())
    .replace(/ {2}node \{\s+name: demo3[^}]*\}\n/, '')
    .replace('votequorum\n', `$&${device}`);
  await replaceDraft(page, text);
  await button('Remove demo3…').click();
  await run(at('remove-confirm'), 'remove-node');
  await button('Remove demo3…').waitFor({ state: 'detached' });
  await waitForText('problems', 'A QDevice cannot be set up by editing corosync.conf');
  await button('Set up the QDevice…').click();
  assert.equal(await at('qdevice-dialog').getByLabel('Host', { exact: true }).inputValue(), demo.hostId('spare1'));
  await waitForText('qdevice-from-draft', 'The QDevice will use the ffsplit algorithm');
  await check('typed-qdevice');
  await run(at('qdevice-confirm'), 'add-qdevice');
  assert.equal(deviceOf(await readConf())?.host, '192.0.2.14');
  await at('apply').and(page.locator(':enabled')).waitFor();
  await page.locator('[data-part="qdevice"]').dblclick();
  assert.equal(await page.getByLabel('QDevice tie-breaker').inputValue(), 'highest');
  await page.keyboard.press('Escape');
  await button('Discard changes').click();
  await page.locator('[data-part="qdevice"]').click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Remove QDevice…' }).click();
  await run(at('remove-qdevice-confirm'), 'remove-qdevice');
  assert.equal(deviceOf(await readConf()), null);
});

test('a new file gets errors at its fields, and keeps what was typed', async () => {
  await at('open-menu').click();
  await at('new-file').click();
  const dialog = at('new-conf-dialog');
  await dialog.getByLabel('Target').selectOption('pacemaker');
  await dialog.getByLabel('Address of node 1 on link 0').fill('10.10.10.11');
  await dialog.getByLabel('Name of node 2').fill('node1');
  await dialog.getByLabel('Remove node 3').click();
  await at('new-conf-create').click();
  await waitForText('new-conf-dialog', /Enter a cluster name.*already named node1/s);
  await check('new');
  await dialog.getByLabel('Name of node 2').fill('node2');
  await dialog.getByLabel('Cluster name').fill('web');
  await page.keyboard.press('Enter');
  await waitForText('draft-node-node2', '10.10.10.12');
});

test('the keyboard alone adds, renames and removes a node and a QDevice, and undoes that', async () => {
  const press = async (...keys: string[]): Promise<void> => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const hasFocus = (part: Locator): Promise<void> => part.and(page.locator(':focus')).waitFor();
  await card('node1').press('Shift+N');
  await waitForText('draft-node-node3', '10.10.20.3');
  await page.getByText('Removed two_node.').first().waitFor();
  await hasFocus(card('node3'));
  await press('Enter');
  await page.getByLabel('Node name').fill('db');
  await check('file-node');
  await press('Enter');
  await hasFocus(card('db'));
  await press('2');
  await waitForText('draft-node-db', '10.10.30.13');
  await press('Control+z');
  await at('draft-link-2').waitFor({ state: 'detached' });
  await card('db').press('Delete');
  await at('draft-node-db').waitFor({ state: 'detached' });
  await press('Control+z');
  await at('draft-node-db').waitFor();
  await press('Control+y', 'Shift+Q');
  await page.getByLabel('QDevice host').fill('10.10.10.11');
  await waitForText('part-editor', 'is a node of this cluster');
  await page.getByLabel('QDevice host').fill('arbiter');
  await check('file-qdevice');
  await press('Enter');
  await waitForText('qdevice', 'arbiter');
  await waitForText('draft-quorum', '3 votes');
  await hasFocus(page.locator('[data-part="qdevice"]'));
  await press('Delete');
  await waitForText('draft-quorum', '2 votes');
  await press('Control+z');
  await waitForText('draft-quorum', '3 votes');
  assert.deepEqual(view.complaints, []);
});
