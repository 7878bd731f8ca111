/** A corosync.conf that breaks the ring, as the page tells it: on the demo, and on real nodes with either engine. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { TIMER_STOPPED_FAULT, describeStoppedTrial } from '../../../agent/core/health/cluster/stopped-trial.ts';
import { reportFault } from '../../../agent/core/health/faults/fault.ts';
import { until } from '../../../agent/os/wait.ts';
import { whyNoCorosyncLab } from '../../node/lab-nodes.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { lab, openPage, runOnNode, startApp, type OpenPage, type RunningApp } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';
import { serveInvented } from '../serve-invented.ts';

const ADVICE = ['cluster-trouble', 'conf-in-the-way', 'findings', 'conf-no-quorum', 'node-trouble'];

/** From now on the page notes each new headline of the trial, and each piece of advice, also one that only flashes. */
const NOTE_ALL = `(() => {
  window.noting?.disconnect();
  window.noted = [];
  const note = (words) => window.noted.at(-1) !== words && window.noted.push(words);
  window.noting = new MutationObserver(() => {
    const story = document.querySelector('[data-testid="trial-story"]')?.textContent.replace(/in \\d+ s/, 'in N s');
    const advice = ${JSON.stringify(ADVICE)}.filter((id) => document.querySelector('[data-testid="' + id + '"]'));
    const bar = story ?? (document.querySelector('[data-testid="trial-bar"]') ? 'question' : 'no bar');
    note([bar, ...advice.map((id) => 'ADVICE ' + id + ': ' + document.querySelector('[data-testid="' + id + '"]').textContent)].join(' ').trim());
  });
  window.noting.observe(document.body, { subtree: true, childList: true, characterData: true });
})()`;

const broke = (page: Page) =>
  page.getByTestId('trial-story').getByText(/interrupted after version \d+ was applied\. Rolling back in \d+ s\./);

const primaryButtons = (page: Page): Promise<string[]> =>
  page.getByTestId('trial-bar').locator('button.primary').allInnerTexts();

async function assertRollbackIsPrimary(page: Page): Promise<void> {
  assert.deepEqual(await primaryButtons(page), ['Roll back now']);
  assert.equal(await page.getByTestId('trial-keep').count(), 0);
}

/** Waits for the end of the trial. Its bar was there without a gap, and no advice was offered beside it. */
async function toldToItsEnd(page: Page, result: Locator): Promise<string[]> {
  await page.getByTestId('trial-bar').waitFor({ state: 'detached' });
  await result.waitFor();
  await page.getByTestId('quorum-summary').getByText('3 of 3 votes').waitFor();
  const noted = await page.evaluate<string[]>('window.noted');
  const told = noted.slice(
    noted.findIndex((words) => !words.startsWith('no bar')),
    noted.findLastIndex((words) => !words.startsWith('no bar')) + 1,
  );
  const all = noted.join('\n');
  assert.doesNotMatch(told.join('\n'), /no bar|ADVICE|question/, all);
  assert.doesNotMatch(all, /ADVICE (cluster-trouble|conf-no-quorum)/, all);
  assert.match(told.at(-1) ?? '', /interrupted after version \d+ was applied\. Rolling back to version \d+ now\./, all);
  return told;
}

test('a stopped rollback timer has one alarm, with buttons that end its trial', async (t) => {
  const snapshot = inventedSnapshot([{ name: 'prod', nodes: 3 }]);
  const cluster = snapshot.clusters[0] ?? assert.fail();
  const stoppedTrial = { version: 8, nodes: ['pve3'], decided: 'open', canKeep: true } as const;
  const facts = { ...cluster.facts, stoppedTrial };
  const findings = [reportFault(TIMER_STOPPED_FAULT, describeStoppedTrial(stoppedTrial))];
  const served = await serveInvented({ ...snapshot, clusters: [{ ...cluster, facts, findings }] });
  const calls: string[] = [];
  for (const name of ['confirmConf', 'revertConf'] as const) served.api[name] = async () => String(calls.push(name));
  const view = await openPage(served.address());
  t.after(() => Promise.all([view.close(), served.close()]));
  const { page } = view;
  await page.getByTestId('timer-stopped').getByText('The rollback timer has stopped on pve3.').waitFor();
  assert.equal(await page.getByTestId('cluster-trouble').count(), 0);
  await inAllLooks(view, 'trial-timer-stopped');
  assert.deepEqual(await accessibilityProblems(page), []);
  for (const button of ['trial-keep', 'trial-back']) await page.getByTestId(button).click();
  assert.ok(await until(() => calls.length === 2, 10_000, 50));
  assert.deepEqual(calls, ['confirmConf', 'revertConf']);
});

