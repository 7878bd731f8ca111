/**
 * Joins and removals on Proxmox VE, through the app's API. The tests build on each other: a cluster of one node grows to five,
 * and shrinks to one again. Corosync, the QDevice and sshd are always real.
 */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { deviceOf, model, parse } from '../../../../agent/conf/index.ts';
import { quote } from '../../../../agent/shell-word.ts';
import type { HostView, OperationView, ProcedurePlan } from '../../../../electron/host/api.ts';
import { AppOnCluster } from '../../app-on-cluster.ts';
import { until } from '../../lab-nodes.ts';
import { CLUSTER_NAME, ProxmoxCluster, SHARED_CONF, whyNoProxmoxCluster } from './proxmox-cluster.ts';
import { describePvePrograms, readPvePrograms } from './pve-programs.ts';

const programs = readPvePrograms();
const WAIT_MS = 90_000;
const OPERATION_MS = 400_000;
const NAMES = ['pve1', 'pve2', 'pve3', 'pve4', 'pve5'];
const AUTHORIZED_KEYS = '/etc/pve/priv/authorized_keys';

/** More writes than the cluster has seen, so that this database would win if the two ever met. */
const CONFIGURE_HOST = String.raw`printf '\nnfs: archive\n\tserver 192.0.2.1\n\texport /archive\n' >> /etc/pve/storage.cfg
echo 'user:operator@pve:1:0::::::' >> /etc/pve/user.cfg
for number in $(seq 300); do echo "description: $number" > /etc/pve/datacenter.cfg; done
systemctl mask corosync`;

/** The files that a failed join must leave as they were. */
const HOST_FILES = `cd /etc/pve && find . -type f ! -name '.*' ! -name corosync.conf -exec sha256sum {} + | sort; ls nodes
cat /root/.ssh/known_hosts; readlink /root/.ssh/authorized_keys; ls /etc/corosync; systemctl is-enabled corosync; :`;

const listFailures = (plan: ProcedurePlan | undefined): string =>
  (plan ?? assert.fail('there is no plan')).checks
    .flatMap(({ detail, state }) => (state === 'fail' ? detail : []))
    .join(' ');
const listCommands = (plan: ProcedurePlan | undefined): string[] =>
  plan?.steps.flatMap(
    ({ command }) => /^pvecm (add|delnode \S+|expected \d|qdevice \w+)/.exec(command ?? '')?.[1] ?? [],
  ) ?? [];

