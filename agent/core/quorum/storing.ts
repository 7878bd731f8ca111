/** /etc/pve of our agent confirms a write when enough nodes have stored it. A member that stores nothing still votes in the engine. */
import { majorityOf } from './majority.ts';
import { treeVotesNeeded } from './tree-votes.ts';

export interface NotStoring {
  readonly nodeId: number;
  /** After a membership change, the other members wait for this one (replica/agreement.ts). */
  readonly isFrozen?: true;
}

interface Voter {
  readonly nodeId: number;
  readonly votes: number;
}

interface Votes {
  readonly expectedVotes: number;
  readonly quorum: number;
  readonly witness?: object;
  readonly notStoring?: readonly NotStoring[];
}

export const isStoring = ({ notStoring = [] }: Votes, { nodeId }: Voter): boolean =>
  !notStoring.some((node) => node.nodeId === nodeId);

/** Whether enough of these members, which have quorum with `totalVotes`, can store a write (tree-votes.ts). */
export function hasEnoughStores(members: readonly Voter[], totalVotes: number, quorum: Votes): boolean {
  const sum = (nodes: readonly Voter[]): number => nodes.reduce((total, { votes }) => total + votes, 0);
  const needed =
    quorum.witness === undefined
      ? Math.min(sum(members), majorityOf(quorum.expectedVotes))
      : treeVotesNeeded({ quorum: quorum.quorum, totalVotes }, sum(members));
  const storing = members.filter((node) => isStoring(quorum, node));
  return storing.length === members.length || sum(storing) >= needed;
}

export const hasFrozenMember = (members: readonly Voter[], { notStoring = [] }: Votes): boolean =>
  notStoring.some(({ isFrozen, nodeId }) => isFrozen === true && members.some((node) => node.nodeId === nodeId));
