/** Follows the refusal of the move to encrypted knet beside diskless sbd to its end, as the manual describes it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { assertEncrypted, planMove, startMove } from '../knet-move.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { findsPacemaker, PACEMAKER_AT_REST } from '../pacemaker-hosts.ts';
import { SbdCluster } from '../repair/sbd-cluster.ts';

test('the move beside diskless sbd is refused, and works with sbd turned off', { skip: whyNoHosts() }, async (t) => {
  const cluster = await SbdCluster.up();
  t.after(() => cluster.down());
  await cluster.start({ sbd: 'diskless', totem: 'transport: udpu' });
  const { app, nodes, power } = cluster;
  const id = await findsPacemaker(app);
  const readSbd = async (): Promise<string> => (await cluster.onAll('echo $(systemctl is-active sbd)')).join('');
  async function waitForRest(): Promise<void> {
    assert.ok(await until(() => cluster.isRunning(), 120_000, 1000), 'the resources do not run');
    await nodes[0].run(PACEMAKER_AT_REST);
  }
  async function stopAndStartInTurn(): Promise<void> {
    for (const host of nodes) {
      await host.run('systemctl stop corosync && systemctl start corosync pacemaker');
      await waitForRest();
    }
  }

  await assert.rejects(planMove(app, id), /stonith-enabled=false .*"systemctl disable sbd".* Stop and start Corosync/);
  await nodes[0].run('crm_attribute --name stonith-enabled --update false');
  await nodes[0].run('crm_attribute --name stonith-watchdog-timeout --update 0');
  await cluster.onAll('systemctl disable sbd');
  await nodes[2].run('systemctl restart corosync pacemaker');
  await waitForRest();
  assert.equal(await readSbd(), 'active\n'.repeat(3), 'a restart has stopped sbd, contrary to the advice');
  await stopAndStartInTurn();
  assert.equal(await readSbd(), 'inactive\n'.repeat(3));

  await startMove(app, id);
  await app.api.confirmConf(id);
  await assertEncrypted(nodes);
  await waitForRest();

  await cluster.onAll('systemctl enable sbd');
  await stopAndStartInTurn();
  assert.equal(await readSbd(), 'active\n'.repeat(3));
  assert.deepEqual(power.fenced, []);
});
