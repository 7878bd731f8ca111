/** The state of each node's connection to each link. Nodes are given by their places in the diagram. Pure. */
import { byPreference } from './link-roles.ts';
import type { DeviceState, LinkState, NodeState } from './parts.ts';

/** The state of a link between two nodes. `idle`: nothing says that it works. `planned`: it does not exist yet. */
export type PathState = 'up' | 'down' | 'idle' | 'planned';

export interface Port {
  readonly place: number;
  readonly link: number;
  /** `active`: it is up, and carries the traffic. `partial`: a path from it is down, at either end. `missing`: the node has no address on the link. */
  readonly state: PathState | 'active' | 'partial' | 'missing';
}

type PortNode = Pick<NodeState, 'addresses' | 'linksDown' | 'linksSuspect' | 'linksUp' | 'mark' | 'status'>;
type PortLink = Pick<LinkState, 'fault' | 'link' | 'mark' | 'priority' | 'role'>;

/** It takes the place of a link number in the connections to the QDevice. */
export const DEVICE_LINK = -1;

export function listDevicePorts(nodes: readonly NodeState[], { isDown, mark, voters }: DeviceState): Port[] {
  return nodes.map((node, place): Port => {
    const isNew = node.status === 'joining' || (voters !== null && (mark === 'added' || node.mark === 'added'));
    const isGone = isDown || mark === 'removed' || node.mark === 'removed' || node.status === 'failed';
    const isUp = !isGone && (voters?.includes(node.nodeId ?? -1) ?? true);
    return { place, link: DEVICE_LINK, state: isNew ? 'planned' : isUp ? 'up' : 'idle' };
  });
}

/** `stateOf` tells the state of a link between two running nodes. */
export function listPorts(
  nodes: readonly PortNode[],
  links: readonly PortLink[],
  stateOf: (a: number, b: number, link: number) => PathState,
): Port[] {
  const running = nodes.flatMap(({ mark, status }, place) =>
    mark !== 'removed' && (status === 'online' || status === 'unknown') ? place : [],
  );
  // A log tells no addresses.
  const knowsAddresses = nodes.some(({ addresses }) => addresses.length > 0);
  const preferred = links.filter(({ fault }) => fault !== 'failed').toSorted(byPreference);

  function findState(node: PortNode, place: number, { fault, link, mark, role }: PortLink): Port['state'] {
    if (node.status === 'joining') return 'planned';
    if (mark === 'removed' || node.mark === 'removed') return 'idle';
    if (knowsAddresses && !node.addresses.some((entry) => entry.link === link)) return 'missing';
    if (node.status !== 'failed' && node.linksDown.includes(link)) return 'down';
    if (!running.includes(place)) return 'idle';
    if (fault === 'failed') return 'down';
    if (stateOf(place, place, link) === 'planned') return 'planned';
    const peers = running.length === 1 ? running : running.filter((peer) => peer !== place);
    if (node.linksSuspect?.includes(link) === true) return 'partial';
    // A port may work without any traffic, when it reaches only the nodes of another partition.
    if (!peers.some((peer) => stateOf(place, peer, link) === 'up')) return node.linksUp?.includes(link) ? 'up' : 'idle';
    const isChosen = (peer: number): boolean =>
      preferred.find((other) => stateOf(place, peer, other.link) === 'up')?.link === link;
    return role === 'active' || (role === 'partly active' && peers.some(isChosen)) ? 'active' : 'up';
  }

  return nodes.flatMap((node, place) =>
    links.map((own) => ({ place, link: own.link, state: findState(node, place, own) })),
  );
}
