/** Describes the outcome of a network split into two sides. Pure. */
import { quorumInEffect } from '../../../../agent/core/conf/quorum-options.ts';
import { listHeuristics } from '../../../../agent/core/conf/qdevice-faults.ts';
import { isMajority } from '../../../../agent/core/quorum/majority.ts';
import type { Tone } from '../../../shared/words/host-words.ts';
import { count } from '../../../shared/words/time.ts';
import type { DraftRing } from './draft-ring.ts';
import type { Outcome, PartitionVotes } from './what-if.ts';

export const SIDE_NAMES = ['A', 'B'] as const;

interface Status {
  readonly tone: Tone;
  readonly text: string;
}

export interface SplitVerdict extends Status {
  readonly reason: string;
  readonly sides: readonly Status[];
}

const nameOf = ({ nodes }: DraftRing, id: number): string =>
  nodes.find(({ nodeId, index }) => nodeId === id && index !== null)?.label ?? `node ${id}`;

/** The node that has quorum although the rest of its side does not; null in the usual case. */
function findLoneNode({ device, quorum }: Outcome, { deviceVotes, votes }: PartitionVotes): number | null {
  const isAlone = device?.reason === 'tie-breaker' && device.isForNodeOnly && deviceVotes > 0;
  return isAlone && votes - deviceVotes < quorum ? device.nodeId : null;
}

function describeSide(outcome: Outcome, side: PartitionVotes): Status {
  if (side.isReadOnly) return { tone: 'warn', text: 'Read-only' };
  if (!side.quorate) return { tone: 'bad', text: 'No quorum' };
  if (outcome.isSplitBrain) return { tone: 'warn', text: 'Quorate' };
  if (dependsOnChance(outcome, side)) return { tone: 'warn', text: 'Undecided' };
  return findLoneNode(outcome, side) === null
    ? { tone: 'good', text: 'Quorate' }
    : { tone: 'warn', text: 'Partly quorate' };
}

const dependsOnChance = ({ device, quorum }: Outcome, { deviceVotes, votes }: PartitionVotes): boolean =>
  device?.reason === 'unpredictable' && votes - deviceVotes < quorum;

function explainSplitBrain({ isCounted, device, partitions }: Outcome): string {
  if (!isCounted) return 'The file has no quorum provider, so no votes are counted.';
  if (device?.reason === 'test') return 'The QDevice algorithm "test" votes for every side. Use ffsplit or lms.';
  const writable = SIDE_NAMES[partitions.findIndex(({ quorate }) => quorate)];
  return partitions.some(({ isReadOnly }) => isReadOnly) && writable !== undefined
    ? `With two_node, Corosync gives quorum to each node. /etc/pve accepts writes only on side ${writable}.`
    : 'With two_node, both nodes keep quorum (split brain), and keep running unless one is fenced. A QDevice prevents split brain.';
}

function explainWinner(ring: DraftRing, { device, quorum, expectedVotes }: Outcome, side: PartitionVotes): string {
  const ownVotes = side.votes - side.deviceVotes;
  if (ownVotes >= quorum && isMajority(ownVotes, expectedVotes))
    return 'The nodes on this side have the majority of the votes.';
  if (side.deviceVotes === 0)
    return quorumInEffect(ring.conf).autoTieBreaker
      ? `This side contains the auto_tie_breaker node (${ring.conf.quorum.autoTieBreakerNode ?? 'lowest'}).`
      : 'With two_node, the node with the lower ID keeps quorum.';
  const hasHeuristics = listHeuristics(ring.conf).length > 0;
  const caveat = hasHeuristics ? ' The result can differ if the heuristics fail on one side.' : '';
  if (device?.reason === 'tie-breaker')
    return `The QDevice votes for the side that contains the tie_breaker node, ${nameOf(ring, device.nodeId)}.${caveat}`;
  return device?.reason === 'largest'
    ? `The QDevice votes for the larger side.${caveat}`
    : 'This is the only side that can reach the QDevice.';
}

function explainLoss(ring: DraftRing, { device, quorum }: Outcome): string {
  const needed = `Quorum needs ${count(quorum, 'vote')}.`;
  if (ring.conf.quorum.device === null) return `${needed} A QDevice or another node can break a tie.`;
  if (device === null) return `${needed} The QDevice casts no vote with this configuration.`;
  if (device.reason === 'unreachable') return `${needed} Neither side can reach the QDevice.`;
  return device.reason === 'minority'
    ? `${needed} The QDevice votes for neither side.`
    : `${needed} The side that the QDevice votes for still has too few votes.`;
}

export function describeSplit(ring: DraftRing, outcome: Outcome): SplitVerdict {
  const sides = outcome.partitions.map((side) => describeSide(outcome, side));
  const verdict = (tone: Tone, text: string, reason: string): SplitVerdict => ({ tone, text, reason, sides });
  if (outcome.partitions.some(({ nodeIds }) => nodeIds.length === 0))
    return verdict('quiet', 'The network is not split', 'Move at least one node to the other side.');
  if (outcome.isSplitBrain) return verdict('bad', 'Split brain: both sides have quorum', explainSplitBrain(outcome));
  const index = outcome.partitions.findIndex(({ quorate }) => quorate);
  const winner = outcome.partitions[index];
  if (winner === undefined) return verdict('bad', 'Neither side has quorum', explainLoss(ring, outcome));
  if (dependsOnChance(outcome, winner))
    return verdict('warn', 'One side keeps quorum', 'The QDevice votes for the side that contacts it first.');
  const loneNode = findLoneNode(outcome, winner);
  if (loneNode !== null) {
    const reason =
      'With the lms algorithm and tie_breaker set to a node ID, only that node receives the QDevice votes. Set tie_breaker to lowest or highest.';
    return verdict('warn', `Only ${nameOf(ring, loneNode)} keeps quorum`, reason);
  }
  return verdict('good', `Side ${SIDE_NAMES[index]} keeps quorum`, explainWinner(ring, outcome, winner));
}
