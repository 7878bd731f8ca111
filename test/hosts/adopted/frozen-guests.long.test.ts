/** A node drops out while an apply has HA disarmed. Through the page, and checked with the guest log. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Locator } from 'playwright-core';
import { setValue } from '../../../agent/core/conf/index.ts';
import { buildPage } from '../../../build/page.ts';
import { serveBrowser, type BrowserServer } from '../../../electron/host/web/server.ts';
import { openPage, project, type OpenPage } from '../../e2e/app.ts';
import { replaceDraft } from '../../e2e/configuration/replace-draft.ts';
import { inAllLooks } from '../../e2e/looks.ts';
import { until } from '../../node/lab-nodes.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { AppOnPve } from '../proxmox/app-on-pve.ts';
import type { Release } from '../proxmox/programs.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import { findDoubleStarts, findOutages } from '../run-log.ts';

const WAIT_MS = 240_000;

function describeFrozenGuests(release: Release): void {
  void describe(`on Proxmox VE ${release}`, { concurrency: 1 }, () => {
    let pve: PveCluster;
    let on: AppOnPve;
    let server: BrowserServer;
    let view: OpenPage;
    let victim: Host;
    let survivor: Host;
    let startedMs = 0;

    const at = (id: string): Locator => view.page.getByTestId(id);
    const picture = (name: string): Promise<void> => inAllLooks(view, `pve${release}-${name}`);
    const openScreen = (name: string): Promise<void> =>
      view.page.getByRole('navigation').getByRole('link', { name }).click();
    const armedNodes = async (): Promise<string[]> =>
      (await Promise.all(pve.nodes.map(async (node) => ((await pve.isWatchdogActive(node)) ? node.name : [])))).flat();

    async function openPlan(key: string, value: string): Promise<void> {
      await openScreen('Configuration');
      const { file } = await on.app.api.openConf(on.cluster.id);
      await replaceDraft(view.page, setValue(file.text, 'totem', key, value));
      await at('apply').click();
      await at('plan-ha').waitFor();
    }

    before(async () => {
      const staticDirectory = await buildPage(project);
      pve = await PveCluster.up({ release, hasShortHaRounds: true });
      await pve.addGuests(pve.nodes.map((node, index) => ({ vmid: 101 + index, node, isHa: true })));
      // The next manager would wait two minutes for the lock of this one. The apply matrix has that case.
      const { master_node: master } = await pve.readManagerStatus(pve.nodes[0]);
      victim = pve.nodes.findLast(({ name }) => name !== master) ?? assert.fail();
      survivor = pve.nodes.find(({ name }) => name === master) ?? assert.fail();
      startedMs = Date.now();
      on = await AppOnPve.connect(pve);
      server = await serveBrowser(on.app, { staticDirectory });
      view = await openPage(server.address());
      view.page.setDefaultTimeout(WAIT_MS);
    });
    after(async () => {
      await view?.close();
      await server?.close();
      on?.close();
      await pve?.down();
    });

    void test('a harmless edit leaves HA armed, and a slow Keep does not lose against the countdown', async () => {
      await openPlan('token', '4000');
      assert.equal(await at('disarm-ha').isChecked(), false);
      await picture('plan-harmless');
      await at('apply-go').click();
      await at('trial-keep').and(view.page.locator(':enabled')).waitFor();
      assert.equal((await armedNodes()).length, 3);
      // Eight seconds are left, and the inspection that begins the Keep takes longer than that.
      const slow = '/usr/local/sbin/corosync-cfgtool /usr/local/sbin/corosync-objctl /usr/local/sbin/ps';
      const slowDown = `for tool in ${slow}; do printf '#!/bin/sh\\nsleep 3; PATH=/usr/sbin:/usr/bin exec "\${0##*/}" "$@"\\n' > $tool; chmod +x $tool; done
