import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { planEpoch } from '../../../agent/core/replica/agreement.ts';
import { ReplicatedState, Sessions } from '../../../agent/core/replica/replicated-state.ts';
import {
  PART_BYTES,
  decodeMessage,
  encodeMessage,
  splitIntoParts,
  PartAssembler,
  type ReplicaMessage,
  type StateMessage,
} from '../../../agent/core/replica/messages.ts';
import { Replica } from '../../../agent/core/replica/replica.ts';
import { FRESH_IMAGE, type ReplicaImage } from '../../../agent/core/replica/types.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import { sha } from './replica-group.ts';

/** Objects with a prototype, as deepEqual expects them. */
const plain = { noNullPrototype: true };
const hex = (digits: number): fc.Arbitrary<string> =>
  fc
    .array(fc.constantFrom(...'0123456789abcdef'), { minLength: digits, maxLength: digits })
    .map((list) => list.join(''));
const roundId = { tag: hex(32), round: fc.nat(5) };
const part = fc
  .tuple(fc.nat(20), fc.nat(20))
  .map(([left, right]) => ({ part: Math.min(left, right), parts: Math.max(left, right) + 1 }));
const piece = { bytes: fc.uint8Array({ maxLength: 60 }) };
const count = fc.maxSafeNat();
const stateMessage: fc.Arbitrary<StateMessage> = fc.record(
  {
    kind: fc.constant('state' as const),
    ...roundId,
    branch: hex(16),
    confirmed: fc.nat(9),
    promised: fc.nat(9),
    mayHaveLostWrites: fc.boolean(),
    version: fc.record({ epoch: fc.nat(4), index: fc.nat(9) }, plain),
    digest: fc.uint8Array({ minLength: 2, maxLength: 2 }),
  },
  plain,
);
const message: fc.Arbitrary<ReplicaMessage> = fc.oneof(
  fc.record(
    { kind: fc.constant('hello' as const), session: count, count, oldest: fc.nat(9), newest: fc.nat(9) },
    plain,
  ),
  stateMessage,
  fc.record({ kind: fc.constant('promise' as const), ...roundId, epoch: count }, plain),
  fc.record(
    {
      kind: fc.constantFrom('difference' as const, 'inventory' as const),
      ...roundId,
      ...piece,
      sequence: fc.nat(9),
      last: fc.boolean(),
    },
    plain,
  ),
  fc
    .tuple(
      part,
      fc.record(
        {
          kind: fc.constant('operation' as const),
          ...roundId,
          ...piece,
          session: count,
          counter: count,
          floor: count,
          mtimeS: fc.integer(),
        },
        plain,
      ),
    )
    .map(([which, rest]) => ({ ...rest, ...which })),
  fc.record({ kind: fc.constant('ack' as const), ...roundId, epoch: count, index: count, mark: count }, plain),
  fc.record({ kind: fc.constant('unready' as const), ...roundId }, plain),
);

describe('messages between replicas', () => {
  test('every message can be encoded and decoded', async () => {
    await fc.assert(fc.property(message, (each) => assert.deepEqual(decodeMessage(encodeMessage(each)), each)));
  });
  test('random, damaged and truncated bytes never throw', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => void decodeMessage(bytes)));
    await fc.assert(
      fc.property(message, fc.nat(), fc.nat(255), (each, at, value) => {
        const bytes = encodeMessage(each).slice();
        bytes[at % bytes.length] = value;
        decodeMessage(bytes);
        assert.equal(decodeMessage(bytes.subarray(0, at % bytes.length)), null);
      }),
    );
  });
  test('a replica ignores invalid messages', async () => {
    const quorum = { quorate: true, needed: 1, expected: 9, votes: new Map([[nodeId(1), 1]]) };
    await fc.assert(
      fc.property(fc.array(fc.oneof(message.map(encodeMessage), fc.uint8Array({ maxLength: 60 }))), (payloads) => {
        const opened = Replica.open({ self: nodeId(1), mode: 'cluster', session: 1, hash: sha, image: FRESH_IMAGE });
        assert.ok(opened.ok);
        const ring = { representative: nodeId(1), sequence: 4 };
        opened.value.step({ kind: 'view', ring, members: [nodeId(1), nodeId(2)], quorum }, 0);
        for (const payload of payloads) {
          opened.value.step({ kind: 'deliver', sender: nodeId(2), payload, isRemainder: false }, 0);
          opened.value.step({ kind: 'direct', sender: nodeId(2), payload }, 0);
        }
        assert.equal(opened.value.version.epoch, 0);
      }),
    );
  });
  test('parts are joined again; an operation without its first part is ignored', () => {
    const whole = Uint8Array.from({ length: 2 * PART_BYTES + 5 }, (_, at) => at % 251);
    const pieces = splitIntoParts(whole);
    assert.equal(pieces.length, 3);
    const parts = new PartAssembler();
    assert.deepEqual(
      pieces.slice(1).map((each) => parts.add(each)),
      [null, null],
    );
    assert.deepEqual(
      pieces.map((each) => parts.add(each)?.length ?? null),
      [null, null, whole.length],
    );
    assert.deepEqual(splitIntoParts(new Uint8Array()), [{ part: 0, parts: 1, bytes: new Uint8Array() }]);
  });
});

