/** Two standalone Proxmox VE hosts become a cluster, which is then refused a QDevice. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { model, parse, raiseConfigVersion } from '../../../../agent/core/conf/index.ts';
import { newConf } from '../../../../agent/core/conf/index.ts';
import type { BuildRequest } from '../../../../electron/host/api.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { CLUSTER_NAME } from '../../proxmox/pve-hosts.ts';
import { failOnce, listCommands, listFailures, ProceduresOnPve, WAIT_MS } from './procedures-on-pve.ts';

describe('a new Proxmox VE cluster and its QDevice', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;

  before(async () => {
    on = await ProceduresOnPve.up({ nodeCount: 0, spareCount: 2, hasQnetd: true });
    await on.run('qnetd', 'systemctl stop corosync-qnetd');
    await on.hosts.addStartCheck('hp2', 'corosync-qdevice', failOnce('corosync-qdevice-start'));
    await on.addHosts(['hp1', 'hp2', 'qnetd']);
  });
  after(() => on?.remove());

  const drawn = (address = on.hosts.address('hp1')): BuildRequest => {
    const addresses = [address, on.hosts.secondAddress('hp1')].map((own, link) => ({ link, address: own }));
    const nodes = [{ name: 'hp1', nodeId: 7, votes: 2, addresses }];
    const priorities = new Map([[0, 20]]);
    const text = newConf({ clusterName: CLUSTER_NAME, transport: 'knet', secauth: 'on', nodes, priorities });
    return { text, target: 'proxmox', engine: 'corosync', startsAtBoot: true };
  };
  const planBuild = (request = drawn()) => on.app.api.planBuild([on.hostOf('hp1').id], request);

  test('creates a cluster with links, a priority, a node id and votes', async () => {
    assert.match(listFailures(await planBuild(drawn(on.hosts.address('hp2')))), /hp1 has \S+ for link 0, not /);
    await on.run('hp1', 'systemctl mask corosync && echo old > /etc/corosync/authkey');
    const plan = await planBuild();
    assert.deepEqual(listCommands(plan), [
      `pvecm create virt --link0 ${on.hosts.address('hp1')},priority=20 --link1 ${on.hosts.secondAddress('hp1')} --nodeid 7`,
    ]);
    assert.ok(!plan.steps.some(({ id }) => id === 'disarm-ha'));
    await on.finish(on.app.api.buildCluster([on.hostOf('hp1').id], drawn()), 'done');
    assert.equal(on.hostOf('hp1').clusterId, on.cluster.id);
    await on.assertVotes(['hp1'], 2);
    assert.equal(on.nodeIdOf('hp1'), 7);
    assert.match(await on.run('hp1', 'corosync-cmapctl totem.interface.0.knet_link_priority'), /= 20$/);
    assert.match(listFailures(await planBuild()), /hp1 is a node of the cluster virt/);
    await on.join(['hp2']);
    // Corosync shows link 1 only once there is a second node.
    assert.match(
      await on.run('hp1', 'corosync-cfgtool -s'),
      new RegExp(`LINK ID 1.*\\n\\s+addr\\s+= ${on.hosts.secondAddress('hp1')}`),
    );
  });

  test('refuses a QDevice with a node of two votes, on a member, or behind a closed port', async () => {
    assert.match(listFailures(await on.planQDevice()), /hp1 has a quorum_votes other than 1.*ffsplit/);
    const conf = await on.readConf();
    const oneVote = conf.replace('quorum_votes: 2', 'quorum_votes: 1');
    await on.hosts.writeSharedConf(
      'hp1',
      raiseConfigVersion(oneVote, model(parse(conf)).totem.configVersion ?? 0).text,
    );
    await until('two votes', WAIT_MS, () => on.quorate(2));
    assert.match(listFailures(await on.planQDevice('hp2')), /hp2 is a node of this cluster/);

    await on.run('hp2', `ip route add unreachable ${on.hosts.address('qnetd')}/32`);
    const plan = await on.planQDevice();
    await on.run('hp2', `ip route del unreachable ${on.hosts.address('qnetd')}/32`);
    assert.match(listFailures(plan), /TCP port 5403 on \S+ is unreachable from hp2 \(No route to host\)/);
  });

  test('installs no missing package without consent', async () => {
    const tools = [
      ['hp2', 'corosync-qdevice-net-certutil'],
      ['qnetd', 'corosync-qnetd-certutil'],
    ] as const;
    const paths = await Promise.all(tools.map(([name, tool]) => on.run(name, `readlink -f "$(command -v ${tool})"`)));
    // Each host has its own mounts, so this hides the program only there.
    for (const [index, [name]] of tools.entries()) await on.run(name, `mount --bind /dev/null ${paths[index]}`);
    const { error } = await on.finish(
      on.app.api.addQDevice(on.cluster.id, { hostId: on.hostOf('qnetd').id }),
      'failed',
    );
    for (const [index, [name]] of tools.entries()) await on.run(name, `umount ${paths[index]}`);
    assert.equal(
      error,
      'Confirm this first: Install corosync-qdevice on hp2. Confirm this first: Install corosync-qnetd on qnetd (hp3).',
    );
  });

  test('undoes a QDevice setup that fails on one node', async () => {
    await on.run('hp2', 'touch /run/fail-corosync-qdevice-start');
    const trust = await on.run('qnetd', 'cat /root/.ssh/authorized_keys');
    const { error } = await on.finish(
      on.app.api.addQDevice(on.cluster.id, { hostId: on.hostOf('qnetd').id }),
      'failed',
    );
    assert.match(error ?? '', /^hp2: .*corosync-qdevice.* The cluster is as healthy as before\.$/s);
    assert.doesNotMatch(error ?? '', /rollback step/);
    await on.assertNoQDevice(['hp1', 'hp2']);
    assert.equal(await on.run('qnetd', 'cat /root/.ssh/authorized_keys'), trust);
  });
});
