/** The state of each node of a running cluster. The diagrams of Topology and of the editor both draw this one. Pure. */
import { isDoubleStart } from '../../agent/core/health/harms.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { isSplitBrain } from '../words/cluster-words.ts';
import { listPartitions } from './link-evidence.ts';
import { ringStateOf } from './node-facts.ts';
import type { NodeState } from './parts.ts';

export interface LiveState extends Pick<NodeState, 'alarm' | 'partition' | 'status'> {
  /** `Down`, `Cut off`, `Standby` and the like; null for a member in service, and while its state is unknown. */
  readonly label: string | null;
}

/** In the order of the members. */
export function listLiveStates(cluster: ClusterView): LiveState[] {
  const { asOfMs, health, islands, members, reportedBy } = cluster;
  const partitions = listPartitions(cluster);
  const resets = asOfMs === null && !health.reset?.isUncertain ? (health.reset?.nodes ?? []) : [];
  const copies = health.outages.filter(isDoubleStart).flatMap(({ nodes = [] }) => nodes);
  return members.map((member): LiveState => {
    const { changing, down, maintenanceMs, name, nodeId, offMark, resetsAtMs } = member;
    const index = partitions.findIndex((ids) => ids.includes(nodeId));
    const island = partitions.length > 1 ? islands[index] : undefined;
    const isOut = reportedBy !== null && down !== null && down.role !== 'unknown' && changing === undefined;
    const doubles = copies.filter((node) => node === name).length;
    const alarm = resets.includes(name)
      ? { text: 'Reset', ...(resetsAtMs !== undefined && { atMs: resetsAtMs }) }
      : doubles > 0 && { text: doubles === 1 ? 'Double start' : `${doubles} double starts` };
    return {
      status: index >= 0 ? 'online' : offMark?.isOff ? 'off' : isOut && maintenanceMs === null ? 'offline' : 'unknown',
      label: isOut || maintenanceMs !== null ? ringStateOf(member, cluster).words : null,
      ...(island !== undefined && { partition: { index, isSound: island.quorate && !isSplitBrain(cluster) } }),
      ...(alarm && { alarm }),
    };
  });
}
