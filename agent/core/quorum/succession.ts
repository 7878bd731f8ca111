/**
 * Decides when a quorate view replaces its predecessors. A write is stored by more than half of the votes of its view, or by all of a
 * half. So a part that continues from that view has it. But nodes that join get the tree only after the view has begun, and the
 * view may break before: the nodes that joined could then be the part that continues, without the latest writes. Therefore later
 * views must continue from the predecessors too, until enough members have the tree.
 *
 * A majority of all votes always shares a node with the one before. Clusters without other rules need none of this.
 */
import { sameRing, type NodeId, type RingId } from '../totem/ids.ts';
import { isLaterRing, type Electorate } from './electorate.ts';
import { majorityOf } from './majority.ts';
import { votesOf, type QuorumRules } from './settings.ts';

/** Whether the nodes can have quorum with half of all votes or fewer. Then the latest writes must be looked for (see above). */
export const followsTree = ({ lowersExpected, tieBreaker }: QuorumRules): boolean =>
  lowersExpected || tieBreaker !== null;

/** The part of a member's QuorumReport that tells of earlier views. */
interface Past {
  readonly base: Electorate | null;
  readonly undecided: readonly Electorate[];
}

export const wasIn = ({ base, undecided }: Past, { ring }: Electorate): boolean =>
  (base !== null && sameRing(base.ring, ring)) || undecided.some((one) => sameRing(one.ring, ring));

/** An earlier view whose writes may be missing in a part that has fewer votes of its members than this. */
export interface Predecessor {
  readonly nodes: readonly NodeId[];
  readonly votes: number;
}

/** `members`: the present view. Where it has only half of an earlier one, all of that half are needed. */
export function predecessors(
  rules: QuorumRules,
  earlier: readonly Electorate[],
  members: readonly NodeId[],
): Predecessor[] {
  return earlier.map((electorate) => {
    const nodes = electorate.members.filter((node) => members.includes(node));
    return { nodes, votes: Math.min(votesOf(rules, nodes), majorityOf(electorate.expected)) };
  });
}

/** The views after `base` that members have not seen decided, or whose tree too few nodes had: each once. */
export function laterViews(reports: readonly Past[], base: Electorate): Electorate[] {
  const views: Electorate[] = [];
  for (const one of reports.flatMap((report) => report.undecided))
    if (isLaterRing(one.ring, base.ring) && !views.some(({ ring }) => sameRing(ring, one.ring))) views.push(one);
  return views;
}

/**
 * The predecessor of a view that continues from no electorate, but has a majority of `expected` votes in itself. It comes
 * before the view itself (a ring's sequence is at least 4 above the one before). An odd number leaves no half to a tie-breaker.
 */
export const startingElectorate = (ring: RingId, members: readonly NodeId[], expected: number): Electorate => ({
  ring: { ...ring, sequence: ring.sequence - 1 },
  members,
  expected: expected % 2 === 0 ? expected + 1 : expected,
});

/**
 * Nodes left in order, and their votes are no longer expected. But a write may be on their disks and on few others: as many of the
 * rest must be present as share a node with every set that can have confirmed one. Counts as a view after `before`.
 */
export function withoutTreesOfLeavers(rules: QuorumRules, before: Electorate, rest: Electorate): Electorate {
  const total = votesOf(rules, before.members);
  const stored = Math.min(total, majorityOf(before.expected));
  const ring = { ...before.ring, sequence: before.ring.sequence + 1 };
  return { ring, members: rest.members, expected: 2 * (total - stored) + 1 };
}
