/** Runs every subcommand of `ringmaster` against one real cluster, and checks it with the nodes' own files. The tests build on each other. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { addInterface, addLink, setValue } from '../../../agent/core/conf/index.ts';
import { until } from '../../../agent/os/wait.ts';
import { LOCAL_CONF } from '../../apply-matrix/node-state.ts';
import { blockPorts } from '../../apply-matrix/prepare.ts';
import { setPort } from '../../apply-matrix/scenario.ts';
import type { User } from '../../run-ringmaster.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { mapNodes, toTargetNode } from '../matrix-hosts.ts';
import { CLUSTERS, createUser, type CommandCluster } from './clusters.ts';

/** The node stays on for 30 s after its SSH server has stopped and its sessions have ended. */
const SLOW_POWER_OFF = `systemd-run --quiet --remain-after-exit -p Before=ssh.service -p After=network.target \\
  -p ExecStop="sh -c 'kill \\$\\$(pidof sshd sshd-session); sleep 30'" true`;

type Started = ReturnType<User['start']>;
type Ended = Awaited<Started['ended']>;

const READ_TOKEN = 'corosync-cmapctl -g totem.token || true';

export function describeCommand(type: keyof typeof CLUSTERS): void {
  describe(`the ringmaster command on ${type}`, { skip: whyNoHosts() }, () => {
    let cluster: CommandCluster;
    let user: User;
    let first: string;
    let conf: string;
    let watch: Started | undefined;

    // On a busy machine, reading the cluster can take longer than the default limit.
    const start = (...args: string[]): Started => user.start(...args, '--timeout', '150');
    const run = (...args: string[]): Promise<Ended> => start(...args).ended;
    const onNodes = (script: string): Promise<string[]> => Promise.all(cluster.nodes.map((host) => host.run(script)));
    const writeToken = (token: number): string => user.write('new.conf', setValue(conf, 'totem', 'token', `${token}`));

    async function expectExit(code: number, running: Promise<Ended>): Promise<Ended> {
      const startedMs = performance.now();
      const ended = await running;
      console.log(`${((performance.now() - startedMs) / 1000).toFixed(1)} s: ${ended.all}`);
      assert.equal(ended.code, code, ended.all);
      return ended;
    }

    async function assertToken(token: number): Promise<void> {
      for (const output of await onNodes(`${READ_TOKEN}; cat ${LOCAL_CONF}`))
        assert.match(output, new RegExp(`= ${token}\n[^]*token: ${token}\n`));
    }

    before(async () => {
      cluster = await CLUSTERS[type]();
      user = createUser(cluster.lab, cluster.knowsKeys ? [] : cluster.nodes.slice(0, 1));
      first = cluster.nodes[0].address;
      conf = await cluster.nodes[0].run(`cat ${LOCAL_CONF}`);
    });
    after(async () => {
      watch?.child.kill();
      user?.remove();
      await cluster?.down();
    });

    test('check needs the host keys that the cluster does not know, finds the other nodes, and saves no host', async () => {
      const unknown = await expectExit(3, run('check', first));
      const flags = [...new Set(unknown.stdout.match(/--host-key SHA256:\S{43}/g))];
      assert.equal(flags.length, cluster.knowsKeys ? 1 : 2);
      const { stderr, stdout } = await expectExit(0, run('check', first, ...flags.join(' ').split(' ')));
      assert.match(stdout, /^OK - \S+: .* \| nodes_online=3;/);
      assert.equal(stderr, '');
      assert.equal(readFileSync(join(user.settings, 'known_hosts'), 'utf8').trim().split('\n').length, flags.length);
      for (const name of ['hosts.json', 'commands.jsonl']) assert.ok(!existsSync(join(user.settings, name)), name);
    });

    test('may-stop lets one node stop, and not two', async () => {
      const one = await run('may-stop', first);
      assert.match(one.stdout, /^Yes/, one.all);
      await expectExit(one.stdout.startsWith('Yes, but') ? 1 : 0, Promise.resolve(one));
      const { stdout } = await expectExit(2, run('may-stop', 'hp2', 'hp3', '--target', first));
      assert.match(stdout, /^No: .*quorum/);
    });

    test('plan finds the saved cluster by the name in the file, and apply refuses it in read-only mode', async () => {
      const file = writeToken(4000);
      // The app knows the cluster by another address than the command.
      user.write('.ssh/config', `${readFileSync(join(user.home, '.ssh/config'))}Host saved\nHostName ${first}\n`);
      const host = { name: '', address: 'saved', port: 22, user: '', identityFile: null };
      const marks = [{ hosts: ['host-1'], colour: null, readOnly: true }];
      const saved = JSON.stringify({ version: 2, hosts: [{ id: 'host-1', host }], marks });
      const settings = user.write('.config/ringmaster/hosts.json', saved);
      try {
        assert.match((await expectExit(2, run('apply', file, '--yes', '--target', first))).stderr, /read-only/);
        assert.match((await expectExit(0, run('plan', file))).stdout, /^\+\s*token: 4000$/m);
        assert.equal(readFileSync(settings, 'utf8'), saved);
      } finally {
        rmSync(settings);
      }
      assert.deepEqual(await onNodes(`cat ${LOCAL_CONF}`), [conf, conf, conf]);
    });

    test('check is not OK for a name that a damaged hosts.json may have had', async () => {
      user.write('.ssh/config', `${readFileSync(join(user.home, '.ssh/config'))}Host lost\nHostName ${first}\n`);
      const settings = user.write('.config/ringmaster/hosts.json', '{"version": 2, "hos');
      try {
        const { stdout } = await expectExit(3, run('check', 'lost'));
        assert.match(stdout, /^UNKNOWN - .*lost may be the name of a saved host or cluster\..*hosts\.json was damaged/);
        assert.match((await expectExit(0, run('check', first))).stderr, /hosts\.json was damaged/);
      } finally {
        for (const file of globSync(`${settings}*`)) rmSync(file);
      }
    });

    test('apply keeps a harmless change although nobody reads its output, and a second one changes nothing', async () => {
      const args = ['apply', writeToken(4000), '--yes', '--target', first];
      const running = start(...args);
      running.child.stdout.destroy();
      await expectExit(0, running.ended);
      await assertToken(4000);
      assert.ok(existsSync(join(user.settings, 'commands.jsonl')));
      const files = await onNodes(`cat ${LOCAL_CONF}`);
      const { stdout } = await expectExit(0, run(...args, '--json'));
      assert.equal((JSON.parse(stdout) as { outcome: string }).outcome, 'unchanged');
      assert.deepEqual(await onNodes(`cat ${LOCAL_CONF}`), files);
    });

    for (const signal of ['SIGINT', 'SIGTERM'] as const)
      test(`${signal} during an apply rolls back`, async () => {
        const running = start('apply', writeToken(4500), '--yes', '--target', first);
        const hasFile = (): boolean => readFileSync(cluster.nodes[0].path(LOCAL_CONF), 'utf8').includes('token: 4500');
        const isVerifying = (): boolean => running.output.stderr.includes('Verifying the cluster');
        await until(
          () => (signal === 'SIGINT' ? hasFile() : isVerifying()) || running.child.exitCode !== null,
          90_000,
          5,
        );
        running.child.kill(signal);
        await expectExit(1, running.ended);
        await assertToken(4000);
      });

    test('plan and apply refuse a port that the network test finds blocked', async () => {
      const nodes = mapNodes(cluster.nodes, (host) => toTargetNode(cluster.lab, host));
      await blockPorts(nodes, 'closed', '5415');
      const files = await onNodes(`cat ${LOCAL_CONF}`);
      const file = user.write('port.conf', setPort(setValue(conf, 'totem', 'token', '4000')));
      for (const words of [['plan'], ['apply', '--yes', '--disarm-ha']]) {
        const { stderr, stdout } = await expectExit(2, run(...words, file, '--target', first));
        assert.match(stdout, /UDP port 5415/);
        assert.match(stderr, /would lose quorum.*--allow-quorum-loss/);
      }
      assert.deepEqual(await onNodes(`cat ${LOCAL_CONF}`), files);
    });

    test('apply rolls back a link that does not work', async () => {
      const nodes = mapNodes(cluster.nodes, (host) => toTargetNode(cluster.lab, host));
      await blockPorts(nodes, 'dead', '5406');
      const addresses = new Map(nodes.map((node, index) => [index + 1, node.addresses[1]]));
      const added = addLink(setValue(conf, 'totem', 'token', '4000'), 1, addresses);
      assert.ok(added.ok);
      const file = user.write('link.conf', /linknumber: 0/.test(conf) ? addInterface(added.value, 1, {}) : added.value);
      const { stderr } = await expectExit(1, run('apply', file, '--yes', '--target', first));
      assert.match(stderr, /The change was rolled back\..*[Ll]ink 1/);
      for (const text of await onNodes(`cat ${LOCAL_CONF}`)) assert.doesNotMatch(text, /ring1_addr/);
    });

    test('shutdown powers all nodes off, and start waits until the cluster is back', async () => {
      const listOn = (): string[] => cluster.nodes.flatMap(({ isOn, name }) => (isOn ? name : []));
      assert.match((await expectExit(2, run('shutdown', first))).stderr, /Add --yes/);
      await cluster.nodes[1].run(SLOW_POWER_OFF);
      await expectExit(0, run('shutdown', first, '--yes', '--kill-after', '60'));
      assert.deepEqual(listOn(), []);
      const starting = start('start', /cluster_name: (\S+)/.exec(conf)?.[1] ?? '');
      const isWaiting = (): boolean => starting.output.stderr !== '' || starting.child.exitCode !== null;
      assert.ok(await until(isWaiting, 150_000, 200), starting.output.stderr);
      await Promise.all(cluster.nodes.map((host) => host.start()));
      await expectExit(0, starting.ended);
      for (const status of await onNodes('corosync-quorumtool -s')) assert.match(status, /^Nodes: +3$/m);
    });

    if (type === 'agent')
      test('start --skip-missing does not wait for a node that stays off', async () => {
        const [hp1, hp2, hp3] = cluster.nodes;
        await expectExit(0, run('shutdown', first, '--yes'));
        assert.ok(await until(() => cluster.nodes.every(({ isOn }) => !isOn), 60_000, 200));
        const starting = start('start', 'lab', '--skip-missing');
        assert.ok(await until(() => starting.output.stderr !== '', 150_000, 200));
        await Promise.all([hp1.start(), hp2.start()]);
        assert.match((await expectExit(1, starting.ended)).stderr, /lab has started\.\nhp3 has not reported/);
        await hp3.start();
        const isWhole = async (): Promise<boolean> => (await run('check', first)).code === 0;
        assert.ok(await until(isWhole, 90_000, 1000));
      });

    test('watch tells of a stopped node, of its return and of a lost cluster, once each', async () => {
      const log = user.write('events', '');
      const flags = ['--alert-after', '3', '--recover-after', '5', '--exec', `echo "$RINGMASTER_EVENT" >> ${log}`];
      const running = (watch = user.start('watch', first, ...flags));
      const waitFor = async (isDone: () => boolean): Promise<void> =>
        assert.ok(await until(isDone, 90_000, 200), JSON.stringify(running.output));
      const waitForEvent = (event: string) => waitFor(() => readFileSync(log, 'utf8').endsWith(`${event}\n`));
      await waitFor(() => running.output.stderr.includes('Watching. OK'));
      const services = type === 'pcs' ? 'pacemaker corosync' : 'corosync';
      await cluster.nodes[2].run(`systemctl stop ${services}`);
      await waitForEvent('problem');
      const checked = await run('check', first);
      console.log(checked.all);
      assert.match(checked.stdout, /^(WARNING|CRITICAL) - .*hp3.* \| nodes_online=2;/);
      await cluster.nodes[2].run(`systemctl start ${services}`);
      await waitForEvent('recovered');
      const { pid } = running.child;
      // VmRSS below covers only this process, so it must have no children. Wait, because the --exec command may still be exiting.
      await waitFor(() => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8') === '');
      const megabytes = Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
      await Promise.all(cluster.nodes.map((host) => host.cutPower()));
      await waitForEvent('lost');
      running.child.kill();
      await expectExit(0, running.ended);
      assert.match(readFileSync(log, 'utf8'), /^problem\n(changed\n){0,2}recovered\nlost\n$/);
      console.log(`watch used ${megabytes.toFixed(0)} MB`);
      assert.ok(megabytes < 100);
      await expectExit(3, user.run('check', first, '--timeout', '3'));
    });
  });
}
