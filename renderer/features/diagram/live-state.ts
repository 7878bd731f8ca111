/** The state of each node of a running cluster. The diagrams of Topology and of the editor both draw this one. Pure. */
import { NODE_STATES } from '../../../agent/core/health/cluster/node-state.ts';
import { isDoubleStart } from '../../../agent/core/health/harms.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { isSplitBrain } from '../../shared/words/cluster-words.ts';
import { listLinks } from '../../shared/words/member-links.ts';
import { listPartitions } from './link-evidence.ts';
import type { NodeState } from './parts.ts';

export interface LiveState extends Pick<
  NodeState,
  'alarm' | 'linksDown' | 'linksSuspect' | 'linksUp' | 'partition' | 'status'
> {
  /** `Offline`, `Cut off`, `Standby` and the like; null for a member in service, and while its state is unknown. */
  readonly label: string | null;
}

/** The ids of the nodes that get the vote of the QDevice now. */
export const listDeviceVoters = ({ quorum, reportedBy }: ClusterView): number[] =>
  reportedBy === null ? [] : (quorum.witness?.members.flatMap(({ nodeId, votes }) => (votes ? nodeId : [])) ?? []);

/** In the order of the members. */
export function listLiveStates(cluster: ClusterView): LiveState[] {
  const { asOfMs, health, islands, members } = cluster;
  const partitions = listPartitions(cluster);
  const resets = asOfMs === null && !health.reset?.isUncertain ? (health.reset?.nodes ?? []) : [];
  const copies = health.outages.filter(isDoubleStart).flatMap(({ nodes = [] }) => nodes);
  return members.map((member): LiveState => {
    const { name, nodeId, resetsAtMs, status } = member;
    const index = partitions.findIndex((ids) => ids.includes(nodeId));
    const island = partitions.length > 1 ? islands[index] : undefined;
    const { isFailure, title } = NODE_STATES[status.state];
    const doubles = copies.filter((node) => node === name).length;
    const alarm = resets.includes(name)
      ? { text: 'Reset', ...(resetsAtMs !== undefined && { atMs: resetsAtMs }) }
      : doubles > 0 && { text: doubles === 1 ? 'Double start' : `${doubles} double starts` };
    return {
      status: index >= 0 ? 'online' : status.state === 'off' ? 'off' : isFailure ? 'offline' : 'unknown',
      label: status.state === 'online' || status.state === 'unknown' ? null : title,
      linksDown: listLinks(member, 'down'),
      linksSuspect: listLinks(member, 'suspect'),
      linksUp: index < 0 ? [] : listLinks(member, 'up'),
      ...(island !== undefined && { partition: { index, isSound: island.quorate && !isSplitBrain(cluster) } }),
      ...(alarm && { alarm }),
    };
  });
}
