/**
 * Creation, QDevice and separation on Proxmox VE, through the app's API. The tests build on each other: standalone hosts become a
 * cluster of three, and leave it again. Corosync, corosync-qdevice, corosync-qnetd, their certificates and sshd are always real.
 */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { deviceOf, model, parse, raiseConfigVersion } from '../../../../agent/conf/index.ts';
import type { CreateRequest } from '../../../../agent/rpc/api.ts';
import type { HostView, OperationView, PlanAnswers, ProcedurePlan } from '../../../../electron/host/api.ts';
import { readQnetd } from '../../../../electron/host/drivers/proxmox/qdevice-rules.ts';
import { NODE_SHELL, QDEVICE_SHELL, STACK_SHELL } from '../../../../electron/host/node-scripts/scripts.ts';
import { AppOnCluster } from '../../app-on-cluster.ts';
import { until } from '../../lab-nodes.ts';
import { CLUSTER_NAME, NODES, ProxmoxCluster, SHARED_CONF, whyNoProxmoxCluster } from './proxmox-cluster.ts';
import { describePvePrograms, installScript, readPvePrograms } from './pve-programs.ts';

const programs = readPvePrograms();
const WAIT_MS = 90_000;
const OPERATION_MS = 400_000;

/** The service fails once at this action after a test has created the marker file. */
const failOnce = (service: string): string => `! rm "/run/fail-${service}-$1" 2>/dev/null || exit 1\n`;

const agreeTo = (plan: ProcedurePlan | null | undefined): PlanAnswers => ({
  confirmed: plan?.confirmations.map(({ id }) => id) ?? [],
  passwords: {},
});
const listFailures = (plan: ProcedurePlan | null | undefined): string =>
  (plan ?? assert.fail('there is no plan')).checks
    .flatMap(({ detail, state }) => (state === 'fail' ? detail : []))
    .join(' ');
const listCommands = (plan: ProcedurePlan | null | undefined): string[] =>
  plan?.steps.flatMap(({ command }) => (/^pvecm (?!status|nodes)/.test(command ?? '') ? (command ?? []) : [])) ?? [];

