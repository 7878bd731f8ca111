/** Tests which half gets the vote of the QDevice. test/sim/qdevice runs the same rules under faults. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { treeVotesNeeded } from '../../../agent/core/quorum/tree-votes.ts';
import { qdeviceMatter, type QDeviceMatter } from '../../../agent/core/quorum/halves.ts';
import {
  quorumSettingsOf,
  quorumStatus,
  startQuorum,
  stepQuorum,
  type QuorumState,
} from '../../../agent/core/quorum/quorum.ts';
import { askQDevice, startQDevice, type QDeviceAnswer, type QDeviceState } from '../../../agent/core/quorum/qdevice.ts';
import { nodeId, type RingId } from '../../../agent/core/totem/ids.ts';
import { evenVotes } from './quorum-cluster.ts';

/** A QDevice, and nodes that ask it. Rings ascend by themselves. */
class Asked {
  state: QDeviceState = startQDevice(null);
  private sequence = 0;
  /** The nodelist, which a test may change. */
  nodes: readonly number[];
  private readonly synced = new Map<number, RingId>();

  constructor(nodes: number) {
    this.nodes = Array.from({ length: nodes }, (_, index) => index + 1);
  }

  ring(): RingId {
    return { representative: nodeId(1), sequence: (this.sequence += 4) };
  }
  /** The members form a ring and ask. `behind`: their tree is not in sync in it. */
  together(members: readonly number[], { behind = [] }: { readonly behind?: readonly number[] } = {}): string[] {
    const ring = this.ring();
    for (const one of members) if (!behind.includes(one)) this.synced.set(one, ring);
    return members.map((one) => wordsOf(this.ask(one, members, ring)));
  }
  ask(node: number, members: readonly number[], ring: RingId, version = 1): QDeviceAnswer {
    const { answer, state } = askQDevice(this.state, {
      node: nodeId(node),
      ring,
      members: members.map(nodeId),
      version,
      nodes: this.nodes.map(nodeId),
      part: ['minority', 'half', 'majority'][
        1 + Math.sign(members.length * 2 - this.nodes.length)
      ] as QDeviceMatter['part'],
      synced: this.synced.get(node) ?? null,
    });
    this.state = state;
    return answer;
  }
  restart(memory = this.state.memory): void {
    this.state = startQDevice(memory);
  }
}
const wordsOf = (answer: QDeviceAnswer): string => (answer.votes ? 'votes' : answer.because);

const formed = (nodes: number): Asked => {
  const cluster = new Asked(nodes);
  const all = Array.from({ length: nodes }, (_, index) => index + 1);
  cluster.together(all);
  assert.ok(cluster.together(all).every((words) => words === 'votes'));
  return cluster;
};

describe('the QDevice of two nodes', () => {
  test('votes for the one that is left, also when that one starts again', () => {
    const cluster = formed(2);
    assert.deepEqual(cluster.together([2]), ['votes']);
    assert.deepEqual(cluster.together([2], { behind: [2] }), ['votes']);
  });

  test('votes for the first one that asks when they have lost each other, and not for the other', () => {
    const cluster = formed(2);
    assert.deepEqual([cluster.together([2]), cluster.together([1])], [['votes'], ['taken']]);
    assert.deepEqual([cluster.together([1]), cluster.together([2])], [['taken'], ['votes']]);
  });

  test('waits for the node that wrote alone, until the other one has its tree', () => {
    const cluster = formed(2);
    cluster.together([1]);
    assert.deepEqual(cluster.together([2], { behind: [2] }), ['taken']);
    assert.deepEqual(cluster.together([1, 2], { behind: [2] }), ['votes', 'votes']);
    assert.deepEqual(cluster.together([2], { behind: [2] }), ['behind']);
    cluster.together([1, 2]);
    assert.deepEqual(cluster.together([2]), ['votes']);
  });

  test('remembers its vote when it starts again; without its disk it votes after both have been together', () => {
    const cluster = formed(2);
    cluster.together([1]);
    cluster.restart();
    assert.deepEqual(cluster.together([2]), ['taken']);
    cluster.restart(null);
    assert.deepEqual(cluster.together([2]), ['learning']);
    assert.deepEqual(cluster.together([1]), ['learning']);
    assert.deepEqual(cluster.together([1, 2]), ['learning', 'votes']);
    assert.deepEqual(cluster.together([2]), ['votes']);
  });

  test('does not go back to a question that comes late, or to a node with an older corosync.conf', () => {
    const cluster = formed(2);
    const early = cluster.ring();
    cluster.together([1, 2]);
    assert.equal(wordsOf(cluster.ask(1, [1], early)), 'late');
    cluster.ask(1, [1, 2], cluster.ring(), 2);
    assert.equal(wordsOf(cluster.ask(2, [2], cluster.ring(), 1)), 'outdated');
  });

  test('takes the older corosync.conf when all nodes are together with it', () => {
    const cluster = formed(2);
    cluster.ask(1, [1, 2], cluster.ring(), 2);
    assert.deepEqual(cluster.together([1, 2]), ['votes', 'votes']);
    assert.deepEqual(cluster.together([2]), ['votes']);
  });

  test('does not take an older nodelist back, also when all of its nodes are together', () => {
    const cluster = formed(4);
    cluster.ask(1, [1, 2, 3, 4], cluster.ring(), 2);
    cluster.nodes = [3, 4];
    assert.deepEqual(cluster.together([3, 4]), ['outdated', 'outdated']);
  });

  test('votes for a half of the new pair, after the node that had its vote was replaced', () => {
    const cluster = formed(2);
    assert.deepEqual(cluster.together([2]), ['votes']);
    cluster.nodes = [1, 3];
    assert.deepEqual(cluster.together([1]), ['learning']);
    assert.deepEqual(cluster.together([1, 3]), ['learning', 'votes']);
    assert.deepEqual([cluster.together([3]), cluster.together([1])], [['votes'], ['taken']]);
  });
});

