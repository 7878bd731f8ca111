/** Searches the task logs of every cluster and host that can be reached, and that of this app. */
import { messageOf } from '../../../agent/core/result.ts';
import { latest, matching, type Task } from '../../../agent/core/task-log/task.ts';
import type { AgentClient } from '../agent/client.ts';
import type { ClusterView, FoundTasks, TaskQuery } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { OwnTasks } from './own-tasks.ts';

/** A place with its own log: a cluster, whose nodes share one, or a host that is in no cluster. */
interface Place {
  readonly name: string;
  /** Asked one after the other until one answers. */
  readonly agents: readonly AgentClient[];
}

/** With a cluster it searches only what was done to that one. */
export async function findTasks(
  fleet: Fleet,
  own: OwnTasks,
  query: TaskQuery,
  cluster: ClusterView | null,
): Promise<FoundTasks> {
  const answers = await Promise.all(placesIn(fleet, cluster).map((place) => ask(place, query)));
  const found = [...matching(latest(own.all(cluster)), query), ...answers.flatMap(({ tasks }) => tasks)];
  return {
    tasks: latest(found).slice(0, query.most),
    missing: answers.flatMap(({ reason }) => (reason === null ? [] : [reason])),
  };
}

function placesIn(fleet: Fleet, only: ClusterView | null): Place[] {
  const clusters = (only === null ? fleet.clusters() : [only])
    .filter(({ capabilities }) => capabilities.keepTaskLog)
    .map(({ id, name }) => ({ name, agents: fleet.reachableMembers(id).flatMap(({ client }) => client ?? []) }));
  if (only !== null) return clusters;
  const free = fleet.hosts().flatMap(({ clusterId, id }) => {
    const host = fleet.host(id);
    return clusterId !== null || host.client === null ? [] : [{ name: host.entry.name, agents: [host.client] }];
  });
  return [...clusters, ...free];
}

async function ask(
  { agents, name }: Place,
  query: TaskQuery,
): Promise<{ tasks: readonly Task[]; reason: string | null }> {
  let reason = `The task log of ${name} is unavailable: none of its hosts can be reached.`;
  for (const agent of agents) {
    try {
      return { tasks: await agent.tasks(query), reason: null };
    } catch (error) {
      reason = `The task log of ${name} cannot be read: ${messageOf(error)}`;
    }
  }
  return { tasks: [], reason };
}
