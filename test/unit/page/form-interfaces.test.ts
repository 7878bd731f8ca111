/** The form offers a node's own addresses, and selects one only when there is no other choice. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import type { HostView } from '../../../electron/host/api.ts';
import { machinesOf, offersFor, onlyCommonNetwork } from '../../../renderer/features/addresses/address-offers.ts';

const CONF = newConf({
  clusterName: 'c',
  transport: 'knet',
  secauth: 'on',
  nodes: [1, 2, 3].map((nodeId) => ({
    nodeId,
    name: `n${nodeId}`,
    votes: 1,
    addresses: [{ link: 0, address: `10.0.0.${nodeId}` }],
  })),
});

/** Hosts n1, n2, ... with an address on each of these networks. */
const hosts = (...networks: readonly (readonly string[])[]): HostView[] =>
  networks.map((of, index) => {
    const addresses = of.map((network, at) => ({
      interface: `eth${at}`,
      address: `${network}.${index + 1}`,
      prefix: 24,
      family: 4 as const,
    }));
    const report = { hostname: `n${index + 1}`, addresses };
    return { id: `h${index}`, connection: { kind: 'connected' }, report } as unknown as HostView;
  });
const machines = (...networks: readonly (readonly string[])[]) => machinesOf(CONF, null, hosts(...networks));
const chosen = (...networks: readonly (readonly string[])[]) => [...onlyCommonNetwork(machines(...networks)).values()];

describe('addresses in the form', () => {
  test('are those of the node’s interfaces that no other link of it uses', () => {
    const [first] = machines(['10.0.0', '10.1.0'], [], []);
    assert.ok(first !== undefined);
    assert.deepEqual(offersFor(first, null), [{ address: '10.1.0.1', interface: 'eth1', network: '10.1.0.0/24' }]);
    assert.deepEqual(
      offersFor(first, 0).map(({ address }) => address),
      ['10.0.0.1', '10.1.0.1'],
    );
  });

  test('exclude a floating address, unless the node uses it already', () => {
    const marked = hosts(['10.0.0', '10.1.0']).map(({ report, ...host }) => ({
      ...host,
      report: report && {
        ...report,
        addresses: report.addresses.map((entry) => ({ ...entry, isTransient: true as const })),
      },
    }));
    const [first = assert.fail()] = machinesOf(CONF, null, marked);
    assert.deepEqual(offersFor(first, null), []);
    assert.deepEqual(
      offersFor(first, 0).map(({ address }) => address),
      ['10.0.0.1'],
    );
  });

  test('are chosen for a new link where all nodes share exactly one network that is not in use', () => {
    const two = ['10.0.0', '10.1.0'];
    assert.deepEqual(chosen(two, two, two), ['10.1.0.1', '10.1.0.2', '10.1.0.3']);
    assert.deepEqual(chosen(two, two, ['10.0.0']), [], 'one node is not on it');
    assert.deepEqual(chosen(['10.0.0'], ['10.0.0'], ['10.0.0']), [], 'there is no second network');
    const three = [...two, '10.2.0'];
    assert.deepEqual(chosen(three, three, three), [], 'there are two to choose from');
    assert.deepEqual(chosen(two, two), [], 'one node is not connected');
  });
});
