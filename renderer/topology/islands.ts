/** The parts of a cluster, as they are drawn: one ring, or the islands of a divided cluster. Pure. */
import type { ClusterView } from '../../electron/host/api.ts';
import { clusterTone, isSplitBrain, NO_VOTES, quorumWords } from '../words/cluster-words.ts';
import type { Tone } from '../words/host-words.ts';
import { count } from '../words/time.ts';

export interface RingPart {
  /** In ring order. */
  readonly nodeIds: readonly number[];
  /** Those that take part in the ring of this part. */
  readonly live: ReadonlySet<number>;
  readonly quorate: boolean;
  readonly votes: number;
  /** As this part counts them. */
  readonly expected: number;
  readonly needed: number;
  /** The way by which the first part can still reach it; null for the first one itself. */
  readonly between: string | null;
}

export function partsOf({ members, islands, quorum, reportedBy, engineState }: ClusterView): RingPart[] {
  const isUp = reportedBy !== null && engineState.kind !== 'down';
  const ring = new Set(
    members.filter(({ down, state }) => down === null && state === 'member').map((one) => one.nodeId),
  );
  const all = members.map(({ nodeId }) => nodeId);
  const { expectedVotes: expected, quorate, quorum: needed, totalVotes: votes } = quorum;
  if (islands.length < 2)
    return [{ nodeIds: all, live: isUp ? ring : new Set(), quorate, votes, expected, needed, between: null }];
  const placed = new Set(islands.flatMap(({ nodeIds }) => nodeIds));
  return islands.map((island, index): RingPart => {
    const live = new Set(island.nodeIds);
    // Nodes that nobody hears stay where they were.
    const nodeIds = all.filter((id) => live.has(id) || (index === 0 && !placed.has(id)));
    const own = members.filter(({ nodeId }) => live.has(nodeId));
    const why = own.find(({ down }) => down !== null)?.down?.why ?? null;
    return {
      nodeIds,
      live,
      quorate: island.quorate,
      votes: island.votes.total,
      expected: island.votes.expected,
      needed: island.votes.needed,
      between: index === 0 ? null : (why ?? 'the other nodes cannot reach it'),
    };
  });
}

/** The words in the middle of a ring. `part` is null for a whole cluster. */
export function centreWords(
  cluster: ClusterView,
  part: RingPart | null,
): { tone: Tone; state: string; votes: string; needed: string } {
  const { expectedVotes, quorum, totalVotes } = cluster.quorum;
  const { expected, needed, votes } = part ?? { expected: expectedVotes, needed: quorum, votes: totalVotes };
  const state =
    part === null
      ? quorumWords(cluster)
      : !part.quorate
        ? 'No quorum'
        : isSplitBrain(cluster)
          ? 'Split brain'
          : 'Quorate';
  const tone = part === null ? clusterTone(cluster) : state === 'Quorate' ? 'good' : 'bad';
  if (needed === 0) return { tone, state, votes: NO_VOTES, needed: '' };
  const effect = effectOf(cluster, part);
  return {
    tone,
    state,
    votes: `${votes} of ${count(expected, 'vote')}`,
    needed: `${needed} needed${effect === null ? '' : ` · ${effect}`}`,
  };
}

function effectOf({ engineState, facts, reportedBy, writability }: ClusterView, part: RingPart | null): string | null {
  // While a ring forms, the votes are still those of the one before.
  if (reportedBy === null || engineState.kind === 'forming') return 'last known';
  if (part?.quorate === false) return facts.hasFiles ? 'read-only' : null;
  // Only the first part has the node whose /etc/pve is known.
  return writability === 'unknown' || (part !== null && part.between !== null) ? null : writability;
}
