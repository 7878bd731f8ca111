/** Tests the page Firewall: how it changes the files, and how it describes the rules. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { diagnoseFirewall, parseFirewall } from '../../../agent/core/firewall/conf/index.ts';
import { planFirewall } from '../../../agent/core/firewall/rules/plan.ts';
import { reached } from '../../../agent/core/firewall/rules/reaches.ts';
import {
  addRule,
  findFieldError,
  firstFile,
  removeLine,
  ruleLine,
  setOption,
  swapLines,
  switchRule,
} from '../../../renderer/features/firewall/edit-text.ts';
import { ruleWords } from '../../../renderer/shared/words/firewall-words.ts';

const CLUSTER = `[OPTIONS]
enable: 1

[ALIASES]
office 10.1.0.0/24

[RULES]
IN SSH(ACCEPT) -source office
IN REJECT -p tcp -dport 8006 -source 10.2.0.1
IN Ping(ACCEPT)
`;

describe('the file', () => {
  test('the first one has no problems, and lets in what it names', () => {
    const around = {
      nodes: [],
      isWitness: false,
      qdevices: [],
      clusterPorts: [],
      sshPorts: [],
      loggedIn: [],
      localNetwork: [],
    };
    const passes = (text: string, port: string): boolean => {
      const plan = planFirewall({ cluster: text, host: '' }, around);
      assert.ok(plan.ok);
      const asked = { source: '10.9.0.1', node: 'pve2', targets: ['10.0.0.2'], networks: [], port };
      const found = reached(plan.value, asked);
      return found.ok && found.value.action === 'ACCEPT';
    };
    for (const onProxmox of [false, true]) {
      const text = firstFile(onProxmox);
      assert.deepEqual(diagnoseFirewall(text, { file: 'cluster.fw', cluster: text }), []);
      assert.deepEqual(
        ['22', 'ping', '443', '8006'].map((port) => passes(text, port)),
        [true, true, false, onProxmox],
      );
    }
  });

  test('a new rule comes before the others, also where there is no section yet', () => {
    const rule = ruleLine({ action: 'DROP', direction: 'IN', service: 'tcp', ports: '80, 443', peer: '10.1.0.7' });
    assert.equal(rule, 'IN DROP -p tcp -dport 80,443 -source 10.1.0.7');
    assert.equal(addRule(CLUSTER, rule).split('\n')[7], rule);
    assert.equal(addRule('', rule), `[RULES]\n${rule}\n`);
    assert.equal(addRule('[OPTIONS]\r\nenable: 1\r\n', rule), `[OPTIONS]\r\nenable: 1\r\n\r\n[RULES]\r\n${rule}\r\n`);
  });

  test('values with a blank between them are refused, and never joined', () => {
    const rule = { action: 'ACCEPT', direction: 'IN', service: 'tcp', ports: ' 22 , 80 ', peer: '' } as const;
    assert.deepEqual([findFieldError(rule), ruleLine(rule)], [null, 'IN ACCEPT -p tcp -dport 22,80']);
    for (const ports of ['22 80', '10 000', '22\u00a080', '22 -log info', '22#80', ' '])
      assert.match(findFieldError({ ...rule, ports }) ?? '', /separated by commas/, ports);
    for (const peer of ['10.0.0.1 10.0.0.2', '10.0.0.1 0', 'fd00::1 2', '10.0.0.1#2'])
      assert.match(findFieldError({ ...rule, peer }) ?? '', /separated by commas/, peer);
    assert.match(ruleLine({ ...rule, ports: '22 80' }), /-dport 22 80$/);
    for (const ports of ['022', '1,000', '80:090'])
      assert.match(findFieldError({ ...rule, ports }) ?? '', /leading zeros/, ports);
    assert.equal(findFieldError({ ...rule, ports: '0:1024, 8006' }), null);
  });

  test('rules are moved, switched off and on, and removed, and options are set', () => {
    assert.equal(swapLines('a\nb\nc', 1, 2), 'b\na\nc');
    assert.equal(removeLine('a\nb\nc', 2), 'a\nc');
    assert.equal(removeLine('a\r\nb\nc\r\nd', 2), 'a\r\nc\r\nd');
    assert.equal(setOption('[OPTIONS]\nenable: # why', 'enable', '0'), '[OPTIONS]\nenable: 0 # why');
    const off = switchRule(CLUSTER, 10);
    assert.equal(parseFirewall(off).rules.at(-1)?.isOn, false);
    assert.equal(switchRule(off, 10), CLUSTER);
    assert.equal(setOption(CLUSTER, 'enable', '0'), CLUSTER.replace('enable: 1', 'enable: 0'));
    assert.equal(setOption(CLUSTER, 'policy_in', 'DROP'), CLUSTER.replace('enable: 1', 'enable: 1\npolicy_in: DROP'));
    assert.equal(setOption('enable:', 'x', '1').startsWith('[OPTIONS]\nx: 1\n'), true);
    assert.equal(setOption('[OPTIONS]\nenable: 1 # on', 'enable', '0'), '[OPTIONS]\nenable: 0 # on');
  });
});

test('rules read as sentences', () => {
  const said = (line: string): string => {
    const [rule] = parseFirewall(`[RULES]\n${line}`).rules;
    assert.ok(rule !== undefined, line);
    const { note, rest, verb } = ruleWords(rule);
    return `${verb} ${rest}${note === '' ? '' : ` (${note})`}`;
  };
  assert.equal(said('IN SSH(ACCEPT) -source +dc/office'), 'Allow incoming SSH from office');
  assert.equal(said('IN DROP'), 'Block incoming traffic');
  assert.equal(said('in web(reject) -i eth0'), 'Block incoming Web on eth0 (HTTP and HTTPS; the sender is notified)');
  assert.equal(
    said('OUT ACCEPT -p tcp -dport 80,5900:5999 -dest 10.0.0.1 -log info'),
    'Allow outgoing TCP port 80, 5900 to 5999 to 10.0.0.1, with logging',
  );
  assert.equal(said('GROUP web -i eth0'), 'Apply security group web on eth0');
});
