/** On both demos the diagnosis runs by itself, the button says what it does, and no dialog hides the countdown to a reset. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Locator } from 'playwright-core';
import type { ClusterView } from '../../../electron/host/api.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';
import { repairButtonIn, repairButtonOfAlarm } from './repair-button.ts';

async function startProxmoxDemo(): Promise<DemoApp> {
  const demo = await DemoApp.open();
  await demo.api.startDemo('proxmox');
  return demo;
}

const DEMOS = [
  { name: 'demo', prefix: 'demo', start: () => DemoApp.start() },
  { name: 'pve-demo', prefix: 'pve', start: startProxmoxDemo },
] as const;

for (const { name, prefix, start } of DEMOS)
  describe(`the repair of ${name} starts in the Health panel`, () => {
    const second = `${prefix}2`;
    const third = `${prefix}3`;
    let demo: DemoApp;
    let view: OpenPage;
    const at = (id: string): Locator => view.page.getByTestId(id);
    const cluster = (): ClusterView => demo.cluster(name);
    const isDiagnosed = (): boolean => cluster().diagnosis?.isPending === false;
    const waitForHealth = (): Promise<void> =>
      demo.waitFor('a sound cluster', () => cluster().health.isSound && cluster().diagnosis === undefined, 180_000);

    before(async () => {
      demo = await start();
      view = await openPage(await demo.address());
      view.page.setDefaultTimeout(30_000);
      await at(`node-${third}`).waitFor();
      await waitForHealth();
    });
    after(async () => {
      await view?.close();
      await demo?.close();
    });

    test('a healthy cluster has no repair in the palette', async () => {
      await at('open-palette').click();
      await view.page.getByRole('combobox', { name: 'Search or run a command' }).fill('the cluster');
      await view.page.getByRole('option').first().waitFor();
      assert.equal(await view.page.getByRole('option', { name: /^Repair the cluster/ }).count(), 0);
      await view.page.keyboard.press('Escape');
    });

    test('the diagnosis of a dead link appears without a click, has no button, and goes with its fault', async () => {
      await demo.api.labCutLink(third, 0);
      // Only the hosts of the Proxmox VE demo have simulated NICs.
      const card = at(name === 'demo' ? 'finding-link-down' : 'finding-link-cause');
      await card
        .getByText(name === 'demo' ? 'found no cause on the nodes' : `no carrier on eno3 on ${third}`)
        .first()
        .waitFor();
      assert.deepEqual(cluster().health.causes[0]?.ports, [{ node: third, link: 0 }]);
      assert.equal(await repairButtonIn(view.page).count(), 0);
      await inAllLooks(view, `panel-${name}-link`);
      assert.deepEqual(await accessibilityProblems(view.page), []);
      await demo.api.labHeal();
      await card.waitFor({ state: 'detached' });
      await waitForHealth();
    });

    test('a node that is cut off gets its diagnosis, and no button', async () => {
      await demo.api.labCut([third]);
      await demo.waitFor('the diagnosis', () => cluster().islands.length > 1 && isDiagnosed());
      if (name === 'demo') await at('diagnosis-note').getByText('found no cause on the nodes').waitFor();
      else {
        await at('finding-link-cause').getByTestId('do-not').waitFor();
        assert.deepEqual(
          cluster().members[2]?.ports?.map(({ state }) => state),
          ['down', 'down'],
        );
      }
      assert.equal(await repairButtonIn(view.page).count(), 0);
      await inAllLooks(view, `panel-${name}-cut-off`);
      await demo.api.labHeal();
      await waitForHealth();
    });

    test('the button copies the key, and its review does not repeat the cause', async () => {
      await demo.api.labReplaceKey(third);
      await repairButtonOfAlarm(view.page).getByText(`Copy the key to ${third}`).waitFor();
      await inAllLooks(view, `panel-${name}-key`);
      await at('open-palette').click();
      await view.page.getByRole('combobox', { name: 'Search or run a command' }).fill('repair');
      await view.page.getByRole('option', { name: `Repair the cluster: copy the key to ${third}` }).waitFor();
      await view.page.keyboard.press('Escape');
      await repairButtonIn(at('finding-keys-differ')).getByText(`Copy the key to ${third}`).click();
      await at('repair-steps').getByText('Copy the authkey from').waitFor();
      assert.doesNotMatch(await at('repair-dialog').innerText(), /different cluster key/);
      await inAllLooks(view, `panel-${name}-key-review`);
      for (const box of await at('repair-confirmation').all()) await box.check();
      await at('repair-confirm').click();
      const findRepair = () => demo.app.snapshot().operations.find(({ kind }) => kind === 'repair');
      await demo.waitFor('the end of the repair', () => (findRepair()?.state ?? 'running') !== 'running');
      assert.equal(findRepair()?.state, 'done', findRepair()?.error ?? '');
      await waitForHealth();
      assert.equal(await repairButtonIn(view.page).count(), 0);
    });

    test('without quorum the button offers to continue, and the dialogs show a countdown to a reset', async () => {
      for (const node of [second, third]) await demo.api.labKill(node);
      await repairButtonOfAlarm(view.page).getByText(`Continue without ${second} and ${third}…`).click();
      await at('missing-temporary').waitFor();
      // Only the Proxmox VE demo has HA, and so a watchdog.
      const countdown = /^pve1 will be reset by its watchdog in about \d+ s\.$/;
      const expectCountdown = async (dialog: Locator): Promise<void> =>
        name === 'demo'
          ? assert.equal(await dialog.getByTestId('reset-countdown').count(), 0)
          : assert.match(await dialog.getByTestId('reset-countdown').innerText(), countdown);
      await expectCountdown(at('repair-dialog'));
      await view.screenshot(`panel-${name}-countdown`);
      await view.page.keyboard.press('Escape');
      await at('open-palette').click();
      await expectCountdown(at('palette'));
      await inAllLooks(view, `panel-${name}-palette`);
      await view.page.keyboard.press('Escape');
      await inAllLooks(view, `panel-${name}-no-quorum`);
      assert.deepEqual(view.complaints, []);
    });
  });
