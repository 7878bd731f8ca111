/** Turns a request for new addresses into the move of each node, or says why it cannot work. Pure. */
import { isPlainIpv4 } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import { err, ok, type Result } from '../../result.ts';
import { contains, formatCidr, readHostCidr, subnetOf, type Cidr } from './cidr.ts';
import type { NodeNetwork, Route } from './node-network.ts';

/** `to` is an address with its prefix length. A changed address keeps its prefix length if `to` has none. */
export type AddressChangeRequest =
  | {
      readonly kind: 'change';
      readonly nodes: readonly { readonly nodeId: number; readonly from: string; readonly to: string }[];
      /** The new default gateway, for the nodes whose gateway is not in their new subnet. */
      readonly gateway: string | null;
    }
  | {
      readonly kind: 'add-link';
      readonly nodes: readonly { readonly nodeId: number; readonly device: string; readonly to: string }[];
    };

export interface KnownNode {
  readonly nodeId: number;
  readonly name: string;
  readonly network: NodeNetwork;
}

export interface KnownCluster {
  /** `plain` is Corosync with or without Pacemaker. */
  readonly manager: 'proxmox' | 'plain' | 'agent';
  readonly conf: string;
  /** Higher than every config_version that a node has seen. */
  readonly firstVersion: number;
  /** All nodes of corosync.conf. */
  readonly nodes: readonly KnownNode[];
}

export interface Move {
  readonly node: KnownNode;
  readonly device: string;
  /** Null on a new link. */
  readonly from: Cidr | null;
  readonly to: Cidr;
  /** The node has this address already, and only the new link is missing. */
  readonly isPresent: boolean;
  /** The default route through this interface. */
  readonly route: Route | null;
  readonly gateway: { readonly from: string; readonly to: string } | null;
}

/** Errors are sentences. */
type Planned<T> = Result<T, string>;

function planChange(node: KnownNode, wanted: { from: string; to: string }, gateway: string | null): Planned<Move> {
  const { name, network } = node;
  const from = network.addresses.find(({ address }) => address === wanted.from);
  if (from === undefined) return err(`${name} does not have the IPv4 address ${wanted.from}.`);
  if (from.isDynamic) return err(`${name} gets ${from.address} from DHCP. Give it a static address first.`);
  const devices = network.addresses.flatMap(({ address, device }) => (address === from.address ? device : []));
  if (from.prefix === 32 || devices.length > 1)
    return err(
      `${name} has ${from.address} ${devices.length > 1 ? `on ${listed(devices)}` : 'as a /32 or point-to-point address'}, so its routes are set by hand. The app can only change an address in a subnet on one interface.`,
    );
  const to = readHostCidr(wanted.to, from.prefix);
  if (!to.ok) return to;
  const { device } = from;
  const routes = network.routes.filter((route) => route.device === device);
  const route = routes.find(({ words }) => words[0] === 'default' && !words.includes('nexthop')) ?? null;
  const isCutOff = ({ gateway: via }: Route): boolean =>
    via !== null && contains(from, via) && !contains(to.value, via);
  const stranded = routes.find((other) => other.source === from.address || (other !== route && isCutOff(other)));
  if (stranded !== undefined)
    return err(
      `The route "${stranded.words.join(' ')}" on ${name} depends on ${formatCidr(from)}. Change or remove it first, also in the network configuration.`,
    );
  const move = { node, device, from, to: to.value, isPresent: false, route, gateway: null };
  if (route?.gateway === to.value.address) return err(`${to.value.address} is the gateway of ${name}.`);
  if (route === null || route.gateway === null || !isCutOff(route)) return ok(move);
  if (gateway === null || !isPlainIpv4(gateway) || !contains(to.value, gateway) || gateway === to.value.address)
    return err(
      `The gateway of ${name}, ${route.gateway}, is not in ${subnetOf(to.value)}. Enter the gateway of the new subnet.`,
    );
  return ok({ ...move, gateway: { from: route.gateway, to: gateway } });
}

