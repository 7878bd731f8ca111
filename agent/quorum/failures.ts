/** Computes what failures of nodes would do to the quorum of the cluster as it is now. */
import type { EngineKind } from '../conf/engines.ts';

interface Voter {
  readonly nodeId: number;
  readonly votes: number;
}

interface Votes {
  readonly quorate: boolean;
  readonly expectedVotes: number;
  /** Includes the votes that a witness gives. */
  readonly totalVotes: number;
  /** Votes needed. */
  readonly quorum: number;
  readonly flags: readonly string[];
}

/**
 * The rules that decide which part of a divided cluster goes on: those of an engine, or those of /etc/pve on Corosync (`tree`),
 * which takes writes only where no other part can (tree-votes.ts).
 */
export type Deciding = EngineKind | 'tree';

/** `hasTree`: the nodes have our agent. */
export const decidingOn = (engine: EngineKind, hasTree: boolean): Deciding =>
  engine === 'corosync' && hasTree ? 'tree' : engine;

/** Votes and quorum if these members of the ring failed together now. */
export function afterFailures(
  failed: readonly number[],
  ring: readonly Voter[],
  quorum: Votes,
  deciding: Deciding,
): { readonly votes: number; readonly quorate: boolean } {
  const rest = ring.filter(({ nodeId }) => !failed.includes(nodeId));
  const lost = ring.reduce((sum, { nodeId, votes }) => (failed.includes(nodeId) ? sum + votes : sum), 0);
  const votes = Math.max(0, quorum.totalVotes - lost);
  if (!quorum.quorate || rest.length === 0) return { votes, quorate: false };
  const lowest = Math.min(...ring.map(({ nodeId }) => nodeId));
  const keepsLowest = rest.some(({ nodeId }) => nodeId === lowest);
  // Only the node with the lower id continues alone (quorum.ts, tree-votes.ts). Corosync lets both, and relies on fencing.
  if (quorum.flags.includes('2Node') && deciding !== 'corosync') return { votes, quorate: keepsLowest };
  const tie = quorum.flags.includes('AutoTieBreaker') && votes * 2 === quorum.expectedVotes && keepsLowest;
  return { votes, quorate: votes >= quorum.quorum || tie };
}

/**
 * How many members may fail, one after the other in the worst order, until the quorum is lost. With last_man_standing the
 * votes expected fall after each failure, if the next one leaves the cluster the time for it.
 */
export function survivableFailures(ring: readonly Voter[], quorum: Votes, deciding: Deciding): number {
  const heaviest = ring.toSorted((a, b) => b.votes - a.votes || a.nodeId - b.nodeId);
  // The node that breaks ties may matter more than its votes.
  const lowest = ring.toSorted((a, b) => a.nodeId - b.nodeId).slice(0, 1);
  const lowestFirst = [...lowest, ...heaviest.filter((node) => !lowest.includes(node))];
  return Math.min(...[heaviest, lowestFirst].map((order) => survivedInOrder(order, quorum, deciding)));
}

function survivedInOrder(order: readonly Voter[], quorum: Votes, deciding: Deciding): number {
  let left = quorum;
  for (const [survived, { nodeId }] of order.entries()) {
    const { votes, quorate } = afterFailures([nodeId], order.slice(survived), left, deciding);
    if (!quorate) return survived;
    left = { ...left, totalVotes: votes };
    if (left.flags.includes('LastManStanding') && deciding !== 'tree')
      left = { ...left, expectedVotes: votes, quorum: Math.floor(votes / 2) + 1 };
  }
  return 0;
}
