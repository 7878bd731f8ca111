/** Acks outside of the total order, where the engine has messages to one member. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { formed, has, type Group } from './replica-group.ts';

const outcomes = (group: Group): string[] => group.answers.map(({ errno }) => errno ?? 'ok');

describe('where the engine has messages to one member', () => {
  /** Nodes 1 and 2 store a write of node 1. Node 3 does not get it. */
  const storedByTwo = (): { group: Group; path: string } => {
    const group = formed(3, true);
    const path = group.submit(group.node(1));
    group.sequence(group.node(1));
    for (const node of [group.node(1), group.node(2)]) {
      group.deliver(node);
      group.store(node, 9);
    }
    return { group, path };
  };

  test('the member that a writer waits for tells it directly; it repeats that to all unless the writer says that it has its answer', () => {
    const { group } = storedByTwo();
    assert.deepEqual([group.node(2).outgoing.length, outcomes(group)], [0, []]);
    group.carry(0, true);
    assert.deepEqual(outcomes(group), ['ok']);
    group.tick(250);
    assert.equal(group.node(2).outgoing.length, 1);
  });

  test('a writer names the members that it waits for, so that the engine sends to them first', () => {
    const awaited = (group: Group): unknown[] => group.alive().map(({ replica }) => replica?.awaitedMembers());
    assert.deepEqual(awaited(formed(3, true)), [[2], [3], [1]]);
    assert.deepEqual(awaited(formed(5, true))[3], [1, 5]);
  });

  test('when that message is lost, the member tells the writer again after 25 ms', () => {
    const { group } = storedByTwo();
    group.carry(0, false);
    group.tick(25);
    group.carry(0, true);
    assert.deepEqual(outcomes(group), ['ok']);
  });

  test('when both are lost, the ack in the total order answers the writer', () => {
    const { group } = storedByTwo();
    group.carry(0, false);
    group.tick(25);
    group.carry(0, false);
    group.tick(250);
    group.settle();
    assert.deepEqual(outcomes(group), ['ok']);
  });

  test('when the disk of that member is slow, the ack of another one answers the writer within 25 ms', () => {
    const group = formed(3, true);
    const one = group.node(1);
    const two = group.node(2);
    const three = group.node(3);
    group.submit(one);
    group.sequence(one);
    for (const node of [one, two, three]) group.deliver(node);
    for (const node of [one, three]) group.store(node, 9);
    assert.deepEqual([three.outgoing.length, group.directs.length, outcomes(group)], [0, 0, []]);
    group.tick(25);
    assert.deepEqual([three.outgoing.length, group.directs.length], [0, 1]);
    group.carry(0, true);
    assert.deepEqual(outcomes(group), ['ok']);
  });

  test('a member that no writer has waited for asks its disk to hurry when its ack is due', () => {
    const group = formed(3, true);
    const one = group.node(1);
    const three = group.node(3);
    group.submit(one);
    group.sequence(one);
    for (const node of [one, three]) group.deliver(node);
    group.store(one, 9);
    group.tick(25);
    assert.deepEqual([three.flushes, group.directs.length], [1, 0]);
    group.store(three, 9);
    group.carry(0, true);
    assert.deepEqual(outcomes(group), ['ok']);
  });

  test('a write that was answered so survives its writer, also beside a member with a longer history past a gap', () => {
    const { group, path } = storedByTwo();
    group.carry(0, true);
    const one = group.node(1);
    const two = group.node(2);
    const three = group.node(3);
    for (let count = 0; count < 3; count += 1) group.submit(three);
    for (let count = 0; count < 3; count += 1) group.sequence(three);
    group.partition([[one, two], [three]], 0);
    group.store(three, 9);
    group.kill(one);
    group.partition([[two, three], [one]], 0);
    group.settle();
    assert.ok(has(three, path));
  });

  test('an ack that overtakes its operation answers the writer when the operation comes', () => {
    const group = formed(3, true);
    const one = group.node(1);
    const two = group.node(2);
    group.submit(one);
    group.sequence(one);
    group.deliver(two);
    group.store(two, 9);
    group.carry(0, true);
    group.deliver(one);
    assert.deepEqual(outcomes(group), []);
    group.store(one, 9);
    assert.deepEqual(outcomes(group), ['ok']);
  });

  test('a member that loses its path to the writer repeats its ack in the total order at once', () => {
    const { group } = storedByTwo();
    group.carry(0, false);
    group.step(group.node(2), { kind: 'unreached', members: [group.node(1).id] });
    group.settle();
    assert.deepEqual(outcomes(group), ['ok']);
    group.submit(group.node(1));
    group.settle();
    assert.deepEqual([outcomes(group), group.now], [['ok', 'ok'], 0]);
  });

  for (const size of [3, 16, 32]) {
    test(`among ${size} nodes only the writer multicasts, and each member sends it at most two acks`, () => {
      const group = formed(size, true);
      const log = group.node(1).ring?.log ?? [];
      const costOf = (writes: number): number[] => {
        const before = [log.length, group.sentDirects];
        for (let step = 0; step < 400; step += 1) {
          if (step < writes) group.submit(group.node(1));
          group.settle();
          group.tick(step < writes ? 1 : 10);
        }
        return [log.length, group.sentDirects].map((count, at) => count - (before[at] ?? 0));
      };
      // The writer ends with its own ack and with "answered". Each member acknowledges the last write once more.
      const awaited = Math.floor(size / 2);
      const others = size - 1;
      assert.deepEqual(costOf(1), [1 + 2, awaited + others]);
      assert.deepEqual(costOf(50), [50 + 2, 50 * awaited + others]);
      assert.equal(group.answers.length, 51);
    });
  }

  test('after the end of the ring a member tells nobody anything directly', () => {
    const group = formed(3, true);
    group.submit(group.node(1));
    group.submit(group.node(2));
    for (const id of [1, 2]) group.sequence(group.node(id));
    // Node 3 has not received the write of node 1, which is gone, but that of node 2.
    group.partition([[group.node(2), group.node(3)], [group.node(1)]], 0);
    group.store(group.node(3), 9);
    assert.deepEqual(group.directs, []);
  });
});
