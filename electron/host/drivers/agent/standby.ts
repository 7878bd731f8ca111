/**
 * Begins and ends the maintenance of a node with our agent: Pacemaker first moves the node's resources away, and uses the node
 * again afterwards.
 */
import { messageOf } from '../../../../agent/result.ts';
import type { HaState } from '../../../../agent/rpc/api.ts';
import type { AgentClient } from '../../agent/client.ts';
import { author } from '../../author.ts';
import type { ProcedureContext } from './cluster-operations.ts';

export async function handOverForMaintenance(
  { fleet }: Pick<ProcedureContext, 'fleet'>,
  clusterId: string,
  node: string,
  begins: boolean,
): Promise<void> {
  const agent = fleet.reachableMembers(clusterId)[0]?.client ?? null;
  // No member answers: the cluster is off already.
  if (agent === null) return;
  const state = await haState(agent);
  const present = state?.nodes.find(({ name }) => name === node)?.state;
  // Somebody may have put the node into standby already.
  const isNeeded = begins ? present === 'online' && state?.resources.length !== 0 : present === 'standby';
  if (isNeeded) await agent.standbyHa({ node, isStandby: begins, author: author() });
}

async function haState(agent: AgentClient): Promise<HaState | null> {
  try {
    return await agent.haState();
  } catch (error) {
    // An older agent has no high availability.
    if (messageOf(error).includes('"haState" not found')) return null;
    throw error;
  }
}
