/** The editor's ring on files without a cluster, in an app that has no host: both edit one text, by mouse and by keyboard. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { model, newConf, parse, withoutVersion } from '../../../agent/core/conf/index.ts';
import { waitFor } from '../../../electron/page-driver.ts';
import { findRefusal, whyNoCorosync } from '../../node/conf/corosync-refusal.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index);
const conf = (nodes: number, links: number): string =>
  newConf({
    clusterName: 'prod',
    transport: 'knet',
    secauth: 'on',
    nodes: upTo(nodes).map((index) => ({
      nodeId: index + 1,
      name: `pve${index + 1}`,
      votes: 1,
      addresses: upTo(links).map((link) => ({ link, address: `10.0.${link}.${index + 1}` })),
    })),
  }).replaceAll('  node {\n', '  # rack 4\n  node {\n');
const THREE = conf(3, 2);

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
let page: Page;
/** Everything that the page has sent to the back end since it was loaded again. */
const sent: string[] = [];

before(async () => {
  served = await serveInvented(inventedSnapshot([], 0));
  view = await openPage(served.address());
  page = view.page;
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(String(payload))));
  await page.reload();
  await at('try-file').waitFor();
});
after(async () => {
  await view?.close();
  await served?.close();
});

const at = (id: string): Locator => page.getByTestId(id);
const says = (id: string, words: string | RegExp): Promise<void> => at(id).filter({ hasText: words }).waitFor();
const line = (words: string | RegExp): Locator =>
  at('conf-editor').locator('.view-line').filter({ hasText: words }).first();
const card = (name: string): Locator => at(`draft-node-${name}`).getByRole('button');
const isLit = (part: Locator): Promise<void> => part.and(page.locator('[aria-pressed=true]')).waitFor();
const discard = (): Promise<void> => page.getByRole('button', { name: 'Discard changes' }).click();
async function open(text: string): Promise<void> {
  await at('file-chooser').setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer: Buffer.from(text) });
  await waitFor(async () => (await saved()) === text, 30_000, 'the opened file');
}

/** The editor's text, from the draft that it stores. Saving would make that text the new basis of the comparison. */
const STORED_TEXT = `JSON.parse(Object.entries(localStorage).find(([key]) =>
  key.startsWith('ringmaster.draft./' + localStorage.getItem('ringmaster.active-document')))?.[1] ?? '{}').text`;
const saved = (): Promise<string> => page.evaluate(STORED_TEXT);
const isSaved = async (text: string): Promise<void> =>
  assert.equal(withoutVersion(await saved()), withoutVersion(text));

/** In the page's own words: the test program has no DataTransfer. */
const dispatch = (fill: string, event: string): Promise<unknown> =>
  page.evaluate(`(() => { const data = new DataTransfer(); ${fill}; document.body.dispatchEvent(${event}); })()`);

async function look(name: string): Promise<void> {
  for (const [width, height, colorScheme] of [
    [1100, 700, 'light'],
    [1440, 900, 'dark'],
  ] as const) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await view.screenshot(`ring-editor/${name}-${colorScheme}`);
    assert.deepEqual(await accessibilityProblems(page), [], `${name} at ${width}`);
  }
}

test('the empty app takes a file by drop, as Windows saves it, and by paste', async () => {
  const windows = JSON.stringify(`\ufeff${conf(5, 1).replaceAll('\n', '\r\n')}`);
  await dispatch(
    `data.items.add(new File([${windows}], 'old.txt'))`,
    `new DragEvent('drop', { dataTransfer: data, bubbles: true })`,
  );
  await says('draft-quorum', /5 votes\s*3 needed/);
  await says('problems', 'No errors or warnings');
  await says('design-advice', 'All cluster traffic uses one link');
  await says('file-format', /byte order mark.*Corosync cannot read.*CRLF/);
  assert.equal(await saved(), conf(5, 1));
  await at('close-file').click();
  await page.getByText('Design or review a corosync.conf').waitFor();
  await look('empty');
  await page.getByRole('navigation').getByRole('link', { name: 'Topology' }).click();
  await dispatch(
    `data.setData('text/plain', ${JSON.stringify(THREE)})`,
    `new ClipboardEvent('paste', { clipboardData: data, bubbles: true })`,
  );
  await says('draft-quorum', /3 votes\s*2 needed/);
  await says('consequence-nodes', /tolerated\s*1\s*$/);
});

