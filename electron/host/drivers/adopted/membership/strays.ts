/** The checks of a join or a removal for listed nodes whose host was reinstalled, wiped or separated. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import type { Check, ClusterMember } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';

export const listStrays = (fleet: Fleet, clusterId: string): ClusterMember[] =>
  fleet.cluster(clusterId).members.filter(({ status }) => status.role !== undefined);

/** A join would list the node a second time. */
export const checkListedHosts = (fleet: Fleet, clusterId: string, hostIds: readonly string[]): Check[] =>
  listStrays(fleet, clusterId)
    .filter(({ hostId }) => hostId !== null && hostIds.includes(hostId))
    .map(({ name }) => ({
      id: `listed-${name}`,
      title: `${name} is not listed yet`,
      state: 'fail',
      detail: `${name} is still listed as a node. Use the repair in the Health panel to bring it back with its node ID, or remove the node before the host joins.`,
    }));

export const checkCopiedHa = (fleet: Fleet, clusterId: string, nodeIds: readonly number[]): Check[] =>
  listStrays(fleet, clusterId).flatMap(({ hostId, name, nodeId }): Check | [] => {
    const requested = hostId === null ? null : valueOf(fleet.host(hostId).adopted?.observation.proxmoxHa)?.requested;
    const ids = Object.keys(requested ?? {});
    if (!nodeIds.includes(nodeId) || ids.length === 0) return [];
    return {
      id: `ha-copy-${name}`,
      title: `${name} has no HA resources of its own`,
      state: 'warn',
      detail: `${name} still has an HA configuration with ${listed(ids)}, and can start them a second time. This removal leaves it there. To delete it too, remove the node with the repair in the Health panel.`,
    };
  });
