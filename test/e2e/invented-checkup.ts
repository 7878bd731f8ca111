/** The check-up of an invented cluster: its nodes cannot be examined, so only the rules that need no shell find something. */
import { checkUp } from '../../agent/core/health/checkup/checkup.ts';
import type { Finding } from '../../agent/core/health/finding.ts';
import type { ClusterCheckup, ClusterView } from '../../electron/host/api.ts';
import { withCheckup } from '../../electron/host/fleet/cluster-view.ts';

/** `news`: the findings of the examination. */
export function inventedCheckup(
  { facts: cluster, findings, members }: ClusterView,
  news: readonly Finding[] = [],
): ClusterCheckup {
  const checkup = checkUp({ cluster, members, live: [...findings, ...news], witness: null, examined: [], silent: [] });
  return { ...checkup, examined: members.map(({ name }) => name), news, atMs: Date.now() };
}

export const examined = (cluster: ClusterView, last = inventedCheckup(cluster), isOld = false): ClusterView =>
  withCheckup(cluster, { last, isOld, isRunning: false, error: null });
