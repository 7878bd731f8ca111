/** The participants of a network test, and their addresses. Pure. */
import { networkOf, plainAddress } from '../../../agent/core/conf/index.ts';
import { listStableAddresses } from '../../../agent/core/conf/stable-addresses.ts';
import { TEST_PORT, type ProbeAddress, type ProbeHost } from '../../../agent/core/probe/plan.ts';
import type { OwnAddress } from '../../../agent/rpc/api.ts';
import type { ClusterMember, HostView } from '../api.ts';

export interface Participant extends ProbeHost {
  /** The host entry; null for a member that is not in the host list. */
  readonly hostId: string | null;
  /** Why it cannot take part; null when it can. */
  readonly whyNot: string | null;
}

/** The parts of a host and of a member that matter here. */
export interface Host extends Pick<HostView, 'id' | 'host' | 'connection' | 'agent' | 'foreign'> {
  readonly report: { readonly hostname: string; readonly addresses: readonly OwnAddress[] } | null;
}
type Member = Pick<ClusterMember, 'nodeId' | 'name' | 'hostId' | 'addresses'>;

/** Ids of free hosts begin here. Members have their node id. */
const FIRST_FREE = 1_000_000_000;
const MAX_LINKS = 8;

type Ports = (link: number) => number;

/** All members on all links, and free hosts on the same networks. `portOf`: the port of the cluster's engine on a link. */
export function clusterParticipants(
  cluster: { readonly members: readonly Member[] },
  hosts: readonly Host[],
  free: readonly Host[],
  portOf: Ports,
  /** The IP addresses of the host names in corosync.conf. */
  resolve: (name: string) => readonly string[] = () => [],
): Participant[] {
  const reportOf = (hostId: string | null): Host['report'] => hosts.find(({ id }) => id === hostId)?.report ?? null;
  const members = cluster.members.map(({ nodeId, name, hostId, addresses }): Participant => {
    const host = hosts.find(({ id }) => id === hostId);
    return {
      id: nodeId,
      name,
      hostId,
      whyNot: host === undefined ? 'it is not in the list of hosts' : whyNot(host),
      addresses: addresses.map(({ link, address }) => ({
        link,
        address,
        port: TEST_PORT,
        enginePort: portOf(link),
      })),
    };
  });
  const networks = new Map<number, Set<string>>();
  for (const member of cluster.members) {
    for (const { link, address } of member.addresses) {
      const candidates = [address, ...resolve(address)].map(plainAddress);
      const found = reportOf(member.hostId)?.addresses.find((own) => candidates.includes(plainAddress(own.address)));
      if (found !== undefined) networks.getOrInsert(link, new Set()).add(networkOf(found.address, found.prefix));
    }
  }
  const newcomers = free.map((host, index): Participant => ({
    id: FIRST_FREE + index,
    name: nameOf(host),
    hostId: host.id,
    whyNot: whyNot(host),
    addresses: [...networks].flatMap(([link, among]): ProbeAddress[] => {
      const own = listStableAddresses(host.report?.addresses ?? []).find(({ address, prefix }) =>
        among.has(networkOf(address, prefix)),
      );
      return own === undefined ? [] : [{ link, address: own.address, port: portOf(link), enginePort: null }];
    }),
  }));
  return [...members, ...newcomers];
}

/** Hosts without a cluster, on each network that at least two of them share. */
export function freeParticipants(hosts: readonly Host[], portOf: Ports): Participant[] {
  const networks = new Map<string, Map<string, string>>();
  for (const { id, report } of hosts) {
    for (const { address, prefix } of listStableAddresses(report?.addresses ?? [])) {
      const network = networkOf(address, prefix);
      networks.getOrInsert(network, new Map<string, string>()).set(id, address);
    }
  }
  const shared = [...networks.values()]
    // Bridges inside each host, as Docker's, have the same address everywhere.
    .filter((addresses) => addresses.size > 1 && new Set(addresses.values()).size === addresses.size)
    .sort((a, b) => b.size - a.size || reachedBy(b, hosts) - reachedBy(a, hosts))
    .slice(0, MAX_LINKS);
  return hosts.map((host, index) => ({
    id: FIRST_FREE + index,
    name: nameOf(host),
    hostId: host.id,
    whyNot: whyNot(host),
    addresses: shared.flatMap((addresses, link): ProbeAddress[] => {
      const address = addresses.get(host.id);
      return address === undefined ? [] : [{ link, address, port: portOf(link), enginePort: null }];
    }),
  }));
}

/** The network over which the app reaches the hosts becomes link 0. */
const reachedBy = (addresses: ReadonlyMap<string, string>, hosts: readonly Host[]): number =>
  hosts.filter(({ id, host }) => addresses.get(id) === host.address).length;

const nameOf = ({ report, host }: Host): string => report?.hostname ?? host.name;

function whyNot({ connection, agent, foreign }: Host): string | null {
  if (connection.kind !== 'connected') return 'it is not connected';
  if (agent.kind === 'running') return null;
  return foreign === null ? 'the agent is not running there' : `it belongs to ${foreign.owner}`;
}
