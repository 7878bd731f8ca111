/** Tests which nodes may change the tree, and how many of them must have stored a write. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { quorateWithTree } from '../../../agent/pmxcfs/quorate.ts';
import { treeVotes, type TreeVotes } from '../../../agent/core/quorum/tree-votes.ts';

interface Ring {
  readonly here: readonly number[];
  readonly nodes: number;
  readonly flags?: readonly string[];
  readonly expected?: number;
  readonly tieNode?: number;
  readonly byHand?: true;
}

/** Makes the votes of a part that the engine calls quorate. Every node has one vote. */
function votes(engine: 'totem' | 'corosync', { byHand, expected, flags = [], here, nodes, tieNode }: Ring): TreeVotes {
  const voters = Array.from({ length: nodes }, (_, index) => {
    return { nodeId: index + 1, votes: 1, state: here.includes(index + 1) ? 'member' : 'absent' } as const;
  });
  const expectedVotes = expected ?? nodes;
  const counted = { quorate: true, expectedVotes, totalVotes: here.length, quorum: Math.floor(expectedVotes / 2) + 1 };
  return treeVotes(
    engine,
    { ...counted, flags, ...(tieNode !== undefined && { tieNode }), ...(byHand && { byHand }) },
    voters,
  );
}

describe('the bundled engine', () => {
  test('a majority of the expected votes stores a write, or all of a half', () => {
    assert.equal(votes('totem', { here: [1, 2, 3, 4], nodes: 4 }).needed, 3);
    assert.equal(votes('totem', { here: [1, 2], nodes: 4, flags: ['AutoTieBreaker'] }).needed, 2);
    assert.equal(votes('totem', { here: [1, 2, 3], nodes: 5, expected: 3, flags: ['LastManStanding'] }).needed, 2);
    assert.equal(votes('totem', { here: [1, 2], nodes: 2, flags: ['2Node'] }).needed, 2);
    assert.equal(votes('totem', { here: [1], nodes: 2, flags: ['2Node'] }).needed, 1);
  });
});

describe('Corosync', () => {
  const isWritable = (ring: Ring): boolean => votes('corosync', ring).quorate;

  test('auto_tie_breaker: the half with the node that breaks ties', () => {
    const flags = ['AutoTieBreaker'];
    assert.ok(isWritable({ here: [1, 4], nodes: 4, flags, tieNode: 1 }));
    assert.ok(
      !isWritable({ here: [2, 3], nodes: 4, flags, tieNode: 1 }),
      'when node 1 was down, Corosync takes node 2',
    );
    assert.ok(isWritable({ here: [3, 4], nodes: 4, flags, tieNode: 4 }));
  });

  test('two_node: both are quorate, and only one writes; the other one after "pvecm expected 1"', () => {
    const flags = ['2Node', 'WaitForAll'];
    assert.ok(isWritable({ here: [1], nodes: 2, flags }));
    const second = votes('corosync', { here: [2], nodes: 2, flags });
    assert.equal(second.quorate, false);
    assert.match(second.refused ?? '', /1 of 2 votes is here.*pvecm expected 1$/);
    assert.deepEqual(votes('corosync', { here: [2], nodes: 2, flags, expected: 1, byHand: true }), {
      quorate: true,
      needed: 1,
      byHand: true,
      refused: null,
    });
  });

  test('last_man_standing: a majority of all nodes, whatever Corosync expects now', () => {
    const flags = ['LastManStanding'];
    assert.equal(votes('corosync', { here: [1, 2, 3], nodes: 5, expected: 3, flags }).needed, 3);
    const rest = votes('corosync', { here: [1, 2], nodes: 5, expected: 2, flags });
    assert.match(rest.refused ?? '', /run this on every remaining node: pvecm expected \d/);
  });
});

describe('a node is shown as quorate', () => {
  test('only where /etc/pve takes writes', () => {
    const status = { quorum: { quorate: true, flags: ['Quorate', 'AutoTieBreaker'] } } as const;
    const shown = (accepting?: boolean): boolean =>
      quorateWithTree(status, { mode: 'cluster', ...(accepting !== undefined && { accepting }) }).quorum.quorate;
    assert.deepEqual([shown(true), shown(false), shown()], [true, false, true]);
    const { quorum } = quorateWithTree(status, null);
    assert.deepEqual(quorum, { quorate: false, flags: ['AutoTieBreaker'] });
  });
});
