import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumStatus } from '../../../electron/host/api.ts';
import { capabilitiesOf } from '../../../electron/host/drivers/capabilities.ts';
import { DRIVERS } from '../../../electron/host/drivers/pick-driver.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { gainOf } from '../../../renderer/features/join/gain.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';

interface Given {
  readonly off?: readonly number[];
  readonly quorum?: Partial<QuorumStatus>;
  readonly isOurs?: boolean;
  readonly manager?: 'pacemaker' | 'proxmox';
  readonly isQDevice?: boolean;
}

function told(
  nodes: number,
  hosts: number,
  { off = [], quorum, isOurs = true, isQDevice, manager = 'pacemaker' }: Given = {},
): string {
  const cluster = inventedSnapshot([{ name: 'prod', nodes, off }], 0).clusters[0] ?? assert.fail();
  const facts = { ...cluster.facts, deciding: isOurs ? 'tree' : 'corosync' } as const;
  const joined = {
    ...cluster,
    facts,
    capabilities: capabilitiesOf(DRIVERS[isOurs ? 'agent' : manager]),
    quorum: { ...cluster.quorum, ...quorum },
    adopted: isOurs ? null : { tool: null },
  };
  const { survives, votes, qdevice } = gainOf(joined, hosts, isQDevice);
  return `${votes}: ${survives}. ${qdevice ?? ''}`.trim();
}

const withQDevice = (nodes: number, votes: number): Partial<QuorumStatus> => ({
  expectedVotes: nodes + votes,
  totalVotes: nodes + votes,
  quorum: Math.floor((nodes + votes) / 2) + 1,
  witness: { host: 'w', votes, members: votes === 0 ? [] : [{ nodeId: nodeId(1), client: 'answers', votes: true }] },
});

test('an even number of nodes gains nothing without a QDevice, and an odd one does', () => {
  assert.equal(
    told(1, 1),
    '2 votes, 2 needed: still tolerates no failures. With a QDevice, the cluster would tolerate one failure.',
  );
  assert.equal(told(2, 1), '3 votes, 2 needed: tolerates one failure instead of none.');
  assert.equal(
    told(3, 1),
    '4 votes, 3 needed: still tolerates one failure. With a QDevice, the cluster would tolerate two failures.',
  );
  assert.equal(told(3, 2), '5 votes, 3 needed: tolerates two failures instead of one.');
});

test('a node that is down is not counted on', () => {
  assert.match(told(3, 1, { off: [3] }), /^4 votes, 3 needed: still tolerates no failures\./);
});

test('two_node ends with the third node', () => {
  const quorum = { flags: ['2Node'], quorum: 1 } as const;
  assert.equal(told(2, 1, { quorum, isOurs: false }), '3 votes, 2 needed: still tolerates one failure.');
});

test('our QDevice rests and wakes with the number of votes, and ends when it joins', () => {
  assert.equal(
    told(2, 1, { quorum: withQDevice(2, 1) }),
    '3 votes, 2 needed: still tolerates one failure. The QDevice will stop voting, because the nodes will have an odd number of votes.',
  );
  assert.equal(
    told(3, 1, { quorum: withQDevice(3, 0) }),
    '5 votes, 3 needed: tolerates two failures instead of one. The QDevice will vote again after the join.',
  );
  assert.match(told(3, 1, { quorum: withQDevice(3, 0), isQDevice: true }), /^4 votes, 3 needed: still tolerates one/);
});

test('the QDevice of an adopted cluster keeps its vote', () => {
  assert.equal(
    told(2, 1, { quorum: withQDevice(2, 1), isOurs: false }),
    '4 votes, 3 needed: still tolerates one failure.',
  );
});

test('the forecast follows the tool: pcs sets two_node for a pair, and Proxmox VE drops the QDevice for three nodes', () => {
  assert.match(told(1, 1, { isOurs: false }), /^2 votes, 1 needed: tolerates one failure instead of none\./);
  assert.match(told(1, 1, { isOurs: false, manager: 'proxmox' }), /^2 votes, 2 needed: still tolerates no failures/);
  assert.equal(
    told(2, 1, { quorum: withQDevice(2, 1), isOurs: false, manager: 'proxmox' }),
    '3 votes, 2 needed: still tolerates one failure. The QDevice will be removed, because there will be an odd number of nodes.',
  );
});
