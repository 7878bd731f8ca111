/**
 * Decides whether some nodes gain quorum after all nodes were off. A boot discards the runtime state: expected
 * votes that last_man_standing or the administrator has lowered are back, and auto_tie_breaker has no earlier membership to split.
 */
import { BUNDLED } from './engine-kind.ts';
import type { Deciding, Voter } from './failures.ts';
import { majorityOf } from './majority.ts';
import { decideQDeviceVote } from './qdevice-vote.ts';

export interface StartRules {
  /** The whole nodelist. */
  readonly voters: readonly Voter[];
  readonly deciding: Deciding;
  /** The flags of the running engine, which has already resolved the options that imply or disable each other. */
  readonly flags: readonly string[];
  readonly expectedVotes: number;
  readonly qdevice: { readonly votes: number; readonly isLms: boolean } | null;
}

export interface ColdStart {
  /** The votes of the nodes, without the QDevice. */
  readonly votes: number;
  readonly needed: number;
  /** The reason why these nodes have no quorum, even with a QDevice. With `wait-for-all`, their votes would suffice. */
  readonly lacks: 'votes' | 'wait-for-all' | null;
  /** They have no quorum without the QDevice. */
  readonly needsQDevice: boolean;
}

const sumVotes = (nodes: readonly Voter[]): number => nodes.reduce((sum, { votes }) => sum + votes, 0);

export function coldStart(rules: StartRules, nodeIds: readonly number[]): ColdStart {
  const { deciding, flags, qdevice, voters } = rules;
  const present = voters.filter(({ nodeId }) => nodeIds.includes(nodeId));
  const votes = sumVotes(present);
  const expected = Math.max(rules.expectedVotes, sumVotes(voters) + (qdevice?.votes ?? 0));
  // With our agent, only the node with the lower ID continues alone (tree-votes.ts).
  const mayRunAlone = deciding === 'corosync' || nodeIds.includes(Math.min(...voters.map(({ nodeId }) => nodeId)));
  const needed = flags.includes('2Node') && mayRunAlone ? 1 : majorityOf(expected);
  const algorithm = deciding === BUNDLED ? 'bundled' : qdevice?.isLms ? 'lms' : 'ffsplit';
  const isGranted = decideQDeviceVote({ algorithm, tieBreaker: 'lowest' }, voters, [present]).partitions.length > 0;
  const granted = isGranted ? (qdevice?.votes ?? 0) : 0;
  const waitsForAll = flags.includes('WaitForAll');
  // Corosync waits for the votes of the QDevice too (are_we_quorate in exec/votequorum.c). The bundled engine does not.
  const needsQDevice = granted > 0 && (votes < needed || (waitsForAll && deciding !== BUNDLED));
  if (votes + granted < needed) return { votes, needed, lacks: 'votes', needsQDevice };
  const isWaiting = waitsForAll && votes + (qdevice?.votes ?? 0) < expected;
  return { votes, needed, lacks: isWaiting ? 'wait-for-all' : null, needsQDevice };
}
