/** Removes nodes from clusters with our agent, and ends such clusters. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import type { RemovalPlan } from '../../../../agent/rpc/api.ts';
import type { AgentClient } from '../../agent/client.ts';
import { author } from '../../author.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { noSuchNode, type DriverContext } from '../driver.ts';
import { cancellable } from './members.ts';

/**
 * Finds a member that stays, because a leaving node cannot follow the removal to its end. Returns a leaving node when no other
 * is reachable.
 */
function memberBeside(fleet: Fleet, clusterId: string, nodeIds: readonly number[]): AgentClient {
  const members = fleet.reachableMembers(clusterId);
  const isLeaving = (hostId: string): boolean =>
    fleet.cluster(clusterId).members.some((member) => nodeIds.includes(member.nodeId) && member.hostId === hostId);
  const chosen = members.find(({ id }) => !isLeaving(id)) ?? members[0];
  if (chosen === undefined || chosen.client === null) throw new Error(noMemberReachable(fleet.cluster(clusterId).name));
  return chosen.client;
}

/** Puts node ids into the fields `node` and `more` of the agent's request. */
function namedBy(nodeIds: readonly number[]): { readonly node: string; readonly more?: readonly string[] } {
  const [node = '', ...more] = nodeIds.map(String);
  return more.length === 0 ? { node } : { node, more };
}

export async function planRemoval(
  { fleet }: DriverContext,
  clusterId: string,
  nodeIds: readonly number[],
): Promise<RemovalPlan> {
  const { node, more } = namedBy(nodeIds);
  const agent = memberBeside(fleet, clusterId, nodeIds);
  return more === undefined ? agent.planRemoval(node) : agent.planRemoval(node, more);
}

export function removeNodes(
  context: DriverContext,
  clusterId: string,
  nodeIds: readonly number[],
  isOff: boolean,
): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const members = nodeIds.map((nodeId) => {
    const member = cluster.members.find((one) => one.nodeId === nodeId);
    if (member === undefined) throw new Error(noSuchNode(cluster.name, nodeId));
    return member;
  });
  const names = listed(members.map(({ name }) => name));
  const hostIds = members.flatMap((member) => member.hostId ?? []);
  const agent = memberBeside(fleet, clusterId, nodeIds);
  return operations.start(
    {
      kind: 'remove-node',
      title: `Remove ${names} from ${cluster.name}`,
      result:
        members.length === 1
          ? `${names} was removed from ${cluster.name}.`
          : `${names} were removed from ${cluster.name}.`,
      cancellable: true,
      locks: [clusterId, ...hostIds],
      clusterId,
      hostIds,
      // Do not offer a retry after `isOff`: the node may have been switched on since the user confirmed that it is off.
      ...(isOff ? {} : { again: () => removeNodes(context, clusterId, nodeIds, false) }),
    },
    (running) =>
      cancellable(running, [agent], () =>
        agent.removeNode(running.id, { ...namedBy(nodeIds), author: author(), isOff }),
      ),
  );
}

export function dissolve({ fleet, operations }: DriverContext, clusterId: string): string {
  const { name } = fleet.cluster(clusterId);
  const agent = memberBeside(fleet, clusterId, []);
  return operations.start(
    {
      kind: 'dissolve',
      title: `Dissolve ${name}`,
      result: `${name} is dissolved. Every node is now standalone.`,
      cancellable: false,
      locks: [clusterId],
      clusterId,
    },
    ({ id }) => agent.dissolveCluster(id, author()),
  );
}
