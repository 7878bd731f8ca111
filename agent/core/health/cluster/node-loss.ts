/** Counts what is left of a cluster without some of its members. The status, the node's details and may-stop all ask here. Pure. */
import { survivableFailures } from '../../quorum/failures.ts';
import { partAfter, type PartLeft } from '../../quorum/part-after.ts';
import type { ClusterFacts } from './facts.ts';

/** `inOrder`: the nodes shut down cleanly, and tell the others that they leave. */
export function partWithout(
  { apart, deciding, nodes, quorum }: ClusterFacts,
  gone: readonly number[],
  inOrder = false,
): PartLeft {
  const members = nodes.filter(({ state }) => state !== 'absent');
  const isJoined = (a: number, b: number): boolean => !apart.some((pair) => pair.includes(a) && pair.includes(b));
  return partAfter(members, quorum, deciding, { gone, isJoined, inOrder });
}

/** The number of further members that may fail, one after the other, when only the nodes `left` remain with these votes. */
export function countTolerated(cluster: ClusterFacts, left: Pick<PartLeft, 'nodeIds' | 'votes'>): number {
  const nodes = cluster.nodes.filter(({ nodeId }) => left.nodeIds.includes(nodeId));
  const quorum = { ...cluster.quorum, totalVotes: left.votes };
  // The failing member may be the one that connects the others.
  const canSplit =
    cluster.apart.length > 0 &&
    nodes.some(({ nodeId }) => !partWithout({ ...cluster, nodes, quorum }, [nodeId]).quorate);
  return canSplit ? 0 : survivableFailures(nodes, quorum, cluster.deciding);
}
