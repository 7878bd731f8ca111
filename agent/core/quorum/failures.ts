/** Computes what failures of nodes would do to the quorum of the cluster as it is now. */
import { BUNDLED, type EngineKind } from './engine-kind.ts';
import { majorityOf } from './majority.ts';
import { hasEnoughStores, hasFrozenMember, isStoring, type NotStoring } from './storing.ts';

export interface Voter {
  readonly nodeId: number;
  readonly votes: number;
}

export interface Votes {
  readonly quorate: boolean;
  readonly expectedVotes: number;
  /** Includes the votes that a QDevice gives. */
  readonly totalVotes: number;
  /** Votes needed. */
  readonly quorum: number;
  readonly flags: readonly string[];
  /** With auto_tie_breaker: the node whose half goes on. Without it, and once it is gone, the lowest id counts. */
  readonly tieNode?: number;
  /** All nodes that may break a tie, the preferred one first, where corosync.conf is known. */
  readonly tieOrder?: readonly number[];
  /** The votes that the QDevice can give, and the members that get them now. */
  readonly witness?: {
    readonly votes: number;
    readonly members: readonly { readonly nodeId: number; readonly votes: boolean }[];
  };
  /** With our agent: the members that vote, and cannot store writes to /etc/pve. */
  readonly notStoring?: readonly NotStoring[];
}

export interface VotesLeft {
  readonly votes: number;
  readonly quorate: boolean;
  /** The votes would suffice, but /etc/pve would refuse writes because of the members that cannot store them. */
  readonly lacksStores?: true;
}

/**
 * The rules that decide which part of a divided cluster goes on: those of an engine, or those of /etc/pve on Corosync (`tree`),
 * which takes writes only where no other part can (tree-votes.ts).
 */
export type Deciding = EngineKind | 'tree';

/** `hasTree`: the nodes have our agent. */
export const decidingOn = (engine: EngineKind, hasTree: boolean): Deciding =>
  engine === 'corosync' && hasTree ? 'tree' : engine;

const sumOf = (nodes: readonly Voter[]): number => nodes.reduce((sum, { votes }) => sum + votes, 0);

/** Null when the QDevice tells nothing of this node. */
const hasQDeviceVote = ({ witness: qdevice }: Votes, { nodeId }: Voter): boolean | null =>
  qdevice?.members.find((one) => one.nodeId === nodeId)?.votes ?? null;

/**
 * The votes of the QDevice that all of these members of the ring can count on. `totalVotes` is the count of one node. Corosync counts
 * the QDevice only on a node whose own qdevice casts the vote (calculate_quorum in exec/votequorum.c). In the bundled engine one
 * member gets it for its whole ring.
 */
export function qdeviceVotesOf(
  rest: readonly Voter[],
  ring: readonly Voter[],
  quorum: Votes,
  deciding: Deciding,
): number {
  const counted = quorum.totalVotes - sumOf(ring);
  if (quorum.witness === undefined || rest.length === 0) return counted;
  const gets = (node: Voter): boolean => hasQDeviceVote(quorum, node) ?? counted > 0;
  return (deciding === BUNDLED ? rest.some(gets) : rest.every(gets)) ? quorum.witness.votes : 0;
}

/** Votes and quorum if these members of the ring failed together now, as the survivor with the fewest votes counts them. */
export function afterFailures(
  failed: readonly number[],
  ring: readonly Voter[],
  quorum: Votes,
  deciding: Deciding,
): VotesLeft {
  return withStores(countVotesLeft(failed, ring, quorum, deciding), failed, ring, quorum);
}

/** Members with quorum are of no use when they cannot write to /etc/pve. */
export function withStores(
  left: VotesLeft,
  failed: readonly number[],
  ring: readonly Voter[],
  quorum: Votes,
): VotesLeft {
  if (!left.quorate || quorum.notStoring === undefined) return left;
  const rest = ring.filter(({ nodeId }) => !failed.includes(nodeId));
  const isWaiting = rest.length < ring.length && hasFrozenMember(rest, quorum);
  return !isWaiting && hasEnoughStores(rest, left.votes, quorum)
    ? left
    : { ...left, quorate: false, lacksStores: true };
}

