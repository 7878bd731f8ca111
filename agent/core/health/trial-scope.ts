/** Decides whether a trial of corosync.conf accounts for the state of its cluster. The page, the tray and the notifications ask. Pure. */
import { isFileSystemHang } from './change-gate.ts';
import { CHANGE_FAULTS } from './faults/changes.ts';
import type { Finding } from './finding.ts';
import type { Verdict } from './verdict.ts';

/** The fields of the app's view of a cluster that matter here. */
export interface ShownCluster {
  readonly health: Pick<Verdict, 'isSound' | 'level' | 'risks'>;
  readonly findings: readonly Finding[];
  readonly members: readonly {
    readonly findings?: readonly Finding[];
    readonly trouble: { readonly part: string } | null;
  }[];
  readonly reportedBy: string | null;
  readonly trial?: { readonly phase: string; readonly method: string; readonly before: { readonly isSound: boolean } };
}

/** No change causes these on purpose, so they are an alarm at any time. */
export const hasUrgentFault = ({ findings, health, members }: Omit<ShownCluster, 'reportedBy'>): boolean =>
  health.level === 'split-brain' ||
  findings.some(({ isUrgent }) => isUrgent) ||
  members.some((member) => member.findings?.some(isFileSystemHang) === true);

/** The new file can cut off the nodes and links that take part in its trial. It explains nothing else, and nothing that was there before. */
export function isExplainedByTrial(cluster: ShownCluster): boolean {
  const { findings, health, members, reportedBy, trial } = cluster;
  if (trial === undefined || trial.phase === 'stalled' || reportedBy === null) return false;
  if (health.isSound) return true;
  const { before, method, phase } = trial;
  const mayRestart = phase === 'revert' || (phase !== 'confirm' && method !== 'reload');
  return (
    before.isSound &&
    !hasUrgentFault(cluster) &&
    (mayRestart || members.every(({ trouble }) => trouble?.part !== 'files')) &&
    findings.every(({ id }) => id !== 'forced-quorum') &&
    // The bar of the trial reports the faults of the change itself.
    health.risks.every((risk) => CHANGE_FAULTS.some(({ id }) => id === risk.id))
  );
}
