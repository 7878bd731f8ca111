/** Decides whether a procedure can be used on a cluster, and gives the reason when it cannot. Pure. */
import { describeRemoteKind, findRemoteNode } from '../../../agent/core/health/topology/remote-nodes.ts';
import type { ClusterView, HostView, ProcedureId } from '../../../electron/host/api.ts';
import { explainStoreFaults } from '../../../agent/core/health/node/store-fault.ts';

/** The reason and the native command; null when this type of cluster has the procedure. */
export function whyUnavailable({ capabilities }: ClusterView, id: ProcedureId): string | null {
  const { unavailable } = capabilities.procedures[id];
  if (unavailable === undefined) return null;
  return unavailable.command === undefined ? unavailable.reason : `${unavailable.reason} Use “${unavailable.command}”.`;
}

export const acceptsChanges = ({ adopted, capabilities, quorum, reportedBy, writability }: ClusterView): boolean =>
  capabilities.reportsWritability
    ? writability === 'writable'
    : adopted?.readOnly === undefined && reportedBy !== null && quorum.quorate;

/** Why corosync.conf cannot be changed by a procedure now; null when it can. */
export function whyNotReconfigure(cluster: ClusterView): string | null {
  const { adopted, apply, quorum, reportedBy } = cluster;
  if (adopted?.readOnly !== undefined) return adopted.readOnly;
  if (apply !== null) return 'A change to corosync.conf is in progress.';
  if (acceptsChanges(cluster)) return null;
  if (reportedBy === null) return 'No node is reachable.';
  if (cluster.facts.writeFault !== undefined) return explainStoreFaults(cluster.facts.writeFault.faults);
  return quorum.quorate ? '/etc/pve is not writable.' : 'The cluster has no quorum.';
}

/** Why no cluster can be created on a standalone host; null when one can. Proxmox VE creates it with pvecm. */
export function whyNotCreate({ filesOverSsh, foreign }: HostView): string | null {
  if (foreign === null || filesOverSsh === true) return null;
  return foreign.remainsOnly
    ? `This host has leftover ${foreign.owner} data, so the Ringmaster agent cannot be installed.`
    : `/etc/pve on this host is managed by ${foreign.owner}, so the Ringmaster agent cannot be installed.`;
}

/** Why a standalone host cannot join this cluster; null when the preflight may decide. */
export function whyNotJoin(
  { foreign, host }: HostView,
  { adopted, capabilities, name, topology }: ClusterView,
): string | null {
  const remote = findRemoteNode(topology, [host.name, host.address]);
  if (remote !== undefined) return `This host is a ${describeRemoteKind(remote)} of ${name}.`;
  if (adopted?.readOnly !== undefined) return adopted.readOnly;
  return foreign === null || capabilities.joinProxmoxHosts
    ? null
    : `This host is managed by ${foreign.owner} and can only join a Proxmox VE cluster.`;
}
