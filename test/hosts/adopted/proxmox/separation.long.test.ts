/** A Proxmox VE cluster of three nodes gets a QDevice, and its nodes leave one by one. The tests build on each other. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { deviceOf } from '../../../../agent/core/conf/index.ts';
import { readQnetd } from '../../../../electron/host/drivers/adopted/qdevice/rules.ts';
import { NODE_SHELL, QDEVICE_SHELL, STACK_SHELL } from '../../../../electron/host/node-scripts/scripts.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { CLUSTER_NAME, NODES } from '../../proxmox/pve-hosts.ts';
import { agreeTo, failOnce, listCommands, listFailures, ProceduresOnPve, WAIT_MS } from './procedures-on-pve.ts';

/** No unit can make its own stop fail. */
const FAILING_SYSTEMCTL = `#!/bin/sh
[ "$*" != 'stop corosync-qdevice' ] || ${failOnce('corosync-qdevice-stop')} || exit 1
exec /usr/bin/systemctl "$@"
`;

describe('the separation of Proxmox VE nodes', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;

  async function assertQDevice(names: readonly string[], algorithm: string, votes: number): Promise<void> {
    await on.assertVotes(names, votes);
    assert.equal(deviceOf(await on.readConf())?.algorithm, algorithm);
    const clients = await on.run('qnetd', 'corosync-qnetd-tool -l -v');
    const server = await on.run('qnetd', `${NODE_SHELL}${STACK_SHELL}${QDEVICE_SHELL}describe_qnetd`);
    assert.deepEqual(readQnetd(server).clusters, [CLUSTER_NAME]);
    assert.equal(clients.match(/TLS active:\s+Yes \(client certificate verified\)/g)?.length, names.length, clients);
    for (const name of names) assert.equal(await on.run(name, 'systemctl is-enabled corosync-qdevice'), 'enabled');
  }

  async function waitForHaGuest(): Promise<void> {
    const isStarted = async (): Promise<boolean> =>
      (await on.run('hp1', 'ha-manager status')).includes('service vm:100 (hp1, started)');
    await until('the HA guest', WAIT_MS, isStarted);
    await on.assertGuestUndisturbed();
  }

  before(async () => {
    on = await ProceduresOnPve.up({ hasQnetd: true, hasShortHaRounds: true });
    await on.hosts.addStartCheck('hp3', 'pve-cluster', failOnce('pve-cluster-start'));
    writeFileSync(on.hosts.path('hp2', 'usr/local/bin/systemctl'), FAILING_SYSTEMCTL, { mode: 0o755 });
    await on.addHosts([...NODES, 'qnetd']);
    await until('the cluster', WAIT_MS, () => on.quorate(3));
  });
  after(() => on?.remove());

  test('adds a QDevice to three nodes only with the confirmation, over old certificates', async () => {
    await on.run(
      'hp3',
      'mkdir -p /etc/corosync/qdevice/net/nssdb && echo old > /etc/corosync/qdevice/net/nssdb/cert9.db',
    );
    const plan = await on.planQDevice();
    assert.deepEqual(plan?.tolerance, { before: 1, after: 2 });
    const { error } = await on.finish(
      on.app.api.addQDevice(on.cluster.id, { hostId: on.hostOf('qnetd').id }),
      'failed',
    );
    assert.match(error ?? '', /^Confirm this first: Add the QDevice although the node count is odd/);
    await on.finish(on.app.api.addQDevice(on.cluster.id, { hostId: on.hostOf('qnetd').id }, agreeTo(plan)), 'done');
    await assertQDevice(NODES, 'lms', 5);
  });

  test('a separation that fails midway restores the node and the QDevice', async () => {
    await on.run('hp1', `printf '\\nnfs: images\\n\\tserver nas\\n\\texport /images\\n' >> /etc/pve/storage.cfg`);
    await on.run('hp1', `echo 'memory: 64' > /etc/pve/nodes/hp3/qemu-server/300.conf`);
    await on.run('hp1', `echo 'memory: 64' > /etc/pve/nodes/hp1/qemu-server/100.conf`);
    // Without the CRM this entry has no effect on the guest.
    for (const name of NODES) await on.run(name, 'systemctl stop pve-ha-crm');
    await on.run('hp1', 'ha-manager add vm:300');
    await on.hosts.waitUntilWritable(NODES);
    assert.match(
      listFailures(await on.app.api.planSeparation(on.cluster.id, on.nodeIdOf('hp3'))),
      /HA manages guest 300/,
    );
    await on.run('hp1', 'ha-manager remove vm:300 && ha-manager add vm:100 && systemctl start pve-ha-crm');
    await waitForHaGuest();
    for (const name of NODES) await on.run(name, 'systemctl start pve-ha-crm');

    // The first start of pve-cluster comes after the files are deleted.
    await on.run('hp3', 'touch /run/fail-pve-cluster-start');
    const plan = await on.app.api.planSeparation(on.cluster.id, on.nodeIdOf('hp3'));
    const { error } = await on.finish(
      on.app.api.separateNode(on.cluster.id, on.nodeIdOf('hp3'), agreeTo(plan)),
      'failed',
    );
    assert.match(
      error ?? '',
      /Failed: Start pve-cluster\)\. Its files and services were restored\. The cluster is as healthy as before\.$/,
    );
    await assertQDevice(NODES, 'lms', 5);
    for (const name of NODES) assert.equal(await on.run(name, 'grep ^vm /etc/pve/ha/resources.cfg'), 'vm: 100');
    await waitForHaGuest();
  });

  test('separates a node although SSH is lost, and sets the QDevice up again on a host that is not in the app', async () => {
    await on.app.api.removeHost(on.hostOf('qnetd').id);
    const describeServer = 'pidof corosync-qnetd; sha256sum /etc/corosync/qnetd/nssdb/qnetd-cacert.crt';
    const server = await on.run('qnetd', describeServer);
    const plan = await on.app.api.planSeparation(on.cluster.id, on.nodeIdOf('hp3'));
    assert.deepEqual(listCommands(plan), ['pvecm qdevice remove', 'pvecm delnode hp3']);
    assert.match(plan.confirmations[0]?.text ?? '', /shares images with the cluster/);
    assert.match(plan.losses.join('\n'), /hp3 keeps guest 300, .*\n.*the cluster's guest 100 /);

    // Ends the SSH sessions of this host, but not its listener, as soon as pve-cluster has stopped.
    const endSessions = `pkill --parent "$(systemctl show --value --property=MainPID ssh)" && touch /run/ssh-was-cut`;
    writeFileSync(on.hosts.path('hp3', 'root/end-sessions'), endSessions);
    const dropIn = '[Service]\nExecStopPost=-sh /root/end-sessions\n';
    writeFileSync(on.hosts.path('hp3', 'etc/systemd/system/pve-cluster.service.d/end-sessions.conf'), dropIn);
    await on.run('hp3', 'systemctl daemon-reload');
    // Before Proxmox VE 9.3, the cluster has no ID.
    const id = await on.run(
      'hp3',
      'cd /etc/pve; [ -s cluster-id ] || echo abcdefghijklmnopqrst > cluster-id; cat cluster-id',
    );
    await on.finish(on.app.api.separateNode(on.cluster.id, on.nodeIdOf('hp3'), agreeTo(plan)), 'done');
    await on.run('hp3', 'test -e /run/ssh-was-cut || { journalctl -n 40 -u pve-cluster -u ssh; exit 1; }');

    await on.assertStandalone('hp3');
    assert.notEqual(await on.run('hp3', '[ ! -e /etc/pve/cluster-id ] || cat /etc/pve/cluster-id'), id);
    assert.equal(await on.run('hp1', 'cat /etc/pve/cluster-id'), id);
    assert.equal(await on.run('hp3', 'ls /etc/pve/ha; cat /etc/pve/nodes/hp3/qemu-server/300.conf'), 'memory: 64');
    const saved = await on.run(
      'hp3',
      'for file in /var/lib/ringmaster-backups/*/backup.tar.gz; do :; done; tar -tzf $file',
    );
    assert.match(saved, /^etc\/corosync\/authkey$[^]*^var\/lib\/pve-cluster\/config\.db$/m);
    assert.doesNotMatch(await on.readConf(), /hp3/);
    await waitForHaGuest();
    await assertQDevice(['hp1', 'hp2'], 'ffsplit', 3);
    assert.equal(await on.run('qnetd', describeServer), server);
  });

  test('removes the QDevice, and restores it when that fails', async () => {
    await on.run('hp2', 'touch /run/fail-corosync-qdevice-stop');
    const { error } = await on.finish(on.app.api.removeQDevice(on.cluster.id), 'failed');
    assert.match(error ?? '', /systemctl stop corosync-qdevice.* The cluster is as healthy as before\.$/s);
    await assertQDevice(['hp1', 'hp2'], 'ffsplit', 3);

    assert.deepEqual((await on.app.api.planQDeviceRemoval(on.cluster.id))?.tolerance, { before: 1, after: 0 });
    await on.finish(on.app.api.removeQDevice(on.cluster.id), 'done');
    await on.assertNoQDevice(['hp1', 'hp2']);
  });

  test('separates a node that the cluster has removed already, and the last node', async () => {
    // The restart closes the watchdog of hp1, which would otherwise stay armed for a quarter of an hour.
    await on.run('hp1', 'ha-manager remove vm:100 && qm stop 100 && rm /etc/pve/nodes/*/qemu-server/*.conf');
    await until(
      'HA without guests',
      WAIT_MS,
      async () => !(await on.run('hp1', 'ha-manager status')).includes('vm:100'),
    );
    await Promise.all(['hp1', 'hp2'].map((name) => on.run(name, 'systemctl restart pve-ha-lrm pve-ha-crm')));
    const removed = on.nodeIdOf('hp2');
    await on.run('hp2', 'systemctl mask --now corosync');
    await until('the loss of quorum', WAIT_MS, () => !on.cluster.quorum.quorate && on.cluster.quorum.totalVotes === 1);
    await on.app.api.expectVotes(on.hostOf('hp1').id, 1);
    const remove = 'pvecm delnode hp2';
    await until('the removal', WAIT_MS, async () => (await on.hosts.attempt('hp1', remove)).code === 0);
    await until('hp2 as a removed node', WAIT_MS, () => on.hostOf('hp2').leftCluster);
    for (const [name, nodeId] of [
      ['hp2', removed],
      ['hp1', 1],
    ] as const) {
      const plan = await on.app.api.planSeparation(on.cluster.id, nodeId);
      assert.deepEqual(
        plan.steps.map(({ where }) => where),
        [name],
      );
      await on.finish(on.app.api.separateNode(on.cluster.id, nodeId, agreeTo(plan)), 'done');
      await on.assertStandalone(name);
    }
    assert.equal(await on.run('hp2', 'systemctl is-enabled corosync'), 'enabled');
    assert.equal(on.found(), null);
  });
});
