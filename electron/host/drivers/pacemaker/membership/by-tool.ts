/** Hands a join or a removal to the planner for the tool that manages the cluster. */
import type { Fleet } from '../../../fleet/fleet.ts';
import type { PlanJoin, PlanRemoval } from '../../adopted/membership/operations.ts';
import { listStrays } from '../../adopted/membership/strays.ts';
import { planPcsJoin } from '../pcs/join.ts';
import { planPcsRemoval } from '../pcs/remove.ts';
import { planCrmJoin } from '../crm/join.ts';
import { planCrmRemoval } from '../crm/remove.ts';
import { TrialHost } from '../../adopted/trial/trial-host.ts';
import { askTool } from './ask-tool.ts';
import type { PacemakerTool } from './member-facts.ts';
import { planOwnJoin } from './own-join.ts';
import { planOwnRemoval } from './own-removal.ts';

interface Planners {
  readonly join: PlanJoin;
  readonly remove: PlanRemoval;
}

const OWN_PLANNERS: Planners = { join: planOwnJoin, remove: planOwnRemoval };

const PLANNERS: Record<PacemakerTool, Planners> = {
  pcs: { join: planPcsJoin, remove: planPcsRemoval },
  crm: { join: planCrmJoin, remove: planCrmRemoval },
};

async function choosePlanners(fleet: Fleet, clusterId: string): Promise<Planners> {
  const { adopted } = fleet.cluster(clusterId);
  const members = fleet
    .adoptedMembers(clusterId)
    .flatMap(({ entry, ssh }) => (ssh === null ? [] : new TrialHost(entry.name, 0, ssh)));
  const tool = await askTool(adopted?.manager ?? 'plain', members);
  return tool === null ? OWN_PLANNERS : PLANNERS[tool];
}

export const planJoinByTool: PlanJoin = async (fleet, clusterId, hosts, chosen) =>
  (await choosePlanners(fleet, clusterId)).join(fleet, clusterId, hosts, chosen);

/** pcs and crmsh log in to the node that leaves. A reinstalled host refuses that, and has nothing left to clean up. */
export const planRemovalByTool: PlanRemoval = async (fleet, clusterId, nodeIds) => {
  const hasStray = listStrays(fleet, clusterId).some(({ nodeId }) => nodeIds.includes(nodeId));
  return (hasStray ? OWN_PLANNERS : await choosePlanners(fleet, clusterId)).remove(fleet, clusterId, nodeIds);
};
