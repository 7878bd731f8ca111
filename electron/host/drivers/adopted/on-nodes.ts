/** Runs one piece of work on all nodes, or on the first node where it succeeds. */
import { messageOf } from '../../../../agent/core/result.ts';
import { joinClauses } from '../../../../agent/core/typography.ts';

/** Does it on all nodes at once. Rejects with every failure, when all have ended. The `cause` lists their errors. */
export async function onAll<T>(nodes: readonly T[], work: (node: T) => Promise<unknown>): Promise<void> {
  const results = await Promise.allSettled(nodes.map(work));
  const failed = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as unknown] : []));
  if (failed.length > 0) throw new Error(joinClauses(failed.map(messageOf)), { cause: failed });
}

/** Tries one node after the other until the work succeeds. Null without a node. Rejects with every failure. */
export async function onAnyNode<Node, T>(nodes: readonly Node[], work: (node: Node) => Promise<T>): Promise<T | null> {
  const reasons: string[] = [];
  for (const node of nodes) {
    try {
      return await work(node);
    } catch (error) {
      reasons.push(messageOf(error));
    }
  }
  if (reasons.length > 0) throw new Error(reasons.join('; '));
  return null;
}
