/**
 * Runs storms over clusters with those rules of votequorum(5) that give quorum to less than a majority, chosen by the seed. In
 * the middle of the storm the faults pause while the network is divided: every node that the engine then counts as quorate must
 * confirm a write.
 */
import { quorumSettingsOf, type QuorumKeys } from '../../../agent/core/quorum/quorum.ts';
import type { NodeId } from '../../../agent/core/totem/ids.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import type { Plan } from '../plan.ts';
import { replicaPlanOf } from './replica-storm.ts';

export function rulesPlanOf(seed: number, nodes: number): Plan {
  const plan = replicaPlanOf(seed, nodes);
  const chance = seeded(seed * 104_729 + nodes);
  const isUneven = chance.happens(0.1);
  const votes = new Map<NodeId, number>(plan.nodes.map((id) => [id, isUneven ? 1 + chance.below(3) : 1]));
  const nodeToBreakTies = ['lowest', 'highest', '2 1', '3 1 2'][chance.below(4)] ?? 'lowest';
  const keys: Partial<QuorumKeys> = {
    twoNode: nodes === 2 && chance.happens(0.5),
    autoTieBreaker: chance.happens(0.6),
    autoTieBreakerNode: nodeToBreakTies,
    lastManStanding: chance.happens(0.5),
    lastManStandingWindow: 200 + chance.below(600),
    allowDownscale: chance.happens(0.2),
    waitForAll: chance.happens(0.15),
    expectedVotes: chance.happens(0.2) ? 1 : null,
  };
  // The incidents must last long enough for a part to notice that others are gone, and to write alone.
  const faults = { ...plan.faults, incidents: Math.max(600, plan.faults.incidents) };
  return { ...plan, faults, storm: 2 * plan.storm, quorum: quorumSettingsOf(votes, keys) };
}

/** Describes the rules that a seed drew, for the message of a failed test. */
export const rulesInWords = ({ quorum }: Plan): string =>
  JSON.stringify({ ...quorum, votes: [...quorum.votes.values()] });
