/** Decides which copy of a guest or resource must stop when it runs in two partitions. Repair keeps the same partition by default. Pure. */
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { findCurrentOwners } from '../cluster/guest-owners.ts';
import { isAgentCluster, isProxmoxCluster, namesOf } from '../cluster/hosts.ts';
import { listLiveNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { rankPartitions } from '../cluster/partitions.ts';
import type { Placement } from '../cluster/workloads.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { runsPacemaker } from '../observation/host-state.ts';
import { valueOf, type Observation, type PacemakerResource } from '../observation/observation.ts';
import { listGuestStops } from './second-guests.ts';

/** Pacemaker does not stop these, neither at its own shutdown nor after a refresh. */
export function listUnmanaged(observation: Observation, ids: readonly string[]): PacemakerResource[] {
  const { isPaused = false, resources = [] } = valueOf(observation.pacemaker) ?? {};
  return resources.filter(
    ({ id, isManaged, state }) => ids.includes(id) && (isPaused || !isManaged || state === 'blocked'),
  );
}

export const formatForceStop = ({ id }: PacemakerResource): string =>
  `crm_resource --resource ${quote(id)} --force-stop`;

/** The steps for a node outside the partition that is kept. */
export const listResourceStops = (
  { name: node, observation }: Pick<LiveNode, 'name' | 'observation'>,
  ids: readonly string[],
): FixStep[] => [
  ...listUnmanaged(observation, ids).map((resource) => ({
    node,
    title: `Stop the second copy of ${resource.id}`,
    command: formatForceStop(resource),
  })),
  { node, title: 'Stop Pacemaker', command: 'systemctl stop pacemaker' },
];

/**
 * Returns the commands that stop the copies outside the best partition with quorum, or null if there is no such partition.
 * It also returns null when a listed node has left the cluster, because that host may run different guests under the same IDs.
 */
export function stopCopiesOutside(facts: Facts, starts: readonly Pick<Placement, 'id' | 'nodes'>[]): Remedy | null {
  if (facts.partitions.length < 2 || isAgentCluster(facts) || facts.nodes.some(({ stray }) => stray !== undefined))
    return null;
  // HA would start a stopped copy again, and a Pacemaker with quorum would fence the other side before it stops.
  if (facts.partitions.filter(({ quorate }) => quorate).length > 1)
    return {
      text: 'Two copies can corrupt shared data. The repair stops those on the side that you do not keep.',
    };
  const [best] = rankPartitions(facts.partitions.flatMap(({ reporters }) => reporters));
  if (best?.quorate !== true || best.isFork) return null;
  const live = listLiveNodes(facts);
  const kept = live.filter(({ nodeId }) => best.nodeIds.includes(nodeId));
  const ids = starts.map(({ id }) => id);
  const steps = isProxmoxCluster(facts)
    ? listGuestStops(findCurrentOwners({ nodes: kept }), starts)
    : live.flatMap((node) =>
        kept.includes(node) || !runsPacemaker(node.observation) ? [] : listResourceStops(node, ids),
      );
  if (steps.length === 0) return null;
  return {
    text: `Two copies can corrupt shared data. Run these commands if you keep the data of ${listed(namesOf(kept))}. The repair in the app also lets you keep another partition.`,
    steps,
    isManual: true,
  };
}