function planAddition(node: KnownNode, { device, to: text }: { device: string; to: string }): Planned<Move> {
  const { name, network } = node;
  const to = readHostCidr(text, null);
  if (!to.ok) return to;
  const isPresent = network.addresses.some((own) => own.device === device && formatCidr(own) === formatCidr(to.value));
  if (!isPresent && !network.nics.some((nic) => nic.name === device && nic.isFree))
    return err(
      `${name} has no free interface ${device}. A free interface has no IPv4 address, and is in no bridge or bond.`,
    );
  return ok({ node, device, from: null, to: to.value, isPresent, route: null, gateway: null });
}

function findConflict(
  { device, from, isPresent, node, to }: Move,
  moves: readonly Move[],
  nodes: readonly KnownNode[],
): string | null {
  if (moves.some((other) => other.node !== node && other.to.address === to.address))
    return `Several nodes would get ${to.address}.`;
  const floating = node.network.resources.find((resource) => resource.floating?.addresses.includes(to.address));
  if (floating !== undefined)
    return `${to.address} belongs to the resource ${floating.id}, also while that is stopped. Enter an address that is not in use.`;
  if (isPresent) return null;
  const owner = nodes.find(({ network }) => network.addresses.some(({ address }) => address === to.address));
  if (owner !== undefined) return `${owner.name} already has ${to.address}. Enter an address that is not in use.`;
  if (node.network.isAddressTaken)
    return `Another host responds at ${to.address}. Enter an address that is not in use.`;
  const overlap = node.network.addresses.find(
    (own) => own.device !== device && (contains(own, to.address) || contains(to, own.address)),
  );
  if (overlap !== undefined && (from === null || subnetOf(from) !== subnetOf(to)))
    return `${subnetOf(to)} overlaps ${formatCidr(overlap)} on ${overlap.device} of ${node.name}.`;
  return null;
}

/** The old address would hide a missing route until it is gone, so nodes that share a subnet must still share one. */
function findSeparated({ from, node, to }: Move, moves: readonly Move[], nodes: readonly KnownNode[]): string | null {
  const apart = nodes.filter((other) => {
    const move = moves.find((candidate) => candidate.node === other);
    const shared = from === null ? [] : other.network.addresses.filter(({ address }) => contains(from, address));
    const after = move === undefined ? shared : [move.to];
    const areNeighbors = other !== node && (from === null || shared.length > 0);
    return areNeighbors && !after.some((own) => contains(to, own.address) && contains(own, to.address));
  });
  return apart.length === 0
    ? null
    : `${node.name} would be in a different subnet than ${listed(apart.map(({ name }) => name))}. Give all nodes an address in ${subnetOf(to)}.`;
}

export function planMoves(nodes: readonly KnownNode[], request: AddressChangeRequest): Planned<Move[]> {
  const moves: Move[] = [];
  for (const wanted of request.nodes) {
    const node = nodes.find(({ nodeId }) => nodeId === wanted.nodeId);
    if (node === undefined) return err(`The cluster has no node ${wanted.nodeId}.`);
    if (moves.some((move) => move.node === node)) return err(`Change one address of ${node.name} at a time.`);
    const gateway = request.kind === 'change' ? request.gateway : null;
    const move = 'from' in wanted ? planChange(node, wanted, gateway) : planAddition(node, wanted);
    if (!move.ok) return move;
    moves.push(move.value);
  }
  if (moves.length === 0) return err('Enter a new address for at least one node.');
  if (request.kind === 'add-link' && moves.length < nodes.length)
    return err('Every node needs an address on the new link.');
  for (const find of [findConflict, findSeparated]) {
    const [fault] = moves.flatMap((move) => find(move, moves, nodes) ?? []);
    if (fault !== undefined) return err(fault);
  }
  return ok(moves);
}