function countVotesLeft(
  failed: readonly number[],
  ring: readonly Voter[],
  quorum: Votes,
  deciding: Deciding,
): VotesLeft {
  const rest = ring.filter(({ nodeId }) => !failed.includes(nodeId));
  const votes = Math.max(0, sumOf(rest) + qdeviceVotesOf(rest, ring, quorum, deciding));
  if (!quorum.quorate || rest.length === 0) return { votes, quorate: false };
  const tieNode = tieNodeOf(ring, quorum);
  const keepsTieNode = rest.some(({ nodeId }) => nodeId === tieNode);
  if (quorum.flags.includes('2Node')) {
    // Only the node with the lower id continues alone (quorum.ts, tree-votes.ts). Corosync lets both, and relies on fencing.
    if (deciding !== 'corosync') return { votes, quorate: keepsTieNode };
    // It does so in a longer nodelist too (calculate_quorum in exec/votequorum.c).
    if (rest.length <= 2) return { votes, quorate: votes > 0 };
  }
  // Corosync rounds half of an odd number down, and holds the number of lost nodes against the votes needed (are_we_quorate).
  const isHalf =
    deciding === 'corosync'
      ? votes === Math.floor(quorum.expectedVotes / 2) && ring.length - rest.length < quorum.quorum
      : votes * 2 === quorum.expectedVotes;
  const winsTie = quorum.flags.includes('AutoTieBreaker') && isHalf && keepsTieNode;
  return { votes, quorate: votes >= quorum.quorum || winsTie };
}

function tieNodeOf(ring: readonly Voter[], { tieNode, tieOrder }: Votes): number | undefined {
  const ids = ring.map(({ nodeId }) => nodeId);
  if (tieOrder !== undefined) return tieOrder.find((id) => ids.includes(id));
  return tieNode !== undefined && ids.includes(tieNode) ? tieNode : Math.min(...ids);
}

/** The orders of failures that end the quorum soonest. The node that breaks ties, and those that get the vote of the QDevice, may matter more than their votes. */
function worstOrders(ring: readonly Voter[], quorum: Votes): Voter[][] {
  const rank = ({ nodeId }: Voter): number => {
    const place = quorum.tieOrder?.indexOf(nodeId) ?? -1;
    return place < 0 ? ring.length + nodeId : place;
  };
  const heaviest = ring.toSorted((a, b) => b.votes - a.votes || rank(a) - rank(b));
  const tieNode = tieNodeOf(ring, quorum);
  const first = (matters: (node: Voter) => boolean): Voter[] =>
    heaviest.toSorted((a, b) => Number(matters(b)) - Number(matters(a)));
  return [
    heaviest,
    first(({ nodeId }) => nodeId === tieNode),
    ...(quorum.notStoring === undefined ? [] : [first((node) => isStoring(quorum, node))]),
    ...(quorum.witness === undefined ? [] : [first((node) => hasQDeviceVote(quorum, node) === true)]),
  ];
}

/** How many members may fail at the same moment, whichever they are. */
export function survivableAtOnce(ring: readonly Voter[], quorum: Votes, deciding: Deciding): number {
  const survived = worstOrders(ring, quorum).map((order) => {
    const ids = order.map(({ nodeId }) => nodeId);
    return ids.findIndex((_, last) => !afterFailures(ids.slice(0, last + 1), ring, quorum, deciding).quorate);
  });
  return Math.max(0, Math.min(...survived));
}

/**
 * How many members may fail, one after the other in the worst order, until the quorum is lost. With last_man_standing the
 * votes expected fall after each failure, if the next one leaves the cluster the time for it.
 */
export const survivableFailures = (ring: readonly Voter[], quorum: Votes, deciding: Deciding): number =>
  Math.min(...worstOrders(ring, quorum).map((order) => survivedInOrder(order, quorum, deciding)));

function survivedInOrder(order: readonly Voter[], quorum: Votes, deciding: Deciding): number {
  let left = quorum;
  for (const [survived, { nodeId }] of order.entries()) {
    const { votes, quorate } = afterFailures([nodeId], order.slice(survived), left, deciding);
    if (!quorate) return survived;
    left = { ...left, totalVotes: votes };
    if (left.flags.includes('LastManStanding') && deciding !== 'tree')
      left = { ...left, expectedVotes: votes, quorum: majorityOf(votes) };
  }
  return 0;
}
