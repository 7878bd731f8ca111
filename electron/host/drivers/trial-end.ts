/** Follows an apply or a change of the firewall from the end of its steps to the end of its trial. */
import { nameVersionFirst } from '../../../agent/core/conf/version-words.ts';
import { describeLosses } from '../../../agent/core/health/baseline/compare.ts';
import { withFullStop } from '../../../agent/core/typography.ts';
import type { ApplyCheck, ClusterView, EndedApply } from '../api.ts';
import type { Follower } from '../operations.ts';
import type { Ending, OperationRecord } from '../operations/record.ts';
import { describeReach } from './follow-trial.ts';

type Trial = NonNullable<OperationRecord['trial']>;
type Cluster = Pick<ClusterView, 'apply' | 'firewallChange' | 'id' | 'reportedBy'> & {
  readonly members: readonly Pick<ClusterView['members'][number], 'name' | 'state'>[];
  readonly trial?: { readonly id: string };
};
type Ended = Pick<EndedApply, 'by' | 'id' | 'incomplete' | 'outcome' | 'reason' | 'version'>;

export interface TrialPorts {
  findCluster(clusterId: string): Cluster | undefined;
  /** The newest first. */
  readHistory(clusterId: string): Promise<readonly Ended[]>;
  verifyRollback(clusterId: string, apply: Ended): Promise<ApplyCheck | null>;
  /** Resolves to null while the trial has no known end. */
  readFirewallEnd(clusterId: string, trial: Exclude<Trial, { kind: 'conf' }>): Promise<Ending | null>;
}

/** The history lags behind the reports of the nodes, and services start after Corosync has. */
const SETTLE_MS = 30_000;
/** A cluster that nobody can reach for this long may have been removed from the app. */
const GIVE_UP_MS = 24 * 3_600_000;

const UNKNOWN: Ending = { outcome: 'unknown' };

const hasTrial = ({ apply, firewallChange = null, trial }: Cluster): boolean =>
  apply !== null || trial !== undefined || firewallChange !== null;

export function followTrials(ports: TrialPorts, settleMs = SETTLE_MS): Follower {
  /** Since when the cluster of each operation has responded, and has reported no trial. */
  const quietSince = new Map<string, number>();
  return {
    async advance(record) {
      const { clusterId, id, startedMs, trial } = record;
      const cluster = ports.findCluster(clusterId ?? '');
      const isReachable = cluster !== undefined && cluster.reportedBy !== null;
      if (!isReachable || hasTrial(cluster)) quietSince.delete(id);
      if (!isReachable || trial === undefined) return Date.now() - startedMs > GIVE_UP_MS ? UNKNOWN : null;
      const nowMs = performance.now();
      const isSettled = !hasTrial(cluster) && nowMs - quietSince.getOrInsert(id, nowMs) >= settleMs;
      const ending = await (trial.kind === 'conf'
        ? readConfEnd(ports, record, trial, cluster, isSettled)
        : ports.readFirewallEnd(cluster.id, trial));
      return ending ?? (isSettled ? UNKNOWN : null);
    },
  };
}

async function readConfEnd(
  ports: TrialPorts,
  record: OperationRecord,
  { earlier, isInEffect }: Extract<Trial, { kind: 'conf' }>,
  cluster: Cluster,
  isSettled: boolean,
): Promise<Ending | null> {
  // The history has whole files, so it is not read while the nodes report an open trial.
  if (cluster.apply?.phase === 'confirm') return null;
  const history = await ports.readHistory(cluster.id);
  const index = history.findIndex(({ id }) => id === earlier);
  const later = index < 0 ? history : history.slice(0, index);
  const ended = later.at(-1);
  if (ended === undefined) return null;
  if (ended.outcome === 'confirmed') {
    const result = `${nameVersionFirst(ended.version)} is kept on ${describeReach(cluster)}. Confirmed by ${ended.by}.`;
    // An apply whose steps have failed cannot have been kept, so this entry is somebody else's.
    return isInEffect ? { state: 'done', result, outcome: 'kept' } : UNKNOWN;
  }
  if (ended.outcome === 'refused' && !isInEffect) return { outcome: 'refused' };
  const check = await ports.verifyRollback(cluster.id, ended);
  const error = describeRollback(ended, check);
  // Steps that have failed keep their own error.
  const words = isInEffect ? ({ state: 'cancelled', error } as const) : {};
  const isOver = cluster.apply?.id !== ended.id && cluster.trial?.id !== ended.id;
  const isSuperseded = later.length > 1 || (isOver && hasTrial(cluster));
  if (isOver && check === null && ended.incomplete === undefined) return { ...words, outcome: 'rolled-back' };
  if (isSettled || isSuperseded || (isOver && ended.incomplete !== undefined))
    return { ...words, doubt: error, outcome: 'unknown' };
  return isInEffect && record.error !== error ? words : null;
}

function describeRollback({ incomplete, reason, version }: Ended, check: ApplyCheck | null): string {
  const subject = nameVersionFirst(version);
  if (check === null && incomplete !== undefined)
    return `${subject} was not confirmed, and was not fully rolled back on ${incomplete}`;
  if (check === null) return `${subject} was rolled back: ${withFullStop(reason)}`;
  const losses = check.comparison?.losses ?? [];
  return losses.length === 0
    ? `${subject} was not confirmed, and its rollback could not be verified.`
    : `${subject} was not confirmed, and its rollback is incomplete: ${describeLosses(losses)}`;
}
