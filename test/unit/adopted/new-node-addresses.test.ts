/** Tests the node ids and the link addresses of hosts that join a cluster without our agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConfNode } from '../../../agent/core/conf/index.ts';
import {
  chooseLinkAddresses,
  findUnresolved,
  listCandidateNames,
} from '../../../electron/host/drivers/adopted/new-node-addresses.ts';
import { assignNodeIds } from '../../../electron/host/drivers/adopted/new-node.ts';

/** `#` in a pattern stands for the node's number. */
const nodelistOf = (...patterns: string[]): ConfNode[] =>
  [1, 2].map((nodeId) => ({
    nodeId,
    name: `web${nodeId}`,
    votes: 1,
    addresses: patterns.map((pattern, link) => ({ link, address: pattern.replace('#', String(nodeId)) })),
  }));
const dns = (entries: Record<string, string>) => new Map(Object.entries(entries).map(([name, ip]) => [name, [ip]]));
const MEMBERS = {
  web1: '10.0.0.1',
  web2: '10.0.0.2',
  'web1-b.example.com': '10.0.1.1',
  'web2-b.example.com': '10.0.1.2',
};
const NAMED = nodelistOf('web#', 'web#-b.example.com');
const hostWith = (addresses: string[], sources: Record<string, string> = {}) => ({
  name: 'web3',
  sshAddress: '192.0.2.3',
  own: ['192.0.2.3', ...addresses].map((address) => ({ address, prefix: 24 })),
  sources: new Map(Object.entries(sources)),
});
const NEAR = hostWith(['10.0.0.3', '10.0.1.3']);

function choose(
  nodelist: ConfNode[],
  host: typeof NEAR,
  onMember: Record<string, string> = {},
  onHost = onMember,
  taken: string[] = [],
): string {
  const chosen = chooseLinkAddresses(nodelist, host, { onMembers: [dns(onMember)], onNewHosts: [dns(onHost)] }, taken);
  return chosen.ok ? chosen.value.map(({ address }) => address).join(' ') : chosen.error;
}

test('host names of the members lead to the right network on each link, and not to the SSH address', () => {
  assert.equal(choose(NAMED, NEAR, MEMBERS), '10.0.0.3 10.0.1.3');
  assert.match(choose(NAMED, NEAR), /^The members cannot resolve web1 and web2/);
});

test('the new node gets a name only where every node resolves it to an address of that host', () => {
  assert.deepEqual(listCandidateNames(NAMED, 'web3.example.com'), ['web3', 'web3-b.example.com']);
  const all = { ...MEMBERS, web3: '10.0.0.3', 'web3-b.example.com': '10.0.1.3' };
  assert.equal(choose(NAMED, NEAR, all), 'web3 web3-b.example.com');
  assert.equal(choose(NAMED, NEAR, all, { ...all, web3: '127.0.1.1' }), '10.0.0.3 web3-b.example.com');
  assert.equal(choose(NAMED, NEAR, MEMBERS, all), '10.0.0.3 10.0.1.3');
  assert.equal(choose(NAMED, NEAR, { ...all, web3: '10.0.0.99' }), '10.0.0.3 web3-b.example.com');
  assert.equal(choose(nodelistOf('10.0.0.#'), NEAR, all), '10.0.0.3');
});

test('a routed link takes the source address of its route, and two links never share an address', () => {
  const nodelist = nodelistOf('10.0.0.#', '10.0.1.#');
  const routed = hostWith(['10.5.0.3', '10.5.1.3'], { '10.0.0.1': '10.5.0.3', '10.0.1.1': '10.5.1.3' });
  assert.equal(choose(nodelist, routed), '10.5.0.3 10.5.1.3');
  const oneRoute = hostWith(['10.5.0.3'], { '10.0.0.1': '10.5.0.3', '10.0.1.1': '10.5.0.3' });
  assert.match(choose(nodelist, oneRoute), /^web3 needs an address in the network of link 1 .* has neither/);
});

test('two joining hosts never get the same address or id', () => {
  assert.equal(choose(nodelistOf('10.0.0.#'), hostWith(['10.0.0.3', '10.0.0.4']), {}, {}, ['10.0.0.3']), '10.0.0.4');
  const gap = [{ nodeId: 1 }, { nodeId: 3 }];
  assert.deepEqual(
    [assignNodeIds(gap, 2, false), assignNodeIds(gap, 2, true)],
    [
      [4, 5],
      [2, 4],
    ],
  );
});

test('a member name that the new host resolves differently, or not at all, is reported', () => {
  const own = dns({ web1: '10.0.0.1', web2: '10.9.9.9', 'web1-b.example.com': '10.0.1.1' });
  assert.deepEqual(findUnresolved(NAMED, [dns(MEMBERS)], own), ['web2', 'web2-b.example.com']);
});

test('a chosen address is used only if the host has it, and a chosen name only if all nodes resolve it alike', () => {
  const request = (address: string, link = 1) => ({
    ...hostWith(['10.0.0.3', '10.0.1.3', '10.0.1.33']),
    requested: [{ link, address }],
  });
  assert.equal(choose(NAMED, request('10.0.1.33'), MEMBERS), '10.0.0.3 10.0.1.33');
  assert.match(choose(NAMED, request('10.0.1.4'), MEMBERS), /^10\.0\.1\.4 is not an unused, permanent address of web3/);
  assert.match(choose(NAMED, request('10.0.1.3', 2), MEMBERS), /^The cluster has no link 2/);
  const resolved = { ...MEMBERS, other: '10.0.1.33' };
  assert.equal(choose(NAMED, request('other'), resolved), '10.0.0.3 other');
  assert.match(choose(NAMED, request('other'), MEMBERS, resolved), /^other does not resolve to the same/);
});
