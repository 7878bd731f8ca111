/** The network test on hosts without the agent: two members with a real Corosync, and two free hosts. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { addLink, setValue } from '../../../agent/core/conf/index.ts';
import { findingText } from '../../../agent/core/health/finding.ts';
import type { NetworkCell, NetworkTest, NetworkTestRequest } from '../../../electron/host/api.ts';
import { nodeNamespace } from '../../../electron/lab/namespace/network.ts';
import { must } from '../../../electron/lab/run.ts';
import { AppOnCluster } from '../app-on-cluster.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';

const MEMBERS = ['one', 'two'];
const NAMES = [...MEMBERS, 'new', 'spare'];
const LOG = '/var/log/corosync/corosync.log';
/** The lines of the daemon. The other checks of a preflight run `corosync -t`, which logs under its own process id. */
const DAEMON_LOG = `grep -F "$(grep -o -m 1 '\\[[0-9]*\\]' ${LOG})" ${LOG}`;
const MEMBERSHIP = 'corosync-quorumtool -s | grep "Ring ID"; pidof corosync';
const PROBES = `grep -ls 'One host.s part in a network tes[t]' /proc/[0-9]*/cmdline; grep -hv local_address /proc/net/raw /proc/net/raw6; true`;
const FILES = `find /tmp /root /etc/corosync /var/tmp /var/lib /run/user /dev/shm -xdev -type f ! -name 'qb-*' 2>/dev/null | sort; nft list ruleset`;

