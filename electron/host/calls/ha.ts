/** Answers the page's calls about high availability. */
import { messageOf } from '../../../agent/result.ts';
import type { AgentClient } from '../agent/client.ts';
import { sanitized } from '../agent/received.ts';
import { author } from '../author.ts';
import type { HaCalls, HaView } from '../api.ts';
import { cancellable, memberOf, refuseAdopted, type ProcedureContext } from '../drivers/agent/cluster-operations.ts';
import { words } from '../../words/index.ts';
import { adoptedHa, pauseAdoptedHa } from '../drivers/adopted/ha.ts';

export function haCalls(context: ProcedureContext): HaCalls {
  const { fleet, operations } = context;
  const ours = (clusterId: string): AgentClient => {
    refuseAdopted(fleet.cluster(clusterId));
    return memberOf(fleet, clusterId);
  };
  const start = (
    clusterId: string,
    { result, title }: { readonly title: string; readonly result: string },
    work: (agent: AgentClient, operation: string) => Promise<void>,
  ): { operation: string } => {
    const member = ours(clusterId);
    const about = { kind: 'keep-running', title, result, cancellable: true, locks: [clusterId], clusterId } as const;
    const operation = operations.start(about, (running) =>
      cancellable(running, [member], () => work(member, running.id)),
    );
    return { operation };
  };
  return {
    haState: async (clusterId) => {
      const { adopted } = fleet.cluster(clusterId);
      return adopted === null ? ownHa(context, clusterId) : adoptedHa(fleet, clusterId, adopted.manager);
    },
    planHa: async (clusterId, order) => sanitized(await ours(clusterId).planHa(order)),
    addToHa: async (clusterId, order) => {
      const about = { title: words.keepRunning(order.names.join(', ')), result: words.keptRunning };
      return start(clusterId, about, (agent, id) => agent.addToHa(id, { order, author: author() }));
    },
    removeFromHa: async (clusterId, names) => {
      const about = { title: words.letGo(names.join(', ')), result: words.runsAlone };
      return start(clusterId, about, (agent, id) => agent.removeFromHa(id, { names, author: author() }));
    },
    setHaRule: async (clusterId, rule, isWanted) => ours(clusterId).setHaRule({ rule, isWanted, author: author() }),
    pauseHa: async (clusterId, isPaused) => {
      const { adopted } = fleet.cluster(clusterId);
      if (adopted !== null) await pauseAdoptedHa(fleet, clusterId, adopted.manager, isPaused);
      else await ours(clusterId).pauseHa({ isPaused, author: author() });
    },
  };
}

async function ownHa({ fleet }: ProcedureContext, clusterId: string): Promise<HaView> {
  try {
    return { ...sanitized(await memberOf(fleet, clusterId).haState()), by: 'pacemaker', canChange: true };
  } catch (error) {
    const why = messageOf(error);
    const isOlder = why.includes('"haState" not found');
    throw new Error(isOlder ? words.olderAgentKnowsNoHa(fleet.cluster(clusterId).name) : why, { cause: error });
  }
}
