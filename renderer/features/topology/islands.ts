/** The partitions of a cluster, and the words about their votes. Pure. */
import type { ClusterView } from '../../../electron/host/api.ts';
import { clusterTone, isSplitBrain, NO_VOTES, quorumWords } from '../../shared/words/cluster-words.ts';
import type { Tone } from '../../shared/words/host-words.ts';
import { count } from '../../shared/words/time.ts';

export interface RingPart {
  /** The nodes that reach each other. */
  readonly nodeIds: readonly number[];
  readonly quorate: boolean;
  readonly votes: number;
  /** As this part counts them. */
  readonly expected: number;
  readonly needed: number;
  /** The cluster's state is that of this part. */
  readonly isMain: boolean;
}

export function partsOf({ members, islands, quorum }: ClusterView): RingPart[] {
  const { expectedVotes: expected, quorate, quorum: needed, totalVotes: total } = quorum;
  const whole = { nodeIds: members.map(({ nodeId }) => nodeId), quorate, votes: { total, expected, needed } };
  return (islands.length < 2 ? [whole] : islands).map(({ votes: { total: votes, ...counts }, ...part }, index) => ({
    ...part,
    ...counts,
    votes,
    isMain: index === 0,
  }));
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
  const tone = part === null ? clusterTone(cluster) : part.quorate && !isSplitBrain(cluster) ? 'good' : 'bad';
  if (needed === 0)
    return { tone, state, votes: cluster.facts.isPartial ? 'The votes are unknown' : NO_VOTES, needed: '' };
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
  return writability === 'unknown' || part?.isMain === false ? null : writability;
}
