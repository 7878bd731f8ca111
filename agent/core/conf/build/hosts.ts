/** Describes the hosts of a new cluster, and finds the networks that they share. */
import { familyOf, isInSubnet, plainAddress } from '../address.ts';

export interface BuildAddress {
  readonly address: string;
  readonly prefix: number;
  readonly interface?: string | undefined;
}

export interface BuildHost {
  /** Its host name without the domain. */
  readonly name: string;
  /** The addresses that can carry a link. The one at which the app reaches the host comes first. */
  readonly addresses: readonly BuildAddress[];
  /** The addresses that the host names in corosync.conf have on this host. */
  readonly resolved: readonly { readonly name: string; readonly addresses: readonly string[] }[];
}

/** One address for each host, in the order of the hosts. */
export type SharedNetwork = readonly BuildAddress[];

/** The bridges and tunnels of container engines, libvirt and VPNs. */
const VIRTUAL_INTERFACE = /^(docker|br-|virbr|lxcbr|lxdbr|incusbr|podman|cni|flannel|tailscale|wg|tun|zt)/;

/** The address of the host that a `ringX_addr` value stands for. */
export function findOwn({ addresses, resolved }: BuildHost, value: string): BuildAddress | undefined {
  const meant = familyOf(value) === null ? (resolved.find(({ name }) => name === value)?.addresses ?? []) : [value];
  return addresses.find(({ address }) => meant.map(plainAddress).includes(plainAddress(address)));
}

export const isOnNetwork = (address: string, network: SharedNetwork): boolean =>
  network.some((own) => isInSubnet(address, own.address, own.prefix));

/**
 * The networks on which every host has an address, one for each interface. The management network is the last: Corosync prefers the
 * lowest link, and should have that one to itself.
 */
export function listSharedNetworks(hosts: readonly BuildHost[]): SharedNetwork[] {
  const [management, ...others] = hosts[0]?.addresses ?? [];
  if (management === undefined) return [];
  const candidates = others
    .filter((own) => !VIRTUAL_INTERFACE.test(own.interface ?? ''))
    .toSorted((a, b) => (familyOf(a.address) ?? 0) - (familyOf(b.address) ?? 0));
  const networks = [management, ...candidates]
    .map(({ address, prefix }) =>
      hosts.flatMap(({ addresses }) => addresses.find((own) => isInSubnet(own.address, address, prefix)) ?? []),
    )
    // Equal addresses belong to a private network inside each host.
    .filter((network) => new Set(network.map(({ address }) => plainAddress(address))).size === hosts.length);
  const nameInterface = ([own]: SharedNetwork): string | undefined => own?.interface ?? own?.address;
  return networks
    .filter(
      (network, index) => networks.findIndex((other) => nameInterface(other) === nameInterface(network)) === index,
    )
    .toSorted((a, b) => Number(a[0] === management) - Number(b[0] === management));
}

/** Hosts in different subnets may still reach each other through a router, as they reach the app. */
export const listFirstAddresses = (hosts: readonly BuildHost[]): SharedNetwork =>
  hosts.map(({ addresses }) => addresses[0] ?? { address: '', prefix: 0 });
