/** Predicts corosync.conf after a join or a removal, with the quorum options that pcs sets. Pure. */
import type { LinkAddress } from '../../../../../agent/changes/join/new-node.ts';
import { fitTwoNode } from '../../../../../agent/conf/fit-quorum.ts';
import { addNode, fitExpectedVotes, removeNode } from '../../../../../agent/conf/index.ts';
import { ok, type Result } from '../../../../../agent/result.ts';

interface AddedNode {
  readonly nodeId: number;
  readonly name: string;
  readonly addresses: readonly LinkAddress[];
}

type Edited = Result<string, string>;

/** `setsTwoNode`: false where nothing fences, so that a second node does not bring the risk of split brain. */
export const predictJoin = (text: string, nodes: readonly AddedNode[], { setsTwoNode = true } = {}): Edited =>
  editEach(
    text,
    nodes,
    (edited, { addresses, name, nodeId }) => addNode(edited, { nodeId, name, addresses, votes: 1 }),
    setsTwoNode,
  );

export const predictRemoval = (text: string, nodeIds: readonly number[]): Edited =>
  editEach(text, nodeIds, removeNode, true);

function editEach<Item>(
  text: string,
  items: readonly Item[],
  edit: (text: string, item: Item) => Edited,
  setsTwoNode: boolean,
): Edited {
  const edited = items.reduce<Edited>((result, item) => (result.ok ? edit(result.value, item) : result), ok(text));
  return edited.ok ? ok(fitExpectedVotes(fitTwoNode(edited.value, setsTwoNode))) : edited;
}
