/** Decides where the page offers the repair of a cluster. */
import { isRepairable } from '../../agent/core/health/finding.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { isOnTrial } from '../words/trial-words.ts';
import { captureOf } from '../routing/address.ts';
import { useDialogs } from './dialogs.ts';
import { useFleet } from './fleet.ts';

/** A trial rolls back by itself, and Corosync 2 is read-only. */
export function canRepair(cluster: ClusterView): boolean {
  const { allHosts, operations } = useFleet();
  const isRepairing = operations.some(
    ({ clusterId, kind, state }) => clusterId === cluster.id && kind === 'repair' && state === 'running',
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

/** False for the alarms that a repair cannot clear, such as missing fencing. */
export function needsRepair(cluster: ClusterView): boolean {
  const { checkup, findings, members, quorum, writability } = cluster;
  const lacksQDeviceVote = quorum.witness !== undefined && !quorum.witness.members.some(({ votes }) => votes);
  const isBroken =
    !quorum.quorate ||
    writability === 'read-only' ||
    lacksQDeviceVote ||
    members.some(({ down }) => down !== null) ||
    [...findings, ...(checkup.last?.news ?? [])].some(isRepairable);
  return isBroken && canRepair(cluster);
}

export const openRepair = (clusterId: string): void => useDialogs().open({ kind: 'repair', clusterId });
