/** The health check of an invented cluster, whose nodes cannot be examined. */
import { withFindings } from '../../agent/core/health/full-check/checkup.ts';
import { listFindings } from '../../agent/core/health/checks/answers.ts';
import type { Finding } from '../../agent/core/health/finding.ts';
import type { ClusterCheckup, ClusterView, Snapshot } from '../../electron/host/api.ts';
import { withCheckup } from '../../electron/host/fleet/cluster-view.ts';

/** `news`: the findings of the examination. */
export function inventedCheckup(
  { findings, health, members }: ClusterView,
  news: readonly Finding[] = [],
): ClusterCheckup {
  const names = members.map(({ name }) => name);
  const empty: ClusterCheckup = {
    verdict: 'healthy',
    findings: [],
    examined: names,
    silent: [],
    unchecked: [],
    news,
    atMs: Date.now(),
  };
  return withFindings(withFindings(empty, [...findings, ...news]), listFindings(health.checks, 'no'));
}

export const examined = (cluster: ClusterView, last = inventedCheckup(cluster), isOld = false): ClusterView =>
  withCheckup(cluster, { last, isOld, isRunning: false, error: null });

const needsPlanner = ({ findings, quorum }: ClusterView): boolean =>
  !quorum.quorate || findings.some(({ fix }) => fix === 'repair');

/** Each cluster without quorum, or with a finding for the planner, gets a diagnosis that offers a repair. */
export function withRepairOffer(snapshot: Snapshot, text: string, isOffered = needsPlanner): Snapshot {
  const offer = { text, request: {}, nodes: [], kind: 'steps' } as const;
  const diagnosis = { causes: [], notes: [], offer, sideChoice: null, isPending: false, error: null };
  return {
    ...snapshot,
    clusters: snapshot.clusters.map((cluster) => (isOffered(cluster) ? { ...cluster, diagnosis } : cluster)),
  };
}
