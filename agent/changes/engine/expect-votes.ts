/** Tells the cluster to expect other votes than corosync.conf does, until the missing nodes are back. */
import { counted } from '../../core/counted.ts';
import type { Node } from '../../node/node.ts';
import { UNWATCHED } from '../../core/procedure.ts';

/** `author`: the person, where the caller knows more than this node. */
export const expectVotes = (node: Node, votes: number, author?: string): Promise<void> =>
  node.tasks.record({ kind: 'expect-votes', title: `Expect ${counted(votes, 'vote')}`, by: author }, UNWATCHED, () =>
    node.engine.setExpectedVotes(votes),
  );
