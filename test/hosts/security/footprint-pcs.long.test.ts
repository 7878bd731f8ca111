/**
 * Changes a healthy cluster that the real pcs created. Checks what the app leaves on the nodes, what it tells about its commands, and
 * that it raises no alarm. hosts/adopted/membership-pcs checks the footprint with a QDevice.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { hasLostProvider, runningKeysOf } from '../../../agent/core/health/observation/host-state.ts';
import { hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { assertNoAlarm } from '../health/no-alarm.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { confirmAll, PcsApp } from '../pcs-membership.ts';
import { checkFootprint } from './footprint.ts';
import {
  checkApply,
  checkCopiedApply,
  checkLogHasNoKeys,
  checkReading,
  checkTokenCommands,
  type Setting,
} from './shared-checks.ts';

const SETTLE_MS = 90_000;
/** The health check after a change, and every sign of the hosts, are due within this time. */
const AFTERWARDS_MS = 15_000;

describe('changes of a healthy pcs cluster', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;
  let ours: PcsApp;
  let setting: Setting;
  const view = (): ClusterView =>
    ours.app.snapshot().clusters.find(({ id }) => id === setting.clusterId) ?? assert.fail('no cluster');

  async function waitFor(holds: (shown: ClusterView) => boolean): Promise<void> {
    assert.ok(await until(() => holds(view()), SETTLE_MS, 200), view().health.headline);
  }

  async function expectNoAlarm(operation: () => Promise<unknown>): Promise<void> {
    const waitUntilSound = (): Promise<void> => waitFor(({ health }) => health.isSound);
    await waitUntilSound();
    await assertNoAlarm(
      () => [view()],
      () => operation().then(waitUntilSound),
      AFTERWARDS_MS,
    );
  }

  before(async () => {
    cluster = await PcsCluster.up({ hasSpare: true });
    const { lab, nodes } = cluster;
    await nodes[0].run("pcs stonith update power pcmk_host_list='hp1 hp2 hp3 hp5'");
    ours = await PcsApp.open(lab);
    setting = {
      app: ours.app,
      lab,
      nodes,
      clusterId: await ours.findCluster(nodes),
      finish: (started) => ours.finish(started),
    };
  });
  after(async () => {
    ours.close();
    await cluster.down();
  });

  test('reading and planning change no file', () => checkReading(setting));
  test('a token change shows few commands, and a script for this cluster only', (context) =>
    checkTokenCommands(context, setting, /pve-firewall|iptables|ha-manager|pve-ha-/));

  test('an apply in maintenance mode sends the commands that it has shown, and raises no alarm', () =>
    expectNoAlarm(async () => {
      const { api } = ours.app;
      const { file } = await api.openConf(setting.clusterId);
      const plan = await api.planConf(setting.clusterId, setValue(file.text, 'totem', 'token', '6000'), file.digest);
      assert.match(plan.ha?.sentence ?? '', /Pacemaker is running \d resources, and it fences/);
      assert.match(await checkApply(setting, 'token: 6000'), /HA is armed again/);
    }));

  test('a standby raises no alarm, and is read from the CIB', () =>
    expectNoAlarm(async () => {
      await ours.app.api.setStandby(setting.clusterId, 3, true);
      await waitFor(({ members }) => members[2]?.standby?.isForeign === false);
      await ours.app.api.setStandby(setting.clusterId, 3, false);
      await waitFor(({ members }) => members[2]?.standby === undefined);
    }));

  test('the copied commands roll back unless the change is kept', () =>
    checkCopiedApply(setting, 'window_size', '60', 'no'));
  test('the copied commands restart all nodes', () => checkCopiedApply(setting, 'netmtu', '1400', 'yes'));

  test('a join raises no alarm', async () => {
    await expectNoAlarm(() =>
      checkFootprint(cluster.lab.hosts, 'Join', () =>
        ours.finish(ours.app.api.join(setting.clusterId, [ours.hostId(cluster.spare)])),
      ),
    );
    assert.match(
      await ours.app.api.exportCommandLog({ text: 'cluster node add' }),
      /\| hp\d \| exit code 0 \|.*Join hp5/,
    );
    await checkLogHasNoKeys(
      setting,
      `base64 /etc/corosync/authkey; base64 /etc/pacemaker/authkey; sed -n 's/.*"token": *"\\(.*\\)".*/\\1/p' /var/lib/pcsd/known-hosts`,
    );
  });

  test('a removal raises no alarm', () =>
    expectNoAlarm(async () => {
      const { clusterId } = setting;
      const nodeIds = [ours.nodeId(clusterId, cluster.spare)];
      const plan = (await ours.app.api.planRemoval(clusterId, nodeIds))?.procedure ?? assert.fail('no plan');
      await checkFootprint(cluster.lab.hosts, 'Removal', () =>
        ours.finish(ours.app.api.removeNodes(clusterId, nodeIds, false, confirmAll(plan))),
      );
    }));

  test('a reload without the quorum section raises an alarm, although the cluster still has quorum', async () => {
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
