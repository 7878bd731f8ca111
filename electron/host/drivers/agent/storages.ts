/** Reads and changes the storages of a cluster through the agents of its nodes. */
import { messageOf } from '../../../../agent/core/result.ts';
import type { AgentClient } from '../../agent/client.ts';
import type { ClusterStorages, StorageRequest } from '../../api.ts';
import { author } from '../../author.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { DriverContext } from '../driver.ts';
import { hostOfNode } from '../guest-operation.ts';
import { agentOn, agentUnreachable, cancellable } from './members.ts';

/** Throws with a sentence when the node does not answer. */
export const storageAgent = (fleet: Fleet, clusterId: string, node: string): AgentClient =>
  agentOn(fleet, hostOfNode(fleet, clusterId, node, node).id);

export async function listStorages({ fleet }: DriverContext, clusterId: string): Promise<ClusterStorages> {
  const reachable = new Set(fleet.reachableMembers(clusterId).map(({ id }) => id));
  const answers = await Promise.all(
    fleet.cluster(clusterId).members.map(async ({ hostId, name: node }) => {
      const agent = hostId !== null && reachable.has(hostId) ? fleet.host(hostId).client : null;
      const without = (why: string) => ({ node, storages: null, available: [], notes: [why] });
      if (agent === null) return without(agentUnreachable(node));
      return agent.storages().then(
        (answer) => ({ node, ...answer }),
        (error: unknown) => without(`The storages on ${node} cannot be read: ${messageOf(error)}`),
      );
    }),
  );
  return {
    nodes: answers.flatMap(({ node, storages }) => (storages === null ? [] : [{ node, storages }])),
    available: answers.find(({ storages }) => storages !== null)?.available ?? [],
    notes: [...new Set(answers.flatMap(({ notes }) => notes))],
  };
}

const STORAGE_TITLES = {
  add: (id: string) => ({ title: `Add the storage ${id}`, result: `The storage ${id} was added` }),
  set: (id: string) => ({ title: `Change the storage ${id}`, result: `The storage ${id} was changed` }),
  remove: (id: string) => ({
    title: `Remove the storage ${id}`,
    result: `The storage ${id} was removed, and its files were kept`,
  }),
};

/** Returns the id of the operation. */
export function changeStorage(
  { fleet, operations }: DriverContext,
  clusterId: string,
  node: string,
  request: StorageRequest,
): string {
  const agent = storageAgent(fleet, clusterId, node);
  const { id } = request;
  const downloading = (name: string) =>
    ({
      kind: 'download-image',
      title: `Download ${name} to ${id} on ${node}`,
      result: `${name} is now in the storage ${id} on ${node}`,
      locks: [],
    }) as const;
  const plan =
    request.kind === 'download'
      ? downloading(request.name)
      : request.kind === 'download-url'
        ? downloading(request.filename ?? 'an image')
        : ({
            kind: 'change-storage',
            ...STORAGE_TITLES[request.kind](id),
            locks: [`${clusterId}/storage/${id}`],
          } as const);
  return operations.start({ ...plan, clusterId, cancellable: true }, (running) =>
    cancellable(running, [agent], () => agent.changeStorage(running.id, request, author())),
  );
}
