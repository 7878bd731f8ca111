/** Chooses the agent through which the app changes a cluster. */
import type { AgentClient } from '../agent/client.ts';
import { noMemberReachable } from './clusters.ts';
import type { Fleet } from './fleet.ts';

/** The member that executes changes of the cluster: the most credible reachable one. */
export function memberOf(fleet: Fleet, clusterId: string): AgentClient {
  const client = fleet.reachableMembers(clusterId)[0]?.client ?? null;
  if (client === null) throw new Error(noMemberReachable(fleet.cluster(clusterId).name));
  return client;
}
