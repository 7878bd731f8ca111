/** Names the change that keeps others from starting on a cluster or a host, whichever computer has started it. */
import { describeOperation, whyOperationRefuses } from '../health/observation/operation-mark.ts';
import { isUnderWay } from '../rolling/run.ts';
import { withFullStop } from '../typography.ts';
import type { GuardedCluster, GuardedOperation } from './state.ts';

/** These may take hours, and leave the nodes and their configuration alone. */
const RUN_BESIDE = new Set(['change-guests', 'change-storage', 'download-image', 'test-network', 'wake-node']);

export const isExclusive = ({ guests, kind }: Pick<GuardedOperation, 'guests' | 'kind'>): boolean =>
  guests === undefined && !RUN_BESIDE.has(kind);

const isHolding = (operation: GuardedOperation): boolean =>
  operation.state === 'running' && operation.isWatching !== true && isExclusive(operation);

const describe = (operation: GuardedOperation | undefined): string | null =>
  operation === undefined ? null : `"${operation.title}" is still running.`;

export const findHostChange = (operations: readonly GuardedOperation[], hostId: string): string | null =>
  describe(operations.find((operation) => isHolding(operation) && operation.hostIds.includes(hostId)));

export function findClusterChange(operations: readonly GuardedOperation[], cluster: GuardedCluster): string | null {
  const { apply, facts, firewallChange, id, quorum, reportedBy, rolling } = cluster;
  const own = describe(operations.find((operation) => isHolding(operation) && operation.clusterId === id));
  if (own !== null) return own;
  const run = rolling?.run ?? null;
  if (isUnderWay(run)) return `${run.author} is running a rolling ${run.kind} of the nodes.`;
  if (facts.operation !== undefined) return describeOperation(facts.operation);
  // Without quorum the nodes cannot end a change that they report, so waiting for it would be wrong advice.
  if (reportedBy === null || !quorum.quorate) return null;
  if (apply !== null) return `${apply.author} is changing corosync.conf.`;
  if (firewallChange) return `${firewallChange.author} is changing the firewall.`;
  return facts.underWay.map(withFullStop)[0] ?? null;
}

/** The lock of a cluster holds a repair off for a limited time. A standby of this app has a mark, but takes no lock. */
export const whyRepairWaits = ({ facts: { operation } }: GuardedCluster): string | null =>
  operation === undefined || (operation.isOwn && operation.kind === 'keep-running')
    ? null
    : whyOperationRefuses(operation, true);
