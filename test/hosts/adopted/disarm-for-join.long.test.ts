/** The second node joins a Proxmox VE cluster whose HA is armed. The join costs quorum for a moment, so it disarms HA as a step. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { shortenLease } from '../../apply-matrix/addresses/node-timers.ts';
import { until } from '../../node/lab-nodes.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { AppOnPve } from '../proxmox/app-on-pve.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';

for (const release of [9, 8] as const)
  describe(`a join with HA armed on Proxmox VE ${release}`, { skip: whyNoHosts() }, () => {
    let pve: PveCluster;
    let on: AppOnPve;
    let node: Host;

    const spareIds = (): string[] =>
      on.app.snapshot().hosts.flatMap(({ host, id }) => (host.name === pve.spare.name ? id : []));
    const waitForNoTimer = (): Promise<unknown> =>
      until(
        'the timer to end',
        60_000,
        async () => (await node.attemptOnConsole('ls /var/lib/ringmaster-trial')).code !== 0,
      );

    before(async () => {
      pve = await PveCluster.up({ release, nodeCount: 1, spareCount: 1, hasShortHaRounds: true });
      node = pve.members[0] ?? assert.fail();
      await pve.addGuests([{ vmid: 100, node, isHa: true }]);
      on = await AppOnPve.connect(pve);
    });
    after(async () => {
      on?.close();
      await pve?.down();
    });

    test('has steps that disarm and arm HA, and says what that costs', async () => {
      const { checks, procedure } = await on.app.api.preflightJoin(on.cluster.id, spareIds());
      assert.deepEqual(
        checks.filter(({ state }) => state === 'fail'),
        [],
      );
      assert.match(checks.find(({ id }) => id === 'disarm-ha')?.detail ?? '', /2 votes are needed.*guests stay frozen/);
      assert.deepEqual(
        procedure?.steps.flatMap(({ id }) => (/^(disarm-ha|arm-ha|pvecm-.*)$/.test(id) ? id : [])),
        ['disarm-ha', 'pvecm-hp2', 'arm-ha'],
      );
    });

    test('arms HA again when the app dies', async () => {
      const { operation } = await on.app.api.join(on.cluster.id, spareIds());
      const isDisarmed = (): boolean =>
        on.operation(operation).steps.some(({ id, state }) => id === 'disarm-ha' && state === 'done');
      await until('HA to be disarmed', 240_000, () => isDisarmed() || on.operation(operation).state !== 'running');
      on.app.close();
      assert.equal(await pve.isWatchdogActive(node), false, on.operation(operation).error ?? '');
      await shortenLease(node);
      await pve.waitForHa();
      await waitForNoTimer();
      await on.reopen();
    });

    test('ends with HA armed, and neither resets the node nor stops its guest', async () => {
      const { error, state } = await on.waitForEnd(await on.app.api.join(on.cluster.id, spareIds()));
      assert.deepEqual([state, error], ['done', null]);
      assert.equal(await pve.isWatchdogActive(node), true);
      assert.match(await node.runOnConsole('pvecm status'), /Total votes: +2/);
      const runs = await pve.lab.readRuns();
      assert.deepEqual([runs.map(({ endMs, id }) => [id, endMs]), pve.resets], [[['100', null]], []]);
      await waitForNoTimer();
    });
  });
