/**
 * Answers the page's calls that create and dissolve clusters, that add and remove members and witnesses, and that take members out
 * of use for maintenance.
 */
import * as adopted from '../drivers/adopted/driver.ts';
import type { BackendApi } from '../api.ts';
import { handOverForMaintenance } from '../drivers/agent/standby.ts';
import { words } from '../../words/index.ts';
import * as procedures from '../drivers/agent/cluster-operations.ts';
import * as removal from '../drivers/agent/removal.ts';
import * as witness from '../drivers/agent/witness.ts';

type MembershipCalls = Pick<
  BackendApi,
  | 'addWitness'
  | 'createCluster'
  | 'dissolve'
  | 'join'
  | 'maintain'
  | 'planRemoval'
  | 'planWitness'
  | 'preflightJoin'
  | 'removeNodes'
  | 'removeWitness'
  | 'standAlone'
>;

export function membershipCalls(context: adopted.AdoptedWorkshop): MembershipCalls {
  const { fleet } = context;
  return {
    createCluster: async (hostId, request) => ({ operation: procedures.createCluster(context, hostId, request) }),
    preflightJoin: async (clusterId, hostIds) =>
      fleet.isAdopted(clusterId)
        ? adopted.preflightJoin(context, clusterId, hostIds)
        : procedures.preflightJoin(context, clusterId, hostIds),
    join: async (clusterId, hostIds) => {
      const operation = fleet.isAdopted(clusterId)
        ? adopted.join(context, clusterId, hostIds)
        : procedures.join(context, clusterId, hostIds);
      return { operation };
    },
    planRemoval: async (clusterId, nodeIds) =>
      fleet.isAdopted(clusterId)
        ? adopted.planRemoval(context, clusterId, nodeIds)
        : removal.planRemoval(context, clusterId, nodeIds),
    removeNodes: async (clusterId, nodeIds, isOff) => {
      const operation = fleet.isAdopted(clusterId)
        ? adopted.removeNode(context, clusterId, nodeIds)
        : removal.removeNodes(context, clusterId, nodeIds, isOff);
      return { operation };
    },
    standAlone: async (hostId) => ({ operation: removal.standAlone(context, hostId) }),
    dissolve: async (clusterId) => ({ operation: removal.dissolve(context, clusterId) }),
    maintain: async (clusterId, nodeId, begins) => {
      const member = fleet.cluster(clusterId).members.find((one) => one.nodeId === nodeId);
      if (member === undefined || member.hostId === null) throw new Error(words.addNodeFirst);
      const node = { name: member.name, nodeId, hostId: member.hostId };
      if (fleet.isAdopted(clusterId)) await adopted.maintain(context, clusterId, node, begins);
      else await handOverForMaintenance(context, clusterId, member.name, begins);
      fleet.maintain(member.hostId, begins);
    },
    planWitness: async (clusterId, hostId) => witness.planWitness(context, clusterId, hostId),
    addWitness: async (clusterId, hostId) => ({ operation: witness.addWitness(context, clusterId, hostId) }),
    removeWitness: async (clusterId) => ({ operation: witness.removeWitness(context, clusterId) }),
  };
}
