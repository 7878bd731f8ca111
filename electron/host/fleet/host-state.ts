/** The parts of a host's view that are derived from its state and from the clusters. Pure. */
import { shortName } from '../../../agent/core/health/observation/configured-cluster.ts';
import { hasAgent } from '../../../agent/core/health/observation/host-state.ts';
import { hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import type { ClusterState, ClusterView, ConnectionState, HostView } from '../api.ts';
import { adoptedCluster, adoptedNode } from '../read-host/adopted-cluster.ts';
import { stoppedAnswering } from '../ssh/login-failures.ts';
import { wasRemoved } from './clusters.ts';
import type { RemoteHost } from './remote-host.ts';
import { shownReport, showObservation } from './shown-report.ts';

/** A connection over which nothing comes counts as lost, before SSH gives it up. */
export const connectionOf = ({ silent, connection, entry, heardMs }: RemoteHost): ConnectionState =>
  silent && connection.kind === 'connected'
    ? { kind: 'unreachable', reason: stoppedAnswering(entry.name), sinceMs: heardMs }
    : connection;

/** A host that is joining is listed before it knows. */
function findListing(hostId: string, clusters: readonly ClusterView[]): Pick<HostView, 'listedIn'> {
  for (const { adopted, id: clusterId, members } of clusters) {
    const role = members.find((member) => member.hostId === hostId && member.changing === undefined)?.status.role;
    if (adopted !== null && role !== undefined) return { listedIn: { clusterId, role } };
  }
  return {};
}

/** Adds what is known of a cluster in which no host has an agent. */
export function withAdopted(view: ClusterState, members: readonly RemoteHost[]): ClusterState {
  const hosts = members.filter(({ id }) => !wasRemoved(id, view));
  if (hosts.some(({ observation }) => observation !== null && hasAgent(observation))) return view;
  const asked = hosts.flatMap(({ id, adopted, adoptedLive }) =>
    adopted === null ? [] : [{ hostId: id, name: hostnameOf(adopted.observation), facts: adopted, live: adoptedLive }],
  );
  return { ...view, adopted: adoptedCluster(asked, view.members) };
}

/** Null on a host with neither our agent nor Corosync. */
export function reportOf({ adopted, observation, report }: RemoteHost): HostView['report'] {
  if (report !== null) return shownReport(report);
  return observation !== null && (adopted !== null || hasAgent(observation)) ? showObservation(observation) : null;
}

/** A node of our cluster whose agent was deleted keeps its corosync.conf, but is not managed over SSH. */
export function findAdoptedNode({ adopted, id }: RemoteHost, clusters: readonly ClusterView[]): HostView['adopted'] {
  const isOurs = clusters.some((view) => view.adopted === null && view.members.some(({ hostId }) => hostId === id));
  if (adopted === null || (isOurs && adopted.observation.configured.state === 'known')) return null;
  return adoptedNode(adopted.observation);
}

function findOriginal({ engine, id, report }: RemoteHost, clusters: readonly ClusterView[]): Pick<HostView, 'cloneOf'> {
  const members = clusters.flatMap((view) =>
    view.name === engine?.clusterName && view.findings.some((found) => found.id === 'clone') ? view.members : [],
  );
  const original = members.find(
    ({ name, nodeId }) => nodeId === engine?.localNode && name === shortName(report?.hostname ?? ''),
  );
  return original === undefined || original.hostId === id ? {} : { cloneOf: original.name };
}

export function findRoles(
  host: RemoteHost,
  clusters: readonly ClusterView[],
): Pick<HostView, 'cloneOf' | 'hasQnetd' | 'listedIn'> {
  const units = host.report === null ? host.observation?.units : undefined;
  const hasQnetd = units?.state === 'known' && 'corosync-qnetd' in units.value;
  return { ...findListing(host.id, clusters), ...findOriginal(host, clusters), ...(hasQnetd && { hasQnetd }) };
}
