/**
 * An electorate: the members of a quorate view and the votes that were expected in it. A later view may continue from it
 * only with more than half of those votes, so that at most one part of a divided view continues. This is dynamic voting
 * (Jajodia, Mutchler: Dynamic Voting Algorithms for Maintaining the Consistency of a Replicated Database, 1990, with a
 * distinguished site that breaks ties), applied to Totem's views.
 */
import { sameRing, type NodeId, type RingId } from '../totem/ids.ts';
import { votesOf, type QuorumRules, type TieBreaker } from './settings.ts';

export interface Electorate {
  /** The view's ring; identifies the electorate. */
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  readonly expected: number;
}

/** An electorate that a node was in. */
export interface HeldElectorate extends Electorate {
  /** Nodes that went through the same views as this node since then, so that they hold the electorate too. */
  readonly holders: readonly NodeId[];
}

export const withHolders = <E extends Electorate>(electorate: E, holders: readonly NodeId[]): E & HeldElectorate => ({
  ...electorate,
  holders,
});

/**
 * Whether the nodes `present`, which were all in this electorate, may continue from it: with more than half of the
 * expected votes, or with exactly half and the node that breaks ties.
 */
export function canContinue(rules: QuorumRules, electorate: Electorate, present: readonly NodeId[]): boolean {
  const here = electorate.members.filter((member) => present.includes(member));
  const twice = votesOf(rules, here) * 2;
  if (twice === 0 || twice < electorate.expected) return false;
  if (twice > electorate.expected) return true;
  const tie = rules.tieBreaker === null ? null : tieNode(rules.tieBreaker, electorate.members);
  return tie !== null && here.includes(tie);
}

/** The member whose half continues. */
export function tieNode(breaker: TieBreaker, members: readonly NodeId[]): NodeId | null {
  const ordered = [...members].sort((a, b) => a - b);
  if (breaker === 'lowest') return ordered[0] ?? null;
  if (breaker === 'highest') return ordered.at(-1) ?? null;
  return breaker.find((node) => ordered.includes(node)) ?? null;
}

/**
 * The electorate without the nodes that left in order. These nodes never act in it again; so even if two parts noticed
 * different departures, they cannot both have half of what remains.
 */
export function withoutLeavers<E extends Electorate>(rules: QuorumRules, electorate: E, left: readonly NodeId[]): E {
  const members = electorate.members.filter((member) => !left.includes(member));
  if (!rules.dropsLeavers || members.length === electorate.members.length) return electorate;
  const expected = Math.min(electorate.expected, Math.max(rules.floor, votesOf(rules, members)));
  return { ...electorate, members, expected };
}

/** One node takes part in rings of ascending sequence (Totem, section 4.1). */
export const isLaterRing = (a: RingId, b: RingId): boolean =>
  a.sequence > b.sequence || (a.sequence === b.sequence && a.representative > b.representative);

/** The latest electorate, with the highest number of expected votes that is given for it. */
export function latestElectorate(electorates: readonly Electorate[]): Electorate | null {
  let latest: Electorate | null = null;
  for (const one of electorates) {
    if (latest === null || isLaterRing(one.ring, latest.ring)) latest = one;
    else if (sameRing(one.ring, latest.ring) && one.expected > latest.expected) latest = one;
  }
  return latest;
}