describe('on the demo', () => {
  let demo: DemoApp;
  let view: OpenPage;
  let page: Page;
  const show = (screen: string): Promise<unknown> => page.evaluate(`location.hash = '#/${screen}'`);

  before(async () => {
    demo = await DemoApp.start();
    view = await openPage(await demo.address());
    page = view.page;
    page.setDefaultTimeout(60_000);
    await page.getByTestId('ring').waitFor();
  });
  after(async () => {
    await view?.close();
    await demo?.close();
  });

  test('the page says that cluster communication was interrupted and when the nodes roll back, and offers nothing else', async (t) => {
    const { file } = await demo.api.openConf(demo.cluster().id);
    const buffer = Buffer.from(file.text.replaceAll(/linknumber: (\d)/g, '$&\n    mcastport: 600$1'));
    await show('configuration');
    await page.getByTestId('file-chooser').setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer });
    await page.getByTestId('apply').click();
    await page.getByTestId('quorum-loss').getByText('the cluster would lose quorum').waitFor();
    assert.ok(await page.getByTestId('apply-go').isDisabled());
    await inAllLooks(view, 'trial-refused');
    await page.getByTestId('allow-quorum-loss').check();
    await page.evaluate(NOTE_ALL);
    await page.getByTestId('apply-go').click();
    await broke(page).waitFor();
    await view.screenshot('trial-broken-configuration');
    await show('topology');
    await view.screenshot('trial-broken');
    const result = page.getByTestId('ended-line').getByText('Version 1 is running again on all nodes.');
    t.diagnostic((await toldToItsEnd(page, result)).join(' | '));
    assert.deepEqual(demo.app.snapshot().lab?.demo?.tried, []);
  });

  test('afterwards the draft is there, with the suspects on their lines', async () => {
    await show('configuration');
    await page
      .getByTestId('conf-rolled-back')
      .getByText('Version 2 was rolled back after cluster communication was interrupted.')
      .waitFor();
    const suspects = page
      .getByTestId('problems')
      .getByText('This change, applied in version 2, may have broken cluster communication.');
    assert.equal(await suspects.count(), 2);
    await inAllLooks(view, 'trial-afterwards');
    await page.getByTestId('apply').click();
    const warnings = page.getByTestId('plan-warnings');
    await warnings.getByText('was tried once before. Version 2 was rolled back after').waitFor();
    await warnings.getByText('may have broken cluster communication').first().waitFor();
    assert.match(await page.getByTestId('apply-plan').innerText(), /^@@ [^]*^\+ +mcastport/m);
    await inAllLooks(view, 'trial-review-again');
    await page.keyboard.press('Escape');
    await show('topology');
  });

  test('a version that costs only one link says so on every page before it asks', async () => {
    await demo.done(demo.apply((text) => text.replace(/linknumber: 0/, '$&\n    mcastport: 6000'), 300_000));
    await page.getByTestId('trial-harm').getByText('Link 0 is down on all nodes.').waitFor();
    await assertRollbackIsPrimary(page);
    assert.deepEqual(await page.getByTestId('trial-health').locator('.worse').allInnerTexts(), ['Link 0: up → down']);
    await page.getByTestId('trial-health-table').getByRole('row', { name: 'Link 0 up down' }).waitFor();
    await page.getByTestId('legend-link-0').getByText('down', { exact: true }).waitFor();
    await inAllLooks(view, 'trial-link-lost');
    assert.deepEqual(await accessibilityProblems(page), []);
    await page.keyboard.press('Control+k');
    await page.getByRole('combobox', { name: 'Search or run a command' }).fill('break glass');
    assert.equal(await page.getByRole('option', { name: /Repair the cluster/ }).count(), 0);
    await page.keyboard.press('Escape');
    for (const screen of ['guests', 'node/demo2', 'topology/demo2', 'topology']) {
      await show(screen);
      await page.getByTestId('trial-harm').waitFor();
      for (const id of ADVICE) assert.equal(await page.getByTestId(id).count(), 0, `${id} on ${screen}`);
    }
    await show('configuration');
    await page.getByRole('button', { name: 'Discard changes' }).click();
    await page.getByTestId('draft-link-0').getByText('down', { exact: true }).waitFor();
    assert.equal(await page.getByTestId('draft-ring').getByTestId('broken-link').count(), 3);
    await inAllLooks(view, 'trial-link-lost-editor');
    await page.getByTestId('trial-override').click();
    assert.deepEqual(await page.getByTestId('trial-losses').getByRole('listitem').allInnerTexts(), [
      'Link 0 is down on all nodes.',
    ]);
    await page.getByRole('button', { name: 'Cancel' }).click();
    await page.getByTestId('trial-back').click();
    await page.getByTestId('trial-bar').waitFor({ state: 'detached' });
    await page
      .getByTestId('ended-line')
      .getByText(/^Version 3 was rolled back: /)
      .waitFor();
    await show('topology');
  });

  test('a harmless edit is kept with one click', async () => {
    await demo.done(demo.apply((text) => `# A comment\n${text}`, 300_000));
    await page.getByTestId('trial-health').getByText('Unchanged: Nodes online').waitFor();
    assert.equal(await page.getByTestId('trial-health').locator('.worse').count(), 0);
    assert.deepEqual(await primaryButtons(page), ['Keep changes']);
    await inAllLooks(view, 'trial-harmless');
    await page.getByTestId('trial-keep').click();
    await page.getByTestId('ended-line').getByText('Version 4 is kept on every node.').waitFor();
  });

  test('a node that never joins is kept only by an override that names it', async () => {
    const { id } = demo.cluster();
    const { file } = await demo.api.openConf(id);
    const node =
      'node {\n name: spare1\n nodeid: 4\n quorum_votes: 1\n ring0_addr: 192.0.2.14\n ring1_addr: 198.51.100.14\n}';
    await demo.done(demo.apply((text) => text.replace(/^\}(?=\s+quorum \{)/m, `${node}\n}`), 300_000));
    const loss = 'spare1 is in corosync.conf, but has not joined the cluster.';
    await page.getByTestId('trial-harm').getByText(loss).waitFor();
    await assertRollbackIsPrimary(page);
    await inAllLooks(view, 'trial-unjoined');
    await page.getByTestId('trial-override').click();
    assert.deepEqual(await page.getByTestId('trial-losses').getByRole('listitem').allInnerTexts(), [loss]);
    await inAllLooks(view, 'trial-override');
    assert.deepEqual(await accessibilityProblems(page), []);
    // The first Enter only selects the button.
    await page.keyboard.press('Enter');
    await page.locator('[data-testid="trial-accept"][aria-busy="false"]:focus').click();
    await page
      .getByTestId('ended-line')
      .getByText('Version 5 is kept on all nodes except spare1, which is offline.')
      .waitFor();

    await demo.done(demo.apply(() => file.text, 300_000));
    await page.getByTestId('trial-keep').click();
    await page.getByTestId('ended-line').getByText('Version 6 is kept on every node.').waitFor();
  });

  test('a rollback after which a node is missing is reported as incomplete until the node is back', async () => {
    await demo.done(demo.apply((text) => `# Another comment\n${text}`, 300_000));
    await demo.api.labKill('demo3');
    await page.getByTestId('trial-harm').getByText('demo3 has left the cluster.').waitFor();
    await page.getByTestId('trial-back').click();
    const alarm = page.getByTestId('cluster-trouble');
    await show('guests');
    await alarm.getByText('The rollback of version 7 is incomplete: demo3 has left the cluster.').waitFor();
    await show('topology');
    await alarm.getByText('The rollback of version 7 is incomplete').waitFor();
    await page
      .getByTestId('ended-line')
      .getByText('Version 7 was not confirmed, and its rollback is incomplete')
      .waitFor();
    assert.equal(await page.getByText(/Version 7 .*was rolled back/).count(), 0);
    await inAllLooks(view, 'trial-incomplete');
    await demo.api.labStart('demo3');
    await demo.waitFor(
      'the rollback is verified',
      () => demo.cluster().applyCheck === undefined && demo.cluster().health.isSound,
    );
  });

  test('a node that was down before, and a split brain, keep their alarm beside the bar', async () => {
    const { api } = demo;
    const alarm = page.getByTestId('cluster-trouble');
    await api.labCut(['demo1']);
    await demo.waitFor(
      'a partition with quorum',
      () => demo.cluster().islands.length === 2 && demo.cluster().writability === 'writable',
    );
    await demo.done(demo.apply((text) => `# Before the split brain\n${text}`, 300_000));
    await page.getByTestId('trial-keep').waitFor();
    await alarm.getByText('Degraded').waitFor();
    await inAllLooks(view, 'trial-degraded');
    await api.expectVotes(demo.hostId('demo1'), 1);
    await alarm.getByText('Split brain').waitFor();
    await assertRollbackIsPrimary(page);
    await inAllLooks(view, 'trial-split-brain');
    await page.getByTestId('trial-back').click();
    await page.getByTestId('trial-bar').waitFor({ state: 'detached' });

    const { file } = await api.openConf(demo.cluster().id);
    const buffer = Buffer.from(`# During the split brain\n${file.text}`);
    await show('configuration');
    await page.getByTestId('file-chooser').setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer });
    await page.locator('[data-testid="apply"][title^="The cluster has a split brain."]:disabled').waitFor();
    await inAllLooks(view, 'apply-split-brain');
    await page.getByRole('button', { name: 'Discard changes' }).click();
    await show('topology');
    await api.labHeal();
    await demo.waitFor('a healthy cluster', () => demo.cluster().health.isSound);
  });

  test('nodes that die during a trial are not blamed on it, and the advice returns after its time', async () => {
    await demo.done(demo.apply((text) => text.replace(/^totem \{/m, '$&\n  token: 3200'), 25_000));
    for (const name of ['demo2', 'demo3']) await demo.api.labKill(name);
    await page
      .getByTestId('trial-story')
      .getByText(/is not confirmed yet\. Rolling back in \d+ s\./)
      .waitFor();
    await page.getByTestId('trial-harm').getByText('demo2 and demo3 left the cluster').waitFor();
    assert.deepEqual(await page.getByTestId('cluster-trouble').allInnerTexts(), []);
    await view.screenshot('trial-nodes-died');
    await page.getByTestId('cluster-trouble').waitFor({ timeout: 40_000 });
    await view.screenshot('trial-stalled');
    assert.deepEqual(view.complaints, []);
  });
});

