/** Tells whether a run explains the state of its cluster. */
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { isUnderWay } from '../../../agent/core/rolling/run.ts';
import type { ClusterView } from '../../../electron/host/api.ts';

/** A run takes nodes and their links away on purpose. A failed node, a risk and a lost quorum still give an alarm. */
export const isAsPlanned = ({ health, rolling }: Pick<ClusterView, 'health' | 'rolling'>): boolean =>
  isUnderWay(rolling?.run ?? null) && (rolling?.isSettling === true || !isWorse(health.level, 'notice'));

export const listOffline = ({ members }: Pick<ClusterView, 'members'>): string[] =>
  members.flatMap(({ name, state }) => (state === 'absent' ? name : []));
