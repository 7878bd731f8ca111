/** Decides where the page offers the repair of a cluster. */
import { findingKey, isFixedByDefault, isRepairable, type Finding } from '../../agent/core/health/finding.ts';
import type { ClusterMember, ClusterView } from '../../electron/host/api.ts';
import { isOnTrial } from '../words/trial-words.ts';
import { captureOf } from '../routing/address.ts';
import { useDialogs } from './dialogs.ts';
import { useFleet } from './fleet.ts';

/** A trial rolls back by itself, and Corosync 2 is read-only. */
export function canRepair(cluster: ClusterView): boolean {
  const { allHosts, operations } = useFleet();
  const isRepairing = operations.some(
    ({ clusterId, isWatching, kind, state }) =>
      clusterId === cluster.id && kind === 'repair' && state === 'running' && !isWatching,
  );
  const isReachable = allHosts.some(
    ({ clusterId, connection, id }) =>
      connection.kind === 'connected' &&
      (clusterId === cluster.id || cluster.members.some(({ hostId }) => hostId === id)),
  );
  // The repair of a capture shows its commands, unless the capture was edited.
  const mayPlan =
    captureOf(cluster.id) === null
      ? cluster.adopted?.readOnly === undefined
      : cluster.capabilities.procedures.repair.unavailable === undefined;
  return isReachable && !isRepairing && !isOnTrial(cluster) && mayPlan;
}

const isConnected = ({ hostId }: ClusterMember): boolean => useFleet().host(hostId)?.connection.kind === 'connected';

/** Repair can only print the steps for a node that the app is not logged in to. */
export const canFix = (cluster: ClusterView, found: Finding): boolean =>
  isRepairable(found) &&
  canRepair(cluster) &&
  cluster.members.every((node) => isConnected(node) || !found.remedy?.steps?.some((step) => step.node === node.name));

/** False for the alarms that a repair cannot clear, such as missing fencing, a failed link, or one node that is off. */
export function needsRepair(cluster: ClusterView): boolean {
  const { checkup, findings, members, quorum, writability } = cluster;
  const lacksQDeviceVote = quorum.witness !== undefined && !quorum.witness.members.some(({ votes }) => votes);
  const isBroken =
    !quorum.quorate ||
    writability === 'read-only' ||
    lacksQDeviceVote ||
    members.some((node) => node.status.isOut && isConnected(node)) ||
    [...findings, ...members.flatMap((node) => node.findings ?? []), ...(checkup.last?.news ?? [])].some(
      (found) => isFixedByDefault(found) && canFix(cluster, found),
    );
  return isBroken && canRepair(cluster);
}

/** The plan includes the steps of this finding, also where Repair would leave them out by default. */
export const openRepair = (clusterId: string, found?: Finding): void =>
  useDialogs().open({ kind: 'repair', clusterId, ...(found !== undefined && { findingKey: findingKey(found) }) });

export interface RepairOffer {
  readonly text: string;
  run(): void;
}

/** The button that repairs this finding, or the whole cluster. Give it the test id `repair`. Null when there is nothing to run. */
export function offerRepair(cluster: ClusterView, found?: Finding): RepairOffer | null {
  const run = (): void => openRepair(cluster.id, found);
  if (found === undefined) return needsRepair(cluster) ? { text: 'Repair…', run } : null;
  if (canFix(cluster, found) || (found.isDeferred && canRepair(cluster))) return { text: 'Repair…', run };
  if (found.fix !== 'diagnosis' || !canRepair(cluster)) return null;
  return { text: found.impact === 'data' && needsRepair(cluster) ? 'Repair…' : 'Diagnose…', run };
}