echo $(( $(cut -d. -f1 /proc/uptime) + 8 )) > /var/lib/ringmaster-trial/deadline`;
      await Promise.all(pve.nodes.map((node) => node.runOnConsole(slowDown)));
      const kept = await on.app.api
        .confirmConf(on.cluster.id)
        .finally(() => Promise.all(pve.nodes.map((node) => node.runOnConsole(`rm ${slow}`))));
      assert.match(kept, /^The new corosync.conf was kept on hp1, hp2 and hp3\.$/);
      await at('trial-bar').waitFor({ state: 'detached' });
    });

    void test('the HA page disarms HA and arms it again', async () => {
      await view.page.evaluate("location.hash = '#/guests/ha'");
      await at('ha-pause').click();
      await picture('disarm');
      await at('ha-pause-ok').click();
      await at('ha-paused').getByText('HA is disarmed').waitFor();
      await at('ha-pause-ok').waitFor({ state: 'detached' });
      assert.deepEqual(await armedNodes(), []);
      await picture('disarmed');
      await at('ha-resume').click();
      await pve.waitForHa();
      await at('ha-paused').waitFor({ state: 'detached' });
    });

    void test('a change that can cut the ring disarms HA, and its plan says what that costs', async () => {
      await openPlan('max_messages', '20');
      assert.equal(await at('disarm-ha').isChecked(), true);
      assert.match(await at('while-disarmed').innerText(), /guests stay frozen/);
      await picture('plan-disarm');
      await at('apply-go').click();
      await at('trial-keep').and(view.page.locator(':enabled')).waitFor();
      assert.deepEqual(await armedNodes(), []);
      assert.deepEqual(on.cluster.applyCheck?.comparison?.losses ?? [], []);
    });

    void test('the guest of a node that is only cut off is named, and not started elsewhere', async () => {
      await pve.blockCorosync(victim, true);
      await at('cluster-trouble')
        .getByText(new RegExp(`vm:10${victim.number}\\)? is frozen`))
        .waitFor();
      await until('HA to be armed again', WAIT_MS, async () => (await armedNodes()).length === 2);
      await picture('cut-off');
      const { error } = await on.waitForEnd(await on.app.api.recoverGuests(on.cluster.id, victim.number, true));
      assert.match(error ?? '', /responds over SSH, so its guests may still be running/);
      assert.deepEqual(await pve.nodesRunning(100 + victim.number), [victim.name]);
    });

    void test('it is recovered after the administrator confirms that the node is off', async () => {
      await victim.cutPower();
      await view.page.keyboard.press('Escape');
      await at('cluster-trouble').getByText(`${victim.name} is offline`).waitFor();
      await picture('frozen');
      await at('cluster-trouble').getByRole('button', { name: 'Recover guests…' }).click();
      assert.equal(await at('recover-guests-ok').isDisabled(), true);
      await at('is-off').check();
      await picture('recover');
      const known = on.app.snapshot().operations.map(({ id }) => id);
      await at('recover-guests-ok').click();
      const find = () => on.app.snapshot().operations.find(({ id }) => !known.includes(id))?.id ?? false;
      const { error, state } = await on.waitForEnd({ operation: await until('the recovery', WAIT_MS, find) });
      assert.deepEqual([state, error], ['done', null]);
      assert.equal((await pve.nodesRunning(100 + victim.number)).length, 1);
      await at('cluster-trouble').getByText('is frozen').waitFor({ state: 'detached' });
    });

    void test('no guest ran twice, no other guest stopped, and no node was reset', async () => {
      await victim.start();
      await pve.waitUntilWritable();
      await pve.waitForHa();
      const runs = await pve.lab.readRuns();
      const others = pve.nodes.filter((node) => node !== victim);
      assert.deepEqual(findDoubleStarts(runs), []);
      assert.deepEqual(
        others.flatMap(({ number }) => findOutages(runs, `${100 + number}`, startedMs, Date.now())),
        [],
      );
      assert.deepEqual(pve.resets, []);
      assert.equal(await survivor.runOnConsole('ls /etc/pve/ha | grep ringmaster || :'), '');
    });
  });
}

// These tests mostly wait for HA, so the clusters of Proxmox VE 8 and 9 run at the same time.
void describe('HA during an apply', { skip: whyNoHosts(), concurrency: true }, () => {
  describeFrozenGuests(8);
  describeFrozenGuests(9);
});
