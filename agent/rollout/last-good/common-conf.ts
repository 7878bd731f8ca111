/**
 * Whether a majority runs a corosync.conf in one ring. Each node writes what it runs into the tree, and only a ring with quorum takes
 * that. So when the last node of a ring has written it, the ring works with this file, and all nodes learn so from the same write.
 */
import { model, parse } from '../../core/conf/index.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { isMajority } from '../../core/quorum/majority.ts';
import type { NodeFacts } from '../../core/rollout/record.ts';

export interface TreeView {
  readonly treeWritable: boolean;
  /** Ids of the nodes in the ring. */
  readonly ring: ReadonlySet<number>;
  readonly facts: ReadonlyMap<number, NodeFacts>;
}

/** Whether every node of this ring runs the file, and the ring has quorum. */
export const isCommonConf = (text: string, digest: string, { treeWritable, ring, facts }: TreeView): boolean =>
  treeWritable && [...ring].every((node) => runs(facts.get(node), text, digest));

/** Did a majority run it when this node had quorum last? Only for a node that has just started: it may have missed its chance to note it. */
export function wasCommonConf(text: string, digest: string, { facts }: Pick<TreeView, 'facts'>): boolean {
  const { nodelist } = model(parse(text));
  const votesOf = (nodes: typeof nodelist): number => nodes.reduce((sum, { votes }) => sum + votes, 0);
  return isMajority(
    votesOf(nodelist.filter(({ nodeId }) => runs(facts.get(nodeId ?? 0), text, digest))),
    votesOf(nodelist),
  );
}

/** Does any node of this ring run the file? */
export const isRunInRing = (text: string, digest: string, { facts, ring }: Omit<TreeView, 'treeWritable'>): boolean =>
  [...ring].some((node) => runs(facts.get(node), text, digest));

const runs = (node: NodeFacts | undefined, text: string, digest: string): boolean =>
  node?.disk?.digest === digest && node.running === versionOf(text);
