/**
 * Tests one firewall on three real nodes: with real packets, with changes that nobody confirms, and with a start without
 * quorum.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { answerText } from '../../../agent/core/may-stop/answer-text.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { CONFIGURATION_FILE } from '../../../agent/core/pacemaker/read-cib.ts';
import type { FirewallState, ReachAnswer } from '../../../agent/rpc/api.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { namespacePath, nodeNamespace } from '../../../electron/lab/namespace/network.ts';
import { openLab } from '../../../electron/lab/open.ts';
import { labPaths, readState, type LabState } from '../../../electron/lab/state.ts';
import { factsOf } from '../../../renderer/features/may-stop/facts-of.ts';
import { answerOn, holdFrom, sendFrom, type SentPacket } from './packets.ts';
import { LabNodes, until, whyNoLab, type Outcome } from '../lab-nodes.ts';

const NODES = ['pve1', 'pve2', 'pve3'] as const;
const FILE = '/etc/pve/firewall/cluster.fw';
const RULES = 'nft list table inet ringmaster';

describe('the firewall of a cluster', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  let state: LabState;
  const machine = (): string => spawnSync('nft', ['list', 'tables'], { encoding: 'utf8' }).stdout;
  let machineBefore = '';
  before(async () => {
    machineBefore = machine();
    await lab.formed({ free: 1 });
    state = readState(labPaths(lab.directory)) ?? assert.fail('there is no lab');
  });
  after(() => lab.remove());

  const addressOf = (node: string): string => state.nodes.find(({ name }) => name === node)?.address ?? assert.fail();
  const networkOf = (node: string): string => namespacePath(nodeNamespace(state.id, node));
  const firewall = (node = 'pve1'): FirewallState =>
    JSON.parse(lab.on(node, 'pvecm firewall status --json').out) as FirewallState;
  const write = (text: string, path = FILE): void =>
    void lab.run('pve1', `mkdir -p ${path.replace(/[^/]*$/, '')} && cat > ${path} << 'END'\n${text}\nEND`);
  const allHave = (mark: RegExp, nodes: readonly string[] = NODES, isThere = true): Promise<unknown> =>
    until(`${isThere ? '' : 'no '}${mark} on ${nodes.join(', ')}`, 40_000, () =>
      nodes.every((node) => mark.test(lab.on(node, RULES).out) === isThere),
    );

  /** Logs in from this machine, as the administrator of the lab. */
  const ssh = (node: string): string[] => {
    const { clientKey, knownHosts } = labPaths(lab.directory);
    const options = ['BatchMode=yes', 'ConnectTimeout=3', `UserKnownHostsFile=${knownHosts}`, 'ControlPath=none'];
    const line = options.flatMap((option) => ['-o', option]);
    return ['-F', 'none', '-i', clientKey, '-p', String(state.port), ...line, `root@${addressOf(node)}`];
  };
  const through = (node: string, script: string): Outcome => {
    const { status, stderr, stdout } = spawnSync('ssh', [...ssh(node), script], { encoding: 'utf8', timeout: 60_000 });
    return { code: status, out: stdout, err: stderr };
  };

  test('with policy_in DROP and no rule the ring, SSH and the app stay', async () => {
    write('[OPTIONS]\nenable: 1\npolicy_in: DROP');
    await allHave(/policy drop/);
    await sleep(3_000);
    assert.ok(lab.quorate('pve3', 3));
    for (const node of NODES) {
      assert.equal(through(node, 'hostname').out, `${node}\n`);
      for (const other of NODES) if (other !== node) lab.run(node, `ssh -o BatchMode=yes ${other} true`);
    }
    assert.deepEqual(
      firewall().nodes.map((one) => one.state),
      ['on', 'on', 'on'],
    );
  });

  test('rules under which no new SSH connection begins between two nodes are rolled back', () => {
    // No given rule knows this address, from which pve3 now reaches pve1.
    const other = `${state.network}.213`;
    lab.run('pve3', `ip address add ${other}/24 dev eth0 && ip route add ${addressOf('pve1')} dev eth0 src ${other}`);
    lab.run('pve1', `printf '[OPTIONS]\\nenable: 1\\n[RULES]\\nIN SSH(DROP)\\n' > /root/cluster.fw`);
    const { code, err, out } = lab.on('pve1', 'pvecm firewall apply /root/cluster.fw');
    lab.run('pve3', `ip route delete ${addressOf('pve1')} && ip address delete ${other}/24 dev eth0`);
    assert.notEqual(code, 0, out);
    assert.match(out + err, /these rules block new connections for SSH \(tcp port \d+\) from pve3 to pve1/);
    assert.match(err, /The previous rules are restored on all nodes/);
    assert.doesNotMatch(lab.run('pve1', RULES), /cluster\.fw line/);
  });

  describe('beside Ceph, a storage and a fence device', () => {
    // Ceph has two networks of its own. spare1 is the storage's server, the fence device, and a monitoring host.
    const front = '10.231.1';
    const back = '10.231.2';
    const NAS = `${front}.9`;
    const stops: (() => void)[] = [];
    const BEFORE = '[OPTIONS]\nenable: 1\npolicy_in: ACCEPT';
    const CEPH = `IN Ceph(ACCEPT) -source ${front}.0/24,${back}.0/24`;
    const file = (...lines: string[]): string => `[OPTIONS]\nenable: 1\n[RULES]\n${lines.join('\n')}`;
    const apply = (text: string, command = 'apply --confirm-within 600'): Outcome => {
      write(text, '/root/cluster.fw');
      return lab.on('pve1', `pvecm firewall ${command} /root/cluster.fw`);
    };
    const refusal = (...lines: string[]): string => {
      const { code, err, out } = apply(file(...lines));
      assert.equal(code, 1, out + err);
      assert.match(err, /Nothing was changed/);
      return err.slice(err.indexOf('these files block'));
    };
    const addresses = (verb: string): void =>
      [...NODES, 'spare1'].forEach((node, index) => {
        const last = node === 'spare1' ? 9 : index + 1;
        lab.run(node, [front, back].map((one) => `ip address ${verb} ${one}.${last}/24 dev eth0`).join(' && '));
      });
    /** New connections like those that stay open during the tests. */
    const HELD = [
      ['pve1', { source: `${back}.1`, target: `${back}.2`, port: 6803 }],
      ['pve3', { source: `${front}.3`, target: NAS, port: 2049 }],
      ['spare1', { source: NAS, target: `${front}.2`, port: 9100 }],
      ['pve3', { source: `${front}.3`, target: NAS, port: 5432 }],
      ['spare1', { source: NAS, target: `${front}.2`, port: 51_820, protocol: 'udp' }],
    ] as const;

    before(async () => {
      write(BEFORE);
      await allHave(/hook input priority filter; policy accept/);
      addresses('add');
      stops.push(await answerOn(networkOf('pve2'), [3300, 6800, 6803, 9100, 51_820]));
      stops.push(await answerOn(networkOf('spare1'), [2049, 5432]));
      for (const [node, packet] of HELD) stops.push(await holdFrom(networkOf(node), { protocol: 'tcp', ...packet }));
      write(
        `[global]\n  public network = ${front}.1/24 ; front\n\tcluster_network=${back}.0/24\n mon host = ${front}.1 ${front}.2`,
        '/etc/pve/ceph.conf',
      );
      write(`pbs: backups\n\tserver ${NAS}\n\nnfs: nas\n\tserver ${NAS}\n\texport /x`, '/etc/pve/storage.cfg');
      await until('the new addresses of all nodes', 30_000, () =>
        /cluster network.* between pve1, pve2 and pve3/.test(apply(file(), 'check').out),
      );
    });
    after(() => {
      for (const stop of stops) stop();
      lab.run('pve1', 'rm -f /etc/pve/ceph.conf /etc/pve/storage.cfg');
      addresses('delete');
    });

    test('files that block one of their flows are refused, and the lines that are named let it through', () => {
      const all = refusal();
      assert.match(all, /Ceph cluster network traffic \(tcp port 6800 to 7568\).* by policy_in/);
      assert.ok(all.includes(`"IN ACCEPT -source ${back}.1,${back}.2,${back}.3 -p tcp -dport 6800:7568"`), all);
      assert.doesNotMatch(refusal(`IN Ceph(ACCEPT) -source ${front}.0/24`), /public network|monitors/);
      assert.match(
        refusal('IN DROP -p tcp -dport 6803', CEPH),
        /cluster network traffic \(tcp port 6803\) from pve1 to pve2/,
      );
      assert.match(
        refusal(CEPH, 'OUT DROP -i eth0 -p tcp -dport 8007'),
        /the storage backups \(tcp port 8007\) from pve/,
      );
      const device = `<cib><configuration><resources><primitive id="bmc" class="stonith" type="fence_ipmilan">
        <instance_attributes><nvpair name="ip" value="${NAS}"/><nvpair name="pcmk_host_list" value="pve2"/></instance_attributes>
        </primitive></resources></configuration></cib>`;
      write(device, CONFIGURATION_FILE);
      try {
        assert.match(refusal(CEPH, `OUT DROP -dest ${NAS} -p udp`), /the fence device bmc \(udp port 623\) from pve1/);
      } finally {
        lab.run('pve1', `rm ${CONFIGURATION_FILE}`);
      }
    });

    test('a rule that only a new connection shows is rolled back', () => {
      const { code, err } = apply(file(CEPH, 'OUT DROP -p tcp -sport 1024:65535 -dport 2049'));
      assert.equal(code, 1);
      assert.match(
        err,
        /these rules block new connections for the storage nas \(tcp port 2049\).*previous rules are restored/,
      );
    });

    test('exactly those open connections are named that the kernel would not open again', async () => {
      const { code, err, out } = apply(file(CEPH, 'OUT REJECT -i eth0 -p tcp -dport 5432'));
      try {
        assert.equal(code, 0, out + err);
        assert.match(out + err, /new connections work for .*the storage nas.*Ceph cluster network traffic/);
        assert.match(err, /may be needed later: .*cluster network traffic \(tcp port 7301 to 7568\)/);
        const named = [
          ...err.matchAll(
            /^warning: These connections are open now, but could not be reestablished: .*? port (\d+)\)/gm,
          ),
        ];
        const closed: number[] = [];
        for (const [node, packet] of HELD) {
          const [outcome] = await sendFrom(networkOf(node), [{ protocol: 'tcp', ...packet }]);
          if (outcome !== 'ACCEPT') closed.push(packet.port);
        }
        assert.deepEqual(closed, [9100, 5432, 51_820]);
        assert.deepEqual(named.map(([, port]) => Number(port)).sort(), closed.sort(), err);
        assert.ok(err.includes(`(tcp port 9100) from ${NAS} to pve2, by policy_in.`), err);
        assert.ok(err.includes(`(tcp port 5432) from pve3 to ${NAS}, by line 5 of cluster.fw.`), err);
        assert.equal(
          firewall('pve2').change?.warnings?.filter((one) => one.startsWith('These connections are open now')).length,
          3,
        );
      } finally {
        lab.on('pve1', 'pvecm firewall undo');
      }
    });

    test('a file that somebody writes is not followed when it blocks Ceph', async () => {
      write(file());
      await until('the refusal of all', 30_000, () =>
        firewall().nodes.every(({ refusal: why }) => why?.reason.includes('Ceph cluster network traffic')),
      );
      await allHave(/hook input priority filter; policy accept/);
    });
  });

  test('the answer of "reaches" is what the kernel does', async () => {
    const near = (last: number): string => `${state.network}.${last}`;
    const more = [near(201), near(202), near(203), near(204)];
    for (const address of more) lab.run('spare1', `ip address add ${address}/24 dev eth0`);
    lab.run('spare1', 'ip address add fd77::65/64 dev eth0 nodad');
    lab.run('pve2', 'ip address add fd77::2/64 dev eth0 nodad');
    write('[RULES]\nIN REJECT -p tcp -dport 9104 -source fd77::/64\n|IN DROP', '/etc/pve/nodes/pve2/host.fw');
    write(`[OPTIONS]
enable: 1
policy_in: DROP
log_ratelimit: enable=0
[ALIASES]
desk ${near(201)}
[IPSET management]
desk
${near(254)} # the machine of the lab
[IPSET blacklist]
${near(204)}
[IPSET some]
${near(200)}/29
! ${near(202)}
[group web]
IN ACCEPT -p tcp -dport 9100:9101
IN REJECT -p udp -dport 9100
[RULES]
GROUP web -i eth0
IN REJECT -p tcp -dport 9102 -source desk
IN ACCEPT -p tcp -dport 9102,9103 -source +some -log info
IN ACCEPT -p udp -dport 9103 -dest ${addressOf('pve2')}
IN ACCEPT -p tcp -dport 9104`);
    await allHave(/9103/);
    const ports = [8006, 9100, 9102, 9103, 9104, 9105];
    const stop = await answerOn(networkOf('pve2'), ports);
    try {
      const from = (
        source: string,
        target: string,
        protocol: SentPacket['protocol'],
        to: readonly number[],
      ): SentPacket[] => to.map((port) => ({ source, target, protocol, port }));
      const pve2 = addressOf('pve2');
      const tcp = [...ports, state.port];
      const packets = [
        ...from(addressOf('spare1'), pve2, 'tcp', tcp),
        ...[201, 202, 204].flatMap((last) => from(near(last), pve2, 'tcp', tcp)),
        ...from('fd77::65', 'fd77::2', 'tcp', ports),
        ...from(near(203), pve2, 'udp', [9100, 9103, 9104]),
        ...from('fd77::65', 'fd77::2', 'udp', [9100, 9103]),
      ];
      // The node reports its new address within some seconds.
      await until(
        'the address fd77::2',
        20_000,
        () => lab.on('pve1', 'pvecm firewall reaches fd77::65 pve2 22').err === '',
      );
      const asked = packets.map(
        ({ port, protocol, source }) => `pvecm firewall reaches ${source} pve2 ${port}/${protocol} --json;`,
      );
      const answers = lab
        .on('pve1', asked.join('\n'))
        .out.trim()
        .split('\n')
        .map((line) => JSON.parse(line) as ReachAnswer);
      const outcomes = await sendFrom(networkOf('spare1'), packets);
      const words = (action: string | undefined, index: number): string => {
        const { port, protocol, source } = packets[index] ?? assert.fail();
        return `${source} ${port}/${protocol}: ${action}`;
      };
      assert.deepEqual(outcomes.map(words), answers.map(({ action }) => action).map(words));
      assert.deepEqual(new Set(outcomes), new Set(['ACCEPT', 'REJECT', 'DROP']));
    } finally {
      stop();
    }
  });

  test('"rules" lists the given rules of another node, and "check" warns of SSH that is open to all', () => {
    const listed = lab.run('pve1', 'pvecm firewall rules pve2');
    assert.match(
      listed,
      new RegExp(`ACCEPT +tcp port ${state.port}, 8006 from ${state.network}\\.0/24\\n +Given: SSH and port`),
    );
    assert.match(listed, /REJECT +tcp port 9104 from fd77::\/64\n +Line 2 of host\.fw\./);
    const checked = lab.run(
      'pve1',
      `printf '[OPTIONS]\\nenable: 1\\n[RULES]\\nIN SSH(ACCEPT) -source 10.1.0.5\\n' > /root/cluster.fw
       pvecm firewall check /root/cluster.fw`,
    );
    assert.match(checked, /^firewall\/cluster\.fw:4:1: warning: SSH is open to all sources\. /);
  });

  test('a file with an error changes nothing, and each node says so', async () => {
    const good = lab.run('pve1', `cat ${FILE}`);
    write('[OPTIONS]\nenable: 1\n[RULES]\nIN SHS(ACCEPT)');
    await until('the refusal of all', 20_000, () => firewall('pve3').nodes.every(({ refusal }) => refusal?.line === 4));
    const { code, out } = lab.on('pve2', 'pvecm firewall status');
    assert.equal(code, 1);
    assert.match(out, /pve3 +on since .*firewall\/cluster\.fw line 4: There is no macro "SHS"/);
    await allHave(/9103/);
    write(good);
    await until('no refusal', 20_000, () => firewall().nodes.every(({ refusal }) => refusal === null));
  });

  const applyMarked = (within: number): Outcome =>
    lab.on(
      'pve1',
      `printf '[OPTIONS]\\nenable: 1\\n[RULES]\\nIN ACCEPT -p tcp -dport 7777\\n' > /root/cluster.fw
       pvecm firewall apply /root/cluster.fw --confirm-within ${within}`,
    );

  test('a change without confirmation rolls back on every node, although its leader was killed', async () => {
    assert.equal(applyMarked(10).code, 0);
    await allHave(/7777/);
    lab.good('kill', 'pve1');
    await allHave(/7777/, ['pve2', 'pve3'], false);
    await allHave(/9103/, ['pve2', 'pve3']);
    lab.good('start', 'pve1');
    await until('the ring', 60_000, () => lab.quorate('pve1', 3));
    await allHave(/9103/);
    assert.equal(firewall().change, null);
    assert.equal(firewall().lastChange?.outcome, 'reverted');
  });

  test('only an SSH connection that is newer than the rules confirms them', async () => {
    const early = spawn('ssh', [...ssh('pve2'), 'read go; pvecm firewall confirm 2>&1']);
    let said = '';
    early.stdout.setEncoding('utf8').on('data', (text: string) => (said += text));
    await sleep(2_000);
    assert.equal(applyMarked(60).code, 0);
    early.stdin.end('\n');
    await new Promise((resolve) => early.once('close', resolve));
    assert.match(said, /this SSH connection was opened before the new rules/);
    assert.match(lab.on('pve1', 'ssh pve3 pvecm firewall confirm').err, /comes from another node/);
    const confirmed = through('pve2', 'pvecm firewall confirm');
    assert.equal(confirmed.out, 'The new rules are confirmed on all nodes.\n', confirmed.err);
    assert.match(lab.run('pve3', `cat ${FILE}`), /7777/);
    await until('the end', 20_000, () => firewall().lastChange?.outcome === 'confirmed');
    await allHave(/7777/);
  });

  test('after a power cut a node has its confirmed rules before there is quorum', async () => {
    lab.run(
      'pve1',
      `sed 's/7777/6666/' ${FILE} > /root/cluster.fw && pvecm firewall apply /root/cluster.fw --confirm-within 600`,
    );
    await allHave(/6666/);
    // All at once: two nodes that see the third go still have quorum, and take the change back.
    const power = (await openLab(lab.directory)) ?? assert.fail('there is no lab');
    await Promise.all(NODES.map((node) => power.kill(node)));
    lab.good('start', 'pve2');
    await allHave(/7777/, ['pve2']);
    assert.equal((await until('the engine of pve2', 60_000, () => lab.status('pve2'))).quorum.quorate, false);
    for (const node of ['pve1', 'pve3']) lab.good('start', node);
    await until('the ring', 60_000, () => lab.quorate('pve2', 3));
    assert.match(lab.run('pve2', 'pvecm firewall undo'), /previous rules/);
    await allHave(/7777/);
  });

  test('the app changes the firewall, confirms it through a new connection, and adds a node behind it', async () => {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-firewall-'));
    const { clientKey, knownHosts } = labPaths(lab.directory);
    const app = new HostApp({
      settingsDirectory: settings,
      knownHostsFile: knownHosts,
      lab: null,
      shell: 'browser',
      bundleDirectory: join(settings, 'no-bundle'),
    });
    const cluster = (): ClusterView | undefined => app.snapshot().clusters[0];
    const done = async ({ operation }: { readonly operation: string }): Promise<void> => {
      const { error, state: how } = await until(`the end of ${operation}`, 120_000, () => {
        const found = app.snapshot().operations.find(({ id }) => id === operation);
        return found === undefined || found.state === 'running' ? null : found;
      });
      assert.equal(how, 'done', error ?? '');
    };
    try {
      for (const { address, name } of state.nodes)
        await app.api.addHost({ name, address, port: state.port, user: 'root', identityFile: clientKey });
      await until('the app to see all', 60_000, () =>
        app
          .snapshot()
          .hosts.every(({ agent, connection }) => connection.kind === 'connected' && agent.kind === 'running'),
      );
      const id = cluster()?.id ?? assert.fail('no cluster');
      const path = 'firewall/cluster.fw';
      const present = lab.run('pve1', `cat ${FILE}`);
      const text = `[OPTIONS]\nenable: 1\n[IPSET management]\n${state.network}.254\n[RULES]\nIN ACCEPT -p tcp -dport 5555\n`;
      const seen = createHash('sha256').update(present).digest('hex');
      await done(await app.api.applyFirewall(id, { files: [{ path, text, seen }], confirmWithinMs: 60_000 }));
      await until('the trial in the app', 10_000, () => cluster()?.firewallChange?.phase === 'confirm');
      const { guests } = await app.api.guests(id);
      let inApp = '';
      let onNode = '';
      const isSame = async (): Promise<boolean> => {
        const details = await app.api.askBeforeStop(id, 2);
        const known = { cluster: cluster() ?? assert.fail('no cluster'), guests, operations: [], details };
        inApp = answerText(mayStop(factsOf(known, 2, 'off')));
        // The app runs in this process, so the command must not block. After three blocked seconds the app counts no node as reachable.
        onNode = (await lab.begin('pve1', 'pvecm may-stop pve2').ended).out;
        return inApp === onNode;
      };
      // The command knows of the other nodes by their measurements, and these come ten seconds after the power cut above.
      await until('the same answer in the app and on the node', 25_000, isSame, () => inApp + onNode);
      assert.match(inApp, /^No: a cluster change is in progress\.\n.* is changing the firewall/);
      assert.equal(await app.api.confirmFirewall(id), 'The new rules are confirmed on all nodes.');
      assert.equal((await app.api.firewall(id)).lastChange?.outcome, 'confirmed');
      assert.deepEqual((await app.api.firewall(id)).nodes[2]?.surroundings?.localNetwork, [`${state.network}.0/24`]);
      assert.equal((await app.api.reaches(id, { source: '10.99.0.1', node: 'pve3', port: '22' })).action, 'DROP');

      const spare = app.snapshot().hosts.find(({ host }) => host.name === 'spare1')?.id ?? assert.fail();
      const failed = (await app.api.preflightJoin(id, [spare])).checks.filter((check) => check.state === 'fail');
      assert.deepEqual(failed, []);
      await done(await app.api.join(id, [spare]));
      await until('four votes', 30_000, () => lab.quorate('spare1', 4));
      await allHave(/5555/, [...NODES, 'spare1']);
    } finally {
      app.close();
      rmSync(settings, { recursive: true, force: true });
    }
  });

  test('the rules go with the cluster, with the agent, and when the firewall is switched off', async () => {
    const removed = lab.on('pve1', 'pvecm delnode pve3');
    assert.equal(removed.code, 0, removed.err);
    assert.match(removed.err, /^warning: pve3 loses its firewall on leaving the cluster/);
    await until('no table on pve3', 60_000, () => lab.run('pve3', 'nft list tables') === '');
    lab.run('spare1', '/var/lib/ringmaster/current/ringmaster-agent uninstall');
    assert.equal(lab.run('spare1', 'nft list tables'), '');
    lab.run('pve1', `rm ${FILE}`);
    await until('no table', 20_000, () => ['pve1', 'pve2'].every((node) => lab.run(node, 'nft list tables') === ''));
    assert.equal(lab.on('pve1', 'ls /var/lib/ringmaster/firewall.nft').code, 2);
    assert.equal(machine(), machineBefore, 'the firewall of this machine is as it was');
  });
});
