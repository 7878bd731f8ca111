/** The options of "pvecm create" and "pvecm add": the addresses on each link, and a command that is given again. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Command } from 'commander';
import { digestOf } from '../../../agent/cli/members/host-key.ts';
import {
  addLinkOptions,
  addNetworkOptions,
  givenLinks,
  linksInNetworks,
} from '../../../agent/cli/members/pvecm-links.ts';
import { longOption } from '../../../agent/cli/run-pvecm.ts';
import { isMemberAsWanted } from '../../../agent/changes/join/already-member.ts';
import { createCluster } from '../../../agent/changes/create/create.ts';
import { memoryNode, stepWatcher } from './memory-node.ts';

/** The links of a command line on a node with an address on three networks: `0 ADDRESS PRIORITY`. */
async function links(line: string): Promise<string[]> {
  const command = addNetworkOptions(addLinkOptions(new Command('create').argument('<name>')))
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
  command.parse(line.split(' ').map(longOption), { from: 'user' });
  const node = memoryNode('hp1');
  node.owns.push('10.10.10.1', '10.10.20.1');
  const found = await linksInNetworks(node.ports, givenLinks(command.opts()), command.opts());
  return found.map(({ link, address, priority }) => `${link} ${address}${priority === null ? '' : ` ${priority}`}`);
}

describe('the links of a command line', () => {
  for (const [line, expected] of [
    ['test --ring0_addr 10.10.10.1 --bindnet0_addr 10.10.10.0', ['0 10.10.10.1']],
    [
      'test -bindnet0_addr 10.10.10.1 -ring0_addr 10.10.10.1 -bindnet1_addr 10.10.20.1 -ring1_addr 10.10.20.1',
      ['0 10.10.10.1', '1 10.10.20.1'],
    ],
    ['test --bindnet0_addr 10.10.20.0', ['0 10.10.20.1']],
    ['test --link0 10.10.10.1,priority=20 --link1 address=10.10.20.1', ['0 10.10.10.1 20', '1 10.10.20.1']],
    ['test', []],
  ] as const) {
    test(line, async () => assert.deepEqual(await links(line), expected));
  }
  for (const [line, reason] of [
    ['test --ring0_addr 10.10.10.1 --bindnet0_addr 10.10.20.0', /10\.10\.10\.1 is not in the network of 10\.10\.20\.0/],
    ['test --bindnet0_addr 172.16.0.0', /no address in the network of 172\.16\.0\.0/],
    ['test --link0 10.0.0.1 --ring0_addr 10.10.10.1', /specify only one of them/],
    ['test --link0 10.0.0.1,priority=high', /priority=0 to 255/],
    ['test --link8 10.0.0.1', /unknown option/],
  ] as const) {
    test(`refused: ${line}`, () => assert.rejects(links(line), reason));
  }
});

describe('a command that is given again', () => {
  const wanted = { clusterName: 'lab', engine: null, addresses: [], nodeId: null, votes: null };
  test('finds a member that is as wanted, and says what differs otherwise', async () => {
    const node = memoryNode('hp1');
    assert.equal(isMemberAsWanted(node.ports, wanted), false);
    const request = { clusterName: 'lab', engine: 'totem', links: [], linkMode: null, nodeId: null, votes: 1 } as const;
    await createCluster(node.ports, request, stepWatcher());
    assert.equal(isMemberAsWanted(node.ports, wanted), true);
    assert.equal(isMemberAsWanted(node.ports, { ...wanted, addresses: [{ link: 0, address: '10.0.0.1' }] }), true);
    assert.throws(
      () => isMemberAsWanted(node.ports, { ...wanted, clusterName: 'other' }),
      /already in the cluster lab/,
    );
    assert.throws(() => isMemberAsWanted(node.ports, { ...wanted, votes: 2 }), /its number of votes is 1, not 2/);
  });
});

test('a fingerprint is read as ssh shows it, and in hexadecimal with or without colons', () => {
  const hex = '00'.repeat(31) + 'ff';
  const base64 = Buffer.from(hex, 'hex').toString('base64').replace('=', '');
  for (const text of [`SHA256:${base64}`, hex, hex.toUpperCase().match(/../g)?.join(':') ?? '']) {
    assert.equal(digestOf(text), base64);
  }
  assert.throws(() => digestOf('MD5:00:11'), /not a SHA-256 fingerprint/);
});
