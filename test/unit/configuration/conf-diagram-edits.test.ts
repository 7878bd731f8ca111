import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { describeQuorumChanges } from '../../../agent/core/conf/fit-quorum.ts';
import { model, parse, setValue } from '../../../agent/core/conf/index.ts';
import { suggestNode, validateNode, withNode, withNodeName, withoutNode } from '../../../agent/core/conf/node-edits.ts';
import { withoutQDevice, withQDevice, withQDeviceAlgorithm } from '../../../agent/core/conf/qdevice-edits.ts';
import { findNextAddress, suggestNodeId, suggestNodeName } from '../../../agent/core/conf/suggestions.ts';
import type { Result } from '../../../agent/core/result.ts';
import { generateText } from './cluster-forms.ts';
import { confOf, made } from './numbered-nodes.ts';

const FILE = { dialect: 'corosync3', hasTree: false, running: null } as const;
const pcsConf = (count: number, options: Record<string, string> = {}): string =>
  Object.entries(options).reduce(
    (text, [name, value]) => setValue(text, 'quorum', name, value),
    generateText({
      name: 'web',
      target: 'pacemaker',
      subnets: ['10.0.0.0/24', 'fd00::/64'],
      nodes: Array.from({ length: count }, (_, index) => ({ name: `n${index + 1}`, addresses: [] })),
    }),
  );
const addSuggested = (text: string): string => made(withNode(text, suggestNode(text, FILE), FILE));
const addQDevice = (text: string, algorithm: 'ffsplit' | 'lms'): string =>
  made(withQDevice(text, { host: 'qnetd', algorithm }, FILE));
const errorOf = (result: Result<string, string>): string => (result.ok ? '' : result.error);

describe('suggestions for a new node', () => {
  test('the name counts on, with its padding and domain', () => {
    const cases = [[], ['uno', 'due'], ['pve2', 'pve1'], ['web09.example.com'], ['10.0.0.1']];
    assert.deepEqual(cases.map(suggestNodeName), ['node1', 'node3', 'pve3', 'web10.example.com', 'node2']);
  });

  test('the ID follows the highest one, also that of a node that the draft has removed', () => {
    assert.deepEqual([[], [1, 5, null], [1, 0xffffffff]].map(suggestNodeId), [1, 6, 2]);
    assert.equal(suggestNode(pcsConf(2), { ...FILE, running: pcsConf(3) }).nodeId, '4');
  });

  test('an address stays in its network, and a host name follows the pattern', () => {
    assert.equal(findNextAddress('10.0.0.1', ['10.0.0.2']), '10.0.0.3');
    assert.equal(findNextAddress('10.0.0.254', []), null);
    assert.equal(findNextAddress('fd00::ff', ['FD00:0::100']), 'fd00::101');
    const named = pcsConf(2).replaceAll(/10\.0\.0\.(\d)/g, 'n$1-ring0.example.com');
    assert.equal(suggestNode(named, FILE).addresses[0]?.address, 'n3-ring0.example.com');
  });
});

