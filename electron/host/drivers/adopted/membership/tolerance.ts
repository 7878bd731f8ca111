/** Computes how many node failures a cluster tolerates before and after a membership change. Pure. */
import { model, parse } from '../../../../../agent/core/conf/index.ts';
import { votingOf } from '../../../../../agent/core/conf/voting.ts';
import { survivableFailures } from '../../../../../agent/core/quorum/failures.ts';
import type { ProcedurePlan } from '../../../api.ts';

/** `offline`: the ids of the nodes that have failed already. */
function countToleratedFailures(text: string, offline: readonly number[]): number {
  const { deciding, quorum, ring } = votingOf(model(parse(text)), { dialect: 'corosync3', hasTree: false });
  const online = ring.filter(({ nodeId }) => !offline.includes(nodeId));
  const missing = ring.filter((node) => !online.includes(node)).reduce((sum, { votes }) => sum + votes, 0);
  const totalVotes = quorum.totalVotes - missing;
  if (online.length === 0 || totalVotes < quorum.quorum) return 0;
  return survivableFailures(online, { ...quorum, totalVotes }, deciding);
}

export const compareTolerance = (
  before: string,
  after: string,
  offline: readonly number[] = [],
): NonNullable<ProcedurePlan['tolerance']> => ({
  before: countToleratedFailures(before, offline),
  after: countToleratedFailures(after, offline),
});
