/** Tests which parts of a cluster may go on alone, and which must wait for others although they are a majority. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { formed, has } from './replica-group.ts';

describe('parts of a group of replicas', () => {
  test('the part that the administrator lets go on prevails, and what the others wrote meanwhile is set aside', () => {
    const group = formed(5);
    const alone = group.nodes.slice(0, 2);
    const others = group.nodes.slice(2);
    group.partition([alone, others], 0);
    for (const node of alone) group.special.set(node, { quorate: true, needed: 2, expected: 2, byHand: true });
    for (const node of group.nodes) group.hearQuorum(node);
    group.settle();
    const kept = group.submit(group.node(1));
    group.settle();
    // The others form many more rings and write more.
    for (let round = 0; round < 20; round += 1) {
      group.partition([others], 0);
      group.settle();
      group.submit(group.node(3));
      group.settle();
    }
    assert.ok(group.answers.every(({ errno }) => errno === null));
    group.special.clear();
    group.partition([group.nodes], 0);
    group.settle();
    assert.ok(group.nodes.every((node) => has(node, kept)));
    for (const { asides } of others) assert.equal(asides.length, 1);
    assert.ok(group.node(3).asides[0]?.nodes.some(({ name }) => name.startsWith('n3-')));
  });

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
