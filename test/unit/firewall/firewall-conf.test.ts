/** Tests how cluster.fw and host.fw are read, which lines are refused, and whether a packet passes. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  diagnoseFirewall,
  firewallCompletions,
  parseFirewall,
  resolveRule,
  wouldPass,
  type PacketVerdict,
  type Match,
} from '../../../agent/core/firewall/conf/index.ts';

const CLUSTER = `[OPTIONS]
enable: 1
[IPSET management]
[ALIASES]
office 10.1.0.0/24 # ours

[IPSET admins] # who may do all
office
! 10.1.0.66

[group web]
IN ACCEPT -p tcp -dport 80,443

[RULES]
|IN DROP -source office
GROUP web -i eth0
IN SSH(ACCEPT) -source +admins
IN ACCEPT -p udp -dport 5900:5999 -source 10.2.0.1-10.2.0.9,office
in Ping(reject) # no answer
`;

const matchesOf = (text: string): Match[] => {
  const cluster = parseFirewall(text);
  return cluster.rules
    .filter(({ isOn }) => isOn)
    .flatMap((rule) => {
      const found = resolveRule({ cluster, localNetwork: [] }, 'cluster.fw', rule);
      assert.ok(found.ok, found.ok ? '' : found.error.message);
      return found.value;
    });
};

const problems = (text: string, file: Match['file'] = 'cluster.fw', cluster = text): string[] =>
  diagnoseFirewall(text, { file, cluster }).map(({ line, message, severity }) => `${severity} ${line}: ${message}`);

const asked = (source: string, protocol: number, port: number | null, icmpType: number | null = null): PacketVerdict =>
  wouldPass(matchesOf(CLUSTER), 'DROP', {
    direction: 'in',
    target: '10.0.0.1',
    source,
    protocol,
    port,
    icmpType,
  });

describe('the firewall files', () => {
  test('a file with every kind of section has no problems', () => assert.deepEqual(problems(CLUSTER), []));

  test('the first rule that matches decides, and is named', () => {
    const ssh = asked('10.1.0.7', 6, 22);
    assert.deepEqual([ssh.action, ssh.by?.line], ['ACCEPT', 17]);
    assert.equal(asked('10.1.0.66', 6, 22).action, 'DROP', 'excluded from the set');
    assert.equal(asked('10.3.0.1', 6, 22).by, null, 'the policy');
    assert.equal(asked('10.2.0.9', 17, 5950).action, 'ACCEPT');
    assert.equal(asked('10.2.0.10', 17, 5950).action, 'DROP');
    assert.equal(asked('10.2.0.10', 1, null, 8).action, 'REJECT');
    const web = asked('10.9.0.1', 6, 443);
    assert.deepEqual([web.action, web.unless?.iface], ['DROP', 'eth0'], 'a rule for one interface may decide');
  });

  test('files that were saved on Windows, with tabs or with a byte order mark mean the same', () => {
    for (const variant of [
      CLUSTER.replaceAll('\n', '\r\n'),
      `\uFEFF${CLUSTER}`,
      CLUSTER.replaceAll(' ', '\t').replace('[IPSET\t', '[IPSET '),
      CLUSTER.replaceAll('\n', '  \n').trimEnd(),
    ]) {
      assert.deepEqual(problems(variant), []);
      assert.deepEqual(matchesOf(variant), matchesOf(CLUSTER));
    }
  });

  test('each mistake is an error at its line', () => {
    for (const [rule, message] of [
      ['IN SSH', /A macro needs an action: SSH\(ACCEPT\)/],
      ['IN SHS(ACCEPT)', /no macro "SHS"/],
      ['IN ACCEPT -dport 22', /Ports need a protocol/],
      ['IN ACCEPT -p tcp -dport 22222222', /is not a valid port/],
      ['IN ACCEPT -p gre -dport 22', /gre has no ports/],
      ['IN ACCEPT -source 10.0.0.300', /neither an address/],
      ['IN ACCEPT -source +nobody', /no \[IPSET nobody\]/],
      ['IN ACCEPT -src 10.0.0.1', /"-src" is not a rule option/],
      ['IN ACCEPT -source', /needs a value/],
      ['UP ACCEPT', /"UP" is not a direction/],
      ['GROUP shop', /no \[group shop\]/],
      ['constructor ACCEPT', /not a direction/],
      ['IN constructor(ACCEPT)', /no macro/],
    ] as const) {
      const [first = '', ...more] = problems(`[OPTIONS]\nenable: 1\n[RULES]\n${rule}\n`);
      assert.match(first, /^error 4: /, rule);
      assert.match(first, message);
      assert.deepEqual(more, [], rule);
    }
    assert.match(problems('IN ACCEPT')[0] ?? '', /before the first section/);
    assert.match(problems('[OPTIONS]\nenable: yes')[0] ?? '', /^error 2: enable must be 0 or 1/);
  });

  test('rules that do nothing are named', () => {
    assert.deepEqual(problems('[OPTIONS]\nenable: 1\n[RULES]\nIN DROP\nIN SSH(ACCEPT)\nOUT ACCEPT'), [
      'warning 5: This rule is never reached.',
    ]);
    assert.deepEqual(problems('[RULES]\nIN DROP'), ['info 1: The firewall is off.']);
  });

  test('the file of a node uses the names of the cluster, and has none of its own', () => {
    assert.deepEqual(problems('[RULES]\nIN SSH(ACCEPT) -source +admins', 'host.fw', CLUSTER), []);
    assert.match(problems('[ALIASES]\na 10.0.0.1', 'host.fw', CLUSTER)[0] ?? '', /belongs in cluster\.fw/);
  });

  test('completion offers what may stand at the cursor', () => {
    const labels = (line: string): string[] => {
      const text = `${CLUSTER}${line}`;
      const at = text.split('\n').length;
      return firewallCompletions(text, at, line.length + 1, { file: 'cluster.fw', cluster: text }).map(
        ({ label }) => label,
      );
    };
    assert.deepEqual(labels('I'), ['IN', 'OUT', 'FORWARD', 'GROUP']);
    assert.ok(labels('IN ').includes('SSH'));
    assert.deepEqual(labels('GROUP '), ['web']);
    assert.deepEqual(labels('IN ACCEPT -source '), ['+management', '+admins', 'office']);
    assert.ok(labels('[').includes('[ALIASES]'));
  });
});
