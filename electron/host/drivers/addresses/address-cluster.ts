/** Each type of cluster implements this interface to support an address change. */
import type { AddressChangePlan } from '../../../../agent/core/changes/addresses/plan-address-change.ts';
import type { KnownCluster } from '../../../../agent/core/changes/addresses/plan-moves.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { SEE_HEALTH } from '../../../../agent/core/conf/repair-advice.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import type { Check, ClusterView } from '../../api.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import type { DriverContext } from '../driver.ts';

export interface AddressMember {
  readonly nodeId: number;
  readonly name: string;
  readonly hostId: string;
}

/** A node with the connection that reaches it now. The Hosts list has the new address only at the end. */
export interface ReachedMember extends AddressMember {
  readonly ssh: SshConnection;
}

export interface AddressCluster extends Omit<KnownCluster, 'nodes'> {
  readonly members: readonly AddressMember[];
  /** The local corosync.conf of each node by its id. Empty with our agent, which installs that file itself. */
  readonly localConfs: ReadonlyMap<number, string>;
  /** How long a node may be missing before the others roll back, in seconds. */
  readonly graceS: number;
  /** The checks that only this type of cluster needs. */
  check(plan: AddressChangePlan): Promise<Check[]>;
  /** Records the health. Resolves to the function that waits for the same health, and rejects with what is worse. */
  recordHealth(members: readonly ReachedMember[]): Promise<CompareHealth>;
  /** Set where the cluster moves or adds the link by itself. */
  readonly changeLinks?: (plan: AddressChangePlan) => Promise<void>;
}

/** `conf` is the file that the nodes run now. */
export type CompareHealth = (members: readonly ReachedMember[], conf: string) => Promise<void>;

/** Rejects with a sentence when the cluster cannot be changed now. Changes nothing. */
export type OpenAddressCluster = (context: DriverContext, clusterId: string) => Promise<AddressCluster>;

/** Each node needs a rollback timer, and the change is kept only when all of them have voted. */
export function listAllMembers({ members }: ClusterView, isConnected: (hostId: string) => boolean): AddressMember[] {
  const offline = members.flatMap(({ name, state }) => (state === 'member' ? [] : name));
  if (offline.length > 0)
    throw new Error(
      `${listed(offline)} ${isOrAre(offline)} offline. An address change is kept only when every node has tested it. ${SEE_HEALTH}`,
    );
  return members.map(({ hostId, name, nodeId }) => {
    if (hostId === null || !isConnected(hostId))
      throw new Error(
        `This app is not connected to ${name}, which needs a rollback timer. ${hostId === null ? 'Add it as a host first' : 'Check its connection under Hosts, and try again'}.`,
      );
    return { hostId, name, nodeId };
  });
}
