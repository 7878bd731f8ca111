/** The rules for the status "Healthy" that several suites share. */
import { withEffects, type Finding } from '../agent/core/health/finding.ts';
import { listCheckRows } from '../agent/core/health/presenter/check-rows.ts';
import { verdictTone } from '../agent/core/health/presenter/label.ts';
import { listProblems } from '../agent/core/health/presenter/problems.ts';
import type { ShownCluster } from '../agent/core/health/presenter/shown.ts';

/** A test that fences or resets a node leaves a warning about that, which says nothing about the present state. */
export const isPresentFault = ({ id, severity }: Finding): boolean => severity !== 'info' && id !== 'node-fenced';

/** The status is "Healthy", or would be after the acknowledgement of a past fencing. */
export const isCalledHealthy = ({ health }: Pick<ShownCluster, 'health'>): boolean =>
  health.isSound && !health.causes.flatMap(withEffects).some(isPresentFault);

export const listImpairedChecks = (cluster: ShownCluster): string[] =>
  listCheckRows(cluster, listProblems(cluster), null).flatMap(({ state, title }) =>
    state === 'error' || state === 'warning' ? title : [],
  );

/** A sentence for each check that is worse than the status. */
export function listStatusErrors(cluster: ShownCluster): string[] {
  const { label } = cluster.health;
  const tone = verdictTone(cluster.health);
  const allowed = ['passed', 'off', ...(tone === 'good' ? [] : ['unknown'])];
  if (cluster.health.level !== 'good') allowed.push('warning', ...(tone === 'bad' ? ['error'] : []));
  return listCheckRows(cluster, listProblems(cluster), null).flatMap(({ state, status, title }) =>
    allowed.includes(state) ? [] : `"${label}" beside "${title}: ${status}"`,
  );
}