test('the cursor lights its node and its link, and a click on a node selects its block', async () => {
  await line('10.0.1.2').click();
  await isLit(card('pve2'));
  await isLit(at('draft-link-1'));
  assert.equal(await card('pve1').getAttribute('aria-pressed'), 'false');
  await card('pve3').click();
  await page.keyboard.press('F6');
  // The selection is the whole block, so one key removes the node.
  await page.keyboard.press('Delete');
  await at('draft-node-pve3').getByText('removed').waitFor();
  await says('consequence-nodes', /tolerated\s*1\s*0\s*$/);
  await isSaved(THREE.replace(/ {2}node \{\n {4}name: pve3[^}]*\}/, ''));
  await look('removed');
  await discard();
});

test('votes and an address are changed on the ring, and undone one by one', async () => {
  await at('draft-node-pve2').getByText('1 vote').click();
  await page.getByRole('textbox', { name: 'Votes of pve2' }).and(page.locator(':focus')).waitFor();
  await page.keyboard.type('5');
  await says('draft-node-pve2', '1 → 5 votes');
  await says('problems', 'lose quorum when pve2 fails');
  await page.getByLabel('Address of pve2 on link 1').fill('10.0.1.99');
  await page.keyboard.press('Tab');
  await at('draft-link-1').getByText('changed').waitFor();
  assert.equal(await page.locator('.gutter-changed').count(), 2);
  await look('votes');
  await page.keyboard.press('Escape');
  const heavy = THREE.replace('nodeid: 2\n    quorum_votes: 1', 'nodeid: 2\n    quorum_votes: 5');
  assert.equal(await saved(), heavy.replace('10.0.1.2', '10.0.1.99'));
  await card('pve2').press('Control+z');
  await isSaved(heavy);
  await card('pve2').press('Control+z');
  assert.equal(await saved(), THREE);
});

test('the rule of quorum and a priority are changed on the ring, and the version shows on its line', async () => {
  await at('draft-quorum').click();
  await page.getByRole('switch', { name: 'Wait for all nodes' }).click();
  await at('draft-quorum').getByText('changed').waitFor();
  await look('quorum');
  await page.keyboard.press('Escape');
  await at('draft-link-1').getByText('priority').dblclick();
  await page.locator('input:focus').press('ArrowUp');
  await says('draft-link-1', 'priority 2');
  await line(/config_version:\s1\s→\s2/).waitFor();
  await page.keyboard.press('Escape');
  await isSaved(
    THREE.replace('votequorum\n', '$&  wait_for_all: 1\n').replace('linknumber: 1\n', '$&    knet_link_priority: 2\n'),
  );
  await discard();
});

test('while the text does not parse, the ring keeps its last state and says so', async () => {
  await card('pve1').press('+');
  await line('10.0.1.1').click();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('End');
  await page.keyboard.press('Backspace');
  await at('ring-stale').waitFor();
  await says('draft-quorum', /4 votes\s*3 needed/);
  assert.equal(await at('problems').getByRole('listitem').count(), 1);
  await look('stale');
  await card('pve2').press('+');
  const lines = page.locator('.monaco-editor .view-lines').first();
  const broken = await lines.innerText();
  await card('pve2').click();
  await page.keyboard.press('Delete');
  assert.equal(await page.locator('.monaco-editor :focus').count(), 0);
  assert.equal(await lines.innerText(), broken);
  await at('problems').locator('.fix').click();
  await at('ring-stale').waitFor({ state: 'detached' });
  await says('draft-quorum', /4 votes\s*3 needed/);
});

test('an edit outlives a reload, and closing it asks first', async () => {
  await page.reload();
  await says('draft-node-pve1', '1 → 2 votes');
  await at('close-file').click();
  await page
    .getByRole('dialog', { name: 'Save the changes to corosync.conf?' })
    .getByRole('button', { name: 'Cancel' })
    .click();
  await discard();
});

