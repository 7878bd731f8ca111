/** Computes how many node failures a cluster tolerates before and after a membership change, with the faults that it has now. Pure. */
import { forecastVotes } from '../../../../../agent/core/conf/voting.ts';
import type { ClusterFacts } from '../../../../../agent/core/health/cluster/facts.ts';
import type { ProcedurePlan } from '../../../api.ts';

/** The votes of a cluster without our agent are those of Corosync alone. */
export const ADOPTED_READER = { dialect: 'corosync3', hasTree: false } as const;

/** A survey has these. */
interface PresentFaults {
  readonly status: { readonly members: readonly { readonly nodeId: number; readonly state: string }[] };
  readonly view: { readonly facts: Pick<ClusterFacts, 'qdeviceAway'> };
}

/** `leaving`: the ids of further nodes that count as failed. */
export function compareTolerance(
  { status, view }: PresentFaults,
  before: string,
  after: string,
  leaving: readonly number[] = [],
): NonNullable<ProcedurePlan['tolerance']> {
  const offline = [...leaving, ...status.members.flatMap(({ nodeId, state }) => (state === 'absent' ? nodeId : []))];
  const count = (text: string): number =>
    forecastVotes(text, offline, ADOPTED_READER, !view.facts.qdeviceAway).tolerated;
  return { before: count(before), after: count(after) };
}
