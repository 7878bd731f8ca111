/** Describes the votes of a cluster before and after nodes are removed. Pure. */
import { quorumWithout } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { counted } from '../../../../../agent/core/counted.ts';
import { noSuchNode } from '../../driver.ts';
import { absentOf, type Survey } from '../survey.ts';
import type { PreparedRemoval } from './operations.ts';
import { ADOPTED_READER } from './tolerance.ts';

type Removal = PreparedRemoval['removal'];
type Cluster = Pick<Survey, 'status'> & { readonly view: Pick<Survey['view'], 'name'> };

/** Throws for an id that the cluster does not have. */
export function findLeaving({ status, view }: Cluster, nodeIds: readonly number[]): NonNullable<Removal['nodes']> {
  return [...new Set(nodeIds)].map((nodeId) => {
    const member = status.members.find((node) => node.nodeId === nodeId);
    if (member === undefined) throw new Error(noSuchNode(view.name, nodeId));
    return { nodeId, name: member.name ?? `node ${nodeId}`, state: member.state };
  });
}

/** `conf`: corosync.conf without the nodes. */
export function describeRemoval(cluster: Cluster, nodeIds: readonly number[], conf: string): Removal {
  const nodes = findLeaving(cluster, nodeIds);
  const [first] = nodes;
  if (first === undefined) throw new Error('Select at least one node to remove.');
  const { expectedVotes, quorum, totalVotes } = cluster.status.quorum;
  const offline = absentOf(cluster).map(({ nodeId }) => nodeId);
  const { expected, needed, votes } = quorumWithout(conf, offline, ADOPTED_READER);
  const before = { present: totalVotes, expected: expectedVotes, quorum };
  const after = { present: votes, expected, quorum: needed };
  const format = (count: Removal['before']): string =>
    `${count.present} of ${counted(count.expected, 'vote')} (${count.quorum} needed)`;
  const sentence = `The cluster has ${format(before)} now, and will have ${format(after)} without ${listed(nodes.map(({ name }) => name))}.`;
  return { ...first, nodes, isLocal: false, before, after, guests: [], sentences: [sentence], warnings: [] };
}
