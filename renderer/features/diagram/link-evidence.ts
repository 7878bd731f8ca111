/** What the nodes of a running cluster report about their links. Pure. */
import type { ClusterView } from '../../../electron/host/api.ts';
import type { LinkRole } from './link-roles.ts';

type Reports = Pick<ClusterView, 'islands' | 'members' | 'reportedBy' | 'topology'> &
  Partial<Pick<ClusterView, 'facts'>>;

/** The ids of the nodes in each partition. There is none while no node reports a membership. */
export function listPartitions({ islands, members, reportedBy }: Reports): (readonly number[])[] {
  if (reportedBy === null) return [];
  if (islands.length > 1) return islands.map(({ nodeIds }) => nodeIds);
  const online = members.filter(({ status }) => !status.isOut);
  return online.length === 0 ? [] : [online.map(({ nodeId }) => nodeId)];
}

/** Tells the state of a link between two nodes, given by their ids. */
export function readPaths(cluster: Reports): (a: number, b: number, link: number) => 'up' | 'down' | 'idle' {
  const members = new Map(cluster.members.map((member) => [member.nodeId, member]));
  const partitionOf = new Map(listPartitions(cluster).flatMap((ids, index) => ids.map((id) => [id, index])));
  return (a, b, link) => {
    const member = members.get(a);
    if (
      a === b ||
      member === undefined ||
      partitionOf.get(a) === undefined ||
      partitionOf.get(a) !== partitionOf.get(b)
    )
      return 'idle';
    const { peers = [], sum = null } = member.links.find((own) => own.link === link) ?? {};
    const told = peers.find(({ peer }) => peer === b)?.state;
    if (told === 'up' || told === 'down') return told;
    // The summary of a large cluster lists only the peers that are down. It has none that is untested if its numbers add up.
    if (sum !== null && sum.up + peers.length === sum.peers) return 'up';
    // Two members need a working link, so their membership is evidence for the only one.
    return member.addresses.length === 1 && member.addresses[0]?.link === link ? 'up' : 'idle';
  };
}

/** Corrects a predicted role by the reports. `usesCounters`: the prediction is for the configuration that runs. */
export function applyEvidence(predicted: LinkRole, cluster: Reports, usesCounters: boolean): LinkRole {
  const { link, role } = predicted;
  const stateOf = readPaths(cluster);
  const partitions = listPartitions(cluster);
  const isReported = partitions.some((ids) => ids.some((a) => ids.some((b) => stateOf(a, b, link) !== 'idle')));
  if (!isReported) {
    const isAlone = partitions.length > 0 && partitions.every(({ length }) => length < 2);
    // In a partial capture, the nodes that it does not show may be using the link.
    return { ...predicted, role: isAlone && cluster.facts?.isPartial !== true ? 'unused' : 'unknown' };
  }
  const { linksInUse } = cluster.topology;
  if (!usesCounters || linksInUse === null) return predicted;
  if (!linksInUse.includes(link)) return { ...predicted, role: role === 'unused' ? role : 'standby', isMeasured: true };
  const isShared = linksInUse.length > 1 && cluster.topology.policy?.mode !== 'all';
  return { ...predicted, role: isShared ? 'partly active' : 'active', isMeasured: true };
}
