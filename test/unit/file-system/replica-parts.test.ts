/** Tests which parts of a cluster must wait for others although they are a majority. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { formed } from './replica-group.ts';

describe('parts of a group of replicas', () => {
  test('replicas wait for those of earlier views whose writes they may lack, though they are a majority', () => {
    const group = formed(5);
    const rest = group.nodes.slice(2);
    // Nodes 1 and 2 have written alone. They are in the ring again, but their pmxcfs does not run.
    const predecessors = [{ nodes: group.nodes.slice(0, 2).map(({ id }) => id), votes: 2 }];
    for (const node of group.nodes) group.special.set(node, { predecessors });
    for (const id of [1, 2]) group.kill(group.node(id));
    group.settle();
    assert.ok(rest.every(({ replica }) => replica?.status().accepting === false));
    for (const id of [1, 2]) group.start(group.node(id));
    group.settle();
    assert.ok(rest.every(({ replica }) => replica?.status().accepting === true));
  });
});
