/**
 * Whether one corosync.conf, or two versions of it, could give quorum to two groups of nodes that share no node. A node may return to
 * an older version only if that is impossible; otherwise both groups could write to their trees.
 */
import { quorumInEffect } from './quorum-options.ts';
import { majorityOf } from '../quorum/majority.ts';
import type { CorosyncConf } from './model.ts';
import type { Dialect } from './rules/report.ts';
import { votingOf } from './voting.ts';

/** `returning`: the version that a restarting node uses. `running`: the version that other nodes may be running. */
export function couldBothHaveQuorum(returning: CorosyncConf, running: CorosyncConf): boolean {
  const old = votesOf(returning);
  const present = votesOf(running);
  const needed = quorumAtStart(returning, old);
  const other = leastQuorum(running, present);
  const ofOld = returning.quorum.device;
  const ofPresent = running.quorum.device;
  if (ofOld === null && ofPresent === null) return areApart(old, present, needed, other);
  const less = Math.max(1, needed - (ofOld?.votes ?? 0));
  const otherLess = Math.max(1, other - (ofPresent?.votes ?? 0));
  // One QDevice votes for one group only.
  return ofOld?.host === ofPresent?.host
    ? areApart(old, present, less, other) || areApart(old, present, needed, otherLess)
    : areApart(old, present, less, otherLess);
}

export interface TwoQuorums {
  /** The key of the section `quorum` that allows it. */
  readonly key: 'auto_tie_breaker' | 'expected_votes' | 'two_node';
  readonly clause: string;
  /** A sentence. */
  readonly remedy: string;
}

/**
 * Says how two parts of a cluster can both have Corosync's quorum with one file; null when they cannot. Two nodes with two_node
 * do so on purpose, and rely on fencing. The bundled engine counts by safer rules (quorum.ts).
 */
export function twoQuorumsOf(conf: CorosyncConf, dialect: Dialect): TwoQuorums | null {
  const { nodelist } = conf;
  const quorum = quorumInEffect(conf);
  if (dialect === 'bundled' || quorum.provider === null) return null;
  const both = 'both sides of a network split can have quorum (split brain)';
  if (quorum.twoNode && nodelist.length > 2)
    return {
      key: 'two_node',
      clause: `with two_node and ${nodelist.length} nodes, ${both}`,
      remedy: 'Remove two_node.',
    };
  if (hasFalseTie(conf))
    return {
      key: 'auto_tie_breaker',
      clause: `${both}, because auto_tie_breaker is set while the nodes have different numbers of votes and the total number of votes is odd`,
      remedy: 'Remove auto_tie_breaker.',
    };
  const { expectedVotes: expected, device } = quorum;
  // With these two keys the highest number of votes ever seen counts, and expected_votes is a floor (votequorum(5)).
  if (expected === null || quorum.twoNode || quorum.allowDownscale || quorum.expectedVotesTracking) return null;
  const all = nodelist.reduce((sum, { votes }) => sum + votes, 0);
  const ofQDevice = device?.votes ?? 0;
  if (expected >= all + ofQDevice) return null;
  // A part that starts alone expects the votes of the file, or its own if those are more. The QDevice votes for one part.
  const needed = quorum.waitForAll ? expected : majorityOf(expected);
  const parts = partsOf(nodelist).keys();
  if (![...parts].some((part) => part > 0 && part + ofQDevice >= needed && all - part >= needed)) return null;
  return {
    key: 'expected_votes',
    clause: `${both} after a restart, because expected_votes is ${expected} but the cluster has ${all + ofQDevice} votes`,
    remedy: `Set expected_votes to ${all + ofQDevice}.`,
  };
}

/** Bounds the work for absurd numbers of votes. */
const MAX_SUM = 10_000;

/** Every sum of votes that some of these nodes have together, with the fewest nodes that have it. */
function partsOf(nodes: readonly { readonly votes: number }[]): Map<number, number> {
  const parts = new Map([[0, 0]]);
  for (const { votes } of nodes) {
    for (const [sum, count] of new Map(parts))
      if (sum + votes <= MAX_SUM) parts.set(sum + votes, Math.min(count + 1, parts.get(sum + votes) ?? Infinity));
  }
  return parts;
}

/** Corosync takes the smaller part of an odd sum for a half, when the majority has fewer nodes than votes (failures.ts; measured). */
function hasFalseTie(conf: CorosyncConf): boolean {
  const { ring, quorum } = votingOf(conf, { dialect: 'corosync3', hasTree: false });
  const tieNode = quorum.tieOrder?.find((id) => ring.some(({ nodeId }) => nodeId === id));
  if (tieNode === undefined || quorum.totalVotes % 2 === 0 || quorum.expectedVotes > quorum.totalVotes) return false;
  return (partsOf(ring.filter(({ nodeId }) => nodeId !== tieNode)).get(quorum.quorum) ?? Infinity) < quorum.quorum;
}

/** Can these nodes have quorum together when all of them start with this version? */
export function couldHaveQuorum(conf: CorosyncConf, nodes: ReadonlySet<number>): boolean {
  const votes = votesOf(conf);
  const present = [...votes].reduce(
    (sum, [id, own]) => (nodes.has(id) ? sum + own : sum),
    conf.quorum.device?.votes ?? 0,
  );
  return present >= quorumAtStart(conf, votes);
}

type Votes = ReadonlyMap<number, number>;

/** Can one group have `needed` votes by the old version while the rest has `other` votes by the present one? */
function areApart(old: Votes, present: Votes, needed: number, other: number): boolean {
  // best[v]: a group has v votes by `old`; the most votes that the remaining nodes can have by `present`.
  const best: number[] = [0, ...Array<number>(needed).fill(-Infinity)];
  for (const id of new Set([...old.keys(), ...present.keys()])) {
    const mine = old.get(id) ?? 0;
    const theirs = present.get(id) ?? 0;
    const before = [...best];
    best.fill(-Infinity);
    before.forEach((votes, taken) => {
      const into = Math.min(taken + mine, needed);
      best[taken] = Math.max(best[taken] ?? -Infinity, votes + theirs);
      best[into] = Math.max(best[into] ?? -Infinity, votes);
    });
  }
  return (best[needed] ?? -Infinity) >= other;
}

const votesOf = ({ nodelist }: CorosyncConf): Votes =>
  new Map(nodelist.flatMap(({ nodeId, votes }) => (nodeId === null ? [] : [[nodeId, votes]])));

const expectedOf = ({ quorum }: CorosyncConf, votes: Votes): number =>
  quorum.expectedVotes ?? [...votes.values()].reduce((sum, one) => sum + one, quorum.device?.votes ?? 0);

/** votequorum(5): with wait_for_all, which two_node implies, a node that starts must have seen all nodes at once. */
function quorumAtStart(conf: CorosyncConf, votes: Votes): number {
  const expected = expectedOf(conf, votes);
  return conf.quorum.waitForAll || quorumInEffect(conf).twoNode ? Math.max(expected, 1) : majorityOf(expected);
}

/** The fewest votes with which a running group can keep quorum. */
function leastQuorum(conf: CorosyncConf, votes: Votes): number {
  const { twoNode, lastManStanding, allowDownscale, autoTieBreaker } = quorumInEffect(conf);
  if (twoNode || lastManStanding || allowDownscale) return 1;
  const expected = expectedOf(conf, votes);
  return Math.max(1, autoTieBreaker ? Math.ceil(expected / 2) : majorityOf(expected));
}
