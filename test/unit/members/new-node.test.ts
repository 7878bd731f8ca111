/** The place of a new node in the nodelist: its id, and its address on each link. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import { offer, placeFor, type AddNodeRequest, type KnownNodes } from '../../../agent/core/changes/join/new-node.ts';

/** Members hp1 and hp2 with one address on each of these networks. */
const cluster = (...networks: string[]) =>
  modelOf(
    newConf({
      clusterName: 'lab',
      transport: 'knet',
      secauth: 'on',
      nodes: [1, 2].map((id) => ({
        nodeId: id,
        name: `hp${id}`,
        votes: 1,
        addresses: networks.map((network, link) => ({ link, address: `${network}${id}` })),
      })),
    }),
  );
const nobody: KnownNodes = { resolved: new Map(), usedIds: [] };
const hp3: AddNodeRequest = {
  name: 'hp3',
  addresses: [],
  nodeId: null,
  votes: 1,
  offered: ['192.168.1.3', '10.10.10.3', '10.10.20.3'].map((address) => ({ address, prefix: 24 })),
};
const addressesOf = (conf: ReturnType<typeof cluster>, request: AddNodeRequest, known = nobody) => {
  const place = placeFor(conf, request, known);
  return place.ok ? place.value.addresses.map(({ link, address }) => `${link} ${address}`) : place.error;
};

describe('the addresses of a new node', () => {
  test('are in the network of each link that the members use', () => {
    assert.deepEqual(addressesOf(cluster('10.10.20.', '10.10.10.'), hp3), ['0 10.10.20.3', '1 10.10.10.3']);
  });
  test('may be given for some links, and are found for the others', () => {
    const given = { ...hp3, addresses: [{ link: 0, address: '172.16.0.3' }] };
    assert.deepEqual(addressesOf(cluster('10.10.10.', '10.10.20.'), given), ['0 172.16.0.3', '1 10.10.20.3']);
  });
  test('are found where the members are listed by host name', () => {
    const known = { ...nobody, resolved: new Map([['hp1', ['10.10.20.1']]]) };
    assert.deepEqual(addressesOf(cluster('hp'), hp3, known), ['0 10.10.20.3']);
  });
  test('may be behind a router on link 0: the node then uses its preferred address', () => {
    assert.deepEqual(addressesOf(cluster('172.16.0.'), hp3), ['0 192.168.1.3']);
  });
  test('are missing when the node is not in the network of a second link', () => {
    const message = addressesOf(cluster('10.10.10.', '172.16.0.'), hp3);
    assert.match(
      String(message),
      /no address in the network of link 1, where the members have 172\.16\.0\.1, 172\.16\.0\.2/,
    );
  });
  test('are never those of a member, which bridges of containers have on every host', () => {
    const offered = [{ address: '10.10.10.1', prefix: 24 }, ...hp3.offered];
    assert.deepEqual(addressesOf(cluster('10.10.10.'), { ...hp3, offered }), ['0 10.10.10.3']);
  });
});

describe('the id of a new node', () => {
  const idOf = (nodeId: number | null, usedIds: number[]) => {
    const place = placeFor(cluster('10.10.10.'), { ...hp3, nodeId }, { ...nobody, usedIds });
    return place.ok ? place.value.nodeId : place.error;
  };
  test('is higher than that of every node that the cluster has had', () => {
    assert.equal(idOf(null, []), 3);
    assert.equal(idOf(null, [4, 7]), 8);
  });
  test('may be chosen, but not from those of removed nodes', () => {
    assert.equal(idOf(5, [4]), 5);
    assert.match(String(idOf(4, [4])), /belonged to a node that was removed/);
  });
});

describe('the addresses that a node offers', () => {
  const own = ['127.0.0.1', 'fe80::1', '10.0.0.3', '192.168.1.3'].map((address) => ({ address, prefix: 24 }));
  const offered = (preferred: string | null) => offer(preferred, own).map(({ address }) => address);
  test('begin with the preferred one, and are reachable from other machines', () => {
    assert.deepEqual(offered('192.168.1.3'), ['192.168.1.3', '10.0.0.3']);
  });
  test('do not have one that is translated on the way', () => {
    assert.deepEqual(offered('203.0.113.7'), ['10.0.0.3', '192.168.1.3']);
  });
});
