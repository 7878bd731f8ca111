/** The places of new nodes in corosync.conf: with which ids, addresses and votes they enter its nodelist. */
import { modelOf } from '../../core/conf/read-model.ts';
import { counted } from '../../core/counted.ts';
import {
  addNode,
  deviceOf,
  fitVotes,
  namesToResolve,
  parse,
  raiseConfigVersion,
  restingHost,
  withoutDevice,
} from '../../core/conf/index.ts';
import { ok, type Result } from '../../core/result.ts';
import { placeFor, type AddNodeRequest, type KnownNodes, type NewPlace } from '../../core/changes/join/new-node.ts';
import type { Node } from '../../node/node.ts';
import { REMOVED } from '../../rollout/news/removed-nodes.ts';
import { namesIn } from '../../node/tree/tree-files.ts';

/** Looks up what `placeFor` needs besides the file. */
export async function knownNodes(node: Pick<Node, 'network' | 'tree'>, text: string): Promise<KnownNodes> {
  const names = namesToResolve(parse(text));
  const resolved = await Promise.all(names.map(async (name) => [name, await node.network.resolve(name)] as const));
  const removed = (await namesIn(node.tree, REMOVED)).flatMap((name) => /^([0-9]+)\.json$/.exec(name)?.[1] ?? []);
  const present = modelOf(text).nodelist.flatMap(({ nodeId }) => nodeId ?? []);
  return { resolved: new Map(resolved), usedIds: [...removed.map(Number), ...present] };
}

/** corosync.conf with the new nodes. */
interface WithNodes {
  readonly text: string;
  readonly version: number;
  readonly places: readonly NewPlace[];
}

/** Adds the nodes to the file. Several nodes get no vote at first (first-votes.ts says why). */
export function withNodes(
  text: string,
  requests: readonly AddNodeRequest[],
  known: KnownNodes,
): Result<WithNodes, string> {
  let after = text;
  const places: NewPlace[] = [];
  for (const request of requests) {
    const place = placeFor(modelOf(after), request, known);
    if (!place.ok) return place;
    const { nodeId, addresses } = place.value;
    const { name, votes } = request;
    const edited = addNode(after, { nodeId, name, votes: requests.length > 1 ? 0 : votes, addresses });
    if (!edited.ok) return edited;
    const qdevice = deviceOf(after)?.host ?? restingHost(after);
    const wasQDevice = qdevice === name || addresses.some(({ address }) => address === qdevice);
    // A node that joins stops being the cluster's QDevice: both votes would be lost together.
    after = fitVotes(wasQDevice ? withoutDevice(edited.value) : edited.value);
    places.push(place.value);
  }
  return ok({ ...raiseConfigVersion(after, modelOf(text).totem.configVersion ?? 0), places });
}

/** Why nodes cannot join this cluster at the same time, but only one after the other. Null when they can. */
export function whyApart(text: string, requests: readonly AddNodeRequest[]): string | null {
  if (deviceOf(text) !== null || restingHost(text) !== null)
    return 'the QDevice configuration depends on the number of nodes';
  const given = requests.find(({ votes }) => votes !== 1);
  return given === undefined ? null : `${given.name} will have ${counted(given.votes, 'vote')}`;
}

/** Throws when they have to join one after the other. */
export function refuseApart(text: string, requests: readonly AddNodeRequest[]): void {
  const reason = requests.length > 1 ? whyApart(text, requests) : null;
  if (reason !== null) throw new Error(`these nodes can only join one at a time: ${reason}`);
}