describe(
  `pvecm procedures, with ${describePvePrograms(programs)}`,
  { skip: whyNoProxmoxCluster, timeout: 1_200_000 },
  () => {
    let rig: ProxmoxCluster;
    let on: AppOnCluster;

    const run = async (name: string, script: string): Promise<string> => (await rig.hosts.run(name, script)).trim();
    const hostOf = (name: string): HostView =>
      on.app.snapshot().hosts.find(({ host }) => host.name === name) ?? assert.fail(`the app has no host ${name}`);
    const nodeIdOf = (name: string): number =>
      on.cluster.members.find((member) => member.name === name)?.nodeId ?? assert.fail(`${name} is no member`);
    const readConf = (name = 'pve1'): Promise<string> => rig.hosts.run(name, `cat ${SHARED_CONF}`);

    async function finish(
      started: Promise<{ readonly operation: string }>,
      state: 'done' | 'failed',
    ): Promise<OperationView> {
      const operation = await on.ended((await started).operation, OPERATION_MS);
      assert.deepEqual(structuredClone(operation), operation);
      assert.equal(operation.state, state, JSON.stringify(operation, null, 1));
      return operation;
    }

    async function assertVotes(names: readonly string[], votes: number): Promise<void> {
      for (const name of names) {
        const status = await run(name, 'pvecm status');
        assert.match(status, new RegExp(`Expected votes: +${votes}\\n.*\\nTotal votes: +${votes}\\n`), name);
        assert.match(status, /Quorate: +Yes/, name);
      }
    }

    async function assertQDevice(names: readonly string[], algorithm: string, votes: number): Promise<void> {
      await assertVotes(names, votes);
      assert.equal(deviceOf(await readConf())?.algorithm, algorithm);
      const clients = await run('qnetd', 'corosync-qnetd-tool -l -v');
      const server = await run('qnetd', `${NODE_SHELL}${STACK_SHELL}${QDEVICE_SHELL}describe_qnetd`);
      assert.deepEqual(readQnetd(server).clusters, [CLUSTER_NAME]);
      assert.equal(clients.match(/TLS active:\s+Yes \(client certificate verified\)/g)?.length, names.length, clients);
      for (const name of names) assert.equal(await run(name, 'systemctl is-enabled corosync-qdevice'), 'enabled');
    }

    async function assertNoQDevice(names: readonly string[]): Promise<void> {
      await assertVotes(names, names.length);
      assert.equal(deviceOf(await readConf()), null);
      const traces = `pidof corosync-qdevice; ls -d /etc/corosync/qdevice/net/nssdb /etc/pve/q*.* /etc/rc2.d/S*qdevice 2>/dev/null; :`;
      for (const name of names) assert.equal(await run(name, traces), '', name);
    }

    async function assertStandalone(name: string): Promise<void> {
      const traces = `pidof corosync; find /etc/corosync /var/lib/corosync -type f; ls ${SHARED_CONF} 2>/dev/null; :`;
      assert.equal(await run(name, traces), '');
      await run(name, 'echo > /etc/pve/probe && rm /etc/pve/probe');
      await until(
        `${name} as a free host`,
        WAIT_MS,
        () => hostOf(name).adopted !== null && hostOf(name).clusterId === null,
      );
    }

    async function join(name: string): Promise<void> {
      const ids = [hostOf(name).id];
      const { procedure } = await on.app.api.preflightJoin(on.cluster.id, ids);
      await finish(on.app.api.join(on.cluster.id, ids, agreeTo(procedure)), 'done');
    }

    before(async () => {
      rig = await ProxmoxCluster.create(programs, { nodes: [], standalone: NODES });
      on = new AppOnCluster(rig.hosts, CLUSTER_NAME);
      await rig.resetQnetd();
      for (const name of NODES) {
        for (const service of ['corosync', 'corosync-qdevice'])
          appendFileSync(rig.hosts.path(name, `etc/default/${service}`), failOnce(service));
        await run(name, `sed -i '1a ${failOnce('pve-cluster').trim()}' /etc/init.d/pve-cluster`);
      }
      for (const name of [...NODES, 'qnetd']) await on.app.api.addHost(rig.hosts.host(name));
      await until('the hosts', WAIT_MS, () => [...NODES, 'qnetd'].every((name) => hostOf(name).adopted !== null));
    });
    after(() => (on === undefined ? rig?.remove() : on.remove()));

    const GUEST = '/etc/pve/nodes/pve1/qemu-server/100.conf';
    const creation = (): CreateRequest => ({
      clusterName: CLUSTER_NAME,
      engine: 'corosync',
      links: [
        { link: 0, address: rig.hosts.address('pve1'), priority: 20 },
        { link: 1, address: rig.secondAddress('pve1'), priority: null },
      ],
      linkMode: null,
      nodeId: 7,
      votes: 2,
    });

    test('a failed creation leaves a standalone host with its guests', async () => {
      await run('pve1', `echo 'memory: 64' > ${GUEST}`);
      await assertStandalone('pve1');
      const foreign = { ...creation(), links: [{ link: 0, address: rig.hosts.address('pve2'), priority: null }] };
      assert.match(
        listFailures(await on.app.api.planCreation(hostOf('pve1').id, foreign)),
        /is not an address of pve1/,
      );

      await run('pve1', `echo '[ "$1" != start ] || exit 1' >> /etc/default/corosync`);
      const { error } = await finish(on.app.api.createCluster(hostOf('pve1').id, creation()), 'failed');
      await run('pve1', `sed -i '$d' /etc/default/corosync`);
      assert.match(error ?? '', /^pvecm create failed on pve1: Corosync is not running/);
      assert.doesNotMatch(error ?? '', /rollback step/);
      await assertStandalone('pve1');
      assert.equal(await run('pve1', `cat ${GUEST}`), 'memory: 64');
    });

    test('creates a cluster with links, a priority, a node id and votes', async () => {
      await run('pve1', 'systemctl mask corosync && echo old > /etc/corosync/authkey');
      const plan = await on.app.api.planCreation(hostOf('pve1').id, creation());
      assert.deepEqual(listCommands(plan), [
        `pvecm create virt --link0 ${rig.hosts.address('pve1')},priority=20 --link1 ${rig.secondAddress('pve1')} --nodeid 7 --votes 2`,
      ]);
      await finish(on.app.api.createCluster(hostOf('pve1').id, creation()), 'done');
      assert.equal(hostOf('pve1').clusterId, on.cluster.id);
      await assertVotes(['pve1'], 2);
      assert.equal(nodeIdOf('pve1'), 7);
      assert.match(await run('pve1', 'corosync-cmapctl totem.interface.0.knet_link_priority'), /= 20$/);
      assert.equal(await run('pve1', `cat ${GUEST}`), 'memory: 64');
      assert.match(
        listFailures(await on.app.api.planCreation(hostOf('pve1').id, creation())),
        /already has a corosync.conf/,
      );
      await join('pve2');
      // Corosync shows link 1 only once there is a second node.
      assert.match(
        await run('pve1', 'corosync-cfgtool -s'),
        new RegExp(`LINK ID 1.*\\n\\s+addr\\s+= ${rig.secondAddress('pve1')}`),
      );
    });

    const planQDevice = async (name = 'qnetd'): Promise<ProcedurePlan | undefined> =>
      (await on.app.api.planWitness(on.cluster.id, hostOf(name).id)).procedure;

    test('refuses a QDevice with a node of two votes, on a member, or behind a closed port', async () => {
      assert.match(listFailures(await planQDevice()), /pve1 has a quorum_votes other than 1.*ffsplit/);
      const conf = await readConf();
      const oneVote = conf.replace('quorum_votes: 2', 'quorum_votes: 1');
      await rig.writeSharedConf('pve1', raiseConfigVersion(oneVote, model(parse(conf)).totem.configVersion ?? 0).text);
      await until('two votes', WAIT_MS, () => on.quorate(2));
      assert.match(listFailures(await planQDevice('pve2')), /pve2 is a node of this cluster/);

      await run('pve2', `ip route add unreachable ${rig.qnetdAddress}/32`);
      const plan = await planQDevice();
      await run('pve2', `ip route del unreachable ${rig.qnetdAddress}/32`);
      assert.match(listFailures(plan), /TCP port 5403 on \S+ is unreachable from pve2 \(No route to host\)/);
    });

    test('installs no missing package without consent', async () => {
      const tools = [
        ['pve2', 'corosync-qdevice-net-certutil'],
        ['qnetd', 'corosync-qnetd-certutil'],
      ] as const;
      const paths = await Promise.all(tools.map(([name, tool]) => run(name, `readlink -f "$(command -v ${tool})"`)));
      // Each host has its own mounts, so this hides the program only there.
      for (const [index, [name]] of tools.entries()) await run(name, `mount --bind /dev/null ${paths[index]}`);
      const { error } = await finish(on.app.api.addWitness(on.cluster.id, hostOf('qnetd').id), 'failed');
      for (const [index, [name]] of tools.entries()) await run(name, `umount ${paths[index]}`);
      assert.equal(
        error,
        'Confirm this first: Install corosync-qdevice on pve2. Confirm this first: Install corosync-qnetd on qnetd.',
      );
    });

    test('undoes a QDevice setup that fails on one node', async () => {
      await run('pve2', 'touch /run/fail-corosync-qdevice-start');
      const trust = await run('qnetd', 'cat /root/.ssh/authorized_keys');
      const { error } = await finish(on.app.api.addWitness(on.cluster.id, hostOf('qnetd').id), 'failed');
      assert.match(error ?? '', /systemctl start corosync-qdevice.* The cluster is as healthy as before\.$/s);
      assert.doesNotMatch(error ?? '', /rollback step/);
      await assertNoQDevice(['pve1', 'pve2']);
      assert.equal(await run('qnetd', 'cat /root/.ssh/authorized_keys'), trust);
    });

    test('adds a QDevice to three nodes only with the confirmation, over old certificates', async () => {
      await join('pve3');
      await run(
        'pve3',
        'mkdir -p /etc/corosync/qdevice/net/nssdb && echo old > /etc/corosync/qdevice/net/nssdb/cert9.db',
      );
      const plan = await planQDevice();
      assert.deepEqual(listCommands(plan), [`pvecm qdevice setup ${rig.qnetdAddress} --force`]);
      assert.deepEqual(plan?.tolerance, { before: 1, after: 2 });
      const { error } = await finish(on.app.api.addWitness(on.cluster.id, hostOf('qnetd').id), 'failed');
      assert.match(error ?? '', /^Confirm this first: Add the QDevice although the node count is odd/);
      await finish(on.app.api.addWitness(on.cluster.id, hostOf('qnetd').id, agreeTo(plan)), 'done');
      await assertQDevice(NODES, 'lms', 5);
    });

    test('a separation that fails midway restores the node and the QDevice', async () => {
      await run('pve1', `printf '\\nnfs: images\\n\\tserver nas\\n\\texport /images\\n' >> /etc/pve/storage.cfg`);
      await run('pve1', `echo 'memory: 64' > /etc/pve/nodes/pve3/qemu-server/300.conf`);
      await run('pve1', `mkdir -p /etc/pve/ha && echo 'vm: 300' > /etc/pve/ha/resources.cfg`);
      assert.match(
        listFailures(await on.app.api.planSeparation(on.cluster.id, nodeIdOf('pve3'))),
        /HA manages guest 300/,
      );
      await run('pve1', `echo 'vm: 100' > /etc/pve/ha/resources.cfg`);

      // The first start of pve-cluster comes after the files are deleted.
      await run('pve3', 'touch /run/fail-pve-cluster-start');
      const plan = await on.app.api.planSeparation(on.cluster.id, nodeIdOf('pve3'));
      const { error } = await finish(on.app.api.separateNode(on.cluster.id, nodeIdOf('pve3'), agreeTo(plan)), 'failed');
      assert.match(
        error ?? '',
        /Failed: Start pve-cluster\)\. Its files and services were restored\. The cluster is as healthy as before\.$/,
      );
      await assertQDevice(NODES, 'lms', 5);
      for (const name of NODES) assert.equal(await run(name, 'cat /etc/pve/ha/resources.cfg'), 'vm: 100');
    });

    test('separates a node although SSH is lost, and sets the QDevice up again on a host that is not in the app', async () => {
      await on.app.api.removeHost(hostOf('qnetd').id);
      const describeServer = 'pidof corosync-qnetd; sha256sum /etc/corosync/qnetd/nssdb/qnetd-cacert.crt';
      const server = await run('qnetd', describeServer);
      const plan = await on.app.api.planSeparation(on.cluster.id, nodeIdOf('pve3'));
      assert.deepEqual(listCommands(plan), [
        'pvecm qdevice remove',
        'pvecm delnode pve3',
        `pvecm qdevice setup ${rig.qnetdAddress}`,
      ]);
      assert.match(plan.confirmations[0]?.text ?? '', /shares images with the cluster/);
      assert.match(plan.losses.join('\n'), /pve3 keeps guest 300, .*\n.*the cluster's guest 100 /);

      // Ends the SSH sessions of this host, but not its listener, as soon as pve-cluster has stopped.
      const endSessions = `for pid in $(pidof sshd); do grep -q '^PPid:.1$' /proc/$pid/status || { kill $pid && touch /run/ssh-was-cut; }; done`;
      installScript(rig.hosts.path('pve3', ''), '/root/end-sessions', `#!/bin/sh\n${endSessions}\nexit 0\n`);
      await run('pve3', `sed -i 's|--remove-pidfile|& \\&\\& /root/end-sessions|' /etc/init.d/pve-cluster`);
      await finish(on.app.api.separateNode(on.cluster.id, nodeIdOf('pve3'), agreeTo(plan)), 'done');
      await run('pve3', 'test -e /run/ssh-was-cut');

      await assertStandalone('pve3');
      assert.equal(await run('pve3', 'ls /etc/pve/ha; cat /etc/pve/nodes/pve3/qemu-server/300.conf'), 'memory: 64');
      const saved = await run(
        'pve3',
        'for file in /var/lib/ringmaster-backups/*/backup.tar.gz; do :; done; tar -tzf $file',
      );
      assert.match(saved, /^etc\/corosync\/authkey$[^]*^var\/lib\/pve-cluster\/config\.db$/m);
      assert.doesNotMatch(await readConf(), /pve3/);
      assert.equal(await run('pve1', 'cat /etc/pve/ha/resources.cfg'), 'vm: 100');
      await assertQDevice(['pve1', 'pve2'], 'ffsplit', 3);
      assert.equal(await run('qnetd', describeServer), server);
    });

    test('removes the QDevice, and restores it when that fails', async () => {
      await run('pve2', 'touch /run/fail-corosync-qdevice-stop');
      const { error } = await finish(on.app.api.removeWitness(on.cluster.id), 'failed');
      assert.match(error ?? '', /systemctl stop corosync-qdevice.* The cluster is as healthy as before\.$/s);
      await assertQDevice(['pve1', 'pve2'], 'ffsplit', 3);

      assert.deepEqual((await on.app.api.planQDeviceRemoval(on.cluster.id))?.tolerance, { before: 1, after: 0 });
      await finish(on.app.api.removeWitness(on.cluster.id), 'done');
      await assertNoQDevice(['pve1', 'pve2']);
    });

    test('separates one of two nodes, which can then join again', async () => {
      await run('pve1', `rm /etc/pve/ha/resources.cfg /etc/pve/nodes/*/qemu-server/*.conf`);
      await run('pve2', 'systemctl mask corosync');
      const plan = await on.app.api.planSeparation(on.cluster.id, nodeIdOf('pve2'));
      assert.deepEqual(listCommands(plan), ['pvecm expected 1', 'pvecm delnode pve2']);
      await finish(on.app.api.separateNode(on.cluster.id, nodeIdOf('pve2'), agreeTo(plan)), 'done');
      await assertStandalone('pve2');
      assert.equal(await run('pve2', 'systemctl is-enabled corosync'), 'enabled');
      await assertVotes(['pve1'], 1);
      await join('pve2');
      await assertVotes(['pve1', 'pve2'], 2);
    });

    test('separates a node that the cluster has removed already, and the last node', async () => {
      const removed = nodeIdOf('pve2');
      await run('pve2', 'systemctl mask --now corosync');
      await until(
        'the loss of quorum',
        WAIT_MS,
        () => !on.cluster.quorum.quorate && on.cluster.quorum.totalVotes === 1,
      );
      await on.app.api.expectVotes(hostOf('pve1').id, 1);
      const remove = 'pvecm delnode pve2';
      await until('the removal', WAIT_MS, async () => (await rig.hosts.on('pve1', remove)).code === 0);
      await until('pve2 as a removed node', WAIT_MS, () => hostOf('pve2').leftCluster);
      for (const [name, nodeId] of [
        ['pve2', removed],
        ['pve1', 7],
      ] as const) {
        const plan = await on.app.api.planSeparation(on.cluster.id, nodeId);
        assert.deepEqual(
          plan.steps.map(({ where }) => where),
          [name],
        );
        await finish(on.app.api.separateNode(on.cluster.id, nodeId, agreeTo(plan)), 'done');
        await assertStandalone(name);
      }
      assert.equal(on.found(), null);
    });
  },
);
