/** The editor on the demo, used as people use it: keyboard, form, files dropped in, the old dialect; without any other server. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { configVersionOf, setValue } from '../../../agent/core/conf/index.ts';
import { openPage, type OpenPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';
import { replaceDraft } from './replace-draft.ts';

const seconds = (count: number): { timeout: number } => ({ timeout: count * 1000 });

const OLD = `totem {
  version: 2
  cluster_name: tweak
  config_version: 9
  rrp_mode: passive
  secauth: on
  interface {
    bindnetaddr: 10.10.10.1
    ringnumber: 0
  }
  interface {
    bindnetaddr: 10.10.20.1
    ringnumber: 1
  }
}
nodelist {
  node {
    name: pvecm1
    nodeid: 1
    ring0_addr: 10.10.10.1
    ring1_addr: 10.10.20.1
  }
}
`;

describe('the editor of corosync.conf', () => {
  let app: DemoApp;
  let view: OpenPage;
  let page: Page;
  const elsewhere: string[] = [];

  before(async () => {
    app = await DemoApp.start();
    const address = await app.address();
    view = await openPage(address);
    page = view.page;
    const home = new URL(address).origin;
    page.on('request', (request) => {
      const url = request.url();
      if (!url.startsWith(home) && !/^(data|blob):/.test(url)) elsewhere.push(url);
    });
    await page.getByTestId('ring').waitFor(seconds(60));
    await page.getByRole('navigation').getByRole('link', { name: 'Configuration' }).click();
    await page.locator('.view-lines').first().waitFor(seconds(30));
  });
  after(async () => {
    await view?.close();
    await app?.close();
  });

  const lines = async (): Promise<string> =>
    (await page.getByTestId('conf-editor').locator('.view-lines').innerText()).replaceAll('\u00a0', ' ');
  const shows = (text: string | RegExp) =>
    page.getByTestId('conf-editor').locator('.view-line').filter({ hasText: text }).first().waitFor(seconds(10));
  const discard = async (): Promise<void> => {
    const button = page.getByRole('button', { name: 'Discard changes' });
    if (await button.isEnabled()) await button.click();
  };

  test('the ring stands beside the text, and a click on a node goes to its block', async () => {
    assert.match(await page.getByTestId('draft-ring').innerText(), /demo1[\s\S]*demo2[\s\S]*demo3/);
    await page.getByTestId('draft-node-demo2').click();
    for (const key of ['Escape', 'F6', 'ArrowLeft', 'ArrowDown', 'End']) await page.keyboard.press(key);
    await view.screenshot('e1-ring');
  });

  test('F2 on a node’s name renames it; a name that is taken is refused with the reason', async () => {
    await page.keyboard.press('F2');
    await page.locator('.rename-input:focus').waitFor(seconds(10));
    await page.keyboard.press('Control+a');
    await page.keyboard.type('demo3');
    await page.keyboard.press('Enter');
    await page.getByText('a node named demo3 already exists').first().waitFor(seconds(10));
    await page.keyboard.press('Escape');
    await page.keyboard.press('F2');
    await page.locator('.rename-input:focus').waitFor(seconds(10));
    await page.keyboard.press('Control+a');
    await page.keyboard.type('storage2');
    await page.keyboard.press('Enter');
    await shows('name: storage2');
    // The apply would refuse this, because demo2 has a guest.
    await page.getByTestId('problems').getByText('pvecm rename-node demo2 storage2').waitFor(seconds(10));
    await discard();
    await shows('name: demo2');
  });

  test('Enter just after a search makes a new line, also when a busy page runs its timers late', async () => {
    await page.getByTestId('conf-editor').locator('.view-lines').click();
    await page.keyboard.press('Control+f');
    await page.keyboard.type('secauth: on');
    await page.evaluate('window.onTime = setTimeout; setTimeout = (run, ms) => onTime(run, ms || 3_000); null');
    for (const key of ['Escape', 'ArrowRight', 'Enter']) await page.keyboard.press(key);
    await page.evaluate('setTimeout = onTime; null');
    await page.keyboard.type('join: 75');
    await shows('join: 75');
    assert.match(await lines(), /secauth: on/);
    await discard();
  });

  test('a mistake is fixed from the keyboard alone', async () => {
    await page.getByTestId('conf-editor').locator('.view-lines').click();
    await page.keyboard.press('Control+End');
    await page.keyboard.type('logging {\ndebug: yes\n}');
    await page.locator('.squiggly-error').first().waitFor(seconds(10));
    await page.keyboard.press('ArrowUp');
    await page.keyboard.press('End');
    await page.keyboard.press('Control+.');
    await page.locator('.action-widget').first().waitFor(seconds(10));
    await page.keyboard.press('Enter');
    await page
      .locator('.squiggly-error')
      .first()
      .waitFor({ state: 'detached', ...seconds(10) });
    assert.doesNotMatch(await lines(), /debug: yes/);
    await discard();
  });

  test('sections fold', async () => {
    await page.getByTestId('conf-editor').locator('.view-lines').click();
    await page.keyboard.press('Control+Home');
    await page.getByTestId('conf-editor').getByText('nodelist').click();
    await page.keyboard.press('Control+Shift+BracketLeft');
    await page
      .getByTestId('conf-editor')
      .locator('.view-line')
      .filter({ hasText: 'ring0_addr' })
      .first()
      .waitFor({ state: 'detached', ...seconds(10) });
    await page.keyboard.press('Control+Shift+BracketRight');
    await shows('ring0_addr');
  });

  test('the form and the text are one document', async () => {
    await page.getByTestId('form-tab').click();
    const votes = page.getByLabel('Votes of demo2');
    await votes.fill('3');
    await votes.press('Tab');
    await page.getByText('Node demo2 changes from 1 vote to 3 votes.').waitFor(seconds(10));
    const token = page.getByTestId('form-token');
    await token.fill('4000');
    await page.getByText('A new membership forms within').waitFor(seconds(10));
    await view.screenshot('e2-form');
    await page.emulateMedia({ colorScheme: 'light' });
    await view.screenshot('e2-form-light');
    await page.emulateMedia({ colorScheme: 'dark' });
    await page.getByTestId('edit-tab').click();
    await shows('quorum_votes: 3');
    await page.getByTestId('conf-editor').locator('.view-lines').click();
    await page.keyboard.press('Control+z');
    await page.getByTestId('form-tab').click();
    assert.equal(await token.inputValue(), '3000');
    await page.getByTestId('form-undo').click();
    await page.getByText('Node demo2 changes from 1 vote to 3 votes.').waitFor({ state: 'detached', ...seconds(10) });
    await discard();
  });

  test('a value that the form cannot mean is a problem, and stays what was typed', async () => {
    const votes = page.getByLabel('Votes of demo1');
    await votes.fill('many');
    await votes.press('Tab');
    await page.getByTestId('problems').first().getByText('quorum_votes must be a whole number').waitFor(seconds(10));
    assert.ok(await page.getByTestId('apply').isDisabled());
    await discard();
    await page.getByTestId('edit-tab').click();
  });

  test('an imported file becomes the edit, and its redundant rings are made into links', async () => {
    await replaceDraft(page, OLD);
    await page.getByTestId('old-dialect').waitFor(seconds(10));
    await view.screenshot('e3-old-dialect');
    await page.getByTestId('convert-rrp').click();
    await page.getByTestId('converted').waitFor(seconds(10));
    await shows('linknumber: 1');
    assert.doesNotMatch(await lines(), /rrp_mode|ringnumber|bindnetaddr/);
    await view.screenshot('e4-converted');
    await discard();
  });

  test('an example opens beside the cluster, and changes its draft only when it is imported', async () => {
    await page.getByTestId('open-menu').click();
    await page.getByTestId('template-two-links').click();
    await shows('ring1_addr: 10.10.20.1');
    await page.getByTestId('review-tab').click();
    await page.getByTestId('compare-with').selectOption({ index: 1 });
    await view.screenshot('e4-compared-with-cluster');
    await page.getByTestId('cluster-tab').click();
    assert.ok(await page.getByRole('button', { name: 'Discard changes' }).isDisabled());
    await page.getByTestId('open-menu').click();
    await page.getByTestId('import-document-0').click();
    await shows('ring1_addr: 10.10.20.1');
    await discard();
    await page.getByTestId('document-tab').click();
    await page.getByTestId('close-file').click();
    await page.getByTestId('apply').waitFor();
  });

  test('the edit is compared with what one node has and runs', async () => {
    await page.getByTestId('review-tab').click();
    await page.getByTestId('compare-with').selectOption('demo3');
    assert.match(
      await page.getByTestId('compare-with').locator('option:checked').innerText(),
      /^demo3: version \d+ on disk, \d+ running$/,
    );
    await view.screenshot('e5-compare');
    await page.getByTestId('edit-tab').click();
  });

  test('a comparison that is closed while it is being made is no error', async () => {
    for (const pause of [0, 5, 20, 60, 120, 250]) {
      await page.getByTestId('review-tab').click();
      await page.waitForTimeout(pause);
      await page.getByTestId('edit-tab').click();
    }
    await page.getByTestId('review-tab').click();
    for (const name of ['demo1', 'demo2', 'demo3']) await page.getByTestId('compare-with').selectOption(name);
    await page.getByTestId('edit-tab').click();
    await page.waitForTimeout(500);
    assert.deepEqual(view.complaints, []);
  });

  const inBothThemes = async (name: string): Promise<void> => {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await view.screenshot(`${name}-${colorScheme}`);
    }
  };
  const goTo = (name: string): Promise<void> => page.getByRole('navigation').getByRole('link', { name }).click();
  const clusterFile = (): Promise<string> => app.read('demo1', 'corosync.conf');
  const header = (text: string) =>
    page
      .getByTestId('conf-version')
      .filter({ hasText: new RegExp(`^\\s*config_version\\s*${text}\\s*$`) })
      .waitFor(seconds(20));
  const dot = (state: 'attached' | 'detached') => page.getByTestId('unsaved-edit').waitFor({ state, ...seconds(20) });
  async function applyWithEnter(version: number): Promise<void> {
    await page.getByTestId('apply').click();
    await page.getByRole('dialog', { name: `Apply version ${version} to demo` }).waitFor(seconds(20));
    await page.keyboard.press('Enter');
    await page.getByTestId('trial-keep').waitFor(seconds(60));
    assert.equal(configVersionOf(await clusterFile()), version);
  }

  test('a long quick fix stays inside its panel', async () => {
    await page.getByTestId('conf-editor').locator('.view-lines').click();
    await page.keyboard.press('Control+End');
    await page.keyboard.insertText('totem {\ntoken_retransmits_before_loss_cons: 4\n}');
    const fix = page.getByTestId('problems').locator('.fix').first();
    await fix.waitFor(seconds(10));
    await inBothThemes('e5a-quick-fix');
    assert.ok(
      await fix.evaluate(
        (button: { scrollWidth: number; clientWidth: number }) => button.scrollWidth <= button.clientWidth,
      ),
    );
    await discard();
  });

  test('a rollback on another page, after a reload, brings the edit back; the announced version is applied', async () => {
    const version = configVersionOf(await clusterFile()) ?? 0;
    await page.getByTestId('form-tab').click();
    await page.getByTestId('form-token').fill('5000');
    await header(`${version}\\s*→\\s*${version + 1}`);
    await applyWithEnter(version + 1);
    await header(`${version + 1}`);
    await goTo('Topology');
    await page.reload();
    await page.getByTestId('trial-back').click(seconds(20));
    await dot('attached');
    await goTo('Configuration');
    await header(`${version}\\s*→\\s*${version + 2}`);
    assert.equal(await page.getByTestId('form-token').inputValue(), '5000');
    await page.getByTestId('edit-tab').click();
    await page.getByTestId('draft-quorum').click();
    await page.keyboard.press('Escape');
    await shows(new RegExp(`${version}\\s→\\s${version + 2}\\s+Version\\s${version + 1}\\swas\\srolled\\sback`));
    await inBothThemes('e5b-rolled-back');
    await page.getByTestId('form-tab').click();
    await applyWithEnter(version + 2);
    await page.getByTestId('trial-keep').click();
    await page.getByTestId('trial-bar').waitFor({ state: 'detached', ...seconds(20) });
    await dot('detached');
    await header(`${version + 2}`);
  });

  test('a key that somebody else has set too is a conflict, and an old plan is refused', async () => {
    const { id } = app.cluster();
    const { file } = await app.api.openConf(id);
    const { baseDigest, method, text, version } = await app.api.planConf(id, `${file.text}# late\n`, file.digest);
    await page.getByTestId('form-token').fill('4000');
    await app.done(app.apply((present) => setValue(present, 'totem', 'token', '6000')));
    await app.api.confirmConf(id);
    await page.getByTestId('conf-conflicts').getByText('token: 6000').waitFor(seconds(20));
    await header(`${version}\\s*→\\s*${version + 1}`);
    assert.ok(await page.getByTestId('apply').isDisabled());
    await inBothThemes('e5c-conflict');
    await page.getByTestId('conf-merge-ours').click();
    await page.getByTestId('conf-overtaken').waitFor({ state: 'detached', ...seconds(10) });
    assert.equal(await page.getByTestId('form-token').inputValue(), '4000');
    await discard();
    assert.equal(await page.getByTestId('form-token').inputValue(), '6000');
    const { error } = await app.ended(
      app.api.applyConf(id, { text, baseDigest, method, version, confirmWithinMs: 60_000 }),
    );
    assert.match(error ?? '', new RegExp(`another change has used version ${version}`));
    // The tests below wait for nodes that are missed after one token timeout.
    await app.done(app.apply((present) => setValue(present, 'totem', 'token', '3000')));
    await app.api.confirmConf(id);
    await page.getByTestId('trial-bar').waitFor({ state: 'detached', ...seconds(20) });
  });

  async function confirmRepairWithout(names: readonly string[]): Promise<void> {
    for (const name of names) {
      assert.ok(await page.getByTestId('repair-confirm').isDisabled());
      await page.getByRole('checkbox', { name: new RegExp(`^${name} is powered off .* never start again`) }).check();
    }
    await page.getByTestId('repair-confirm').click();
    const operation = page.getByTestId('operation-repair');
    await page.getByTestId('running-line').filter({ has: operation }).waitFor();
    await page.getByTestId('ended-line').filter({ has: operation }).waitFor(seconds(150));
    assert.equal(await operation.getAttribute('data-state'), 'done', await operation.innerText());
  }

  test('two of three are lost for good: a repair installs the edit without them', async () => {
    for (const name of ['demo2', 'demo3']) await app.api.labKill(name);
    await page.getByTestId('conf-no-quorum').waitFor(seconds(30));
    await page.getByTestId('form-tab').click();
    for (const name of ['demo2', 'demo3']) {
      await page.getByRole('button', { name: `Remove ${name}` }).click();
    }
    assert.ok(await page.getByTestId('apply').isDisabled());
    await page.getByTestId('conf-repair').getByText('Install the edit…').click();
    await page.getByTestId('repair-own-file').waitFor();
    await view.screenshot('e6-repair-with-edit');
    await confirmRepairWithout(['demo2', 'demo3']);
    await view.screenshot('e7-repaired');
    await page.getByTestId('conf-no-quorum').waitFor({ state: 'detached', ...seconds(30) });
    const { demo1: disk = '' } = await app.confsOnDisk();
    assert.match(disk, /name: demo1/);
    assert.doesNotMatch(disk, /name: demo[23]/);
    assert.ok(app.cluster().quorum.quorate);
    assert.equal(await app.read('demo1', 'corosync.conf'), disk);
  });

  test('they join again and are lost again: a repair removes them', async () => {
    const dead = ['demo2', 'demo3'];
    // They start one after the other, because together they would have a quorum of their own.
    for (const name of dead) {
      await app.api.labStart(name);
      const hostId = app.hostId(name);
      await app.waitFor(`${name} knows that it was removed`, () =>
        app.app.snapshot().hosts.some(({ id, report }) => id === hostId && report?.leftCluster?.state === 'removed'),
      );
      await app.done(app.api.join(app.cluster().id, [hostId]));
    }
    for (const name of dead) await app.api.labKill(name);
    await page.getByTestId('conf-repair').click(seconds(40));
    await page.getByTestId('missing-permanent').click();
    await page.getByTestId('repair-steps').getByText('Lower the expected votes to 1').waitFor();
    await page.getByTestId('repair-steps').getByText('Remove demo2 and demo3 from the cluster').waitFor();
    await view.screenshot('e8-nodes-that-never-come-back');
    await confirmRepairWithout(dead);
    await page.getByTestId('conf-no-quorum').waitFor({ state: 'detached', ...seconds(30) });
    const conf = await app.read('demo1', 'corosync.conf');
    assert.doesNotMatch(conf, /name: demo[23]/);
  });

  test('nothing was fetched from anywhere else, and the page has nothing to complain about', () => {
    assert.deepEqual(elsewhere, []);
    assert.deepEqual(view.complaints, []);
  });
});
