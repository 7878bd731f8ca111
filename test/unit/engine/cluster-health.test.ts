/** How many failures a cluster survives, and how healthy it is. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { QuorumStatus } from '../../../agent/core/engine/engine.ts';
import { afterFailures, survivableFailures } from '../../../agent/core/quorum/failures.ts';
import type { NodeFacts, ReportedFacts } from '../../../agent/core/health/cluster/facts.ts';
import { verdictOf } from '../../../agent/core/health/verdict.ts';

/** All votes are there. `votes` are those of the nodes, of a QDevice the last one. */
function survives(votes: readonly number[], flags: QuorumStatus['flags'] = [], qdevice = 0): number {
  const ring = votes.map((one, index) => ({ nodeId: index + 1, votes: one }));
  return survivableFailures(ring, quorumOf(votes, flags, qdevice), 'corosync');
}

function quorumOf(votes: readonly number[], flags: QuorumStatus['flags'] = [], qdevice = 0): QuorumStatus {
  const totalVotes = votes.reduce((sum, one) => sum + one, qdevice);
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
  test('are one more with a QDevice, a tie breaker for the other half, or two_node', () => {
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
  const NOTHING = { apart: [], detours: [], linksDown: [], underWay: [], qdeviceAway: false } as const;
  const reporter = { name: 'pve2', isLive: true, engine: 'operational', readOnly: null } as const;
  const health = (
    count: number,
    off: number,
    linkDown = false,
    first: Partial<NodeFacts> = {},
    qdeviceAway = false,
  ): string => {
    const nodes = Array.from({ length: count }, (_, index): NodeFacts => ({
      nodeId: index + 1,
      name: `pve${index + 1}`,
      votes: 1,
      state: index < off ? 'absent' : 'member',
      status: { state: index < off ? 'offline' : 'online' },
      ...(index === 0 && first),
    }));
    const totalVotes = count - off;
    const quorum = { ...quorumOf(Array<number>(count).fill(1)), totalVotes };
    const facts: ReportedFacts = {
      ...NOTHING,
      nodes,
      reporter,
      qdeviceAway,
      deciding: 'tree',
      hasFiles: true,
      linksDown: linkDown ? [{ nodes: [1, 2], link: 1 }] : [],
      quorum: { ...quorum, quorate: totalVotes >= quorum.quorum },
    };
    const { level, survives, headline } = verdictOf(facts, [], []);
    return `${level} ${survives}: ${headline}`;
  };
  test('is judged by what one more failure would do', () => {
    assert.equal(health(5, 0), 'good 2: All nodes are online.');
    assert.equal(health(5, 1), 'notice 1: pve1 is offline. The cluster can tolerate one more failure.');
    assert.equal(
      health(5, 2),
      'degraded 0: pve1 and pve2 are offline. Degraded: one more failure makes the cluster read-only.',
    );
    assert.equal(health(5, 3), 'read-only 0: pve1, pve2 and pve3 are offline. Read-only until one more node returns.');
    assert.equal(health(3, 0, true), 'notice 1: A link is down.');
  });
  test('advises no fewer votes while this app reaches the absent node', () => {
    const headline = (engine: 'corosync' | 'totem', isOn: boolean): string => {
      const readOnly = {
        reason: '1 of 2 votes is here.',
        forcing: 'If the absent nodes are really off: pvecm expected 1',
      };
      const facts: ReportedFacts = {
        ...NOTHING,
        deciding: engine === 'corosync' ? 'tree' : engine,
        hasFiles: true,
        reporter: { ...reporter, readOnly },
        nodes: [
          { nodeId: 1, name: 'pve1', votes: 1, state: 'absent', status: { state: isOn ? 'cut-off' : 'offline' }, isOn },
          { nodeId: 2, name: 'pve2', votes: 1, state: 'member', status: { state: 'online' } },
        ],
        quorum: { ...quorumOf([1, 1]), totalVotes: 1, quorum: 1, flags: ['2Node'], quorate: engine === 'corosync' },
      };
      return verdictOf(facts, [], []).headline;
    };
    for (const engine of ['corosync', 'totem'] as const) {
      assert.match(headline(engine, false), /pvecm expected 1/);
      assert.match(headline(engine, true), /^(?!.*expected).*repair the network/);
    }
  });
  test('gives no alarm for a node in standby, and one for the next that is down', () => {
    assert.equal(
      health(3, 1, false, { inStandby: true, status: { state: 'standby' } }),
      'notice 0: 1 node in standby. One failure makes the cluster read-only.',
    );
    assert.equal(
      health(5, 2, false, { inStandby: true, status: { state: 'standby' } }),
      'degraded 0: pve2 is offline. Degraded: one more failure makes the cluster read-only.',
    );
  });
  test('gives no alarm for a node that this app is just changing', () => {
    assert.equal(
      health(4, 1, false, { isChanging: true, status: { state: 'changing' } }),
      'notice 0: 1 node being changed. One failure makes the cluster read-only.',
    );
  });
  test('names a QDevice that votes for no node', () => {
    const said = (votes: boolean): string => health(2, 0, false, {}, !votes);
    assert.match(said(false), /^notice .*The QDevice is not voting\. One failure /);
    assert.match(said(true), /^good /);
  });
  test('is good with two nodes, although one failure stops writes: nothing is broken', () => {
    assert.equal(health(2, 0), 'good 0: All nodes are online. One failure makes the cluster read-only.');
  });
});
