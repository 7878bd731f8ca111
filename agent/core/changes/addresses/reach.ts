/** Says how a change of addresses affects the way from a node to another address. Pure. */
import { isPlainIpv4 } from '../../conf/address.ts';
import { contains, type Cidr } from './cidr.ts';
import type { NodeAddress, NodeNetwork, Route } from './node-network.ts';
import type { KnownCluster, KnownNode, Move } from './plan-moves.ts';

export interface MovingCluster extends KnownCluster {
  readonly moves: readonly Move[];
}

/**
 * - `old-address`: a node gives it up.
 * - `unreachable`: it stays behind in the old subnet, and the node has no route there.
 * - `left-behind`: it stays behind in the old subnet, and only a router can still connect it.
 * - `new-source`: the node will reach it from its new address.
 */
export type Reach = 'old-address' | 'unreachable' | 'left-behind' | 'new-source' | 'unaffected';

export const findMove = ({ moves }: MovingCluster, node: KnownNode): Move | undefined =>
  moves.find((move) => move.node === node);

export const isOldAddress = ({ moves }: MovingCluster, address: string): boolean =>
  moves.some(({ from }) => from?.address === address);

export const isLeftBehind = (reach: Reach): boolean => reach === 'left-behind' || reach === 'unreachable';

function destinationOf({ words: [first = ''] }: Route): Cidr | null {
  const [address = '', prefix = '32'] = (first === 'default' ? '0.0.0.0/0' : first).split('/');
  return isPlainIpv4(address) ? { address, prefix: Number(prefix) } : null;
}

/** The most specific route comes first. */
const listRoutesTo = ({ routes }: NodeNetwork, address: string): Route[] =>
  routes
    .map((route) => ({ route, destination: destinationOf(route) }))
    .flatMap(({ destination, route }) =>
      destination && contains(destination, address) ? { route, ...destination } : [],
    )
    .toSorted((a, b) => b.prefix - a.prefix)
    .map(({ route }) => route);

/** Leaves out the floating addresses, which can leave the node at any time. */
export const listOwnAddresses = ({ addresses, resources }: NodeNetwork): NodeAddress[] =>
  addresses.filter(({ address }) => !resources.some(({ floating }) => floating?.addresses.includes(address)));

export function listAddressesAfter(cluster: MovingCluster, node: KnownNode): NodeAddress[] {
  const move = findMove(cluster, node);
  const staying = listOwnAddresses(node.network).filter(({ address }) => address !== move?.from?.address);
  return move === undefined ? staying : [...staying, { ...move.to, device: move.device, isDynamic: false }];
}

export function findReach(cluster: MovingCluster, node: KnownNode, address: string): Reach {
  if (isOldAddress(cluster, address)) return 'old-address';
  const { device, from = null, to } = findMove(cluster, node) ?? {};
  if (from === null || to === undefined || !isPlainIpv4(address)) return 'unaffected';
  const routes = listRoutesTo(node.network, address);
  if (contains(from, address) && !contains(to, address)) {
    const isConnected = listAddressesAfter(cluster, node).some((own) => contains(own, address));
    return isConnected || routes.some(({ gateway }) => gateway !== null) ? 'left-behind' : 'unreachable';
  }
  if (contains(from, address)) return 'new-source';
  const isNeighbor = node.network.addresses.some((own) => contains(own, address));
  const gateway = isNeighbor || routes[0]?.device !== device ? null : routes[0]?.gateway;
  return gateway && contains(from, gateway) ? 'new-source' : 'unaffected';
}
