/** The participants of a network test of the app, and their addresses and ports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterParticipants, freeParticipants, type Host } from '../../../electron/host/network/participants.ts';
import { enginePorts } from '../../../agent/core/probe/plan.ts';

/** A connected host with the agent, at these addresses. */
function host(id: string, ...addresses: string[]): Host {
  return {
    id,
    host: { name: id, address: addresses[0]?.split('/')[0] ?? '', port: 22, user: 'root', identityFile: null },
    connection: { kind: 'connected' },
    agent: { kind: 'running', version: 'test' },
    report: {
      hostname: id,
      addresses: addresses.map((one) => ({
        interface: 'eth0',
        address: one.split('/')[0] ?? '',
        prefix: Number(one.split('/')[1]),
        family: 4,
      })),
    },
    foreign: null,
  };
}

const ports = enginePorts(null);

test('free hosts are tested on every network that two of them share, first on that of the app', () => {
  const docker = '172.17.0.1/16';
  const found = freeParticipants(
    [
      host('a', '10.0.0.1/24', '10.9.0.1/24', docker),
      host('b', '10.0.0.2/24', '10.9.0.2/24', docker),
      host('c', '10.0.0.3/24', '192.168.7.3/24', docker),
    ],
    ports,
  );
  assert.deepEqual(
    found.map(({ name, addresses }) => [name, ...addresses.map(({ address, port }) => `${address}:${port}`)]),
    [
      ['a', '10.0.0.1:5405', '10.9.0.1:5406'],
      ['b', '10.0.0.2:5405', '10.9.0.2:5406'],
      ['c', '10.0.0.3:5405'],
    ],
  );
});

test('members are tested beside their engine, and a free host at its address on the same network', () => {
  const addresses = (last: number) => [{ link: 0, address: `10.9.0.${last}` }];
  const members = [
    { nodeId: 1, name: 'a', hostId: 'a', addresses: addresses(1) },
    { nodeId: 2, name: 'b', hostId: null, addresses: addresses(2) },
  ];
  const free = host('new', '10.0.0.7/24', '10.9.0.7/24');
  const found = clusterParticipants({ members }, [host('a', '10.0.0.1/24', '10.9.0.1/24'), free], [free], ports);
  assert.deepEqual(
    found.map(({ name, whyNot, addresses: own }) => [name, whyNot, own]),
    [
      ['a', null, [{ link: 0, address: '10.9.0.1', port: 5411, enginePort: 5405 }]],
      ['b', 'it is not in the list of hosts', [{ link: 0, address: '10.9.0.2', port: 5411, enginePort: 5405 }]],
      ['new', null, [{ link: 0, address: '10.9.0.7', port: 5405, enginePort: null }]],
    ],
  );
});
