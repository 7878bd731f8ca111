/** Hands a join or a removal to the planner for the tool that manages the cluster. */
import type { Fleet } from '../../../../fleet/fleet.ts';
import { askHost } from '../../../../inspect/ask.ts';
import { chooseTool } from '../../../../inspect/cluster-tool.ts';
import type { PlanJoin, PlanRemoval } from '../../membership/operations.ts';
import { planPcsJoin } from '../pcs/join.ts';
import { planPcsRemoval } from '../pcs/remove.ts';
import { planCrmJoin } from '../crm/join.ts';
import { planCrmRemoval } from '../crm/remove.ts';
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

/** Asks the members again, because the periodic inspection notices a newly installed tool only after a while. */
async function toolOf(fleet: Fleet, clusterId: string): Promise<PacemakerTool | null> {
  const { adopted } = fleet.cluster(clusterId);
  const members = await Promise.all(
    fleet
      .adoptedMembers(clusterId)
      .map(async ({ ssh }) => (ssh === null ? null : askHost(ssh, null).catch(() => null))),
  );
  const signs = members.flatMap((facts) => (facts === null ? [] : [facts.toolSigns ?? []]));
  const tool = signs.length === 0 ? (adopted?.tool ?? null) : chooseTool(adopted?.manager ?? 'plain', signs);
  return tool === 'pvecm' ? null : tool;
}

async function choosePlanners(fleet: Fleet, clusterId: string): Promise<Planners> {
  const tool = await toolOf(fleet, clusterId);
  return tool === null ? OWN_PLANNERS : PLANNERS[tool];
}

export const planJoinByTool: PlanJoin = async (fleet, clusterId, hosts) =>
  (await choosePlanners(fleet, clusterId)).join(fleet, clusterId, hosts);

export const planRemovalByTool: PlanRemoval = async (fleet, clusterId, nodeIds) =>
  (await choosePlanners(fleet, clusterId)).remove(fleet, clusterId, nodeIds);
