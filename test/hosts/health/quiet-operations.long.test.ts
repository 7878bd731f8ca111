/** Watches the status of a healthy pcs cluster while the app changes it. unit/health/during-operations has the single states. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { hasLostProvider, runningKeysOf } from '../../../agent/core/health/observation/host-state.ts';
import { hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { confirmAll, PcsApp } from '../pcs-membership.ts';

const SETTLE_MS = 90_000;
/** The health check after a change, and every sign of the hosts, are due within this time. */
const AFTERWARDS_MS = 15_000;

describe('the status of a pcs cluster', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;
  let ours: PcsApp;
  let id = '';
  const view = (): ClusterView =>
    ours.app.snapshot().clusters.find((shown) => shown.id === id) ?? assert.fail('no cluster');

  async function waitFor(holds: (shown: ClusterView) => boolean): Promise<void> {
    assert.ok(await until(() => holds(view()), SETTLE_MS, 200), view().health.headline);
  }

  async function expectNoAlarm(operation: () => Promise<unknown>): Promise<void> {
    const alarms = new Set<string>();
    const timer = setInterval(() => {
      const { findings, health } = view();
      if (isWorse(health.level, 'notice')) alarms.add(health.headline);
      for (const { message, severity } of findings) if (severity === 'error') alarms.add(message);
    }, 100);
    try {
      await operation();
      await waitFor(({ health }) => health.isSound);
      await until(() => alarms.size > 0, AFTERWARDS_MS, 200);
    } finally {
      clearInterval(timer);
    }
    assert.deepEqual([...alarms], []);
  }

  before(async () => {
    cluster = await PcsCluster.up({ hasSpare: true });
    await cluster.nodes[0].run("pcs stonith update power pcmk_host_list='hp1 hp2 hp3 hp5'");
    ours = await PcsApp.open(cluster.lab);
    id = await ours.findCluster(cluster.nodes);
    await waitFor(({ health }) => health.isSound);
  });

  after(async () => {
    ours.close();
    await cluster.down();
  });

  it('has no alarm during or after an apply in maintenance mode', () =>
    expectNoAlarm(async () => {
      const { api } = ours.app;
      const { file } = await api.openConf(id);
      const plan = await api.planConf(id, setValue(file.text, 'totem', 'token', '6000'), file.digest);
      assert.match(plan.ha?.sentence ?? '', /Pacemaker is running \d resources, and it fences/);
      const { baseDigest, method, text } = plan;
      await ours.finish(api.applyConf(id, { text, baseDigest, method, confirmWithinMs: 180_000, disarmHa: true }));
      assert.match(await api.confirmConf(id), /HA is armed again/);
    }));

  it('has no alarm during or after a standby, which it reads from the CIB', () =>
    expectNoAlarm(async () => {
      await ours.app.api.setStandby(id, 3, true);
      await waitFor(({ members }) => members[2]?.standby?.isForeign === false);
      await ours.app.api.setStandby(id, 3, false);
      await waitFor(({ members }) => members[2]?.standby === undefined);
    }));

  it('has no alarm during or after a join', () =>
    expectNoAlarm(() => ours.finish(ours.app.api.join(id, [ours.hostId(cluster.spare)]))));

  it('has no alarm during or after a removal', () =>
    expectNoAlarm(async () => {
      const nodeIds = [ours.nodeId(id, cluster.spare)];
      const plan = (await ours.app.api.planRemoval(id, nodeIds))?.procedure ?? assert.fail('no plan');
      await ours.finish(ours.app.api.removeNodes(id, nodeIds, false, confirmAll(plan)));
    }));

  it('has an alarm, and still the quorum, after a reload without the quorum section', async () => {
    const [first] = cluster.nodes;
    await Promise.all(cluster.nodes.map((host) => host.run("sed -i '/^quorum {/,/^}/d' /etc/corosync/corosync.conf")));
    await first.run('corosync-cfgtool -R');
    assert.match(
      (await first.attempt('corosync-quorumtool -s')).stderr,
      /votequorum status tracking: CS_ERR_BAD_HANDLE/,
    );
    // The file alone gives the same alarm.
    const hasSeenReload = ({ name }: Host): boolean => {
      const { observation } =
        ours.app.observations().find(({ observation: own }) => hostnameOf(own) === name) ?? assert.fail();
      return hasLostProvider(runningKeysOf(observation));
    };
    await waitFor(() => cluster.nodes.every(hasSeenReload));
    await waitFor(({ health }) => /hp1, hp2 and hp3 could not rejoin .* has no quorum provider/.test(health.headline));
    assert.equal(view().summary, 'Quorate: 3 of 3 votes, 2 needed.');
  });
});
