/** No change of the members leaves a file with which two parts can both have quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withNextVote } from '../../../agent/changes/join/first-votes.ts';
import { expressFor } from '../../../agent/changes/move-engine/express.ts';
import {
  addNode,
  fitVotes,
  model,
  newConf,
  parse,
  removeNode,
  setValue,
  withDevice,
} from '../../../agent/core/conf/index.ts';
import { twoQuorumsOf } from '../../../agent/core/conf/two-quorums.ts';
import type { Result } from '../../../agent/core/result.ts';
import { checkVotes } from '../../../electron/host/drivers/proxmox/join-rules.ts';

const nodeOf = (nodeId: number, votes = 1) => ({
  nodeId,
  name: `n${nodeId}`,
  votes,
  addresses: [{ link: 0, address: `10.0.0.${nodeId}` }],
});
const confOf = (votes: readonly number[], keys: Readonly<Record<string, number>>): string =>
  Object.entries(keys).reduce(
    (text, [name, value]) => setValue(text, 'quorum', name, String(value)),
    newConf({ clusterName: 'c', transport: 'knet', secauth: 'on', nodes: votes.map((own, at) => nodeOf(at + 1, own)) }),
  );
const keysOf = (text: string) => model(parse(text)).quorum;
const faultOf = (text: string): string | null => twoQuorumsOf(model(parse(text)), 'corosync3')?.key ?? null;

function made<T>(result: Result<T, string>): T {
  assert.ok(result.ok);
  return result.value;
}

test('two parts can both have quorum only where each reaches what it expects', () => {
  assert.equal(faultOf(confOf([1, 1, 1, 1], { expected_votes: 3 })), 'expected_votes');
  assert.equal(faultOf(confOf([1, 1, 1, 1, 1], { expected_votes: 4 })), null);
  assert.equal(faultOf(confOf([3, 1], { expected_votes: 3 })), null);
  assert.equal(faultOf(confOf([1, 1, 1, 1], { expected_votes: 3, wait_for_all: 1 })), null);
  assert.equal(faultOf(confOf([1, 1, 1, 1], { expected_votes: 3, allow_downscale: 1 })), null);
  assert.equal(faultOf(withDevice(confOf([1, 1, 1, 1], { expected_votes: 3 }), 'w')), 'expected_votes');
  assert.equal(faultOf(confOf([1, 1, 3], { auto_tie_breaker: 1, wait_for_all: 1 })), 'auto_tie_breaker');
  assert.equal(faultOf(confOf([1, 1, 1], { auto_tie_breaker: 1, wait_for_all: 1 })), null);
  assert.equal(faultOf(confOf([1, 1], { two_node: 1 })), null);
  assert.equal(faultOf(confOf([1, 1, 1], { two_node: 1 })), 'two_node');
});

test('expected_votes follows a join, a first vote, a removal and a QDevice that rests', () => {
  const three = confOf([1, 1, 1], { expected_votes: 3 });
  assert.equal(keysOf(fitVotes(made(addNode(three, nodeOf(4))))).expectedVotes, 4);
  assert.equal(keysOf(fitVotes(made(removeNode(three, 3)))).expectedVotes, 2);
  const voteless = confOf([1, 1, 1, 0, 0], { expected_votes: 3 });
  assert.equal(keysOf(withNextVote(voteless, [4, 5], new Set([1, 2, 3, 4, 5]))?.after ?? '').expectedVotes, 4);
  const withQDeviceVote = withDevice(confOf([1, 1, 1, 1], { expected_votes: 5 }), 'w');
  assert.equal(keysOf(fitVotes(made(removeNode(withQDeviceVote, 4)))).expectedVotes, 3);
  const floor = confOf([1, 1, 1], { expected_votes: 3, allow_downscale: 1 });
  assert.equal(keysOf(fitVotes(made(addNode(floor, nodeOf(4))))).expectedVotes, 3);
});

test('a third node ends two_node, and a move to Corosync mends expected_votes', () => {
  assert.equal(keysOf(fitVotes(made(addNode(confOf([1, 1], { two_node: 1 }), nodeOf(3))))).twoNode, false);
  assert.equal(keysOf(made(expressFor(confOf([1, 1, 1, 1], { expected_votes: 3 }), 'corosync')).text).expectedVotes, 4);
});

test('a join by the pvecm of Proxmox VE, which leaves the line, is refused', () => {
  assert.match(checkVotes(confOf([1, 1, 1, 1], { expected_votes: 3 }))[0]?.detail ?? '', /Remove expected_votes/);
  assert.deepEqual(checkVotes(confOf([1, 1, 1, 1], {})), []);
});