describe('the network test without the agent', { skip: whyNoCorosyncLab, timeout: 400_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;
  const ids = new Map<string, string>();
  let untouched: string[] = [];

  const runOnAll = (script: string, names = NAMES): Promise<string[]> =>
    Promise.all(names.map((name) => hosts.run(name, script)));
  const readState = async (): Promise<string[]> => [
    ...(await runOnAll(`${FILES}; ${PROBES}`)),
    ...(await runOnAll(`${MEMBERSHIP}; ${DAEMON_LOG}`, MEMBERS)),
  ];
  const getIpv6 = (name: string): string => `fd00:5405::${NAMES.indexOf(name) + 1}`;
  /** Programs in /usr/local/bin come first in the PATH. */
  const hide = (name: string, ...programs: string[]): Promise<string> =>
    hosts.run(
      name,
      `mkdir -p /usr/local/bin; ${programs.map((to) => `ln -s /bin/false /usr/local/bin/${to}`).join('; ')}`,
    );
  /** A stateful firewall: it accepts replies before it looks at the rule. */
  const filter = (name: string, hook: 'input' | 'output', rule: string): Promise<string> =>
    hosts.run(
      name,
      `nft 'add table inet test; add chain inet test ${hook} { type filter hook ${hook} priority 0; };
        add rule inet test ${hook} ct state established accept; add rule inet test ${hook} ${rule}'`,
    );

  function start(request: Partial<NetworkTestRequest> = {}): Promise<{ operation: string }> {
    const defaults = { clusterId: on.cluster.id, freeHostIds: [ids.get('new') ?? ''], multicast: false };
    return on.app.api.testNetwork({ ...defaults, packets: 200, intervalMs: 5, soakS: 0, ...request });
  }
  const findTest = (id: string): NetworkTest | undefined =>
    on.app.snapshot().networkTests.find(({ operation }) => operation === id);
  async function measure(request: Partial<NetworkTestRequest> = {}): Promise<NetworkTest> {
    const started = await start(request);
    await on.succeeded(started);
    return findTest(started.operation) ?? assert.fail('the test has no result');
  }
  function getCell({ cells, hosts: tested }: NetworkTest, from: string, to: string, link = 0): NetworkCell {
    const [fromId, toId] = [from, to].map((name) => tested.find((host) => host.name === name)?.id);
    return (
      cells.find((cell) => cell.from === fromId && cell.to === toId && cell.link === link) ?? assert.fail('no cell')
    );
  }
  /** A busy test machine may delay single packets. */
  const listFindings = ({ findings }: NetworkTest): string[] =>
    findings.filter(({ id }) => id !== 'peaks').map(findingText);
  async function listJoinFailures(): Promise<string[]> {
    const { checks } = await on.app.api.preflightJoin(on.cluster.id, [ids.get('new') ?? '']);
    assert.ok(
      checks.some(({ id }) => id === 'links-1'),
      JSON.stringify(checks),
    );
    return checks.flatMap(({ state, detail }) => (state === 'fail' ? detail : []));
  }

  before(async () => {
    hosts = await CorosyncHosts.make(NAMES);
    const entries = MEMBERS.map((name) => `${hosts.address(name)} ${name}-ring`).join('\n');
    for (const name of NAMES) {
      await hosts.run(name, `ip -6 addr add ${getIpv6(name)}/64 dev eth0 nodad; echo '${entries}' >> /etc/hosts`);
      await hide(name, ['one', 'spare'].includes(name) ? 'python3' : 'perl');
    }
    // Like a minimal Debian, this host has only perl-base.
    await hosts.run(
      'spare',
      `mkdir -p /etc/perl/Time; echo 'die;' > /etc/perl/Time/HiRes.pm; ! perl -MTime::HiRes -e 1`,
    );
    let conf = hosts.conf('net', MEMBERS, 10_000);
    for (const name of MEMBERS) conf = conf.replace(hosts.address(name), `${name}-ring`);
    conf = setValue(setValue(conf, 'logging', 'to_logfile', 'yes'), 'logging', 'logfile', LOG);
    await hosts.startCorosync(MEMBERS, conf);
    on = new AppOnCluster(hosts, 'net');
    for (const name of NAMES) ids.set(name, (await on.app.api.addHost(hosts.host(name))).id);
    await until('the cluster', 60_000, () => on.ringOf(2) && on.knowsAllFiles());
    await until('all hosts', 60_000, () => on.app.snapshot().hosts.every(({ agent }) => agent.kind === 'absent'));
    const hasMtu = async (): Promise<boolean> =>
      (await runOnAll(DAEMON_LOG, MEMBERS)).every((log) => /Global data MTU changed to: 1\d{3}/.test(log));
    await until('the end of path MTU discovery', 60_000, hasMtu);
    untouched = await readState();
  });
  afterEach(async () => {
    await runOnAll('nft delete table inet test 2>/dev/null; true');
    assert.deepEqual(await readState(), untouched);
  });
  after(() => on.remove());

  test('measures a clean network between hosts that have only Perl or only Python', async () => {
    const result = await measure();
    assert.deepEqual(listFindings(result), []);
    assert.equal(result.cells.length, 6);
    for (const { loss, counted, largest, reachesEngine, latency } of result.cells) {
      const expected = { loss: 0, counted: 200, largest: { sent: 1500, arrived: 1500 }, reachesEngine: true };
      assert.deepEqual({ loss, counted, largest, reachesEngine }, expected);
      assert.ok(latency !== null && latency.median > 0 && latency.median < 2000, JSON.stringify(latency));
    }
    assert.deepEqual(await listJoinFailures(), []);
  });

  test('measures free hosts on IPv4 and IPv6, and finds loss and a low MTU in their direction', async () => {
    await filter(
      'new',
      'input',
      `ip saddr ${hosts.address('spare')} udp dport 5411 udp length 72 numgen inc mod 10 0 drop`,
    );
    await filter('spare', 'input', 'meta nfproto ipv6 udp dport 5406 drop');
    const [left, right] = ['new', 'spare'].map((name) => nodeNamespace(hosts.paths.id, name));
    await must(
      'ip',
      `link add eth1 netns ${left} mtu 1500 type veth peer name eth1 netns ${right} mtu 1400`.split(' '),
    );
    await hosts.run('new', 'ip addr add 192.0.2.1/24 dev eth1; ip link set eth1 up');
    await hosts.run('spare', 'ip addr add 192.0.2.2/24 dev eth1; ip link set eth1 up');
    await until('the carrier', 10_000, async () =>
      (await runOnAll('ip link show eth1', ['new', 'spare'])).every((text) => text.includes('state UP')),
    );
    const result = await measure({ clusterId: null, freeHostIds: [ids.get('new') ?? '', ids.get('spare') ?? ''] });
    await hosts.run('spare', 'ip link delete eth1');
    assert.deepEqual(
      listFindings(result).map((text) => text.split(/\. /)[0]),
      [
        'Packet loss is 10 % from spare to new on link 0',
        'UDP port 5406, which the cluster uses, is blocked from new to spare on link 1',
        'Packets of 1500 bytes are lost from new to spare on link 2; packets of 1400 bytes arrive',
      ],
    );
    assert.equal(getCell(result, 'spare', 'new', 1).reachesEngine, true);
    assert.deepEqual(getCell(result, 'spare', 'new', 2).largest, { sent: 1400, arrived: 1400 });
  });

  test('a closed port on the new host fails the preflight of its join', async () => {
    await filter('new', 'input', 'udp dport 5405 drop');
    assert.match(
      (await listJoinFailures()).join('\n'),
      /^UDP port 5405, [^\n]* blocked from all others to new\. Allow this port in the firewall of new\. .*high-availability[^\n]*$/,
    );
  });

  test('a port that a member closes for the new host fails it too', async () => {
    for (const name of MEMBERS) await filter(name, 'input', `ip saddr ${hosts.address('new')} udp dport 5405 drop`);
    assert.match(
      (await listJoinFailures()).join('\n'),
      /^UDP port 5405, .* blocked from new to all others\. .*one and two/,
    );
  });

  test('the Proxmox VE firewall, which does not know the new host yet, does not fail it', async () => {
    for (const name of MEMBERS) await filter(name, 'input', `ip saddr ${hosts.address('new')} meta l4proto udp drop`);
    assert.match(
      (await listJoinFailures()).join('\n'),
      /^No packets arrive from new to all others; the opposite direction works/,
    );
    await runOnAll(
      `mkdir -p /etc/pve/firewall; printf '[OPTIONS]\\nenable: 1\\n' > /etc/pve/firewall/cluster.fw`,
      MEMBERS,
    );
    const failures = await listJoinFailures();
    await runOnAll('rm -r /etc/pve/firewall', MEMBERS);
    assert.deepEqual(failures, []);
  });

  test('names the sender when its own firewall stops the packets', async () => {
    await filter('new', 'output', 'udp dport 5405 drop');
    assert.match(
      (await listJoinFailures()).join('\n'),
      /Allow outgoing packets to UDP port 5405 in the firewall of new\./,
    );
  });

  test('warns of a new link that is blocked, and not of one that works', async () => {
    const addresses = new Map(MEMBERS.map((name, index) => [index + 1, getIpv6(name)]));
    const withLink = (text: string): string => {
      const added = addLink(text, 1, addresses);
      return added.ok ? added.value : assert.fail(added.error);
    };
    const listWarnings = async (): Promise<string[]> =>
      (await on.plan(withLink)).warnings.filter((text) => /^Network test: (?!The 99th percentile)/.test(text));
    assert.deepEqual(await listWarnings(), []);
    await filter('two', 'input', 'udp dport 5406 drop');
    assert.match(
      (await listWarnings()).join('\n'),
      /^Network test: UDP port 5406, .* blocked from one to two on link 1\./,
    );
  });

  test('reports a host without an interpreter, and multicast, as not measured', async () => {
    await hide('new', 'python3');
    const result = await measure({ multicast: true });
    const failures = await listJoinFailures();
    await hosts.run('new', 'rm /usr/local/bin/python3');
    assert.deepEqual(failures, []);
    assert.deepEqual(
      listFindings(result)
        .map((text) => text.split(/\. /)[0])
        .sort(),
      [
        'Multicast between one and two was not measured: this test requires the agent',
        'The network between new and all others was not measured: new has neither Perl nor Python 3',
      ],
    );
    assert.equal(getCell(result, 'one', 'new').loss, null);
  });

  test('a cancelled test keeps its measurements, and finds no loss', async () => {
    const { operation } = await start({ soakS: 60 });
    await until(
      'some packets',
      30_000,
      () => findTest(operation)?.cells.every(({ counted }) => counted > 100) === true,
    );
    await on.app.api.cancel(operation);
    await on.ended(operation, 20_000);
    assert.deepEqual(
      findTest(operation)?.cells.map(({ loss }) => loss),
      [0, 0, 0, 0, 0, 0],
    );
  });

  test('the probes end when the app is closed', async () => {
    await start({ soakS: 60 });
    const countProbes = async (): Promise<number> =>
      (await runOnAll(PROBES)).filter((text) => text.trim() !== '').length;
    await until('three probes', 30_000, async () => (await countProbes()) === 3);
    await sleep(1500);
    on.app.close();
    await until('the end of the probes', 10_000, async () => (await countProbes()) === 0);
  });
});
