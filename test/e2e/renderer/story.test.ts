/**
 * The main job, end to end, as a user does it: `npm start`, look, edit, add a node, lose two.
 * Everything is real: SSH, the agent, the ring, the mount.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../../agent/os/wait.ts';
import { lab, openPage, runOnNode, startApp, type OpenPage, type RunningApp } from '../app.ts';

const seconds = (count: number): { timeout: number } => ({ timeout: count * 1000 });

const runsAsRoot = process.platform === 'linux' && process.getuid?.() === 0;

test('a page that cannot be loaded leaves no browser behind, which would keep the test from ending', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const children = (): number => process.getActiveResourcesInfo().filter((one) => one === 'ProcessWrap').length;
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  await assert.rejects(openPage(address), /net::ERR_/).finally(() => server.close());
  assert.ok(await until(() => children() === 0, 5000, 50), 'Chromium still runs');
});

describe('the main job', () => {
  let app: RunningApp;
  let view: OpenPage;
  let page: Page;

  before(async () => {
    app = await startApp();
    view = await openPage(app.address);
    page = view.page;
  });
  after(async () => {
    await view?.close();
    await app?.stop();
  });

  const node = (name: string, state: 'member' | 'absent') =>
    page.locator(`[data-testid="node-${name}"][data-state="${state}"]`);
  const goTo = (screen: string) =>
    page
      .getByRole('navigation')
      .getByRole('link', { name: new RegExp(`^${screen}`) })
      .click();
  const readOnly = () => page.locator('[data-testid="cluster-trouble"][data-level="read-only"]');
  const summary = () => page.getByTestId('quorum-summary');
  const onNode = (name: string, ...command: string[]): string => runOnNode(app.directory, name, ...command);
  // Without root, a node's files are below a folder of its own.
  const readConf = (name: string): string =>
    onNode(name, 'sh', '-c', 'cat "$RINGMASTER_ROOT/etc/corosync/corosync.conf"');

  test('without Electron, npm start says in one sentence why it opens a browser', () => {
    // Asked for outright here (--browser), so that the test is the same where Electron is present.
    assert.match(app.output(), /browser/i);
  });

  test('the app opens on a quorate ring of three, each node with name, id, votes and address', async () => {
    await page.getByTestId('ring').waitFor(seconds(60));
    for (const name of ['pve1', 'pve2', 'pve3']) await node(name, 'member').waitFor(seconds(60));
    await page.getByTestId('host-spare1').waitFor(seconds(30));
    assert.match(await summary().innerText(), /3 of 3/);
    assert.match(await node('pve2', 'member').innerText(), /pve2[\s\S]*\d+\.\d+\.\d+\.\d+/);
    await view.screenshot('1-topology-dark');
  });

  test('a mistake in corosync.conf is underlined with the reason, and cannot be applied', async () => {
    await goTo('Configuration');
    const editor = page.getByTestId('conf-editor');
    await editor.locator('.view-lines').waitFor(seconds(30));
    await placeCursorAfter(page, 'config_version:');
    await page.keyboard.press('End');
    await page.keyboard.type('x');
    await editor.locator('.squiggly-error').first().waitFor(seconds(10));
    assert.match(await page.getByTestId('problems').innerText(), /config_version/);
    assert.ok(await page.getByTestId('apply').isDisabled(), 'a file with an error cannot be applied');
    await view.screenshot('2-configuration-mistake');
    await page.keyboard.press('Backspace');
    await editor
      .locator('.squiggly-error')
      .first()
      .waitFor({ state: 'detached', ...seconds(10) });
  });

  test('a change raises config_version, shows the difference, and reaches every node', async () => {
    const before = versionIn(readConf('pve1'));
    await placeCursorAfter(page, 'debug:');
    await page.keyboard.press('End');
    await page.keyboard.press('Control+Shift+ArrowLeft');
    await page.keyboard.type('on');
    await page
      .getByTestId('conf-version')
      .getByText(String(before + 1))
      .waitFor(seconds(10));
    await page.getByTestId('review-tab').click();
    await page.locator('.monaco-diff-editor .line-insert').first().waitFor(seconds(20));
    await view.screenshot('3-configuration-review');
    await page.getByTestId('apply').click();
    await page.getByTestId('apply-plan').waitFor(seconds(20));
    assert.equal((await page.getByTestId('apply-plan').innerText()).match(/No restart|Nothing restarts/g)?.length, 1);
    await page.getByTestId('plan-nodes').getByRole('button').click();
    assert.match(await page.getByTestId('plan-node-pve2').innerText(), /Nothing restarts/);
    await view.screenshot('3b-apply-plan');
    await page.getByTestId('apply-go').click();
    await page.getByTestId('trial-keep').waitFor(seconds(60));
    assert.match(await page.getByTestId('trial-countdown').innerText(), /^\d+\s*s$/);
    await view.screenshot('3c-apply-on-trial');
    await page.getByTestId('trial-keep').click();
    await page.getByTestId('operation-apply-conf').getByText('is kept on every node').waitFor(seconds(20));
    await view.screenshot('4-configuration-applied');
    await page.getByTestId('operations-fold').click();
    for (const name of ['pve1', 'pve2', 'pve3']) {
      const text = readConf(name);
      assert.equal(versionIn(text), before + 1, name);
      assert.match(text, /debug: on/);
    }
    if (runsAsRoot) assert.equal(versionIn(onNode('pve3', 'cat', '/etc/pve/corosync.conf.bak')), before);
    await page
      .getByTestId('node-versions')
      .getByText(`All nodes run version ${before + 1}.`)
      .waitFor(seconds(20));
  });

  test(
    'what another administrator changes meanwhile is merged into an edit, not lost and not overwritten',
    { skip: runsAsRoot ? false : 'the mount needs root' },
    async () => {
      const before = versionIn(onNode('pve2', 'cat', '/etc/pve/corosync.conf'));
      await placeCursorAfter(page, 'to_syslog:');
      await page.keyboard.press('End');
      await page.keyboard.press('Control+Shift+ArrowLeft');
      await page.keyboard.type('no');
      const script = `cd /etc/pve && sed "s/config_version: .*/config_version: ${before + 1}/; s/cluster_name: lab/&\\n  token: 1300/" corosync.conf > c.new && mv c.new corosync.conf`;
      onNode('pve2', 'sh', '-c', script);
      await page.getByTestId('conf-overtaken').waitFor(seconds(20));
      assert.ok(await page.getByTestId('apply').isDisabled());
      await view.screenshot('4b-configuration-overtaken');
      await page.getByTestId('conf-merge').click();
      await page.getByTestId('conf-overtaken').waitFor({ state: 'detached', ...seconds(10) });
      await page.getByTestId('apply').click();
      await page.getByTestId('apply-go').click(seconds(20));
      // Every page asks, so that one can look at the ring before one answers.
      await page.getByTestId('trial-keep').waitFor(seconds(60));
      await goTo('Topology');
      await view.screenshot('4c-trial-bar');
      await page.getByTestId('trial-keep').click(seconds(10));
      await page.getByTestId('trial-bar').waitFor({ state: 'detached', ...seconds(20) });
      const text = readConf('pve3');
      assert.match(text, /token: 1300/);
      assert.match(text, /to_syslog: no/);
      assert.equal(versionIn(text), before + 2);
    },
  );

  test('a change that is rolled back leaves every node as it was, and the history tells', async () => {
    const before = readConf('pve1');
    await goTo('Configuration');
    await placeCursorAfter(page, 'secauth: on');
    await page.keyboard.press('ArrowRight');
    await page.keyboard.press('Enter');
    await page.keyboard.type('join: 75');
    await page.getByTestId('apply').click(seconds(10));
    await page.getByTestId('apply-go').click(seconds(20));
    await page.getByTestId('trial-back').click(seconds(60));
    await page.getByTestId('operation-apply-conf').getByText('was rolled back').waitFor(seconds(30));
    // The rollback's banner makes the editor smaller. The edited line must still be visible, with the cursor on it.
    await page.getByTestId('conf-rolled-back').waitFor(seconds(20));
    await view.screenshot('4d-taken-back');
    const editor = page.getByTestId('conf-editor');
    await editor.getByText('join: 75').waitFor(seconds(10));
    const line = before.split('\n').findIndex((one) => one.includes('secauth: on')) + 2;
    const cursor = editor.locator('.active-line-number', { hasText: String(line) });
    await cursor.waitFor(seconds(10)).catch(async () => {
      const shown = await editor.locator('.line-numbers').allInnerTexts();
      const active = await editor.locator('.active-line-number').allInnerTexts();
      assert.fail(
        `The cursor is not on line ${line}. Visible lines: ${shown.join()}; with the cursor: ${active.join()}`,
      );
    });
    const after = readConf('pve1');
    assert.doesNotMatch(after, /join: 75/);
    assert.equal(after.replace(/config_version: \d+/, ''), before.replace(/config_version: \d+/, ''));
    await page.getByRole('button', { name: 'Discard changes' }).click();
    await page.getByTestId('conf-history').click();
    await page.getByTestId('history-dialog').getByText('rolled back').first().click(seconds(20));
    await page.getByTestId('history-dialog').locator('.line-insert').first().waitFor(seconds(20));
    await view.screenshot('4e-history');
    await page.keyboard.press('Escape');
  });

  test(
    'a file written on one node is seen in the app through another',
    { skip: runsAsRoot ? false : 'the mount needs root' },
    async () => {
      onNode('pve2', 'sh', '-c', 'mkdir -p /etc/pve/nodes/pve2 && echo "seen everywhere" > /etc/pve/nodes/pve2/note');
      assert.equal(onNode('pve3', 'cat', '/etc/pve/nodes/pve2/note'), 'seen everywhere\n');
      await goTo('Files');
      await page.getByTestId('files').waitFor(seconds(20));
      await page.getByTestId('file-nodes').click();
      await page.getByTestId('file-pve2').click();
      await page.getByTestId('file-note').click();
      await page.getByText('seen everywhere').waitFor(seconds(20));
      await view.screenshot('5-files');
    },
  );

  test('the fourth host is dragged onto the ring: checks pass, steps run, the ring shows four', async () => {
    await goTo('Topology');
    await page.getByTestId('host-spare1').dragTo(page.getByTestId('ring'));
    const dialog = page.getByTestId('join-dialog');
    await dialog.waitFor(seconds(10));
    await dialog.getByTestId('checks-passed').waitFor(seconds(30));
    await view.screenshot('6-join-checks');
    await page.getByTestId('join-confirm').click(seconds(30));
    await page.getByTestId('operation-join').getByTestId('operation-done').waitFor(seconds(90));
    await view.screenshot('7-join-done');
    await node('spare1', 'member').waitFor(seconds(30));
    await summary()
      .getByText(/4 of 4/)
      .or(summary().filter({ hasText: /4 of 4/ }))
      .first()
      .waitFor(seconds(20));
    await view.screenshot('8-ring-of-four');
    const { nodes } = JSON.parse(lab(app.directory, 'status', '--json')) as { nodes: { member: boolean }[] };
    assert.equal(nodes.filter((entry) => entry.member).length, 4);
  });

  test('killing a node turns it red within seconds and the vote sum changes', async () => {
    await page.getByTestId('lab-menu').click();
    await page.getByTestId('lab-kill-pve3').click();
    await node('pve3', 'absent').waitFor(seconds(10));
    await summary()
      .getByText(/3 of 4/)
      .or(summary().filter({ hasText: /3 of 4/ }))
      .first()
      .waitFor(seconds(20));
    await closeMenu(page);
    await view.screenshot('9-one-node-lost');
  });

  test('killing a second makes the rest read-only, and the app says so in words', async () => {
    await page.getByTestId('lab-menu').click();
    await page.getByTestId('lab-kill-spare1').click();
    await readOnly().waitFor(seconds(15));
    assert.match(await readOnly().innerText(), /read-only/i);
    await closeMenu(page);
    await view.screenshot('10-read-only');
    if (runsAsRoot) assert.throws(() => onNode('pve1', 'touch', '/etc/pve/must-fail'), /Permission denied/);
  });

  test('without quorum a repair lowers the votes, and only with a confirmation for each lost node', async () => {
    await goTo('Configuration');
    await page.getByTestId('conf-repair').click(seconds(60));
    const dialog = page.getByTestId('repair-dialog');
    await dialog.getByTestId('missing-temporary').waitFor(seconds(60));
    assert.ok(await page.getByTestId('repair-confirm').isDisabled());
    await page.getByTestId('missing-temporary').click();
    await dialog.locator('.views[aria-busy="false"]').waitFor(seconds(60));
    assert.match(await dialog.innerText(), /two nodes may run the same guest/);
    for (const name of ['pve3', 'spare1']) {
      assert.ok(await page.getByTestId('repair-confirm').isDisabled());
      await dialog.getByRole('checkbox', { name: `${name} is powered off` }).check(seconds(10));
    }
    await view.screenshot('10b-repair');
    await page.getByTestId('repair-confirm').click();
    await page.getByTestId('operation-repair').getByTestId('operation-done').waitFor(seconds(90));
    await goTo('Topology');
    await readOnly().waitFor({ state: 'detached', ...seconds(30) });
    if (runsAsRoot) onNode('pve1', 'sh', '-c', 'echo alone > /etc/pve/alone');
  });

  test('the nodes come back and the cluster is writable again', async () => {
    for (const name of ['pve3', 'spare1']) {
      await page.getByTestId('lab-menu').click();
      await page.getByTestId(`lab-start-${name}`).click();
      await closeMenu(page);
    }
    for (const name of ['pve3', 'spare1']) await node(name, 'member').waitFor(seconds(60));
    await readOnly().waitFor({ state: 'detached', ...seconds(30) });
    if (runsAsRoot) {
      onNode('spare1', 'sh', '-c', 'echo again > /etc/pve/again');
      assert.equal(onNode('pve3', 'cat', '/etc/pve/again'), 'again\n');
    }
  });

  test(
    'the cluster moves to Corosync, after it was said what that does, and its tree stays',
    { skip: runsAsRoot ? false : 'Corosync runs as root only' },
    async () => {
      onNode('pve1', 'sh', '-c', 'echo kept > /etc/pve/kept');
      await page.getByTestId('cluster-settings').click();
      await page.getByRole('button', { name: 'Switch to Corosync' }).click();
      const plan = page.getByTestId('move-plan');
      await plan.waitFor(seconds(20));
      assert.match(await plan.innerText(), /Writes to \/etc\/pve pause for about \d+ s[\s\S]*rolls back automatically/);
      await view.screenshot('11a-move-plan');
      await page.getByRole('button', { name: 'Switch now' }).click();
      await page.getByTestId('operation-move-engine').getByText('lab runs on Corosync').waitFor(seconds(90));
      await view.screenshot('11b-moved');
      await page.getByTestId('operations-fold').click();
      await page.getByRole('button', { name: 'Switch to the bundled engine' }).waitFor(seconds(20));
      assert.match(onNode('pve2', 'corosync-quorumtool', '-s'), /Quorate: +Yes/);
      assert.equal(onNode('spare1', 'cat', '/etc/pve/kept'), 'kept\n');
    },
  );

  test('the log has all that was done in the app and on a console, on every node', async () => {
    await goTo('Timeline');
    await page.getByTestId('view-activity').click();
    const log = page.getByTestId('activity');
    const entry = (title: RegExp) => log.getByRole('article').filter({ hasText: title }).first();
    await entry(runsAsRoot ? /Move the cluster from the bundled engine to Corosync/ : /Expect/).waitFor(seconds(20));
    await view.screenshot('11c-log');
    for (const title of [/Add spare1 to corosync\.conf/, /Join the cluster lab with spare1/, /Expect|without quorum/])
      await entry(title).waitFor(seconds(10));
    await page.getByTestId('activity-search').fill('undone');
    await entry(/Expect/).waitFor({ state: 'detached', ...seconds(10) });
    await entry(/Apply corosync\.conf version/).click(seconds(10));
    await log
      .getByText(/join.*75/i)
      .first()
      .waitFor(seconds(10));
    await view.screenshot('11d-log-found');
    if (runsAsRoot) assert.match(onNode('pve3', 'pvecm', 'log', 'mv'), /Write corosync\.conf version \d+ with mv/);
    assert.match(onNode('spare1', 'pvecm', 'log', 'join', 'spare1'), /done +Join the cluster lab with spare1/);
  });

  test('events and hosts are there to read, and light suits it too', async () => {
    await page.getByRole('button', { name: 'Clear', exact: true }).click();
    await page.getByTestId('event').first().waitFor();
    await view.screenshot('11-events');
    await goTo('Hosts');
    await view.screenshot('12-hosts');
    await page.getByRole('button', { name: 'Actions for pve1' }).click();
    await page.getByTestId('open-console').click();
    const screen = page.getByTestId('console');
    await screen.getByText('pve1:').first().waitFor(seconds(20));
    await page.keyboard.type('echo $((6 * 7)) is the answer in $(locale charmap)\n');
    await screen.getByText('42 is the answer in UTF-8').waitFor(seconds(10));
    await view.screenshot('12a-console');
    await page.getByRole('button', { name: 'Close the console of pve1' }).click();
    await page.emulateMedia({ colorScheme: 'light' });
    await view.screenshot('13-hosts-light');
    await goTo('Configuration');
    await page.locator('.view-lines').first().waitFor(seconds(20));
    await view.screenshot('14-configuration-light');
    await goTo('Topology');
    await view.screenshot('15-topology-light');
  });

  test('the page has nothing to complain about: no error, no breach of its own policy', () => {
    assert.deepEqual(view.complaints, []);
  });
});

function versionIn(conf: string): number {
  const found = /^\s*config_version:\s*(\d+)\s*$/m.exec(conf)?.[1];
  assert.ok(found, `no config_version in:\n${conf}`);
  return Number(found);
}

/** Puts the editor's cursor on the line that holds `text`, through the editor's own search. */
async function placeCursorAfter(page: Page, text: string): Promise<void> {
  await page.getByTestId('conf-editor').locator('.view-lines').first().click();
  await page.keyboard.press('Control+Home');
  await page.keyboard.press('Control+f');
  await page.keyboard.type(text);
  await page.keyboard.press('Enter');
  await page.keyboard.press('Escape');
  // The keys that follow are for the text.
  await page.locator('.find-widget :focus').waitFor({ state: 'detached', ...seconds(5) });
}

async function closeMenu(page: Page): Promise<void> {
  await page.keyboard.press('Escape');
}
