/** The draft of a new cluster from its hosts, and the correction of a drawn file. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkDesign, completeDesign } from '../../../agent/core/conf/build/check-design.ts';
import { draftFromHosts } from '../../../agent/core/conf/build/draft.ts';
import { fitToHosts } from '../../../agent/core/conf/build/fit.ts';
import type { BuildHost } from '../../../agent/core/conf/build/hosts.ts';
import { model, parse, removeKey, setValue } from '../../../agent/core/conf/index.ts';
import { generateConf, type ConfTarget } from '../../../agent/core/conf/new-file.ts';

/** Each address is written as `eth0=192.0.2.1/24`. */
const host = (name: string, ...written: string[]): BuildHost => ({
  name,
  resolved: [],
  addresses: written.map((entry) => {
    const [device, address = '', prefix] = entry.split(/[=/]/);
    return { interface: device, address, prefix: Number(prefix) };
  }),
});
const server = (number: number): BuildHost =>
  host(
    `srv${number}`,
    `eth0=192.0.2.${number}/24`,
    `eth0=2001:db8::${number}/64`,
    'docker0=172.17.0.1/16',
    'vmbr9=10.99.0.1/24',
    `wg0=10.8.0.${number}/24`,
    `eth1=10.0.0.${number}/24`,
  );
const PAIR = [server(1), server(2)];

const listNodes = (text: string): string[] =>
  model(parse(text)).nodelist.map(({ addresses, name }) =>
    [name, ...addresses.map(({ address }) => address)].join(' '),
  );

function draft(hosts: readonly BuildHost[], target: ConfTarget = 'pacemaker'): string {
  const made = draftFromHosts(hosts, { name: 'web', target, uuid: '0'.repeat(32) });
  return made.ok ? made.value : assert.fail(made.error);
}

function draw(target: ConfTarget, ...subnets: string[]): string {
  const nodes = ['node1', 'node2'].map((name) => ({ name, addresses: [] }));
  const made = generateConf({ name: 'web', target, subnets, nodes }, '0'.repeat(32));
  return made.ok ? made.value : assert.fail('the form has errors');
}

test('a draft has a dedicated network and the management network, and fits its hosts on every type', () => {
  for (const target of ['proxmox', 'pacemaker', 'agent'] as const) {
    const text = draft(PAIR, target);
    assert.deepEqual(listNodes(text), ['srv1 10.0.0.1 192.0.2.1', 'srv2 10.0.0.2 192.0.2.2']);
    assert.deepEqual(fitToHosts(text, PAIR, target), { text, differences: [] });
    assert.equal(model(parse(text)).quorum.twoNode, target === 'pacemaker');
    assert.notEqual(checkDesign(text, { target, engine: 'totem' })[0]?.state, 'fail');
  }
});

test('a draft of one host, or of hosts behind routers, has the addresses at which the app reaches them', () => {
  assert.deepEqual(listNodes(draft([server(1)])), ['srv1 192.0.2.1']);
  const routed = [host('a', 'eth0=192.0.2.1/24'), host('b', 'eth0=198.51.100.1/24')];
  assert.deepEqual(listNodes(draft(routed)), ['a 192.0.2.1', 'b 198.51.100.1']);
  assert.deepEqual(fitToHosts(draft(routed), routed, 'pacemaker').differences, []);
});

test('hosts with the same name or without an address give no draft', () => {
  for (const hosts of [[server(1), { ...server(2), name: 'srv1' }], [host('a')]])
    assert.equal(draftFromHosts(hosts, { name: 'web', target: 'agent', uuid: '' }).ok, false);
});

test('a drawn file gets the names and addresses of its hosts, and keeps everything else', () => {
  const drawn = `# Rack 4\n${setValue(draw('proxmox', '172.16.0.0/24', '10.0.0.0/24'), 'totem', 'token', '5000')}`;
  const { differences, text } = fitToHosts(drawn, [server(7), server(2)], 'proxmox');
  assert.deepEqual(listNodes(text), ['srv7 192.0.2.7 10.0.0.7', 'srv2 192.0.2.2 10.0.0.2']);
  assert.deepEqual(differences, [
    'The host of node node1 is named srv7.',
    'The host of node node2 is named srv2.',
    'srv7 has 192.0.2.7 for link 0, not 172.16.0.1.',
    'srv2 has 192.0.2.2 for link 0, not 172.16.0.2.',
    'srv7 has 10.0.0.7 for link 1, not 10.0.0.1.',
  ]);
  assert.match(text, /^# Rack 4\n[^]*token: 5000/);
});

test('a link for which the hosts have no network is removed, and a node without a host stays as it is', () => {
  const drawn = draw('proxmox', '172.16.0.0/24', '172.17.0.0/24', '172.18.0.0/24');
  const { differences, text } = fitToHosts(drawn, PAIR, 'proxmox');
  assert.deepEqual(listNodes(text), ['srv1 10.0.0.1 192.0.2.1', 'srv2 10.0.0.2 192.0.2.2']);
  assert.match(differences.at(-1) ?? '', /no network in common for link 2/);
  assert.equal(
    listNodes(fitToHosts(draw('agent', '10.0.0.0/24'), [server(9), null], 'agent').text)[1],
    'node2 10.0.0.2',
  );
});

test('a host name as an address stays if it resolves to the host', () => {
  const text = draft([server(1)]).replace('192.0.2.1', 'ring.example');
  const resolving = (address: string) => [{ ...server(1), resolved: [{ name: 'ring.example', addresses: [address] }] }];
  assert.deepEqual(fitToHosts(text, resolving('10.0.0.1'), 'pacemaker').differences, []);
  assert.match(fitToHosts(text, resolving('127.0.1.1'), 'pacemaker').differences.join(), /not ring.example/);
});

test('a Pacemaker pair gets two_node and encryption', () => {
  const plain = removeKey(draft(PAIR, 'proxmox'), 'totem', 'secauth');
  const { totem, quorum } = model(parse(fitToHosts(plain, PAIR, 'pacemaker').text));
  assert.deepEqual([totem.secauth, quorum.twoNode], ['on', true]);
});

test('a file with an error, a long name or a key of its own is refused', () => {
  const refusal = (text: string, target: ConfTarget = 'proxmox'): string =>
    checkDesign(completeDesign(text, target), { target, engine: 'corosync' })
      .flatMap(({ detail, state }) => (state === 'fail' ? detail : []))
      .join();
  assert.equal(refusal(removeKey(draft(PAIR), 'quorum', 'two_node')), '');
  assert.match(refusal(setValue(draft(PAIR), 'totem', 'token', 'soon'), 'pacemaker'), /token/);
  assert.match(refusal(setValue(draft(PAIR), 'totem', 'cluster_name', 'a-name-of-sixteen')), /15/);
  assert.match(refusal(setValue(draft(PAIR), 'totem', 'keyfile', '/root/key'), 'pacemaker'), /new key/);
});
