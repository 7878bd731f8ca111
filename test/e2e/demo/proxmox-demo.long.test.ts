/** A newcomer's way through the Proxmox VE demo: edit, apply, see a rollback, drag in a node, lose a node and repair. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../../agent/os/wait.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';
import { repairButtonOfAlarm } from '../repair/repair-button.ts';

let demo: DemoApp;
let view: OpenPage;
let page: Page;
/** The page's calls that the back end has not answered yet, by their ids. */
const openCalls = new Map<string, string>();

before(async () => {
  demo = await DemoApp.open();
  view = await openPage(await demo.address());
  page = view.page;
  page.setDefaultTimeout(60_000);
  page.on('websocket', (socket) => {
    openCalls.clear();
    socket.on('framesent', ({ payload }) => noteCall(payload, 'q', (id) => openCalls.set(id, String(payload))));
    socket.on('framereceived', ({ payload }) => noteCall(payload, 's', (id) => openCalls.delete(id)));
  });
  await page.reload();
});
after(async () => {
  await view?.close();
  await demo?.close();
});

/** birpc marks a question with `q`, and its answer with `s`. The calls for local files have a prefix, which also comes alone. */
function noteCall(payload: string | Buffer, type: 'q' | 's', note: (id: string) => void): void {
  const { i: id, t } = JSON.parse(String(payload).replace(/^files:/, '') || '{}') as { i?: string; t?: string };
  if (t === type && id !== undefined) note(id);
}

/** An answer may lead to the next call, so the page must have none open before and after it draws. */
async function isLoaded(): Promise<boolean> {
  if (openCalls.size > 0) return false;
  await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))');
  return (await page.locator('main .loading').count()) === 0 && openCalls.size === 0;
}

const node = (name: string, state: 'member' | 'absent') =>
  page.locator(`[data-testid="node-${name}"][data-state="${state}"]`);
const alarm = () => page.getByTestId('cluster-trouble');
const readConf = async (): Promise<string> => (await demo.api.openConf(demo.cluster('pve-demo').id)).file.text;
const findNext = (title: string) => page.getByTestId('next-to-try').getByRole('button', { name: `Next: ${title}.` });

async function showInBothThemes(name: string): Promise<void> {
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await view.screenshot(`proxmox-demo/${name}-${colorScheme}`);
  }
}

async function chooseInLab(entry: string): Promise<void> {
  await page.getByTestId('lab-menu').click();
  await page.getByTestId(`lab-${entry}`).click();
  await page.getByRole('menu').waitFor({ state: 'detached' });
}

/** Moves the cursor with the keyboard, because a click can hit another line while the editor scrolls. `text` is a line of the saved file. */
async function addLineAfter(text: string, line: string): Promise<void> {
  const index = (await readConf()).split('\n').findIndex((saved) => saved.trim() === text);
  assert.ok(index >= 0, `corosync.conf has no line "${text}"`);
  await page.getByTestId('conf-editor').locator('.view-lines').click();
  await page.keyboard.press('Control+Home');
  for (let row = 0; row < index; row += 1) await page.keyboard.press('ArrowDown');
  await page.keyboard.press('End');
  await page.keyboard.press('Enter');
  await page.keyboard.insertText(line);
}

/** The first screen offers it, and it says that it is simulated. */
async function startFromFirstScreen(): Promise<void> {
  await page.setViewportSize({ width: 1100, height: 700 });
  // The last start of the app has shown the lab.
  await page.evaluate("location.hash = '#/topology?cluster=lab:lab'");
  const offer = page.getByRole('button', { name: /^Try the demo.*simulated Proxmox VE/ });
  const box = (await offer.boundingBox()) ?? assert.fail('the demo is not offered');
  assert.ok(box.y + box.height < 700, 'the offer needs scrolling');
  await showInBothThemes('0-offered');
  await page.setViewportSize({ width: 1440, height: 900 });
  await offer.click();
  await page.getByTestId('demo-bar').getByText('Simulated').waitFor();
  for (const name of ['pve1', 'pve2', 'pve3']) await node(name, 'member').waitFor();
  await node('pve2', 'member').getByText('database').waitFor();
  assert.equal(await page.getByTestId('missing-cluster').count(), 0);
  await showInBothThemes('1-topology');
  assert.deepEqual(await accessibilityProblems(page), []);
  await page.getByTestId('view-cabling').click();
  for (const name of ['bond0', 'switch-a', 'switch-b']) await page.getByText(name).first().waitFor();
  await showInBothThemes('1-cabling');
  await page.getByTestId('view-ring').click();
}

