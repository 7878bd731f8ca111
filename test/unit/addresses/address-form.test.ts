import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findLostGateway,
  listLinkRows,
  listNetworks,
  moveToSubnet,
  proposeAddresses,
  toRequest,
} from '../../../renderer/features/addresses/address-form.ts';

const nodes = [1, 2].map((nodeId) => ({
  nodeId,
  name: `pve${nodeId}`,
  freeNics: ['eno3'],
  addresses: [
    {
      address: `192.168.1.${nodeId}`,
      prefix: 24,
      device: 'vmbr0',
      isDynamic: false,
      link: null,
      gateway: '192.168.1.254',
    },
    { address: `10.0.0.1${nodeId}`, prefix: 24, device: 'eno2', isDynamic: false, link: 0, gateway: null },
  ],
}));
const none = { nics: new Map(), gateway: '' };

test('a typed subnet keeps the host part of each address', () => {
  const [link, management] = listNetworks(nodes);
  assert.deepEqual([link?.subnet, management?.subnet], ['10.0.0.0/24', '192.168.1.0/24']);
  const addresses = proposeAddresses(nodes, management?.rows ?? [], '172.16.0.0/16');
  assert.deepEqual([...addresses.values()], ['172.16.0.1/16', '172.16.0.2/16']);
  assert.equal(findLostGateway(management?.rows ?? [], addresses)?.address, '192.168.1.254');
  for (const typed of ['', '10.1', '10.1.0.0/99', '999.1.0.0/24'])
    assert.equal(moveToSubnet({ address: '10.0.0.5', prefix: 24 }, typed), null);
});

test('a change names only the nodes that change, and a new link needs all', () => {
  const rows = listNetworks(nodes)[0]?.rows ?? [];
  const addresses = new Map([
    [1, '10.0.0.11/24'],
    [2, ' 10.0.0.99 '],
  ]);
  assert.deepEqual(toRequest(rows, { ...none, addresses })?.nodes, [{ nodeId: 2, from: '10.0.0.12', to: '10.0.0.99' }]);
  const linkRows = listLinkRows(nodes);
  assert.equal(toRequest(linkRows, { ...none, addresses: new Map([[1, '10.5.0.1/24']]) }), null);
  assert.deepEqual(
    toRequest(linkRows, { ...none, addresses: proposeAddresses(nodes, linkRows, '10.5.0.0/24') })?.nodes[1],
    { nodeId: 2, device: 'eno3', to: '10.5.0.12/24' },
  );
});
