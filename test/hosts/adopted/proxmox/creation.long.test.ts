/** Creates a cluster on a standalone Proxmox VE host whose HA is armed. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { shortenLease } from '../../../apply-matrix/addresses/node-timers.ts';
import { buildOn, draftRequest } from '../../../build-request.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { CLUSTER_NAME } from '../../proxmox/pve-hosts.ts';
import { listFailures, ProceduresOnPve, WAIT_MS } from './procedures-on-pve.ts';

const HA_MS = 240_000;
const WISH = { name: CLUSTER_NAME, target: 'proxmox' } as const;

describe('a creation with HA armed on Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;

  const create = () => buildOn(on.app.api, [on.hostOf('hp1').id], WISH);
  const isWatchdogActive = (): Promise<boolean> => on.hosts.cluster.isWatchdogActive(on.hosts.get('hp1'));

  async function assertArmed(): Promise<void> {
    assert.equal(await isWatchdogActive(), true);
    await on.assertGuestUndisturbed();
    const hasEnded = async (): Promise<boolean> =>
      (await on.hosts.attempt('hp1', 'ls /var/lib/ringmaster-trial')).code !== 0;
    await until('the timer to end', WAIT_MS, hasEnded);
  }

  before(async () => {
    on = await ProceduresOnPve.up({ nodeCount: 0, spareCount: 1, hasShortHaRounds: true });
    await on.hosts.addStartCheck('hp1', 'corosync', '[ ! -e /run/corosync-fails ]');
    await on.hosts.cluster.addGuests([{ vmid: 100, node: on.hosts.get('hp1'), isHa: true }]);
    await on.addHosts(['hp1']);
  });
  after(() => on?.remove());

  test('has steps that disarm and arm HA', async () => {
    const hostIds = [on.hostOf('hp1').id];
    const plan = await on.app.api.planBuild(hostIds, await draftRequest(on.app.api, hostIds, WISH));
    assert.equal(listFailures(plan), '');
    assert.match(plan.checks.find(({ id }) => id === 'disarm-ha')?.detail ?? '', /HA would reset hp1/);
    assert.deepEqual(plan.steps.map(({ id }) => id).slice(1, 5), ['disarm-ha', 'create', 'verify', 'arm-ha']);
  });

  test('that fails leaves a standalone host with HA armed', async () => {
    await on.run('hp1', 'touch /run/corosync-fails');
    const { error, steps } = await on.finish(create(), 'failed');
    await on.run('hp1', 'rm /run/corosync-fails');
    // The real pvecm names its failed command.
    assert.match(
      error ?? '',
      /^pvecm create failed on hp1: (Corosync is not running|command 'systemctl restart corosync)/,
    );
    assert.doesNotMatch(error ?? '', /rollback step/);
    assert.equal(steps.findLast(({ id }) => id === 'arm-ha')?.state, 'done');
    await on.assertStandalone('hp1');
    await assertArmed();
  });

  test('arms HA again when the app dies', async () => {
    // Holds the creation back, so that the host is still standalone for the next test.
    await on.run(
      'hp1',
      `printf '#!/bin/sh\\ntouch /run/held; sleep 20; exit 1' > /usr/local/sbin/pvecm && chmod +x /usr/local/sbin/pvecm`,
    );
    await create();
    await until('pvecm', HA_MS, async () => (await on.hosts.attempt('hp1', 'test -e /run/held')).code === 0);
    on.app.close();
    await on.run('hp1', 'rm /usr/local/sbin/pvecm');
    assert.equal(await isWatchdogActive(), false);
    await shortenLease(on.hosts.get('hp1'));
    await on.hosts.cluster.waitForHa();
    await assertArmed();
    on.reopen();
    await until('the host', WAIT_MS, () => on.hostOf('hp1').adopted !== null);
  });

  test('ends with HA armed, and neither resets the host nor stops its guest', async () => {
    await on.finish(create(), 'done');
    await on.assertCluster(['hp1']);
    await assertArmed();
  });
});
