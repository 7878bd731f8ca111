/** Predicts corosync.conf after a join or a removal, as the cluster's tool writes it. Plans and the diagram both use it. Pure. */
import { ok, type Result } from '../result.ts';
import { deviceOf, fitExpectedVotes, withoutDevice } from './device.ts';
import { withNewDevice } from './device-settings.ts';
import { addNode, removeKey, removeNode, type NewNode } from './edits.ts';
import { fitTwoNode } from './fit-quorum.ts';
import { model } from './model.ts';
import { entryAt, parse } from './syntax.ts';

const NET = 'quorum.device.net';

type Edited = Result<string, string>;

const editEach = <Item>(text: string, items: readonly Item[], edit: (text: string, item: Item) => Edited): Edited =>
  items.reduce<Edited>((result, item) => (result.ok ? edit(result.value, item) : result), ok(text));

/** Each node has one vote. The quorum options stay as they are. */
export const addNodes = (text: string, nodes: readonly Pick<NewNode, 'addresses' | 'name' | 'nodeId'>[]): Edited =>
  editEach(text, nodes, (edited, { addresses, name, nodeId }) =>
    addNode(edited, { nodeId, name, addresses, votes: 1 }),
  );

/** The quorum options that pcs sets. `setsTwoNode`: false where nothing fences, so that a second node brings no risk of split brain. */
export const fitPacemakerVotes = (text: string, setsTwoNode: boolean): string =>
  fitExpectedVotes(fitTwoNode(text, setsTwoNode));

export function predictJoin(text: string, nodes: Parameters<typeof addNodes>[1], { setsTwoNode = true } = {}): Edited {
  const edited = addNodes(text, nodes);
  return edited.ok ? ok(fitPacemakerVotes(edited.value, setsTwoNode)) : edited;
}

export function predictRemoval(text: string, nodeIds: readonly number[]): Edited {
  const edited = editEach(text, nodeIds, removeNode);
  return edited.ok ? ok(fitPacemakerVotes(edited.value, true)) : edited;
}

/** Says why Proxmox VE does not get the QDevice of `before` again for the nodes of `after`; null when it does. */
export function whyNotRenewed(before: string, after: string): string | null {
  const count = model(parse(after)).nodelist.length;
  if (count === 1) return 'a single node does not need a QDevice';
  return count % 2 === 1 && deviceOf(before)?.algorithm !== 'lms'
    ? `Proxmox VE does not support a QDevice with an odd node count, and there will be ${count} nodes`
    : null;
}

/** Proxmox VE needs its QDevice removed before the nodes change, and set up again afterwards. Its algorithm follows the node count. */
export function renewDevice(before: string, after: string): string {
  const host = deviceOf(before)?.host;
  if (host === undefined) return after;
  if (whyNotRenewed(before, after) !== null) return withoutDevice(after);
  const settings = removeKey(removeKey(before, 'quorum.device', 'votes'), NET, 'algorithm');
  const tieBreaker = Number(entryAt(parse(before), NET, 'tie_breaker')?.value);
  const hasLeft = tieBreaker > 0 && !model(parse(after)).nodelist.some(({ nodeId }) => nodeId === tieBreaker);
  const drawn = hasLeft ? removeKey(settings, NET, 'tie_breaker') : settings;
  return withNewDevice(withoutDevice(after), { host, drawn });
}