/** A draft changes no state on Topology, and read-only mode stops it in the review. */
async function preferLinkInReadOnlyMode(): Promise<void> {
  const { id } = demo.cluster('pve-demo');
  const readRoles = (): Promise<string[]> => page.getByTestId('ring').locator('.link-bar .role').allInnerTexts();
  await page.getByTestId('legend-link-1').click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Prefer this link' }).click();
  await page.getByTestId('legend-link-1').getByText('priority 2').waitFor();
  assert.deepEqual(await readRoles(), ['active', 'standby']);
  await showInBothThemes('1-draft');
  await demo.api.markCluster(id, { colour: null, readOnly: true });
  await page.getByTestId('draft-review').click();
  await page.getByTestId('plan-nodes').waitFor();
  await page.getByTestId('apply-read-only').waitFor();
  assert.ok(await page.getByTestId('apply-go').isDisabled());
  await showInBothThemes('1-read-only');
  await page.keyboard.press('Escape');
  await page.getByTestId('allow-changes').click();
  await page.getByTestId('draft-discard').click();
}

/** A running node cannot be removed, and no other sentence of the dialog says otherwise. */
async function tryToRemoveRunningNode(): Promise<void> {
  await node('pve2', 'member').click({ button: 'right', position: { x: 150, y: 12 } });
  await page.getByTestId('menu-remove-node').click();
  await page.getByTestId('remove-dialog').getByText('pve2 is running.').waitFor();
  assert.equal(await page.getByTestId('may-stop-headline').innerText(), 'The cluster can run without pve2');
  await showInBothThemes('1-remove');
  await page.keyboard.press('Escape');
}

/** A token change shows a timeline, few commands and the full script, and is kept. */
async function changeToken(): Promise<void> {
  await findNext('Change a setting').click();
  await page.getByTestId('form-tab').click();
  await page.getByTestId('form-token').fill('5000');
  await page.getByTestId('form-token').press('Tab');
  await showInBothThemes('2-edit');
  await page.getByTestId('apply').click();
  const dialog = page.getByTestId('apply-dialog');
  await dialog.getByTestId('timeline-axis').getByText('120 s').waitFor();
  assert.equal(await dialog.getByTestId('timeline-membership').getByTestId('timeline-limit').count(), 1);
  assert.equal(await dialog.getByTestId('timeline-limit').count(), 1);
  await dialog.getByTestId('plan-warnings').getByText('A node failure would stall the cluster').waitFor();
  const isDiffWhole =
    '(({ clientHeight, scrollHeight }) => scrollHeight <= clientHeight)(document.querySelector(".diff"))';
  assert.ok(await page.evaluate(isDiffWhole), 'the edit is hidden below the change of config_version');
  await showInBothThemes('2-plan');
  await dialog.getByRole('button', { name: 'Show commands' }).click();
  const commands = dialog.getByTestId('native-commands');
  await commands.getByText('corosync-cfgtool -R').first().waitFor();
  assert.ok((await commands.locator('p, pre').allInnerTexts()).length <= 15);
  await showInBothThemes('2-commands');
  await dialog.getByTestId('full-script').click();
  assert.doesNotMatch(
    await dialog.getByLabel('Full script', { exact: true }).innerText(),
    /pve-firewall|crm_attribute/,
  );
  await page.getByTestId('apply-go').click();
  await page.getByTestId('trial-keep').waitFor();
  await showInBothThemes('2-trial');
  await page.getByTestId('trial-keep').click();
  await page.getByTestId('trial-bar').waitFor({ state: 'detached' });
  assert.match(await readConf(), /token: 5000/);
}

