/**
 * The votes with which nodes change the tree. Any two sets of nodes that can do so must share a node, at the same time and one
 * after the other: it has what was written before.
 *
 * The bundled engine gives quorum to such sets only (quorum.ts, succession.ts). Corosync also gives it to parts that know nothing of
 * each other: to both nodes with two_node, and to the rest that last_man_standing or allow_downscale leaves. There the tree
 * needs more: a majority of all votes of the nodelist, or exactly half of them with the node that breaks ties.
 */
import { BUNDLED, type EngineKind } from './engine-kind.ts';
import { counted } from '../counted.ts';
import { isMajority, majorityOf } from './majority.ts';
interface Counted {
  readonly quorate: boolean;
  /** Votes needed, as the engine counts them. */
  readonly quorum: number;
  readonly expectedVotes: number;
  /** Includes the votes that a QDevice gives. */
  readonly totalVotes: number;
  readonly flags: readonly string[];
  readonly witness?: object;
  readonly byHand?: true;
  /** With Corosync: the node that breaks ties. */
  readonly tieNode?: number;
}

interface Voter {
  readonly nodeId: number;
  readonly votes: number;
  readonly state: 'member' | 'absent';
}

interface Minority {
  readonly cause: string;
  /** How to go on with fewer votes. It ends with a command, so it has no full stop. */
  readonly advice: string;
}

export interface TreeVotes {
  readonly quorate: boolean;
  /** Votes of nodes that must have stored a write before it is confirmed. */
  readonly needed: number;
  /** The administrator set the expected votes: this part goes on, whatever others write. */
  readonly byHand: boolean;
  /** Why the tree is read-only though the engine counts this part as quorate: one sentence. */
  readonly refused: string | null;
  /** The parts of `refused`. */
  readonly minority?: Minority;
}

/** Wherever a quorum is forced, the administrator is told this. replica/choose-leader.ts has the rule. */
export const WHO_WINS_LATER =
  'Changes that you make in /etc/pve are kept when the missing nodes return, unless those nodes have changed files as a majority. In that case their files win and yours are set aside. To keep yours anyway, run "pmxcfs prefer" on your side before the nodes reconnect.';

export function treeVotes(engine: EngineKind, quorum: Counted, voters: readonly Voter[]): TreeVotes {
  const sum = (some: readonly Voter[]): number => some.reduce((total, { votes }) => total + votes, 0);
  const members = voters.filter(({ state }) => state === 'member');
  const here = sum(members);
  const all = sum(voters);
  const { expectedVotes, flags, quorate } = quorum;
  const has = (...some: readonly string[]): boolean => some.some((flag) => flags.includes(flag));
  const byHand = quorum.byHand === true;
  if (quorum.witness !== undefined) return { quorate, needed: treeVotesNeeded(quorum, here), byHand, refused: null };
  // Half of the votes must all store a write: the next part may begin with any of them.
  const needed = (expected: number): number => Math.min(here, majorityOf(expected));
  if (engine === BUNDLED || byHand || !quorate || isMajority(here, all))
    return { quorate, needed: needed(engine === BUNDLED || byHand ? expectedVotes : all), byHand, refused: null };
  const tieNode = quorum.tieNode ?? Math.min(...voters.map(({ nodeId }) => nodeId));
  const breaksTie = has('2Node', 'AutoTieBreaker') && members.some(({ nodeId }) => nodeId === tieNode);
  if (here * 2 === all && breaksTie) return { quorate, needed: here, byHand, refused: null };
  const minority = describeMinority(here, all, has);
  return { quorate: false, needed: majorityOf(all), byHand, refused: `${minority.cause} ${minority.advice}`, minority };
}

function describeMinority(here: number, all: number, has: (...flags: readonly string[]) => boolean): Minority {
  const votes = `${here} of ${counted(all, 'vote')} ${here === 1 ? 'is' : 'are'} here`;
  const rule = `Corosync considers this partition quorate, but the missing nodes may be quorate too: ${votes}.`;
  // With these rules Corosync lowers the expected votes by itself, and other nodes cannot tell who has lowered them.
  const where = has('LastManStanding', 'AllowDownscale') && here > 1 ? ', run this on every remaining node' : '';
  return { cause: rule, advice: `If you are sure that the missing nodes are off${where}: pvecm expected ${here}` };
}

/**
 * Counts the votes of nodes that must have stored a write, in a cluster with a QDevice. The QDevice stores nothing. So when the
 * nodes have quorum only through its votes, the nodes' own part of the quorum must store it, and more than half of the ring.
 */
export function treeVotesNeeded(
  { quorum, totalVotes }: { readonly quorum: number; readonly totalVotes: number },
  nodes: number,
): number {
  const ofQDevice = totalVotes - nodes;
  if (ofQDevice <= 0 || nodes >= quorum) return quorum;
  return Math.max(quorum - ofQDevice, majorityOf(nodes));
}
