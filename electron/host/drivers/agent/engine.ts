/** Changes the engine of a cluster, and restarts that of one node. */
import { ENGINE_NAMES, type EngineKind } from '../../../../agent/core/conf/engines.ts';
import type { EngineMovePlan } from '../../../../agent/rpc/api.ts';
import { author } from '../../author.ts';
import { noSuchNode, type DriverContext } from '../driver.ts';
import { agentOn, agentsOf, cancellable, stopWhenCancelled } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';

/** Plans the change of the engine. Changes nothing; rejects with the reason when it is impossible. */
export async function planMove({ fleet }: DriverContext, clusterId: string, to: EngineKind): Promise<EngineMovePlan> {
  return memberOf(fleet, clusterId).planMove(to);
}

/** Changes the engine of the whole cluster. Corosync is first installed on every reachable node. */
export function moveEngine(context: DriverContext, clusterId: string, to: EngineKind): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const leader = memberOf(fleet, clusterId);
  const agents = agentsOf(fleet, cluster).flatMap(({ client }) => client ?? []);
  return operations.start(
    {
      kind: 'move-engine',
      title: `Switch ${cluster.name} to ${ENGINE_NAMES[to]}`,
      result: `${cluster.name} runs on ${ENGINE_NAMES[to]}.`,
      cancellable: true,
      locks: [clusterId],
      clusterId,
      again: () => moveEngine(context, clusterId, to),
    },
    (running) =>
      cancellable(running, [leader, ...agents], async () => {
        // Unreachable nodes may have Corosync already: every node confirms that before anything is changed.
        for (const agent of to === 'corosync' ? agents : []) {
          stopWhenCancelled(running.signal);
          await agent.installCorosync(running.id, author());
        }
        stopWhenCancelled(running.signal);
        await leader.moveEngine(running.id, { to, author: author() });
      }),
  );
}

/** Restarts the engine of one node. */
export function restartEngine({ fleet, operations }: DriverContext, clusterId: string, nodeId: number): string {
  const cluster = fleet.cluster(clusterId);
  const member = cluster.members.find((one) => one.nodeId === nodeId);
  if (member === undefined) throw new Error(noSuchNode(cluster.name, nodeId));
  if (member.hostId === null) throw new Error(`${member.name} is not in the host list.`);
  const agent = agentOn(fleet, member.hostId);
  const title = `Restart the cluster engine on ${member.name}`;
  return operations.start(
    {
      kind: 'restart-engine',
      title,
      result: `${member.name} is back online.`,
      cancellable: false,
      locks: [clusterId],
    },
    ({ id }) => agent.restartEngine(id, author()),
  );
}
