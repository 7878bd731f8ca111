/** Tests that firewall files mean what they mean in Proxmox VE, and that what they do not show is named. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { applyEdits, type Diagnostic } from '../../../agent/core/conf/index.ts';
import { diagnoseFirewall, type FirewallSubject } from '../../../agent/core/firewall/conf/index.ts';
import { rulesInForce } from '../../../agent/core/firewall/rules/in-force.ts';
import { nftText } from '../../../agent/core/firewall/rules/nft-text.ts';
import { planFirewall, type FirewallPlan } from '../../../agent/core/firewall/rules/plan.ts';
import { reached } from '../../../agent/core/firewall/rules/reaches.ts';

const ON = '[OPTIONS]\nenable: 1\n';
const STRANGER = '203.0.113.9';

function planOf(cluster: string, sshPorts = [22], host = ''): FirewallPlan {
  const found = planFirewall(
    { cluster, host },
    {
      nodes: ['192.0.2.1'],
      qdevices: [],
      isWitness: false,
      clusterPorts: [{ first: 5403, last: 5412 }],
      sshPorts,
      loggedIn: [],
      localNetwork: ['192.0.2.0/24'],
    },
  );
  return found.ok && found.value !== 'off' ? found.value : assert.fail(JSON.stringify(found));
}

function action(plan: FirewallPlan, source: string, port: number): string {
  const found = reached(plan, { source, node: 'pve1', targets: ['192.0.2.1'], networks: [], port: String(port) });
  return found.ok ? found.value.action : assert.fail(found.error);
}

const check = (text: string, more: Partial<FirewallSubject> = {}): Diagnostic[] =>
  diagnoseFirewall(text, { file: 'cluster.fw', cluster: text, ...more });
const named = (text: string, more?: Partial<FirewallSubject>): string[] =>
  check(text, more).map(({ line, rule, severity }) => `${line} ${severity} ${rule}`);

describe('the meaning of a firewall file', () => {
  test('a word that is not read into a value is an error', () => {
    for (const [lines, rule] of [
      ['GROUP g -i a"drop;iif"b', 'unknown-interface'],
      ['GROUP g -dest 10.0.0.1', 'group-with-option'],
      ['IN ACCEPT -constructor x', 'unreadable'],
      ['IN ACCEPT -source 010.0.0.1', 'unknown-address'],
      ['IN ACCEPT -p icmp -sport 7', 'protocol-without-ports'],
      ['IN GRE(ACCEPT) -sport 7', 'macro-with-ports'],
    ])
      assert.deepEqual(named(`${ON}[group g]\n[RULES]\n${lines}`), [`5 error ${rule}`]);
    const twice = '[OPTIONS]\nlog_level_out: err\nlog_level_out: err; drop';
    assert.deepEqual(named(twice, { file: 'host.fw', cluster: ON }), ['3 error wrong-value']);
  });

  test('names of ICMP messages, services and protocols become their numbers', () => {
    for (const [words, match] of [
      ['-p icmp -icmp-type any', 'meta l4proto 1'],
      ['-p icmp -icmp-type host-prohibited', 'icmp type 3 icmp code 10'],
      ['-p ipv6-icmp -dport port-unreachable', 'icmpv6 type 1 icmpv6 code 4'],
      ['-p tcp -dport iscsi-target,redis', 'tcp dport { 3260, 6379 }'],
      ['-p pim', 'meta l4proto 103'],
    ])
      assert.ok(nftText(planOf(`${ON}[RULES]\nIN DROP ${words}`)).includes(`  ${match} drop comment`), words);
  });

  test('in a set the longest prefix decides', async () => {
    const entry = fc.record({ at: fc.nat({ max: 31 }), bits: fc.nat({ max: 5 }), isOut: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(entry, { maxLength: 8 }), fc.nat({ max: 31 }), (entries, host) => {
        const set = entries.map(({ at, bits, isOut }) => `${isOut ? '!' : ''}10.0.0.${at}/${32 - bits}\n`).join('');
        const [best] = entries.filter(({ at, bits }) => at >> bits === host >> bits).sort((a, b) => a.bits - b.bits);
        const plan = planOf(`${ON}[IPSET s]\n${set}[RULES]\nIN ACCEPT -source +s`);
        assert.equal(action(plan, `10.0.0.${host}`, 80), best?.isOut === false ? 'ACCEPT' : 'DROP');
      }),
      { numRuns: 200, seed: 1 },
    );
  });

  test('a second set replaces the first, an SDN set is empty, and both are named', () => {
    const text = `${ON}[IPSET s]\n10.0.0.1\n[IPSET S]\n10.0.0.2\n[RULES]\nIN ACCEPT -source +sdn/v-all\nIN HTTP(ACCEPT) -source +s`;
    assert.deepEqual([action(planOf(text), '10.0.0.1', 80), action(planOf(text), '10.0.0.2', 80)], ['DROP', 'ACCEPT']);
    assert.deepEqual(
      named(text).filter((one) => !one.endsWith('ssh-open')),
      ['3 warning set-twice', '8 warning sdn-set'],
    );
  });

  test('the set "management" holds the local network, or the alias of that name', () => {
    const text = `${ON}[IPSET management]\n10.0.0.1\n`;
    const ask = (plan: FirewallPlan): string[] => ['192.0.2.9', STRANGER].map((from) => action(plan, from, 22));
    assert.deepEqual(ask(planOf(text)), ['ACCEPT', 'DROP']);
    assert.deepEqual(ask(planOf(`${text}[ALIASES]\nlocal_network ${STRANGER}`)), ['DROP', 'ACCEPT']);
  });
});

describe('SSH that is open to all', () => {
  const FRIEND = 'IN SSH(ACCEPT) -source 10.0.0.1';

  test('is a warning, whose fix keeps the friend in and the stranger out', () => {
    for (const [lines, port] of [
      [`[RULES]\n${FRIEND}`, 22],
      [`[RULES]\n${FRIEND} # me\nIN SSH(ACCEPT)\n[ALIASES]\n`, 22],
      [`[RULES]\n${FRIEND}\nIN ACCEPT -p tcp\n`, 22],
      [`[group g]\n${FRIEND}\n[RULES]\nGROUP g\n`, 22],
      [`policy_in: ACCEPT\n[RULES]\n${FRIEND}\n`, 22],
      ['policy_in: ACCEPT\n[IPSET management]\n10.0.0.1', 22],
      ['[RULES]\nIN ACCEPT -source 10.0.0.0/8\n', 22],
      ['[RULES]\nIN ACCEPT -p tcp -dport 2222 -source 10.0.0.1\n', 2222],
    ] as const)
      for (const text of [ON + lines, (ON + lines).replaceAll('\n', '\r\n')]) {
        const sshPorts = [port];
        assert.equal(action(planOf(text, sshPorts), STRANGER, port), 'ACCEPT', text);
        const fix = check(text, { sshPorts }).find(({ rule }) => rule === 'ssh-open')?.fix ?? assert.fail(text);
        const fixed = applyEdits(text, fix.edits);
        assert.deepEqual(named(fixed, { sshPorts }), [], fixed);
        const actions = ['10.0.0.1', STRANGER].map((from) => action(planOf(fixed, sshPorts), from, port));
        assert.deepEqual(actions, ['ACCEPT', 'DROP'], fixed);
      }
  });

  test('is no warning where the rules say so, or where SSH is not open', () => {
    for (const lines of [
      '',
      '[RULES]\nIN HTTP(ACCEPT) -source 10.0.0.1\nIN ACCEPT -source 10.0.0.2\nIN SSH(ACCEPT)',
      `[RULES]\n${FRIEND}\nIN REJECT`,
      `[IPSET management]\n[RULES]\n${FRIEND}`,
    ])
      assert.deepEqual(named(ON + lines), [], lines);
    assert.deepEqual(named(`${ON}[RULES]\n${FRIEND}`, { onProxmox: true }), []);
  });

  test('is a warning for IPv6 alone too', () =>
    assert.deepEqual(named(`${ON}[RULES]\n${FRIEND}\nIN SSH(DROP) -source 0.0.0.0/0`), ['4 warning ssh-open']));

  test('has no fix in the file of a node that would shut out the friends of cluster.fw', () => {
    const fixIn = (cluster: string) => check(`[RULES]\n${FRIEND}`, { file: 'host.fw', cluster })[0]?.fix?.title ?? null;
    assert.equal(fixIn(ON), 'Block SSH from all other sources');
    assert.equal(fixIn(`${ON}[RULES]\nIN SSH(ACCEPT) -source 10.0.0.2`), null);
  });
});

describe('a rule that is never reached', () => {
  const hidden = (lines: string): string[] =>
    check(ON + lines).flatMap(({ line, rule, why }) =>
      rule === 'never-asked' ? `${line}: ${why.split(' already match')[0]}` : [],
    );

  test('is named with the line that hides it', () => {
    assert.deepEqual(hidden('[RULES]\nIN DROP -p tcp -dport 1:1000\nIN Web(ACCEPT) -i eth0'), ['5: Line 4']);
    assert.deepEqual(hidden('[RULES]\nIN DROP -source 10.0.0.0/8\nIN DNS(ACCEPT) -source 10.1.0.0/16'), ['5: Line 4']);
    assert.deepEqual(hidden('[group g]\nIN DROP\nIN DNS(DROP)\n[RULES]\nGROUP g\nGROUP g'), ['5: Line 4', '8: Line 7']);
    assert.deepEqual(hidden('[IPSET blacklist]\n10.0.0.0/8\n[RULES]\nIN DNS(ACCEPT) -source 10.0.0.1'), [
      '6: The set "blacklist"',
    ]);
    const cluster = `${ON}[RULES]\nIN HTTP(ACCEPT)`;
    assert.deepEqual(named('[RULES]\nOUT DROP\nIN DROP', { file: 'host.fw', cluster }), ['3 warning hides-cluster']);
  });

  test('is not one that some packet reaches', () => {
    for (const lines of [
      'IN DROP -p tcp\nIN DNS(ACCEPT)',
      'IN DROP -i eth0\nIN HTTP(ACCEPT)',
      'IN DROP -source 0.0.0.0/0\nIN HTTP(ACCEPT)',
      'IN DROP -source 10.0.0.0/8\nIN HTTP(ACCEPT) -source local_network',
      'IN DROP -p icmp -icmp-type host-unknown\nIN DROP -p icmp -icmp-type 3',
    ])
      assert.deepEqual(hidden(`[RULES]\n${lines}`), [], lines);
  });
});

describe('the list of the rules in force', () => {
  const plan = planOf(
    `${ON}[RULES]\nIN DROP -p udp -dport 5405 -source 192.0.2.7\nIN HTTP(ACCEPT) -source fd00::/64,10.0.0.0/8`,
  );
  const rules = rulesInForce(plan);

  test('has every reason that the kernel gets', () => {
    const comments = [...nftText(plan).matchAll(/comment "(?!cluster\.fw)(.*)"/g)].map(([, why]) => why);
    const given = rules.filter(({ kind }) => kind !== 'file').map(({ why }) => why.replaceAll('"', ''));
    assert.deepEqual(
      comments.filter((why = '') => !given.includes(why)),
      [],
    );
  });

  test('has the lines, the last given rule and the policy in their order, and says what a given rule hides', () =>
    assert.deepEqual(
      rules
        .filter(({ direction, kind }) => direction === 'in' && kind !== 'first')
        .map(({ action: verdict, hiddenBy, packets }) => [verdict, packets, hiddenBy]),
      [
        ['DROP', 'udp port 5405 from 192.0.2.7', 'Cluster traffic is always allowed.'],
        ['ACCEPT', 'tcp port 80 from 10.0.0.0/8, fd00::/64', null],
        ['ACCEPT', 'tcp port 22 from anywhere', null],
        ['DROP', 'everything else', null],
      ],
    ));
});