test('of four nodes the QDevice never votes for two halves that share no node, while one may count on its vote', () => {
  const cluster = formed(4);
  assert.deepEqual(cluster.together([1, 2]), ['votes', 'votes']);
  assert.deepEqual(cluster.together([2, 3]), ['votes', 'votes']);
  // Node 1 was not seen since: it may stand still, and go on in the first half.
  assert.deepEqual(cluster.together([3, 4]), ['taken', 'taken']);
  assert.deepEqual(cluster.together([1]), ['minority']);
  assert.deepEqual(cluster.together([3, 4]), ['votes', 'votes']);
});

describe('a node with a QDevice', () => {
  const view = (state: QuorumState, members: readonly number[], sequence: number): QuorumState => {
    const ring = { representative: nodeId(1), sequence };
    const next = stepQuorum(state, {
      kind: 'view',
      ring,
      members: members.map(nodeId),
      from: members.map(nodeId),
      left: [],
      now: 0,
    });
    assert.ok(next.ok);
    return next.value;
  };
  const answered = (state: QuorumState, votes: boolean): QuorumState => {
    assert.ok(state.ring !== null);
    const next = stepQuorum(state, { kind: 'qdevice', node: nodeId(1), ring: state.ring, votes });
    assert.ok(next.ok);
    return next.value;
  };
  const settings = quorumSettingsOf(evenVotes(2), { device: {} });
  const alone = view(startQuorum(settings), [1], 4);

  test('alone has quorum with its vote, and keeps it when the QDevice is lost or the configuration is read again', () => {
    assert.deepEqual(qdeviceMatter(alone), { ring: alone.ring, members: [1], part: 'half' });
    assert.equal(quorumStatus(alone).quorate, false);
    const half = answered(alone, true);
    const { expectedVotes, flags, quorate, quorum, totalVotes } = quorumStatus(half);
    assert.deepEqual([quorate, totalVotes, expectedVotes, quorum], [true, 2, 3, 2]);
    assert.deepEqual(flags, ['Quorate', 'Qdevice']);
    const reloaded = stepQuorum(answered(half, false), { kind: 'settings', settings });
    assert.ok(reloaded.ok && quorumStatus(reloaded.value).quorate);
  });

  test('does not count the vote of a former QDevice for the next one', () => {
    const last = [quorumSettingsOf(evenVotes(1), {}), settings].reduce(
      (state, next) => {
        const reloaded = stepQuorum(state, { kind: 'settings', settings: next });
        assert.ok(reloaded.ok);
        return reloaded.value;
      },
      answered(alone, true),
    );
    assert.equal(quorumStatus(last).totalVotes, 1);
  });

  test('loses the vote with the ring: the next one asks again', () => {
    assert.equal(quorumStatus(view(answered(alone, true), [1], 8)).quorate, false);
  });

  test('that is one of three expects no vote of it', () => {
    const { expectedVotes, flags } = quorumStatus(startQuorum(quorumSettingsOf(evenVotes(3), { device: {} })));
    assert.deepEqual([expectedVotes, flags], [3, []]);
  });

  test('acknowledges a write alone, and never with one disk of two', () => {
    assert.equal(treeVotesNeeded({ quorum: 2, totalVotes: 2 }, 1), 1);
    assert.equal(treeVotesNeeded({ quorum: 2, totalVotes: 3 }, 2), 2);
    assert.equal(treeVotesNeeded({ quorum: 3, totalVotes: 3 }, 2), 2);
  });
});
