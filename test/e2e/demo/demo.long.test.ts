/** The README's steps on the demo, as a user takes them: see, edit with trial and rollback, drag to add, break and heal. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { setValue } from '../../../agent/core/conf/index.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

let demo: DemoApp;
let view: OpenPage;
let page: Page;

before(async () => {
  demo = await DemoApp.open();
  view = await openPage(await demo.address());
  page = view.page;
  page.setDefaultTimeout(60_000);
});
after(async () => {
  await view?.close();
  await demo?.close();
});

const node = (name: string, state: 'member' | 'absent') =>
  page.locator(`[data-testid="node-${name}"][data-state="${state}"]`);
const goTo = (screen: string) =>
  page
    .getByRole('navigation')
    .getByRole('link', { name: new RegExp(`^${screen}`) })
    .click();
const inLabMenu = async (entry: string): Promise<void> => {
  await page.getByTestId('lab-menu').click();
  await page.getByTestId(`lab-${entry}`).click();
  await page.getByRole('menu').waitFor({ state: 'detached' });
};
const tokens = async (): Promise<(string | undefined)[]> =>
  Object.values(await demo.confsOnDisk()).map((text) => /token: (\d+)/.exec(text)?.[1]);
const stored = (): Promise<string> => page.evaluate('JSON.stringify(localStorage)');

test('the empty app offers the demo, which shows a ring of three and a spare', async () => {
  await page.getByTestId('try-demo').waitFor();
  await view.screenshot('demo-0-offered');
  // The message is there for a moment, which a starved test could miss.
  await page.evaluate(`window.linksTop = () => document.querySelector('nav[aria-label="Screens"]').getBoundingClientRect().top;
  new MutationObserver(() => {
    if (document.body.textContent.includes('The demo is starting')) window.topWhileStarting = linksTop();
  }).observe(document.body, { childList: true, subtree: true })`);
  await page.getByTestId('try-demo').click();
  await page.getByTestId('things-to-try').click();
  await page.getByTestId('switch-demo').click();
  await demo.waitFor('the other demo', () => demo.app.snapshot().lab?.demo?.kind === 'agent');
  await demo.ready();
  await page.getByTestId('host-spare1').waitFor();
  assert.equal(await page.evaluate('linksTop()'), await page.evaluate('window.topWhileStarting'));
  for (const name of ['demo1', 'demo2', 'demo3']) await node(name, 'member').waitFor();
  await view.screenshot('demo-1-topology');
  assert.deepEqual(await accessibilityProblems(page), []);
});

const inBothThemes = async (name: string): Promise<void> => {
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await view.screenshot(`${name}-${colorScheme}`);
  }
};

test('every screen says that it is simulated and has something to show, and offers nothing that cannot work', async () => {
  const contents = {
    Storage: page.getByTestId('storage-nas').getByText('Shared, verified'),
    Firewall: page.getByTestId('first-firewall'),
    Network: page.getByText('Is this network suitable for a cluster?'),
    Files: page.getByText('jobs.cfg').first(),
    Timeline: page.getByTestId('incident').filter({ hasText: 'demo3 dropped out for 4 min' }),
    Hosts: page.getByRole('button', { name: 'Actions for demo1' }),
    Guests: page.getByText('4 simulated guests, 3 running'),
  };
  const impossible = /High availability|Add an image|Add to HA|console|the agent|bridge vmbr0/;
  for (const [screen, content] of Object.entries(contents)) {
    await goTo(screen);
    await page.getByRole('heading', { level: 1, name: screen }).waitFor();
    await page.getByTestId('demo-bar').getByText('Simulated').waitFor();
    await content.waitFor();
    assert.deepEqual(await page.getByRole('button', { name: impossible }).allInnerTexts(), []);
    await inBothThemes(`demo-2-${screen.toLowerCase()}`);
  }
  assert.equal(await page.getByText('High availability').count(), 0);
  assert.equal(await page.getByRole('columnheader', { name: 'HA', exact: true }).count(), 0);
  await page.evaluate("location.hash = '#/guests/100'");
  await page.getByText('Simulated virtual machine 100 on demo1').waitFor();
  await page
    .getByText(/vzdump-qemu-100|nightly/)
    .first()
    .waitFor();
  await inBothThemes('demo-2-guest');
  await goTo('Firewall');
  await page.getByTestId('first-firewall').click();
  await page.getByTestId('firewall-question').waitFor();
  await inBothThemes('demo-2-rules');
  await page.getByTestId('firewall-discard').click();
  await page.getByTestId('open-palette').click();
  for (const words of [
    'high availability',
    'add to HA',
    'console',
    'screen of web',
    'add an image',
    'install the agent',
  ]) {
    await page.getByTestId('palette').getByRole('combobox').fill(words);
    const groups = page.getByTestId('palette').getByRole('group', { name: /^(?!Manual$)/ });
    assert.deepEqual(await groups.getByRole('option', { name: impossible }).allInnerTexts(), []);
  }
  await page.keyboard.press('Escape');
});

test('one edit is tried and confirmed, and another is rolled back', async () => {
  await goTo('Configuration');
  await page.getByTestId('form-tab').click();
  const tryToken = async (ms: string): Promise<void> => {
    await page.getByTestId('form-token').fill(ms);
    await page.getByTestId('form-token').press('Tab');
    await page.getByTestId('apply').click();
    await page.getByTestId('plan-nodes').getByRole('button').click();
    await page.getByTestId('plan-node-demo3').waitFor();
    await inBothThemes('demo-3-plan');
    await page.getByTestId('apply-go').click();
    await page.getByTestId('trial-keep').waitFor();
    assert.deepEqual(await tokens(), [ms, ms, ms]);
  };
  await tryToken('3500');
  await view.screenshot('demo-3-trial');
  await page.getByTestId('trial-keep').click();
  await page.getByTestId('trial-keep').waitFor({ state: 'detached' });
  await demo.waitFor('the end of the trial', () => demo.cluster().apply === null);
  await tryToken('4500');
  await page.getByTestId('trial-back').click();
  await demo.waitFor('the rollback', async () => (await tokens()).join() === '3500,3500,3500');
  await demo.waitFor('the end of the trial', () => demo.cluster().apply === null);
  // The edit is still there as a draft.
  await page.getByTestId('unsaved-edit').waitFor();
  assert.doesNotMatch(await stored(), /demo-[0-9a-f]{6}/);
});

test('the spare is dragged onto the ring', async () => {
  await goTo('Topology');
  await page.getByTestId('host-spare1').dragTo(page.getByTestId('ring'));
  await page.getByTestId('join-dialog').getByTestId('checks-passed').waitFor();
  await view.screenshot('demo-4-join');
  await page.getByTestId('join-confirm').click();
  await node('spare1', 'member').waitFor();
  await demo.waitFor('the end of the join', () =>
    demo.app.snapshot().operations.some(({ kind, state }) => kind === 'join' && state === 'done'),
  );
});

test('with one node killed and one cut off the rest is read-only, and it heals', async () => {
  const readOnly = page.locator('[data-testid="cluster-trouble"][data-level="read-only"]');
  await inLabMenu('kill-demo3');
  await node('demo3', 'absent').waitFor();
  for (const link of [0, 1]) await inLabMenu(`cut-spare1-link-${link}`);
  await readOnly.waitFor();
  await page.emulateMedia({ colorScheme: 'light' });
  await page.getByTestId('lab-menu').click();
  await view.screenshot('demo-5-broken');
  await page.getByTestId('lab-heal').click();
  await page.getByRole('menu').waitFor({ state: 'detached' });
  await inLabMenu('start-demo3');
  for (const name of ['demo3', 'spare1']) await node(name, 'member').waitFor();
  await readOnly.waitFor({ state: 'detached' });
});

test('the things to try are ticked off by what has happened, and lead to the next one', async () => {
  await page.getByTestId('next-to-try').getByRole('button', { name: 'Next: Migrate a guest.' }).click();
  await page.getByRole('heading', { level: 1, name: 'Guests' }).waitFor();
  await page.getByText('4 simulated guests, 3 running').waitFor();
  await page.getByTestId('things-to-try').click();
  const ticked = await page.locator('[data-testid^="try-"][data-done="true"] strong').allInnerTexts();
  assert.deepEqual(ticked, ['Change a setting', 'Add a node', 'Lose quorum', 'Restore quorum']);
  await inBothThemes('demo-6-things-to-try');
  assert.deepEqual(await accessibilityProblems(page), []);
  await page.getByTestId('try-network').click();
  await page.getByTestId('network-start').click();
  await page.getByText(/packets each way, tested at/).waitFor();
  await page.getByTestId('things-to-try').getByText('5 of 9').waitFor();
  await inBothThemes('demo-7-network');
});

const incidents = () => page.getByTestId('incident');
let report = '';

test('the timeline shows a new incident by itself, with its evidence and its ring, and the former addresses work', async () => {
  await goTo('Timeline');
  await incidents()
    .filter({ hasText: /demo3.* dropped out/ })
    .first()
    .waitFor();
  await demo.api.labKill('demo2');
  const newest = incidents()
    .filter({ hasText: /demo2.* dropped out/ })
    .first();
  await newest.getByText('Ongoing').waitFor();
  await page
    .getByTestId('reading-notes')
    .getByText(/^demo2 is not responding/)
    .waitFor();
  await newest.getByRole('button', { name: /^Evidence/ }).click();
  await newest.getByRole('row').first().click();
  await page.getByRole('dialog').locator('[aria-current]').waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await newest.getByRole('button', { name: 'Show cluster at that time' }).click();
  await node('demo2', 'absent').waitFor();
  await view.screenshot('timeline-1-incident');
  await demo.api.labStart('demo2');
  await page.reload();
  await node('demo2', 'absent').waitFor();
  await page.getByTestId('view-before').click();
  await node('demo2', 'member').waitFor();
  await page.emulateMedia({ colorScheme: 'dark' });
  await view.screenshot('timeline-2-before');
  assert.deepEqual(await accessibilityProblems(page), []);

  await page.getByRole('button', { name: 'Show current topology' }).click();
  await node('demo2', 'member').click();
  const past = page
    .getByTestId('node-incidents')
    .getByRole('link', { name: /demo2.* dropped out/ })
    .first();
  await past.waitFor();
  await view.screenshot('timeline-3-node');
  await past.click();
  await page.getByTestId('past-ring').waitFor();
  await page.getByTestId('view-lines').click();
  await page.getByTestId('log-lines').getByRole('cell', { name: 'demo2', exact: true }).first().waitFor();
  assert.equal(await page.getByRole('cell', { name: 'demo1', exact: true }).count(), 0);
  await view.screenshot('timeline-4-lines');

  await page.evaluate("location.hash = '#/events?node=demo1&atLeast=notice'");
  await page.getByTestId('event').getByText('demo1', { exact: true }).first().waitFor();
  assert.equal(await page.getByLabel('Severity').inputValue(), 'notice');
  await view.screenshot('timeline-5-events');
  await page.evaluate("location.hash = '#/log?text=spare1'");
  await page.getByTestId('activity').getByText('Join the cluster demo with spare1').first().waitFor();
  assert.equal(await page.getByTestId('activity-search').inputValue(), 'spare1');
});

test('one click saves a report and shows what it has', async () => {
  const saving = page.waitForEvent('download');
  await page.getByTestId('save-report').click();
  const download = await saving;
  await download.saveAs((report = join(demo.home, download.suggestedFilename())));
  await page.getByRole('button', { name: /^Cluster-wide/ }).click();
  await page.getByTestId('report-dialog').getByText('corosync.conf', { exact: true }).waitFor();
  await page
    .getByTestId('report-dialog')
    .getByRole('button', { name: /^demo3/ })
    .click();
  await page.getByTestId('report-dialog').getByText('tools/pvecm-status.out').waitFor();
  await view.screenshot('timeline-6-report');
  await page.keyboard.press('Escape');
  await goTo('Topology');
});

const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();

test('a guest migrates, its disk is changed, detached and attached, and a container is created', async () => {
  const dialog = page.getByRole('dialog');
  const choose = async (what: string, entry: RegExp): Promise<void> => {
    await press(`Actions for ${what}`);
    await page.getByRole('menuitem', { name: entry }).click();
    await dialog.waitFor();
  };
  const submit = async (name: string): Promise<void> => {
    await dialog.getByRole('button', { name, exact: true }).click();
    await dialog.waitFor({ state: 'detached' });
  };
  const hasConf = (words: RegExp): Promise<void> =>
    demo.waitFor(words.source, async () => words.test(await demo.read('demo1', 'nodes/demo1/qemu-server/103.conf')));
  await goTo('Guests');
  await choose('web', /^Migrate/);
  await page.getByTestId('guest-move-to').selectOption('demo2');
  await inBothThemes('demo-8-migrate');
  await submit('Migrate');
  await page.getByTestId('guest-100').getByText('Migrating').waitFor();
  await inBothThemes('demo-8-migrating');
  await demo.waitFor('its arrival', () => demo.app.snapshot().lab?.demo?.tried.includes('migrate') === true);

  await press('sandbox');
  await choose('scsi0', /^Edit/);
  await dialog.getByRole('switch', { name: 'Include in backups' }).click();
  await inBothThemes('demo-8-change-disk');
  await submit('Save');
  await hasConf(/^scsi0: local:.*backup=0/m);
  // The node refuses a change of a disk that the page still shows with its former options.
  await page.getByText('excluded from backups').waitFor();
  await choose('scsi0', /^Detach/);
  await submit('Detach');
  await choose('unused0', /^Attach/);
  await dialog.getByLabel('Bus').selectOption('virtio');
  await inBothThemes('demo-8-attach-disk');
  await submit('Attach');
  await hasConf(/^virtio0: local:103\/vm-103-disk-0/m);

  await page.evaluate("location.hash = '#/guests'");
  await page.getByRole('button', { name: /^Create a guest/ }).click();
  await dialog.getByLabel('Name', { exact: true }).fill('proxy');
  await page.getByTestId('guest-image').selectOption('nas:vztmpl/simulated-container.tar.gz');
  for (const label of ['Password', 'Confirm password'])
    await dialog.getByLabel(label, { exact: true }).fill('a secret');
  await inBothThemes('demo-8-container');
  await dialog.getByRole('button', { name: /^Create/ }).click();
  await page.getByText('5 simulated guests, 4 running').waitFor();
  await press('proxy');
  await page.getByText(/^Simulated container 104 on/).waitFor();
  await inBothThemes('demo-8-container-page');
});

test('the switch of the firewall says what is in force', async () => {
  const says = (words: string) => page.getByTestId('firewall-switch-words').getByText(words, { exact: true }).waitFor();
  await goTo('Firewall');
  await page.getByTestId('first-firewall').click();
  await says('The firewall will be on');
  await page.getByTestId('firewall-apply').click();
  await page.getByTestId('firewall-go').click();
  await page.getByTestId('trial-keep').click();
  await says('The firewall is on');
  await demo.waitFor('the end of the trial', () => !demo.cluster().firewallChange);
  await inBothThemes('demo-9-firewall');
});

test('the editor says when the nodes do not run its file, and when it cannot read the file', async () => {
  await goTo('Configuration');
  await demo.done(demo.apply((text) => setValue(text, 'totem', 'token', '3200'), 8_000));
  // The last node rolls back by its own clock, and cannot write that into /etc/pve.
  for (const name of ['demo1', 'demo2', 'spare1']) await demo.api.labKill(name);
  await page.getByTestId('conf-not-in-effect').waitFor();
  await inBothThemes('demo-9-not-in-effect');
  await demo.api.labKill('demo3');
  await page.getByTestId('conf-unread').waitFor();
  await inBothThemes('demo-9-unread');
  await goTo('Topology');
});

test('a reset brings back the first state, and after leaving the app is empty', async () => {
  const former = demo.app.snapshot().lab?.demo?.run;
  await page.getByTestId('reset-demo').click();
  await demo.ready(former);
  await page.getByTestId('host-spare1').waitFor();
  await page.getByTestId('unsaved-edit').waitFor({ state: 'detached' });
  await page.getByTestId('leave-demo').click();
  await page.getByTestId('try-demo').waitFor();
  await page.getByTestId('demo-bar').waitFor({ state: 'detached' });
  assert.deepEqual(view.complaints, []);
});

test('without a cluster, dropped files, a chosen folder and the report are explained as files', async () => {
  const choose = async (entry: RegExp, path: string): Promise<void> => {
    await page.getByTestId('explain-files').click();
    const chooser = page.waitForEvent('filechooser');
    await page.getByRole('menuitem', { name: entry }).click();
    await (await chooser).setFiles(path);
  };
  const session = await page.context().newCDPSession(page);
  const drop = async (...files: string[]): Promise<void> => {
    const data = { items: [], files, dragOperationsMask: 1 };
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
      await session.send('Input.dispatchDragEvent', { type, x: 700, y: 500, data });
  };
  const folder = join(import.meta.dirname, '../../fixtures/incidents/corosync');
  await drop(folder);
  await page.getByTestId('from-files').getByText('corosync').waitFor();
  await page
    .locator('[data-causes="stall"]')
    .first()
    .getByRole('button', { name: 'Show cluster at that time' })
    .click();
  await page.getByTestId('past-ring').waitFor();
  await view.screenshot('timeline-7-files');
  await page.getByRole('table', { name: 'Unrecognized unusual lines' }).getByRole('button').first().click();
  await page.getByRole('dialog').locator('[aria-current]').waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await drop(report);
  await incidents()
    .filter({ hasText: /demo2.* dropped out/ })
    .first()
    .waitFor();
  await choose(/^Folder/, folder);
  await page.locator('[data-causes="stall"]').first().waitFor();
  // The page's policy must let the library for xz run.
  const packed = join(dirname(report), 'upload');
  execFileSync('tar', ['-cJf', packed, '-C', folder, '.']);
  await drop(packed);
  await page.getByTestId('from-files').getByText('upload').waitFor();
  await page.locator('[data-causes="stall"]').first().waitFor();
  const quoted = readFileSync(join(folder, 'pve3.log'), 'utf8').replace(/^/gm, '> ');
  await page.getByTestId('explain-files').click();
  await page.getByRole('menuitem', { name: /^Pasted text/ }).click();
  await page.getByRole('textbox', { name: 'Log lines' }).fill(quoted);
  await view.screenshot('timeline-8-paste');
  await page.getByRole('button', { name: 'Analyze', exact: true }).click();
  await page.getByTestId('from-files').getByText('pasted text').waitFor();
  await incidents().first().waitFor();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.evaluate(`{
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', 'no log');
    document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
  }`);
  await page.getByText('pasted text has no log lines from').waitFor();
  await view.screenshot('timeline-9-no-log');
  await page.getByText('There is no log to analyze.').waitFor();
  await page.getByTestId('intake-dialog').getByRole('button', { name: 'Close' }).last().click();
  await page.getByRole('button', { name: 'Close files' }).click();
  await page.getByText('No cluster is connected').waitFor();
  assert.deepEqual(view.complaints, []);
});