describe('adding, renaming and removing a node', () => {
  test('gives the file that the tool itself would write, also with CRLF and tabs', () => {
    for (const restyle of [
      (text: string) => text,
      (text: string) => text.replaceAll('\n', '\r\n').replaceAll('    ', '\t'),
    ]) {
      for (const count of [2, 3]) {
        assert.equal(addSuggested(restyle(pcsConf(count))), restyle(pcsConf(count + 1)));
        assert.equal(made(withoutNode(restyle(pcsConf(count + 1)), count, FILE)), restyle(pcsConf(count)));
      }
    }
    assert.equal(addSuggested(confOf(2)), confOf(3));
    const withDomain = (text: string): string => text.replaceAll(/name: n\d/g, '$&.example.com');
    assert.equal(addSuggested(withDomain(confOf(2))), withDomain(confOf(3)));
  });

  test('sets no two_node in a file of Proxmox VE, unless the opened file had it', () => {
    assert.equal(made(withoutNode(confOf(3), 2, FILE)), confOf(2));
    const running = setValue(confOf(2), 'quorum', 'two_node', '1');
    assert.equal(made(withoutNode(addSuggested(running), 2, { ...FILE, running })), running);
  });

  test('adjusts the quorum options, and names each change', () => {
    const lms = addQDevice(pcsConf(3, { expected_votes: '3' }), 'lms');
    const tied = setValue(addQDevice(pcsConf(4), 'ffsplit'), 'quorum.device.net', 'tie_breaker', '1');
    const removeFirst = (text: string): string => made(withoutNode(text, 0, FILE));
    const cases = [
      [pcsConf(2), addSuggested, 'Removed two_node.'],
      [pcsConf(3, { expected_votes: '3' }), addSuggested, 'Set expected_votes to 4.'],
      [pcsConf(3, { auto_tie_breaker: '1' }), removeFirst, ''],
      [
        pcsConf(3, { auto_tie_breaker: '1', auto_tie_breaker_node: '1 3' }),
        removeFirst,
        'Set auto_tie_breaker_node to 3.',
      ],
      [pcsConf(4, { auto_tie_breaker: '1', last_man_standing: '1' }), addSuggested, 'Set wait_for_all to 1.'],
      [lms, addSuggested, 'Set expected_votes to 7. Set the QDevice’s votes to 3.'],
      [lms, (text: string) => setValue(text, 'quorum.device.net', 'host', '192.0.2.9'), ''],
      [tied, removeFirst, 'Removed the QDevice’s tie_breaker.'],
    ] as const;
    for (const [text, edit, sentences] of cases)
      assert.equal(describeQuorumChanges(text, edit(text)).sort().join(' '), sentences);
  });

  test('bad input gets an error at each field', () => {
    const addresses = [
      { link: 0, address: '10.0.0.1' },
      { link: 1, address: '10.0.1.3' },
    ];
    assert.deepEqual(Object.fromEntries(validateNode(pcsConf(2), { name: 'N1', nodeId: '2', addresses }, FILE)), {
      name: 'Another node is already named N1.',
      nodeid: 'n2 already has this ID.',
      'link 0': '10.0.0.1 is already in use.',
      'link 1': 'Enter an IPv6 address, like the other nodes on this link.',
    });
    assert.match(errorOf(withNode('totem {\n}\n', suggestNode('', FILE), FILE)), /no nodelist/);
    assert.match(errorOf(withoutNode(pcsConf(1), 0, FILE)), /at least one node/);
    assert.match(errorOf(withoutNode(addQDevice(pcsConf(2), 'ffsplit'), 0, FILE)), /Remove the QDevice first/);
  });

  test('a new name also replaces an address that is the name, and nothing else', () => {
    const text = `# n1 is in rack 4\n${pcsConf(2).replace('10.0.0.1', 'n1')}`;
    assert.equal(made(withNodeName(text, 0, 'db.example.com', FILE)), text.replaceAll(': n1', ': db.example.com'));
    assert.match(errorOf(withNodeName(text, 0, 'n2', FILE)), /already named/);
    assert.match(errorOf(withNodeName(text, 0, 'a}', FILE)), /host name/);
    assert.match(errorOf(withNodeName(confOf(2), 0, 'db.example.com', FILE)), /without its domain/);
  });
});

describe('the QDevice', () => {
  test('replaces two_node, which returns with its removal', () => {
    const text = addQDevice(pcsConf(2), 'ffsplit');
    const { device, twoNode } = model(parse(text)).quorum;
    assert.deepEqual([device?.host, device?.votes, twoNode], ['qnetd', 1, false]);
    assert.equal(withoutQDevice(text, FILE), pcsConf(2));
  });

  test('gets the votes that its algorithm needs', () => {
    const ffsplit = addQDevice(pcsConf(4), 'ffsplit');
    const lms = made(withQDeviceAlgorithm(ffsplit, 'lms', FILE));
    assert.equal(lms, addQDevice(pcsConf(4), 'lms'));
    assert.equal(model(parse(lms)).quorum.device?.votes, 3);
    assert.equal(model(parse(made(withQDeviceAlgorithm(lms, 'ffsplit', FILE)))).quorum.device?.votes, 1);
  });

  test('is refused on a node, and with ffsplit where votes differ', () => {
    assert.match(errorOf(withQDevice(pcsConf(2), { host: 'FD00:0::2', algorithm: 'lms' }, FILE)), /is a node/);
    const weighted = confOf(2).replace('quorum_votes: 1', 'quorum_votes: 3');
    assert.match(errorOf(withQDevice(weighted, { host: 'q', algorithm: 'ffsplit' }, FILE)), /one vote on every node/);
  });
});