describe(
  `joins and removals, with ${describePvePrograms(programs)}`,
  { skip: whyNoProxmoxCluster, timeout: 1_500_000 },
  () => {
    let rig: ProxmoxCluster;
    let on: AppOnCluster;

    const run = async (name: string, script: string): Promise<string> => (await rig.hosts.run(name, script)).trim();
    const hostOf = (name: string): HostView =>
      on.app.snapshot().hosts.find(({ host }) => host.name === name) ?? assert.fail(`the app has no host ${name}`);
    const hostIds = (names: readonly string[]): string[] => names.map((name) => hostOf(name).id);
    const nodeIds = (names: readonly string[]): number[] =>
      names.map((name) => on.cluster.members.find((member) => member.name === name)?.nodeId ?? assert.fail(name));
    const readConf = (): Promise<string> => rig.hosts.run('pve1', `cat ${SHARED_CONF}`);
    const readRootKey = (name: string): Promise<string> => run(name, "cut -d ' ' -f 2 /root/.ssh/id_rsa.pub");
    const planJoin = async (names: readonly string[]): Promise<ProcedurePlan | undefined> =>
      (await on.app.api.preflightJoin(on.cluster.id, hostIds(names))).procedure;
    const planRemoval = async (names: readonly string[]) =>
      (await on.app.api.planRemoval(on.cluster.id, nodeIds(names))) ?? assert.fail('there is no plan');
    const failNextStart = (name: string): Promise<string> => run(name, 'touch /run/corosync-fails');
    const countQuorumLosses = (): Promise<string> => run('pve1', "grep -c 'non-primary component' /var/log/syslog; :");

    async function finish(started: Promise<{ operation: string }>, state: 'done' | 'failed'): Promise<OperationView> {
      const operation = await on.ended((await started).operation, OPERATION_MS);
      assert.equal(operation.state, state, JSON.stringify(operation, null, 1));
      return operation;
    }
    const join = (names: readonly string[], state: 'done' | 'failed' = 'done'): Promise<OperationView> =>
      finish(on.app.api.join(on.cluster.id, hostIds(names)), state);
    const remove = (
      names: readonly string[],
      isOff = false,
      state: 'done' | 'failed' = 'done',
    ): Promise<OperationView> => finish(on.app.api.removeNodes(on.cluster.id, nodeIds(names), isOff), state);

    async function assertCluster(names: readonly string[], { hasQDevice = false } = {}): Promise<void> {
      const conf = await readConf();
      assert.deepEqual(
        model(parse(conf)).nodelist.map(({ name }) => name),
        names,
      );
      assert.equal(deviceOf(conf) !== null, hasQDevice);
      const votes = names.length + Number(hasQDevice);
      for (const name of names) {
        const status = await run(name, 'pvecm status');
        assert.match(status, new RegExp(`Expected votes: +${votes}\\n.*\\nTotal votes: +${votes}\\n`), name);
        await run(name, `cmp ${SHARED_CONF} /etc/corosync/corosync.conf && echo > /etc/pve/probe && rm /etc/pve/probe`);
      }
    }

    async function powerOff(names: readonly string[], totalVotes: number): Promise<void> {
      await rig.hosts.cutPower(names);
      await until(`${totalVotes} votes`, WAIT_MS, () => on.cluster.quorum?.totalVotes === totalVotes);
      await until('lost connections', WAIT_MS, () =>
        names.every((name) => hostOf(name).connection.kind !== 'connected'),
      );
    }

    /** As the administration guide describes it. */
    async function setUpQDevice(votes: number): Promise<void> {
      await run('pve1', `pvecm qdevice setup ${rig.qnetdAddress} 2>&1`);
      await until('the vote of the QDevice', WAIT_MS, () => on.quorate(votes));
    }

    before(async () => {
      rig = await ProxmoxCluster.create(programs, { nodes: NAMES.slice(0, 1), standalone: NAMES.slice(1) });
      on = new AppOnCluster(rig.hosts, CLUSTER_NAME);
      const failOnce =
        '[ "$1" != start ] || [ ! -e /run/corosync-fails ] || [ ! -e /etc/corosync/authkey ] || exit 1\n';
      for (const name of NAMES) appendFileSync(rig.hosts.path(name, 'etc/default/corosync'), failOnce);
      const key = await run('pve1', 'cat /root/.ssh/id_rsa.pub');
      await run(
        'qnetd',
        `echo ${quote(key)} >> /root/.ssh/authorized_keys; corosync-qnetd-tool -H; corosync-qnetd-certutil -i`,
      );
      await run('qnetd', 'corosync-qnetd </dev/null');
      await run('pve1', `ssh-keyscan -t ed25519 ${rig.qnetdAddress} >> /root/.ssh/known_hosts`);
      await run('pve1', String.raw`printf 'dir: shared\n\tpath /mnt/shared\n' > /etc/pve/storage.cfg`);
      await rig.writeSharedConf('pve1', `# Rack 4\n${await readConf()}`);
      await run('pve2', CONFIGURE_HOST);
      for (const name of NAMES) await on.app.api.addHost(rig.hosts.host(name));
      await until('all hosts', WAIT_MS, () => on.quorate(1) && NAMES.every((name) => hostOf(name).adopted !== null));
    });
    after(() => on.remove());

    test('the plan names the SSH trust and what the host loses, and changes nothing', async () => {
      const files = await Promise.all(['pve1', 'pve2'].map((name) => run(name, HOST_FILES)));
      const plan = await planJoin(['pve2']);
      assert.equal(listFailures(plan), '');
      const titles = plan?.steps.map(({ title }) => title).join('\n') ?? '';
      assert.match(
        titles,
        /database[^]*Authorize the SSH key of root@pve2\nAdd the SSH host key of pve1[^]*Unmask[^]*with pvecm/,
      );
      const losses = plan?.losses.join('\n') ?? '';
      for (const lost of [
        /local, local-lvm and archive/,
        /users operator@pve\./,
        /etc\/pve: datacenter\.cfg\./,
        /comments/,
      ])
        assert.match(losses, lost);
      assert.deepEqual(await Promise.all(['pve1', 'pve2'].map((name) => run(name, HOST_FILES))), files);
    });

    test('a failed join gives a single node its quorum back, and the host its own /etc/pve', async () => {
      const files = await Promise.all(['pve1', 'pve2'].map((name) => run(name, HOST_FILES)));
      await failNextStart('pve2');
      const { error } = await join(['pve2'], 'failed');
      assert.match(error ?? '', /^pvecm could not join pve2: starting pve-cluster failed.* as healthy as before\.$/);
      await assertCluster(['pve1']);
      assert.deepEqual(await Promise.all(['pve1', 'pve2'].map((name) => run(name, HOST_FILES))), files);
      await run('pve2', 'rm /run/corosync-fails && ! pidof corosync && echo > /etc/pve/probe && rm /etc/pve/probe');
    });

    test('a host with a masked Corosync joins, and its database does not replace that of the cluster', async () => {
      await join(['pve2']);
      await assertCluster(['pve1', 'pve2']);
      for (const name of ['pve1', 'pve2'])
        assert.equal(await run(name, "grep '^[a-z]' /etc/pve/storage.cfg"), 'dir: shared');
      assert.equal(await run('pve2', 'systemctl is-enabled corosync'), 'enabled');
      const backup = 'tar -xzOf "$(ls /var/lib/ringmaster-backups/*-before-join.tar.gz | tail -n 1)" etc/pve/user.cfg';
      assert.match(await run('pve2', backup), /operator@pve/);
    });

    test('a failed join restores the QDevice', async () => {
      await setUpQDevice(3);
      await failNextStart('pve3');
      const losses = await countQuorumLosses();
      assert.match((await join(['pve3'], 'failed')).error ?? '', /could not join pve3.* as healthy as before\.$/);
      await assertCluster(['pve1', 'pve2'], { hasQDevice: true });
      assert.equal(await countQuorumLosses(), losses);
      await run('pve3', 'rm /run/corosync-fails');
    });

    test('two hosts join in one plan, and the QDevice votes for all four nodes', async () => {
      const plan = await planJoin(['pve3', 'pve4']);
      assert.deepEqual(listCommands(plan), ['qdevice remove', 'add', 'add', 'qdevice setup']);
      assert.deepEqual(plan?.tolerance, { before: 1, after: 2 });
      const losses = await countQuorumLosses();
      await join(['pve3', 'pve4']);
      await assertCluster(NAMES.slice(0, 4), { hasQDevice: true });
      assert.equal(await countQuorumLosses(), losses);
    });

    test('a fifth node joins, and the QDevice stays removed', async () => {
      assert.match(
        (await planJoin(['pve5']))?.losses.join(' ') ?? '',
        /QDevice on \S+ will be removed and will not be set up again/,
      );
      await join(['pve5']);
      await assertCluster(NAMES);
    });

    test('two dead nodes of five are removed together', async () => {
      await assert.rejects(planRemoval(['pve5']), /pve5 is running/);
      await run(
        'pve1',
        String.raw`printf '\tnodes pve1,pve5\n' >> /etc/pve/storage.cfg; echo > /etc/pve/nodes/pve4/lxc/100.conf`,
      );
      await powerOff(['pve4', 'pve5'], 3);
      assert.match((await remove(['pve5'], false, 'failed')).error ?? '', /pve4 is offline too/);
      const { guests, procedure, regainsQuorum } = await planRemoval(['pve4', 'pve5']);
      assert.deepEqual([guests, regainsQuorum, procedure?.tolerance], [[100], false, { before: 0, after: 1 }]);
      assert.match(procedure?.losses.join(' ') ?? '', /still refer to pve5: storage\.cfg\./);
      await remove(['pve4', 'pve5']);
      await assertCluster(NAMES.slice(0, 3));
    });

    test('a reinstalled node rejoins under its name, and its former keys are no longer trusted', async () => {
      const formerKey = (await run('pve1', `grep ' root@pve4$' ${AUTHORIZED_KEYS}`)).split(' ')[1] ?? assert.fail();
      const formerHostKey = await run('pve1', 'cat /etc/pve/nodes/pve4/ssh_known_hosts');
      await run('pve2', `echo ${quote(formerHostKey)} | tee -a /etc/pve/priv/known_hosts >> /root/.ssh/known_hosts`);
      await rig.reinstall('pve4', { isHostKeyKnown: false });
      const { id } = hostOf('pve4');
      await on.app.api.reconnect(id);
      await until('a changed key', WAIT_MS, () => hostOf('pve4').connection.kind === 'changed-key');
      await on.app.api.replaceKey(
        id,
        await run('pve4', "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub | cut -d ' ' -f 2"),
      );
      await until(
        'a free host',
        WAIT_MS,
        () => hostOf('pve4').connection.kind === 'connected' && hostOf('pve4').clusterId === null,
      );
      const plan = await planJoin(['pve4']);
      assert.match(plan?.losses.join(' ') ?? '', /root key of the former pve4 is revoked/);
      assert.match(plan?.checks.map(({ detail }) => detail).join(' ') ?? '', /inherits the configuration of guest 100/);
      await join(['pve4']);
      await assertCluster(NAMES.slice(0, 4));
      const authorized = await run('pve3', `cat ${AUTHORIZED_KEYS}`);
      assert.ok(!authorized.includes(formerKey));
      for (const name of NAMES.slice(0, 4)) assert.ok(authorized.includes(await readRootKey(name)), name);
      assert.ok(!(await run('pve2', 'cat /etc/pve/priv/known_hosts /root/.ssh/known_hosts')).includes(formerHostKey));
      await run(
        'pve2',
        'ssh -o BatchMode=yes -o StrictHostKeyChecking=yes root@pve4 test -e /etc/pve/nodes/pve4/lxc/100.conf',
      );
    });

    test('dead nodes are removed before the QDevice, which is set up again without a loss of quorum', async () => {
      await setUpQDevice(5);
      await powerOff(['pve3', 'pve4'], 3);
      await rig.waitUntilWritable(['pve1', 'pve2']);
      const { procedure } = await planRemoval(['pve3', 'pve4']);
      assert.deepEqual(listCommands(procedure), ['delnode pve3', 'delnode pve4', 'qdevice remove', 'qdevice setup']);
      const losses = await countQuorumLosses();
      await remove(['pve3', 'pve4']);
      await assertCluster(['pve1', 'pve2'], { hasQDevice: true });
      assert.equal(await countQuorumLosses(), losses);
    });

    test('the dead node of a pair is removed only when it is off, and that is confirmed', async () => {
      await run('pve1', 'pvecm qdevice remove 2>&1');
      await until('two votes', WAIT_MS, () => on.quorate(2));
      await run('pve2', 'systemctl stop corosync');
      await until('no quorum', WAIT_MS, () => on.cluster.quorum?.quorate === false);
      assert.match((await remove(['pve2'], true, 'failed')).error ?? '', /pve2 .* responds over SSH/);
      await powerOff(['pve2'], 1);
      const { procedure, regainsQuorum } = await planRemoval(['pve2']);
      assert.deepEqual([regainsQuorum, listCommands(procedure)], [true, ['expected 1', 'delnode pve2']]);
      assert.match((await remove(['pve2'], false, 'failed')).error ?? '', /split brain/);
      assert.match(await run('pve1', 'pvecm status; :'), /Quorate: +No/);
      await remove(['pve2'], true);
      await assertCluster(['pve1']);
    });
  },
);
