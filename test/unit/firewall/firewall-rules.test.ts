/**
 * Tests the rules of a node, from cluster.fw, host.fw and its surroundings: their text for nft(8), and who can reach what.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { nftText } from '../../../agent/core/firewall/rules/nft-text.ts';
import { planFirewall, type FirewallPlan } from '../../../agent/core/firewall/rules/plan.ts';
import { reached, type Reached } from '../../../agent/core/firewall/rules/reaches.ts';
import type { Surroundings } from '../../../agent/core/firewall/rules/surroundings.ts';

const AROUND: Surroundings = {
  nodes: ['10.0.0.1', '10.0.0.2', 'fd01::1'],
  qdevices: ['10.9.9.9'],
  isWitness: false,
  clusterPorts: [{ first: 5403, last: 5412 }],
  sshPorts: [22, 2222],
  loggedIn: [{ from: '192.168.7.7', leftS: 60 }],
  localNetwork: ['10.0.0.0/24'],
};
const ON = '[OPTIONS]\nenable: 1\n';

function planOf(cluster: string, host = '', around = AROUND): FirewallPlan | 'off' {
  const found = planFirewall({ cluster, host }, around);
  return found.ok ? found.value : assert.fail(JSON.stringify(found.error));
}

/** The lines of a chain, without those that every chain has. */
function chain(text: string, name: string): string[] {
  const [, body = ''] = new RegExp(`chain ${name} \\{\\n([^}]*(?:\\}[^\\n]*[a-z][^}]*)*?)\\n  \\}`).exec(text) ?? [];
  return body.split('\n').map((line) => line.trim());
}

function ask(plan: FirewallPlan | 'off', source: string, port: string): Reached {
  const networks = [{ iface: 'eth0', network: '10.0.0.0/24' }];
  const found = reached(plan, { source, node: 'pve1', targets: ['10.0.0.1', 'fd01::1'], networks, port });
  return found.ok ? found.value : assert.fail(found.error);
}