/** Ports that the switches block break the cluster, and the nodes roll back by themselves. */
async function seeRollback(): Promise<void> {
  await findNext('See a rollback').click();
  await page.getByTestId('edit-tab').click();
  // Edit link 1 first. addLineAfter uses the line numbers of the saved file, and a new line moves all lines below it.
  for (const link of [1, 0]) await addLineAfter(`linknumber: ${link}`, `mcastport: ${6000 + link}`);
  await page.getByTestId('apply').click();
  await page.getByTestId('plan-nodes').waitFor();
  await showInBothThemes('3-plan');
  assert.ok(await page.getByTestId('disarm-ha').isChecked(), 'HA would reset all nodes');
  assert.ok(await page.getByTestId('apply-go').isDisabled(), 'the network test has found the ports blocked');
  await page.getByTestId('allow-quorum-loss').check();
  await page.getByTestId('apply-go').click();
  await demo.waitFor('the loss of quorum', () => !demo.cluster('pve-demo').quorum.quorate);
  await showInBothThemes('3-broken');
  await findNext('Add a node').waitFor();
  assert.deepEqual(demo.app.snapshot().lab?.demo?.tried, ['change', 'rollback']);
  await page
    .getByText(/rolled back/i)
    .first()
    .waitFor();
  await demo.waitFor('a healthy cluster', () => demo.cluster('pve-demo').health.isSound);
  await showInBothThemes('3-rolled-back');
  assert.doesNotMatch(await readConf(), /mcastport/);
  await page.getByRole('button', { name: 'Discard changes' }).click();
}

/** pve4 is dragged onto the diagram. */
async function dragInNode(): Promise<void> {
  await findNext('Add a node').click();
  await page.getByTestId('host-pve4').dragTo(page.getByTestId('ring'));
  await page.getByTestId('join-dialog').getByText('Ready to join.').waitFor();
  await showInBothThemes('4-join');
  await page.getByTestId('join-confirm').click();
  await node('pve4', 'member').waitFor();
  await findNext('Lose a node').waitFor();
  await page.getByTestId('open-node-page').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Console', exact: true }).count(), 0);
  await showInBothThemes('4-joined');
}

/** A lost node raises the alarm with its guest, and comes back. */
async function loseNode(): Promise<void> {
  await chooseInLab('kill-pve2');
  await node('pve2', 'absent').waitFor();
  await alarm().getByText(/pve2/).first().waitFor();
  await findNext('Bring it back').waitFor();
  await showInBothThemes('5-lost');
  await chooseInLab('start-pve2');
  await node('pve2', 'member').waitFor();
  await alarm().waitFor({ state: 'detached' });
}

/** Repair finds and replaces a wrong authkey. */
async function repairAuthkey(): Promise<void> {
  await findNext('Repair the cluster').waitFor();
  await chooseInLab('wrong-key');
  await repairButtonOfAlarm(page).waitFor();
  await showInBothThemes('6-wrong-key');
  await repairButtonOfAlarm(page).click();
  await page.getByTestId('repair-steps').getByText('Copy the authkey from').waitFor();
  for (const box of await page.getByTestId('repair-confirmation').all()) await box.check();
  await showInBothThemes('6-repair');
  await page.getByTestId('repair-confirm').click();
  await node('pve4', 'member').waitFor();
  await alarm().waitFor({ state: 'detached' });
  await page.getByText('You have completed the tour.').waitFor();
  const { tasks } = await demo.api.tasks({ most: 10 }, demo.cluster('pve-demo').id);
  assert.deepEqual(tasks.map(({ kind }) => kind).toReversed(), ['apply-conf', 'apply-conf', 'join', 'repair']);
  await showInBothThemes('7-complete');
}

/** Every screen has content and says that it is simulated. */
async function visitEveryScreen(): Promise<void> {
  await page.keyboard.press('Escape');
  for (const link of await page.getByRole('navigation', { name: 'Screens' }).getByRole('link').all()) {
    await link.click();
    await page.getByTestId('demo-bar').getByText('Simulated').waitFor();
    await link.and(page.locator('[aria-current="page"]')).waitFor();
    assert.ok(await until(isLoaded, 60_000, 100), `${page.url()} has not loaded: ${[...openCalls.values()].join()}`);
    await view.screenshot(`proxmox-demo/8-${(await link.innerText()).split(/\s/)[0]}`);
    assert.deepEqual(await page.getByText(/does not simulate this|not responding|Could not read/).allInnerTexts(), []);
    assert.deepEqual(await page.getByRole('button', { name: /QDevice|support bundle/ }).allInnerTexts(), []);
  }
  assert.deepEqual(view.complaints, []);
}

test('a newcomer edits, applies, sees a rollback, drags in a node, loses a node and repairs', async () => {
  try {
    await startFromFirstScreen();
    await preferLinkInReadOnlyMode();
    await tryToRemoveRunningNode();
    await changeToken();
    await seeRollback();
    await dragInNode();
    await loseNode();
    await repairAuthkey();
    await visitEveryScreen();
  } catch (error) {
    await view.screenshot('proxmox-demo/failed');
    throw error;
  }
});