describe('the choice of the leader', () => {
  const ring = { representative: nodeId(1), sequence: 8 };
  const states = fc
    .array(stateMessage, { minLength: 1, maxLength: 5 })
    .map((list) => new Map(list.map((state, index) => [nodeId(index + 1), state])));
  test('no member is more advanced than the leader, and the epoch is new to all', async () => {
    await fc.assert(
      fc.property(states, (all) => {
        const plan = planEpoch(ring, all, new Map());
        assert.ok(plan);
        assert.ok(!plan.behind.has(plan.leader));
        assert.ok(plan.epoch >= ring.sequence);
        for (const state of all.values()) {
          assert.ok(plan.epoch > state.promised && plan.epoch > state.version.epoch);
          assert.ok(state.version.epoch <= plan.state.version.epoch);
          if (state.version.epoch === plan.state.version.epoch) assert.ok(state.confirmed <= plan.state.confirmed);
        }
      }),
    );
  });
  test('among equal members the lowest id leads, and none is behind', async () => {
    await fc.assert(
      fc.property(stateMessage, (state) => {
        const plan = planEpoch(ring, new Map([3, 2, 5].map((id) => [nodeId(id), state])), new Map());
        assert.equal(plan?.leader, 2);
        assert.equal(plan.behind.size, 0);
      }),
    );
  });
  test('a fresh database never leads', () => {
    const fresh = {
      kind: 'state',
      tag: '',
      round: 0,
      branch: '',
      confirmed: 0,
      promised: 0,
      mayHaveLostWrites: false,
    } as const;
    const [empty, local] = [0, 7].map((index) => ({
      ...fresh,
      version: { epoch: 0, index },
      digest: Uint8Array.of(index),
    }));
    assert.ok(empty && local);
    const plan = planEpoch(
      ring,
      new Map([
        [nodeId(1), empty],
        [nodeId(2), local],
      ]),
      new Map(),
    );
    assert.deepEqual([plan?.leader, [...(plan?.behind ?? [])]], [2, [1]]);
  });
});

describe('the replicated state', () => {
  const base = { branch: '', lineage: [], sessions: [], version: { epoch: 0, index: 0 } };
  test('knows whether it includes another history', () => {
    const state = new ReplicatedState(new Tree(), { ...base, version: { epoch: 4, index: 6 }, branch: 'aa' });
    state.beginEpoch(8, 'bb');
    const includes = (epoch: number, branch: string, index: number): boolean =>
      state.includes({ version: { epoch, index }, branch });
    assert.ok(includes(4, 'aa', 6) && includes(8, 'bb', 0) && includes(0, '', 0));
    assert.ok(!includes(4, 'aa', 7) && !includes(4, 'cc', 6) && !includes(8, 'bb', 1) && !includes(0, '', 1));
  });
  test('a damaged image is refused with the reason', () => {
    const orphan: ReplicaImage = {
      ...FRESH_IMAGE,
      nextInode: 9,
      nodes: [
        {
          inode: 5,
          kind: 'file',
          parent: 4,
          name: 'x',
          mtimeS: 0,
          writer: 1,
          version: { epoch: 0, index: 1 },
          data: new Uint8Array(),
        },
      ],
    };
    const opened = Replica.open({ self: nodeId(1), mode: 'local', session: 1, hash: sha, image: orphan });
    assert.deepEqual(opened, { ok: false, error: 'a file or directory is not reachable from the root directory' });
  });
  test('sessions drop the counters of answered operations', () => {
    const sessions = new Sessions();
    for (let counter = 1; counter <= 50; counter += 1) sessions.note(nodeId(1), 3, counter - 1, counter);
    assert.deepEqual(sessions.all(), [{ node: nodeId(1), session: 3, floor: 49, done: [49, 50] }]);
    assert.deepEqual(sessions.note(nodeId(1), 4, 1, 1).done, [1]);
  });
});