test('What if counts the QDevice, and changes nothing', async () => {
  const pair = conf(2, 1).replace(
    'votequorum\n',
    '$&  device {\n    model: net\n    votes: 1\n    net {\n      host: qnetd.example\n    }\n  }\n',
  );
  await open(pair);
  await at('draft-what-if').click();
  await card('pve1').click();
  await says('draft-quorum', /Stays quorate\s*2 of 3/);
  await page.getByRole('button', { name: 'QDevice qnetd.example' }).click();
  await says('draft-quorum', /No quorum\s*1 of 3/);
  await look('what-if');
  await at('draft-what-if').click();
  assert.equal(await saved(), pair);
});

test('at 32 nodes the keyboard alone changes votes, adds the eighth link and removes another', async () => {
  await open(conf(32, 7));
  await line('name: pve1').click();
  await page.keyboard.press('F6');
  for (const key of ['ArrowLeft', 'ArrowLeft', '+']) await page.keyboard.press(key);
  await at('draft-node-pve31').locator('[data-mark=changed]').waitFor();
  await says('draft-quorum', /33 votes\s*17 needed/);
  await page.keyboard.press('-');
  await page.keyboard.press('Shift+L');
  await at('draft-link-7').locator('[data-mark=added]').waitFor();
  await isSaved(conf(32, 8));
  await at('draft-link-3').press('Delete');
  await at('draft-link-3').locator('[data-mark=removed]').waitFor();
  await card('pve20').press('+');
  await look('large');
  await page.setViewportSize({ width: 1100, height: 700 });
  await view.screenshot('ring-editor/large-small');
  const truncated = `[...document.querySelectorAll('[data-part] .truncate')].filter((text) => text.scrollWidth > text.clientWidth)`;
  assert.deepEqual(await page.evaluate(`${truncated}.map((text) => text.textContent)`), []);
  await page.setViewportSize({ width: 1440, height: 900 });
  assert.doesNotMatch(await saved(), /ring3_addr|linknumber: 3/);
});

async function goToLine(text: string): Promise<void> {
  await at('conf-editor').click();
  await page.keyboard.press('Control+g');
  await page.locator('.quick-input-widget input:focus').waitFor();
  await page.keyboard.type(String(THREE.split('\n').indexOf(text) + 1));
  for (const key of ['Enter', 'End']) await page.keyboard.press(key);
}

test('Ctrl+G goes to a line, and a longer token there shows the timeline before and after', async () => {
  await open(THREE);
  await goToLine('totem {');
  await page.keyboard.insertText('\n  token: 10000');
  await says('timeline-membership', /7\.3–8\.1 s\s*21–24 s/);
  await look('timeline');
});

async function drag(from: Locator, to: Locator, label: string): Promise<void> {
  await from.hover();
  await page.mouse.down();
  const { height, width, x, y } = (await to.boundingBox()) ?? assert.fail(label);
  await page.mouse.move(x + width / 2, y + height / 2, { steps: 2 });
  await says('drag-label', label);
  await view.screenshot(`ring-editor/drag-${label.split(' ')[1]}`);
  await page.mouse.up();
}

/** Replaces the value of the field that has just opened. */
async function enter(label: string, value: string): Promise<void> {
  await page.getByRole('textbox', { name: label }).and(page.locator(':focus')).waitFor();
  await page.keyboard.type(value);
  await page.keyboard.press('Enter');
  await at('part-editor').waitFor({ state: 'detached' });
}

let built = '';

