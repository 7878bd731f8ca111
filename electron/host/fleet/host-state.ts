/** The parts of a host's view that are derived from its state and from the clusters. Pure. */
import type { ClusterView, ConnectionState, HostView } from '../api.ts';
import { stoppedAnswering } from '../ssh/login-failures.ts';
import type { RemoteHost } from './remote-host.ts';

/** A connection over which nothing comes counts as lost, before SSH gives it up. */
export const connectionOf = ({ silent, connection, entry, heardMs }: RemoteHost): ConnectionState =>
  silent && connection.kind === 'connected'
    ? { kind: 'unreachable', reason: stoppedAnswering(entry.name), sinceMs: heardMs }
    : connection;

/** A host that is joining is listed before it knows. */
export function findListing(hostId: string, clusters: readonly ClusterView[]): Pick<HostView, 'listedIn'> {
  for (const { adopted, id: clusterId, members } of clusters) {
    const role = members.find((member) => member.hostId === hostId && member.changing === undefined)?.down?.role;
    if (adopted !== null && role !== undefined && role !== 'unknown') return { listedIn: { clusterId, role } };
  }
  return {};
}
