/** Judges the votes of the nodes that are not in the ring. */
import { isMajority } from './majority.ts';

/** The part of an engine's status from which votes are counted. */
export interface CountedVotes {
  readonly members: readonly { readonly state: 'member' | 'absent'; readonly votes: number }[];
  readonly quorum: {
    readonly expectedVotes: number;
    readonly quorate: boolean;
    readonly witness?: { readonly votes: number };
  };
}

const sum = (nodes: CountedVotes['members']): number => nodes.reduce((total, { votes }) => total + votes, 0);

/** The expected votes of a quorate ring, where they are lower than the votes of its nodes; null otherwise. */
export const loweredVotes = ({ members, quorum }: CountedVotes): number | null =>
  quorum.quorate && quorum.expectedVotes < sum(members) ? quorum.expectedVotes : null;

/** Whether the absent nodes have quorum by themselves, if they still run. Then two clusters could change the same files. */
export const mayGoOnElsewhere = ({ members, quorum }: CountedVotes): boolean =>
  isMajority(sum(members.filter(({ state }) => state === 'absent')), sum(members) + (quorum.witness?.votes ?? 0));
