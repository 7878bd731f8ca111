import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import {
  HistoryMarks,
  MemberAcks,
  mustAckPromptly,
  OwedAcks,
  OwnAcks,
} from '../../../agent/core/replica/acknowledgements.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

interface Applied {
  readonly node: number;
  readonly session: number;
  readonly counter: number;
}

const historyOf = (all: readonly Applied[]): HistoryMarks => {
  const history = new HistoryMarks();
  all.forEach(({ node, session, counter }, at) => history.applied(at + 1, nodeId(node), session, counter));
  return history;
};
const applied: fc.Arbitrary<Applied> = fc.record({
  node: fc.integer({ min: 1, max: 3 }),
  session: fc.constantFrom(1, 2, 1_790_000_000_000),
  counter: fc.nat(4),
});
const some = fc.array(applied, { maxLength: 6 });

describe('history marks', () => {
  test('a history is confirmed only by one with the same operations up to that index', async () => {
    await fc.assert(
      fc.property(some, some, fc.nat(6), (ours, theirs, index) => {
        fc.pre(index <= theirs.length);
        const same = JSON.stringify(ours.slice(0, index)) === JSON.stringify(theirs.slice(0, index));
        assert.equal(historyOf(ours).confirms(index, historyOf(theirs).markAt(index)), same);
      }),
    );
  });

  test('below the confirmed index no mark is compared', () => {
    const operations = [1, 2, 3].map((counter) => ({ node: 1, session: 9, counter }));
    const ours = historyOf(operations);
    const theirs = historyOf(operations);
    assert.equal(ours.confirmed, 0);
    assert.ok(ours.confirms(2, theirs.markAt(2)));
    assert.equal(ours.confirmed, 2);
    assert.ok(ours.confirms(1, 12_345));
    assert.ok(!ours.confirms(3, 12_345));
    assert.equal(ours.confirmed, 2);
  });

  test('after a missing message, a complete history confirms nothing', () => {
    const operations = [1, 2, 3, 4].map((counter) => ({ node: 1, session: 9, counter }));
    const whole = historyOf(operations);
    const pastGap = historyOf(operations.filter(({ counter }) => counter !== 2));
    assert.ok(pastGap.confirms(1, whole.markAt(1)));
    for (const index of [2, 3, 4]) assert.ok(!pastGap.confirms(index, whole.markAt(index)));
  });

  test('marks are kept until a later one is stored', () => {
    const history = historyOf([1, 2].map((counter) => ({ node: 1, session: 9, counter })));
    const first = history.markAt(1);
    const second = history.markAt(2);
    assert.ok(history.confirms(2, second));
    assert.deepEqual([history.markAt(1), history.markAt(2)], [first, second]);
    history.applied(3, nodeId(1), 9, 3);
    history.stored(2);
    assert.equal(history.markAt(2), second);
  });

  test('marks are non-negative safe integers, so that a message can carry them', async () => {
    await fc.assert(
      fc.property(some, (all) => {
        const mark = historyOf(all).markAt(all.length);
        assert.ok(Number.isSafeInteger(mark) && mark >= 0);
      }),
    );
  });
});

describe('acknowledgements', () => {
  const members = [1, 2, 3].map(nodeId);
  const votes = new Map(members.map((node) => [node, 1]));
  test('the majority index is what members with enough votes have stored', () => {
    const acks = new MemberAcks();
    const quorum = { quorate: true, needed: 2, expected: 9, votes };
    assert.equal(acks.majorityIndex(members, quorum), -1);
    acks.note(nodeId(1), 7);
    assert.equal(acks.majorityIndex(members, quorum), -1);
    acks.note(nodeId(3), 5);
    assert.equal(acks.majorityIndex(members, quorum), 5);
    acks.note(nodeId(2), 6);
    assert.equal(acks.majorityIndex(members, quorum), 6);
  });
  test('votes count, not nodes', () => {
    const acks = new MemberAcks();
    acks.note(nodeId(2), 4);
    const heavy = new Map(votes).set(nodeId(2), 3);
    assert.equal(acks.majorityIndex(members, { quorate: true, needed: 3, expected: 9, votes: heavy }), 4);
  });
  test('if one vote is quorum but two nodes are present, both must store', () => {
    const acks = new MemberAcks();
    const two = members.slice(0, 2);
    const quorum = { quorate: true, needed: 1, expected: 9, votes };
    acks.note(nodeId(1), 4);
    assert.equal(acks.majorityIndex(two, quorum), -1);
    assert.equal(acks.majorityIndex([nodeId(1)], quorum), 4);
  });
  test('one ack is in flight at a time; the next one covers everything stored in between', () => {
    const own = new OwnAcks();
    for (const index of [0, 1, 5]) own.request(index);
    assert.equal(own.next(), null);
    own.stored(0);
    assert.equal(own.next(), 0);
    own.stored(1);
    own.stored(5);
    assert.equal(own.next(), null);
    own.delivered();
    assert.equal(own.next(), 5);
  });
  test('an owed ack is put off while its sender gets answers, and ends with the last answer', () => {
    const owed = new OwedAcks();
    const sender = nodeId(1);
    for (const counter of [13, 14, 15]) owed.add(sender, counter, 100, 40);
    owed.answered(sender, 13, 120);
    assert.equal(owed.due, 140);
    owed.answered(sender, 14, 120);
    assert.deepEqual([owed.take(159), owed.take(160), owed.due], [[], [sender], Infinity]);
    owed.add(sender, 15, 200, 40);
    owed.answered(sender, 16, 210);
    assert.equal(owed.due, Infinity);
  });
  test('the members after the sender acknowledge at once, until they are a majority with it', () => {
    const members = [1, 2, 3, 4, 5].map(nodeId);
    const quorum = { quorate: true, needed: 3, expected: 5, votes: new Map(members.map((node) => [node, 1])) };
    const prompt = (sender: number, behind: readonly number[] = []): number[] =>
      members.filter((self) =>
        mustAckPromptly(self, nodeId(sender), { members, behind: new Set(behind.map(nodeId)), quorum }),
      );
    assert.deepEqual(prompt(1), [2, 3]);
    assert.deepEqual(prompt(4), [1, 5]);
    assert.deepEqual(prompt(1, [2]), [3, 4]);
    assert.deepEqual(prompt(1, [2, 3, 4]), [2, 5], 'one that was behind is needed');
    assert.ok(
      mustAckPromptly(nodeId(1), nodeId(1), {
        members: [nodeId(1)],
        behind: new Set(),
        quorum: { ...quorum, needed: 1 },
      }),
    );
  });
  test('the sender and the members that acknowledge at once are always a majority', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(3), { minLength: 1, maxLength: 6 }), fc.nat(), fc.nat(), (list, from, needed) => {
        const members = list.map((_, at) => nodeId(at + 1));
        const votes = new Map(members.map((node, at) => [node, list[at] ?? 0]));
        const quorum = { quorate: true, needed: 1 + (needed % 8), expected: 9, votes };
        const sender = members[from % members.length] ?? nodeId(1);
        const acks = new MemberAcks();
        const prompt = members.filter((self) => mustAckPromptly(self, sender, { members, behind: new Set(), quorum }));
        for (const node of [...prompt, sender]) acks.note(node, 7);
        const all = new MemberAcks();
        for (const node of members) all.note(node, 7);
        assert.equal(acks.majorityIndex(members, quorum), all.majorityIndex(members, quorum));
      }),
    );
  });
});
