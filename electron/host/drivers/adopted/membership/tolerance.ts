/** Computes how many node failures a cluster tolerates before and after a membership change. Pure. */
import { forecastVotes } from '../../../../../agent/core/conf/voting.ts';
import type { ProcedurePlan } from '../../../api.ts';

const READER = { dialect: 'corosync3', hasTree: false } as const;

/** `offline`: the ids of the nodes that have failed already. */
export const compareTolerance = (
  before: string,
  after: string,
  offline: readonly number[] = [],
): NonNullable<ProcedurePlan['tolerance']> => ({
  before: forecastVotes(before, offline, READER).tolerated,
  after: forecastVotes(after, offline, READER).tolerated,
});
