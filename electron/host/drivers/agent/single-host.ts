/** The app's operations on one host and its agent. The host may be in no cluster, so that no driver can be picked. */
import { OLDEST_COMPATIBLE } from '../../../../agent/core/agent-version.ts';
import { hostIsSimulated } from '../../../demo/plan.ts';
import { author } from '../../author.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { DriverContext } from '../driver.ts';
import { awaitService, isInService } from './await-service.ts';
import { installStep } from './install-agent.ts';
import { agentOn } from './members.ts';

export { changeHostGuests } from './change-guests.ts';
export { listHostGuests } from './list-guests.ts';

export function installAgent(context: DriverContext, hostId: string): string {
  const host = context.fleet.host(hostId);
  if (host.simulated) throw new Error(hostIsSimulated(host.entry.name));
  const clusterId = context.fleet.hosts().find(({ id }) => id === hostId)?.clusterId ?? null;
  const members = clusterId === null ? [] : context.fleet.reachableMembers(clusterId);
  const others = members.filter((member) => member !== host);
  if (others.some(({ client }) => client?.gap === 'too-old'))
    throw new Error(
      `Agents before ${OLDEST_COMPATIBLE} cannot be upgraded node by node. Click "Upgrade all nodes" on the cluster page.`,
    );
  return context.operations.start(
    {
      kind: 'install-agent',
      title:
        host.agent.kind === 'running'
          ? `Upgrade the agent on ${host.entry.name}`
          : `Install the agent on ${host.entry.name}`,
      result: `The agent is running on ${host.entry.name}.`,
      cancellable: false,
      locks: [hostId],
      hostIds: [hostId],
      again: () => installAgent(context, hostId),
    },
    async (running) => {
      const serving = members.filter(({ report }) => report !== null && isInService(report));
      await installStep(running, host);
      await awaitService(serving, running.signal);
    },
  );
}

export function uninstallAgent(context: DriverContext, hostId: string): string {
  const { fleet, operations } = context;
  const host = fleet.host(hostId);
  if (host.simulated) throw new Error(hostIsSimulated(host.entry.name));
  const view = fleet.hosts().find(({ id }) => id === hostId);
  if (view !== undefined && view.clusterId !== null && !view.leftCluster) {
    const { name } = fleet.cluster(view.clusterId);
    throw new Error(`${host.entry.name} is a node of ${name}. Remove it from the cluster’s corosync.conf first.`);
  }
  return operations.start(
    {
      kind: 'uninstall-agent',
      title: `Remove the agent from ${host.entry.name}`,
      result: `The agent was removed from ${host.entry.name}.`,
      cancellable: false,
      locks: [hostId],
      hostIds: [hostId],
      again: () => uninstallAgent(context, hostId),
    },
    async ({ step }) => {
      const shown = {
        id: 'uninstall',
        title: 'Stop the agent and remove its files',
        command: 'ringmaster-agent uninstall',
        output: [],
        where: host.entry.name,
        hostId,
      };
      step({ ...shown, state: 'running' });
      await host.uninstall();
      step({ ...shown, state: 'done' });
    },
  );
}

export function standAlone(context: DriverContext, hostId: string): string {
  const { fleet, operations } = context;
  const { entry } = fleet.host(hostId);
  const agent = agentOn(fleet, hostId);
  return operations.start(
    {
      kind: 'stand-alone',
      title: `Make ${entry.name} standalone`,
      result: `${entry.name} is now standalone.`,
      cancellable: false,
      locks: [hostId],
      hostIds: [hostId],
      again: () => standAlone(context, hostId),
    },
    ({ id }) => agent.standAlone(id, author()),
  );
}

export const expectVotesOn = (fleet: Fleet, hostId: string, votes: number): Promise<void> =>
  agentOn(fleet, hostId).expectVotes(votes, author());
