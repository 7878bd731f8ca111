/** The parts of a host's view that are derived from its state and from the clusters. Pure. */
import { hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import type { ClusterState, ClusterView, ConnectionState, HostView } from '../api.ts';
import { adoptedCluster } from '../inspect/adopted-cluster.ts';
import { stoppedAnswering } from '../ssh/login-failures.ts';
import { wasRemoved } from './clusters.ts';
import type { RemoteHost } from './remote-host.ts';

/** A connection over which nothing comes counts as lost, before SSH gives it up. */
export const connectionOf = ({ silent, connection, entry, heardMs }: RemoteHost): ConnectionState =>
  silent && connection.kind === 'connected'
    ? { kind: 'unreachable', reason: stoppedAnswering(entry.name), sinceMs: heardMs }
    : connection;

/** A host that is joining is listed before it knows. */
function findListing(hostId: string, clusters: readonly ClusterView[]): Pick<HostView, 'listedIn'> {
  for (const { adopted, id: clusterId, members } of clusters) {
    const role = members.find((member) => member.hostId === hostId && member.changing === undefined)?.down?.role;
    if (adopted !== null && role !== undefined && role !== 'unknown') return { listedIn: { clusterId, role } };
  }
  return {};
}

/** Adds what is known of a cluster in which no host has an agent. */
export function withAdopted(view: ClusterState, members: readonly RemoteHost[]): ClusterState {
  const hosts = members.filter(({ id }) => !wasRemoved(id, view));
  if (hosts.some(({ client }) => client !== null)) return view;
  const asked = hosts.flatMap(({ id, adopted, adoptedLive }) =>
    adopted === null ? [] : [{ hostId: id, name: hostnameOf(adopted.observation), facts: adopted, live: adoptedLive }],
  );
  return { ...view, adopted: adoptedCluster(asked, view.members) };
}

export function findRoles(host: RemoteHost, clusters: readonly ClusterView[]): Pick<HostView, 'hasQnetd' | 'listedIn'> {
  const units = host.hostReport?.observation?.units;
  const hasQnetd = units?.state === 'known' && 'corosync-qnetd' in units.value;
  return { ...findListing(host.id, clusters), ...(hasQnetd && { hasQnetd }) };
}
