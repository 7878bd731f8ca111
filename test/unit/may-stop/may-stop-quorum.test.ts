/** Tests that the answer about votes agrees with the bundled engine, when a node stops in the orderly way. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeFacts } from '../../../agent/core/health/cluster/facts.ts';
import type { StopFacts } from '../../../agent/core/may-stop/facts.ts';
import { stoppingVotes } from '../../../agent/core/may-stop/votes.ts';
import type { QuorumSettings } from '../../../agent/core/quorum/quorum.ts';
import { survivableFailures } from '../../../agent/core/quorum/failures.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { QuorumCluster } from '../engine/quorum-cluster.ts';

const NOTHING = {
  hasFiles: true,
  apart: [],
  linksDown: [],
  qdeviceAway: false,
  underWay: [],
  guests: [],
  rooms: [],
  pacemaker: null,
} as const;
const PLAIN: Omit<QuorumSettings, 'votes'> = {
  expectedVotes: null,
  twoNode: false,
  waitForAll: false,
  autoTieBreaker: false,
  tieBreaker: 'lowest',
  lastManStanding: false,
  lastManStandingWindow: 10_000,
  allowDownscale: false,
  expectedVotesTracking: false,
  qdevice: false,
};

/** Every subset of these numbers, except the whole set. */
const someOf = (all: readonly number[]): number[][] =>
  Array.from({ length: 2 ** all.length - 1 }, (_, bits) => all.filter((_one, index) => ((bits >> index) & 1) === 1));

function compare(count: number, more: Partial<QuorumSettings>, away: readonly number[], leaver: number): void {
  const ids = Array.from({ length: count }, (_, index) => index + 1);
  const settings = { ...PLAIN, ...more, votes: new Map(ids.map((id) => [nodeId(id), 1])) };
  const cluster = new QuorumCluster(settings);
  cluster.start(...ids);
  cluster.regroup(ids);
  const ring = ids.filter((id) => !away.includes(id));
  cluster.kill(...away);
  cluster.regroup(ring);
  const quorum = cluster.status(leaver);
  const nodes = ids.map((id): NodeFacts => ({
    nodeId: id,
    name: `pve${id}`,
    votes: 1,
    state: away.includes(id) ? 'absent' : 'member',
    status: { state: away.includes(id) ? 'offline' : 'online' },
  }));
  const facts: StopFacts = {
    kind: 'off',
    nodeId: leaver,
    nodes,
    quorum,
    deciding: 'totem',
    ...NOTHING,
  };
  const mayStop = !stoppingVotes(facts).some(({ severity }) => severity === 'error');

  const rest = ring.filter((id) => id !== leaver);
  cluster.stop(leaver);
  cluster.regroup(rest);
  const goesOn = quorum.quorate && rest.length > 0 && cluster.status(rest[0] ?? 0).quorate;
  assert.equal(
    mayStop,
    goesOn,
    `${JSON.stringify(more)}: node ${leaver} of ${count} stops while ${away.join()} are away`,
  );
}

for (const [name, more, counts] of [
  ['a majority', {}, [1, 2, 3, 4, 5]],
  ['two_node', { twoNode: true }, [2]],
  ['auto_tie_breaker', { autoTieBreaker: true }, [2, 4]],
  ['wait_for_all', { waitForAll: true }, [3, 4]],
  ['last_man_standing', { lastManStanding: true }, [4]],
  ['allow_downscale', { allowDownscale: true }, [3, 4]],
] as const)
  test(name, () => {
    for (const count of counts) {
      const ids = Array.from({ length: count }, (_, index) => index + 1);
      for (const leaver of ids)
        for (const away of someOf(ids.filter((id) => id !== leaver))) compare(count, more, away, leaver);
      for (const leaver of ids)
        compare(
          count,
          more,
          ids.filter((id) => id !== leaver),
          leaver,
        );
    }
  });

test('the vote of the QDevice counts only where the survivor has it', () => {
  const nodes = [1, 2].map((id): NodeFacts => ({
    nodeId: id,
    name: `pve${id}`,
    votes: 1,
    state: 'member',
    status: { state: 'online' },
  }));
  const members = [1, 2].map((id) => ({ nodeId: id, votes: id === 1 }));
  // The report of either node gives the same answers.
  for (const totalVotes of [3, 2]) {
    const quorum = {
      quorate: true,
      expectedVotes: 3,
      totalVotes,
      quorum: 2,
      flags: [],
      witness: { votes: 1, members },
    };
    const facts = { ...NOTHING, kind: 'off', nodeId: 1, nodes, quorum, deciding: 'corosync' } as const;
    const [first, second] = nodes.map(({ nodeId }) => stoppingVotes({ ...facts, nodeId })[0]);
    assert.equal(first?.severity, 'error');
    assert.match(first.message, /have 1 of 3 votes, 2 needed: .* The QDevice is not voting for pve2\.$/);
    assert.match(second?.message ?? '', /keep quorum: 2 of 3/);
    assert.equal(survivableFailures(nodes, quorum, 'corosync'), 0);
  }
});
