/** Finds the cluster of a migrated record. Release 0.5.0 had no cluster ids, and stored the name of a cluster with some of its hosts. */
import type { ClusterMember, HostAddress } from '../api.ts';
import type { OperationRecord } from './record.ts';

type Member = Pick<ClusterMember, 'addresses' | 'hostId' | 'name'>;

export interface SeenClusters {
  clusters(): readonly { readonly id: string; readonly name: string; readonly members: readonly Member[] }[];
  host(id: string): { readonly entry: HostAddress };
}

export const routeOf = ({ address, jump, port }: Pick<HostAddress, 'address' | 'jump' | 'port'>): string =>
  [address, port, jump].join();

/** A stored host is its id, its route, or the name and the first address of its node. */
export function findFormerCluster(fleet: SeenClusters, { formerCluster }: OperationRecord): string | undefined {
  const isStored = ({ addresses, hostId, name }: Member): boolean =>
    [`${name} ${addresses[0]?.address}`, ...(hostId === null ? [] : [hostId, routeOf(fleet.host(hostId).entry)])].some(
      (host) => formerCluster?.hosts.includes(host),
    );
  return fleet.clusters().find(({ members, name }) => name === formerCluster?.name && members.some(isStored))?.id;
}