test('the mouse builds five nodes, two links and a QDevice from an empty file', async () => {
  await page.evaluate("location.hash = '#/configuration/file'");
  await at('open-menu').click();
  await at('new-file').click();
  await at('new-conf-empty').click();
  await says('draft-quorum', 'no nodes');
  await view.screenshot('ring-editor/blank');
  for (const name of ['node1', 'node2', 'node3']) {
    await at('diagram-add-node').click();
    await isLit(card(name));
  }
  await at('draft-link-0').getByText('10.10.10.*').dblclick();
  await enter('Subnet of link 0', '192.168.50.0/24');
  await drag(card('node1'), at('draft-add-link'), 'Connect node1 to link 1 as 192.168.60.1');
  await drag(card('node2'), at('draft-link-1'), 'Connect node2 to link 1 as 192.168.60.2');
  await says('draft-node-node3', 'no address');
  await card('node3').click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Connect to link 1' }).click();
  await says('draft-node-node3', '192.168.60.3');
  for (const name of ['node4', 'node5']) {
    await at('diagram-canvas').dblclick({ position: { x: 6, y: 6 } });
    await isLit(card(name));
  }
  await card('node5').getByText('node5').dblclick();
  await enter('Node name', 'backup');
  await card('backup').getByText('192.168.60.5').dblclick();
  await view.screenshot('ring-editor/in-place');
  await enter('Address of backup on link 1', '192.168.60.50');
  // With an odd number of nodes there are no halves, so corosync-qdevice needs lms, which casts one vote less than the nodes.
  await drag(at('diagram-add-qdevice'), at('diagram-canvas'), 'Add a QDevice with 4 votes (lms)');
  await enter('QDevice host', '192.0.2.7');
  await says('draft-quorum', /9 votes\s*5 needed/);
  await look('built');
  built = await saved();
  const { nodelist, quorum } = model(parse(built));
  assert.deepEqual(
    nodelist.map(({ addresses, name }) => [name, ...addresses.map(({ address }) => address)].join(' ')),
    [
      ...[1, 2, 3, 4].map((node) => `node${node} 192.168.50.${node} 192.168.60.${node}`),
      'backup 192.168.50.5 192.168.60.50',
    ],
  );
  assert.deepEqual([quorum.device?.host, quorum.device?.algorithm], ['192.0.2.7', 'lms']);
});

test('corosync -t accepts that file', { skip: whyNoCorosync }, () => {
  assert.match(built, /name: backup/);
  assert.equal(findRefusal(built), null);
});

test('Delete removes the selected part only, and a refused or dropped value leaves the text alone', async () => {
  await card('node2').click();
  for (const key of ['Delete', 'Delete']) await page.keyboard.press(key);
  await says('draft-quorum', /7 votes/);
  await page.keyboard.press('Control+z');
  await card('node2').waitFor();
  assert.equal(await saved(), built);
  await card('node2').press('F2');
  await page.getByLabel('Node name').fill('node1');
  await says('part-editor', 'already named node1');
  await at('diagram-canvas').click({ position: { x: 6, y: 6 } });
  await page.getByText('Node name was not changed to “node1”').first().waitFor();
  await card('node2').press('Enter');
  await page.getByLabel('Node name').fill('other');
  await page.keyboard.press('Escape');
  await card('node2').and(page.locator(':focus')).waitFor();
  assert.equal(await saved(), built);
});

test('Ctrl+Shift+O goes to a node by its name', async () => {
  await open(THREE);
  await at('conf-editor').click();
  await page.keyboard.press('Control+Shift+o');
  await page.locator('.quick-input-widget input:focus').waitFor();
  await page.keyboard.type('pve3');
  await page.locator('.quick-input-list .focused').filter({ hasText: 'pve3' }).waitFor();
  await page.keyboard.press('Enter');
  await isLit(card('pve3'));
});

test('completing "node" right after Ctrl+G inserts the next name, ID and addresses', async () => {
  await open(THREE);
  await goToLine('nodelist {');
  await page.keyboard.press('Enter');
  await page.keyboard.type('node');
  await page.locator('.suggest-widget .focused').filter({ hasText: 'node' }).waitFor();
  await page.keyboard.press('Tab');
  await says('draft-node-pve4', '10.0.0.4');
  await waitFor(async () => (await saved()).includes('pve4'), 30_000, 'the stored draft');
  assert.match(
    await saved(),
    /nodelist \{\n {2}node \{\n {4}name: pve4\n {4}nodeid: 4\n[^}]* {4}ring1_addr: 10\.0\.1\.4\n {2}\}/,
  );
  await page.keyboard.press('Escape');
});

test('the form stands beside the ring, and the choice is remembered', async () => {
  await open(THREE);
  await at('form-tab').click();
  await page.getByLabel('Votes of pve1').fill('2');
  await page.keyboard.press('Tab');
  await says('draft-node-pve1', '1 → 2 votes');
  await page.reload();
  await at('conf-form').waitFor();
  await look('form');
});

test('nothing of the files was sent to the back end, and the page has nothing to complain about', () => {
  assert.ok(sent.length > 0);
  assert.deepEqual(
    sent.filter((frame) => /pve\d|10\.0\./.test(frame)),
    [],
  );
  assert.deepEqual(view.complaints, []);
});
