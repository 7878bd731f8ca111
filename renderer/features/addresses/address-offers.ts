/** The addresses that a node can have on a link. Pure. */
import { model, networkOf, parse, plainAddress, type ConfNode } from '../../../agent/core/conf/index.ts';
import { listStableAddresses } from '../../../agent/core/conf/stable-addresses.ts';
import type { ClusterView, HostView, ShownReport } from '../../../electron/host/api.ts';

export interface Offer {
  readonly address: string;
  readonly interface: string;
  readonly network: string;
}

/** One node of the file, with the addresses of its machine. */
export interface Machine {
  readonly node: ConfNode;
  readonly name: string;
  /** Null when unknown: the host was never connected, or is not in the list. */
  readonly addresses: readonly Offer[] | null;
  /** The addresses are the last known ones, because the host is not connected. */
  readonly old: boolean;
}

/** An address that the node uses already stays in the list, whatever kind it is. */
function offersOf({ addresses }: ShownReport, node: ConfNode): Offer[] {
  const stable = listStableAddresses(addresses);
  const used = node.addresses.map(({ address }) => plainAddress(address));
  return addresses
    .filter((entry) => stable.includes(entry) || used.includes(plainAddress(entry.address)))
    .filter(({ address }) => !/^(127\.|169\.254\.|fe80:|::1$)/.test(address))
    .map((one) => ({ address: one.address, interface: one.interface, network: networkOf(one.address, one.prefix) }));
}

/** The nodes of the file, in its order. Hosts are found by node id, and by name for new nodes. */
export const machinesOf = (text: string, cluster: ClusterView | null, hosts: readonly HostView[]): Machine[] =>
  model(parse(text)).nodelist.map((node) => machineOf(node, cluster, hosts));

export function machineOf(node: ConfNode, cluster: ClusterView | null, hosts: readonly HostView[]): Machine {
  const hostId = cluster?.members.find(({ nodeId }) => nodeId === node.nodeId)?.hostId ?? null;
  const host =
    hosts.find(({ id }) => id === hostId) ??
    hosts.find(({ report }) => report !== null && node.name !== null && report.hostname === node.name);
  const report = host?.report ?? null;
  return {
    node,
    name: node.name ?? `node ${node.nodeId ?? '?'}`,
    addresses: report === null ? null : offersOf(report, node),
    old: report !== null && host?.connection.kind !== 'connected',
  };
}

/** Addresses of the node that none of its other links uses. */
export function offersFor({ node, addresses }: Machine, link: number | null): readonly Offer[] {
  const used = new Set(node.addresses.filter((one) => one.link !== link).map(({ address }) => plainAddress(address)));
  return (addresses ?? []).filter(({ address }) => !used.has(plainAddress(address)));
}

/**
 * The preselected addresses for a new link, by nodeid: those on the only network that all nodes share and no link uses.
 * Empty when there is no such network, or more than one.
 */
export function onlyCommonNetwork(machines: readonly Machine[]): ReadonlyMap<number, string> {
  const used = new Set(
    machines.flatMap((machine) => {
      const free = new Set(offersFor(machine, null));
      return (machine.addresses ?? []).filter((one) => !free.has(one)).map(({ network }) => network);
    }),
  );
  const onlyOn = (machine: Machine, network: string): string | null => {
    const [first, second] = offersFor(machine, null).filter((one) => one.network === network);
    return first === undefined || second !== undefined ? null : first.address;
  };
  const networks = new Set(machines.flatMap((machine) => offersFor(machine, null).map(({ network }) => network)));
  const common = [...networks].filter(
    (network) => !used.has(network) && machines.every((machine) => onlyOn(machine, network) !== null),
  );
  const [network] = common;
  if (network === undefined || common.length > 1) return new Map();
  return new Map(machines.map((machine) => [machine.node.nodeId ?? 0, onlyOn(machine, network) ?? '']));
}

/** The free address of a node in the network that its peers use on a link. Null where its NICs leave a choice, or have none. */
export function proposeFromNics(machines: readonly Machine[], index: number, link: number): string | null {
  const machine = machines[index];
  if (machine === undefined) return null;
  const networks = machines.flatMap(({ addresses, node }) => {
    const used = plainAddress(node.addresses.find((entry) => entry.link === link)?.address ?? '');
    return (addresses ?? []).flatMap(({ address, network }) => (plainAddress(address) === used ? network : []));
  });
  const isNew = machines.every(({ node }) => node.addresses.every((entry) => entry.link !== link));
  if (isNew) return onlyCommonNetwork(machines).get(machine.node.nodeId ?? 0) ?? null;
  const [only, another] = offersFor(machine, null).filter(({ network }) => networks.includes(network));
  return another === undefined ? (only?.address ?? null) : null;
}

/** The last number of an IPv4 address, or the last group of an IPv6 address. */
const HOST_PART = /(?<=^\d+\.\d+\.\d+\.)\d+$|(?<=:)[0-9a-f]+$/i;

/**
 * Guesses a node's address on a new link from that of another node: most sites give a machine the same last number in every network.
 * Null unless the other node follows that habit.
 */
export function likeAddress(node: ConfNode, other: ConfNode, othersNew: string): string | null {
  const hostOf = (address = ''): string | undefined => HOST_PART.exec(address)?.[0];
  const own = hostOf(node.addresses[0]?.address);
  const others = hostOf(othersNew);
  if (own === undefined || others === undefined || others !== hostOf(other.addresses[0]?.address)) return null;
  return othersNew.replace(HOST_PART, own);
}