describe('on real nodes whose firewall drops the new port', { skip: whyNoCorosyncLab }, () => {
  let app: RunningApp;
  let view: OpenPage;
  const run = (node: string, script: string): string => runOnNode(app.directory, node, 'sh', '-c', script);

  before(async () => {
    app = await startApp();
    view = await openPage(app.address);
    view.page.setDefaultTimeout(120_000);
    const chain = 'nft add chain inet deaf in "{ type filter hook input priority 0; }"';
    for (const node of ['pve1', 'pve2', 'pve3'])
      run(node, `nft add table inet deaf; ${chain}; nft add rule inet deaf in udp dport 6000 drop`);
  });
  after(async () => {
    await view?.close();
    await app?.stop();
  });

  for (const engine of ['bundled engine', 'Corosync']) {
    test(`the page tells an apply from a console to its end: ${engine}`, async (t) => {
      const { page } = view;
      if (engine === 'Corosync') run('pve1', 'pvecm move-engine corosync');
      await page
        .getByRole('main')
        .getByText(new RegExp(`^3 nodes.* ${engine}`))
        .waitFor();
      await page.getByTestId('trial-bar').waitFor({ state: 'detached' });
      await page.getByTestId('quorum-summary').getByText('writable').waitFor();
      await page.evaluate(NOTE_ALL);
      run('pve1', "sed 's/linknumber: 0/&\\n    mcastport: 6000/' /etc/pve/corosync.conf > /root/new.conf");
      run(
        'pve1',
        'setsid pvecm conf apply /root/new.conf --yes --allow-quorum-loss --confirm-within 30 >/root/apply.log 2>&1 </dev/null &',
      );
      await broke(page).waitFor();
      await view.screenshot(`trial-real-${engine.replace(' ', '-')}`);
      const result = page.getByText(/^Version \d+ was rolled back after cluster communication was interrupted\.$/);
      t.diagnostic((await toldToItsEnd(page, result.first())).join(' | '));
      assert.doesNotMatch(run('pve2', 'cat /etc/corosync/corosync.conf'), /6000/);
    });
  }

  test('a second link is added, preferred and removed, and the Lab menu cuts a node off on both links', async () => {
    const { page } = view;
    const readConf = (): string => run('pve1', 'cat /etc/corosync/corosync.conf');
    const chooseForLink = async (name: RegExp): Promise<void> => {
      await page.getByTestId('ring').getByText('172.16.1.0/24').click({ button: 'right' });
      await page.getByRole('menuitem', { name }).click();
    };
    const applyAndKeep = async (): Promise<void> => {
      for (const button of ['draft-review', 'apply-go', 'trial-keep']) await page.getByTestId(button).click();
      await page.getByTestId('trial-bar').waitFor({ state: 'detached' });
    };
    await page.getByTestId('draft-add-link').click();
    await page.getByTestId('add-link-now').click({ timeout: 10_000 });
    await chooseForLink(/^Prefer this link/);
    await applyAndKeep();
    assert.match(readConf(), /ring1_addr: 172\.16\.1\.3[^]*knet_link_priority/);

    await page.getByTestId('lab-menu').click();
    await page.getByTestId('lab-cut-pve3').click();
    await page.locator('[data-testid="node-pve3"][data-state="absent"]').waitFor();
    await page.keyboard.press('Escape');
    lab(app.directory, 'heal');
    await page.getByTestId('quorum-summary').getByText('3 of 3 votes').waitFor();

    await chooseForLink(/^Remove link 1/);
    await applyAndKeep();
    assert.doesNotMatch(readConf(), /ring1_addr/);
    await page.getByTestId('draft-add-link').waitFor();
  });
});
