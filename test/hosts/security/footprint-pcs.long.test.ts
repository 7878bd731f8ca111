/** What the app leaves on the nodes of a cluster that the real pcs created, and what it tells about its commands. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { PcsApp } from '../pcs-membership.ts';
import { checkFootprint } from './footprint.ts';
import {
  checkApply,
  checkCopiedApply,
  checkLogHasNoKeys,
  checkReading,
  checkTokenCommands,
  type Setting,
} from './shared-checks.ts';

describe('the footprint of the app on a pcs cluster', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;
  let ours: PcsApp;
  let setting: Setting;

  before(async () => {
    cluster = await PcsCluster.up({ hasSpare: true });
    const { lab, nodes, qnetd } = cluster;
    await nodes[0].run("pcs stonith update power pcmk_host_list='hp1 hp2 hp3 hp5'");
    await qnetd.run('pcs qdevice destroy net --force');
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
  test('an apply sends the commands that it has shown', () => checkApply(setting));
  test('the copied commands roll back unless the change is kept', () =>
    checkCopiedApply(setting, 'window_size', '60', 'no'));
  test('the copied commands restart all nodes', () => checkCopiedApply(setting, 'netmtu', '1400', 'yes'));

  test('a join', async () => {
    await checkFootprint(cluster.lab.hosts, 'Join', () =>
      ours.finish(ours.app.api.join(setting.clusterId, [ours.hostId(cluster.spare)])),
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

  test('a QDevice', async () => {
    await checkFootprint(cluster.lab.hosts, 'QDevice', () =>
      ours.finish(ours.app.api.addWitness(setting.clusterId, ours.hostId(cluster.qnetd))),
    );
  });

  test('a removal', async () => {
    const { clusterId } = setting;
    await checkFootprint(cluster.lab.hosts, 'Removal', () =>
      ours.finish(ours.app.api.removeNodes(clusterId, [ours.nodeId(clusterId, cluster.spare)], false)),
    );
  });
});