describe('the rules of a node', () => {
  test('a removed node may ask for news, and reaches no other port of the cluster', () => {
    const plan = planOf(ON, '', { ...AROUND, removed: ['10.0.0.3'] });
    const actions = ['5405', '5403'].map((port) => ask(plan, '10.0.0.3', port).action);
    assert.deepEqual([...actions, ask(plan, '10.0.0.4', '5405').action], ['ACCEPT', 'DROP', 'DROP']);
  });

  test('without rules of its own a node keeps its cluster, its network and its administrator', () => {
    const plan = planOf(ON);
    for (const [source, port, action] of [
      ['10.0.0.2', '5405/udp', 'ACCEPT'],
      ['10.0.0.2', '22', 'ACCEPT'],
      // A new node tests the network before any file names it.
      ['10.0.0.77', '5405/udp', 'ACCEPT'],
      ['10.0.0.77', '5405', 'DROP'],
      ['192.168.7.7', '2222', 'ACCEPT'],
      ['192.168.7.7', '8006', 'DROP'],
      ['172.16.0.1', 'ssh', 'ACCEPT'],
      ['172.16.0.1', '8006', 'DROP'],
      ['172.16.0.1', '5405/udp', 'DROP'],
      ['fd99::1', '22', 'ACCEPT'],
      ['172.16.0.1', 'ping', 'DROP'],
      // The check-up pings the other nodes.
      ['10.0.0.2', 'ping', 'ACCEPT'],
      ['10.0.0.77', 'ping', 'DROP'],
    ] as const)
      assert.equal(ask(plan, source, port).action, action, `${source} ${port}`);
    assert.equal(ask(planOf(ON, '', { ...AROUND, isWitness: true }), '172.16.0.1', '5403').action, 'ACCEPT');
    const text = nftText(plan);
    assert.match(text, /^add table inet ringmaster\ndelete table inet ringmaster\ntable inet ringmaster \{/);
    assert.doesNotMatch(text, /flush/);
  });

  test('no rule takes the cluster or the administrator away, and the set "management" closes SSH to all others', () => {
    const cluster = `${ON}policy_out: DROP\n[IPSET management]\n172.16.0.0/16\n[IPSET blacklist]\n0.0.0.0/0\n172.16.0.9\n[RULES]\nIN DROP\nOUT DROP`;
    const plan = planOf(cluster);
    assert.equal(ask(plan, '10.0.0.2', '5405/udp').sentence, 'Yes: Cluster traffic is always allowed.');
    assert.equal(ask(plan, '192.168.7.7', '22').action, 'ACCEPT');
    assert.deepEqual(ask(plan, '172.16.0.1', '22').action, 'DROP', 'the blacklist');
    const open = planOf(`${ON}[IPSET management]\n172.16.0.0/16\n`);
    assert.deepEqual(
      ['172.16.0.1', '172.17.0.1'].flatMap((from) => [ask(open, from, '22').action, ask(open, from, '8006').action]),
      ['ACCEPT', 'ACCEPT', 'DROP', 'DROP'],
    );
  });

  test('the rules of the node are asked before those of the cluster, and the answer names the line', () => {
    const plan = planOf(
      `${ON}[RULES]\nIN ACCEPT -p tcp -dport 9000`,
      '[RULES]\nIN REJECT -p tcp -dport 9000 -source 10.5.0.0/16',
    );
    assert.deepEqual(ask(plan, '10.5.0.1', '9000').by, { file: 'host.fw', line: 2 });
    assert.equal(ask(plan, '10.6.0.1', '9000').sentence, 'Yes: line 4 of cluster.fw.');
    assert.equal(ask(plan, '10.6.0.1', '9001').sentence, 'No: no rule matches, and policy_in is DROP.');
  });

  test('sets become ranges that do not overlap, without what they exclude', () => {
    const cluster = `${ON}[IPSET a]\n10.1.0.0/24\n10.1.0.128/25\n10.1.1.0\n! 10.1.0.66\nfd00::/64\n[RULES]\nIN SSH(ACCEPT) -source +a -log info\n`;
    const lines = chain(nftText(planOf(cluster)), 'input').filter((line) => line.includes('10.1.0.67'));
    assert.deepEqual(lines, [
      'ip saddr { 10.1.0.0-10.1.0.65, 10.1.0.67-10.1.1.0 } tcp dport { 22 } limit rate 1/second burst 5 packets log prefix "ringmaster in ACCEPT: " level info',
      'ip saddr { 10.1.0.0-10.1.0.65, 10.1.0.67-10.1.1.0 } tcp dport { 22 } accept comment "cluster.fw line 10"',
    ]);
  });

  test('the options are honoured', () => {
    const text = nftText(
      planOf(
        `${ON}policy_in: REJECT\npolicy_forward: DROP\nlog_ratelimit: rate=9/minute,burst=2`,
        '[OPTIONS]\nndp: 0\nnosmurfs: 0\ntcpflags: 1\nnf_conntrack_allow_invalid: 1\nlog_level_in: warning',
      ),
    );
    const input = chain(text, 'input');
    assert.ok(input.some((line) => line.startsWith('tcp flags & ')));
    for (const absent of [/icmpv6 type 135/, /fib saddr/, /ct state invalid/])
      assert.ok(!input.some((line) => absent.test(line)), String(absent));
    assert.deepEqual(input.slice(-2), [
      'limit rate 9/minute burst 2 packets log prefix "ringmaster in REJECT: " level warn',
      'goto refuse',
    ]);
    assert.match(text, /chain forward \{\n.*policy drop/);
    assert.match(text, /chain output \{\n.*policy accept/);
  });

  test('a firewall that is off leaves no table behind, on one node or on all', () => {
    const removal = 'add table inet ringmaster\ndelete table inet ringmaster\n';
    assert.equal(nftText(planOf('')), removal);
    assert.equal(nftText(planOf(ON, '[OPTIONS]\nenable: 0')), removal);
    assert.equal(ask('off', '1.2.3.4', '8006').action, 'ACCEPT');
  });

  test('the first mistake is told with its place, and nothing of a name reaches nft as text', () => {
    for (const [cluster, host, file, line, message] of [
      [`${ON}[RULES]\nIN SHS(ACCEPT)`, '', 'cluster.fw', 4, /no macro/],
      [ON, '[RULES]\nIN ACCEPT -i eth0"drop', 'host.fw', 2, /not a valid interface name/],
      [`${ON}log_ratelimit: rate=1/s`, '', 'cluster.fw', 3, /must have the form/],
    ] as const) {
      const found = planFirewall({ cluster, host }, AROUND);
      assert.ok(!found.ok);
      assert.deepEqual([found.error.file, found.error.line], [file, line]);
      assert.match(found.error.message, message);
    }
  });

  test('a question that cannot be read is refused in words', () => {
    const asked = { node: 'pve1', targets: ['10.0.0.1'], networks: [] };
    const words = [
      reached('off', { ...asked, source: 'office', port: '22' }),
      reached('off', { ...asked, source: '10.0.0.9', port: '22,23' }),
      reached('off', { ...asked, source: 'fd00::1', port: '22' }),
    ].map((found) => (found.ok ? '' : found.error));
    assert.deepEqual(words, [
      '"office" is not a valid address.',
      '"22,23" is not a valid port. Use 8006, 53/udp, ssh or ping.',
      'pve1 has no IPv6 address.',
    ]);
  });
});
