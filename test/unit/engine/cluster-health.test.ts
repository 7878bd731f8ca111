/** How many failures a cluster survives, how healthy it is, and why a node is down. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { QuorumStatus } from '../../../agent/engine/engine.ts';
import { afterFailures, survivableFailures } from '../../../agent/quorum/failures.ts';
import { nodeId } from '../../../agent/totem/ids.ts';
import { healthOf, whyDown } from '../../../electron/host/fleet/health.ts';

/** All votes are there. `votes` are those of the nodes, of a witness the last one. */
function survives(votes: readonly number[], flags: QuorumStatus['flags'] = [], witness = 0): number {
  const ring = votes.map((one, index) => ({ nodeId: index + 1, votes: one }));
  return survivableFailures(ring, quorumOf(votes, flags, witness), 'corosync');
}

function quorumOf(votes: readonly number[], flags: QuorumStatus['flags'] = [], witness = 0): QuorumStatus {
  const totalVotes = votes.reduce((sum, one) => sum + one, witness);
  const quorum = flags.includes('2Node') ? 1 : Math.floor(totalVotes / 2) + 1;
  return { quorate: true, expectedVotes: totalVotes, highestExpected: totalVotes, totalVotes, quorum, flags };
}

describe('failures that a cluster survives', () => {
  test('are fewer than half of the votes, counted in the worst order', () => {
    assert.deepEqual(
      [1, 2, 3, 4, 5, 128].map((nodes) => survives(Array<number>(nodes).fill(1))),
      [0, 0, 1, 1, 2, 63],
    );
    assert.equal(survives([3, 1, 1, 1]), 0);
  });
  test('are one more with a witness, a tie breaker for the other half, or two_node', () => {
    assert.equal(survives([1, 1], [], 1), 1);
    assert.equal(survives([1, 1], ['2Node']), 1);
    assert.equal(survives([1, 1, 1, 1], ['AutoTieBreaker']), 1, 'the node that breaks ties may be among the two');
  });
  test('with last_man_standing are all but two, one after the other', () => {
    assert.equal(survives([1, 1, 1, 1, 1], ['LastManStanding']), 3);
  });
  test('the half with the lowest id continues with auto_tie_breaker, and with two_node of the bundled engine', () => {
    const ring = [1, 2].map((nodeId) => ({ nodeId, votes: 1 }));
    for (const [flag, engine] of [
      ['AutoTieBreaker', 'corosync'],
      ['2Node', 'totem'],
    ] as const) {
      const quorum = quorumOf([1, 1], [flag]);
      assert.deepEqual(afterFailures([2], ring, quorum, engine), { votes: 1, quorate: true });
      assert.deepEqual(afterFailures([1], ring, quorum, engine), { votes: 1, quorate: false });
    }
  });
});

describe('the health of a cluster', () => {
  const health = (
    nodes: number,
    off: number,
    linkDown = false,
    maintenanceMs: number | null = null,
    changing?: string,
    witness?: QuorumStatus['witness'],
  ): string => {
    const members = Array.from({ length: nodes }, (_, index) => ({
      nodeId: index + 1,
      votes: 1,
      trouble: null,
      maintenanceMs: index === 0 ? maintenanceMs : null,
      ifItFailed: null,
      ...(index === 0 && changing !== undefined && { changing }),
      state: index < off ? ('absent' as const) : ('member' as const),
      down: index < off ? { sinceMs: null, why: 'SSH refused', ssh: false } : null,
    }));
    const totalVotes = nodes - off;
    const quorum = { ...quorumOf(Array<number>(nodes).fill(1)), totalVotes };
    const { level, survives, headline } = healthOf({
      engine: 'corosync',
      members,
      live: true,
      readOnly: false,
      hasFiles: true,
      linkDown,
      engineState: { kind: 'operational' },
      hostname: 'pve1',
      quorum: { ...quorum, quorate: totalVotes >= quorum.quorum, ...(witness && { witness }) },
    });
    return `${level} ${survives}: ${headline}`;
  };
  test('is judged by what one more failure would do', () => {
    assert.equal(health(5, 0), 'good 2: All nodes work.');
    assert.equal(health(5, 1), 'notice 1: 1 node down: the cluster survives one more failure.');
    assert.equal(health(5, 2), 'degraded 0: Degraded: one more failure makes the cluster read-only.');
    assert.equal(health(5, 3), 'read-only 0: Read-only until one more node returns.');
    assert.equal(health(3, 0, true), 'notice 1: A link is down: the cluster survives one more failure.');
  });
  test('advises no fewer votes while this app reaches the absent node', () => {
    const headline = (engine: 'corosync' | 'totem', ssh: boolean): string => {
      const node = { votes: 1, trouble: null, maintenanceMs: null, ifItFailed: null };
      const other = { ...node, nodeId: 1, state: 'absent', down: { sinceMs: null, why: '', ssh } } as const;
      return healthOf({
        engine,
        live: true,
        readOnly: true,
        hasFiles: true,
        linkDown: false,
        hostname: 'pve2',
        engineState: { kind: 'operational' },
        members: [other, { ...node, nodeId: 2, state: 'member', down: null }],
        quorum: { ...quorumOf([1, 1]), totalVotes: 1, quorum: 1, flags: ['2Node'], quorate: engine === 'corosync' },
        whyReadOnly: '1 of 2 votes is here. If the absent nodes are really off: pvecm expected 1',
      }).headline;
    };
    for (const engine of ['corosync', 'totem'] as const) {
      assert.match(headline(engine, false), /pvecm expected 1/);
      assert.match(headline(engine, true), /^(?!.*expected).*repair the network/);
    }
  });
  test('gives no alarm for a node in standby, and one for the next that is down', () => {
    assert.equal(health(3, 1, false, 1), 'notice 0: 1 node in standby: one failure makes the cluster read-only.');
    assert.equal(health(5, 2, false, 1), 'degraded 0: Degraded: one more failure makes the cluster read-only.');
  });
  test('gives no alarm for a node that this app is just changing', () => {
    assert.equal(
      health(4, 1, false, null, 'Join spare1 to lab'),
      'notice 0: 1 node being changed: one failure makes the cluster read-only.',
    );
  });
  test('names a witness that votes for no node', () => {
    const said = (votes: boolean): string => {
      const members = [1, 2].map((id) => ({ nodeId: nodeId(id), client: 'answers' as const, votes }));
      return health(2, 0, false, null, undefined, { host: 'arbiter', votes: 1, members });
    };
    assert.match(said(false), /^notice .*The witness does not vote: /);
    assert.match(said(true), /^good /);
  });
  test('is good with two nodes, although one failure stops writes: nothing is broken', () => {
    assert.equal(health(2, 0), 'good 0: All nodes work. One failure makes the cluster read-only.');
  });
});

describe('why a node is down', () => {
  const left = { atMs: 500, reason: 'it stopped answering' };
  const unknown = { agentFailed: false, engine: null, trouble: null };
  test("this app's own connection says more than the other nodes can", () => {
    const unreachable = { kind: 'unreachable', reason: 'no route', sinceMs: 900 } as const;
    assert.deepEqual(whyDown({ left, connection: unreachable, ...unknown }), {
      sinceMs: 500,
      why: 'no answer to SSH',
      ssh: false,
    });
    assert.equal(whyDown({ left, connection: { ...unreachable, refused: true }, ...unknown }).why, 'SSH refused');
  });
  test('without a connection of its own it repeats what they say', () => {
    assert.deepEqual(whyDown({ left, connection: null, ...unknown }), {
      sinceMs: 500,
      why: 'it stopped answering',
      ssh: false,
    });
  });
});
