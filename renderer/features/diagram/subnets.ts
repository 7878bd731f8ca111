/** The subnet of a link, as far as it is known. Pure. */
import { familyOf, isInSubnet, plainAddress } from '../../../agent/core/conf/address.ts';
import type { Machine as HostFacts } from '../../../agent/core/conf/index.ts';
import type { Machine } from '../addresses/address-offers.ts';
import { findCommonPrefix } from './short-addresses.ts';

export interface Subnet {
  readonly text: string;
  /** The source of `text`, for a tooltip. */
  readonly detail: string;
}

function contains(network: string, address: string): boolean {
  const [first = '', prefix = ''] = network.split('/');
  return isInSubnet(address, first, Number(prefix));
}

type NameLookups = readonly Pick<HostFacts, 'nodeId' | 'resolved'>[];

/** The address of a host name on the node itself. A name with several addresses stays a name. */
function resolveName(name: string, nodeId: number | null, lookups: NameLookups): string {
  const resolved = lookups.find((host) => host.nodeId === nodeId)?.resolved;
  const [address = name, another] = resolved?.find((entry) => entry.name === name)?.addresses ?? [];
  return another === undefined ? address : name;
}

/** `machines`: the nodes of the draft. Only their hosts know prefix lengths, so a file alone gives a pattern. */
export function describeSubnet(link: number, machines: readonly Machine[], lookups: NameLookups = []): Subnet {
  const ends = machines.flatMap(({ node, addresses: configured }) => {
    const written = node.addresses.find((entry) => entry.link === link)?.address ?? '';
    const address = resolveName(written, node.nodeId, lookups);
    const found = configured?.find((offer) => plainAddress(offer.address) === plainAddress(address));
    return address === '' ? [] : { address, network: found?.network ?? null };
  });
  const addresses = ends.map(({ address }) => address);
  const networks = [...new Set(ends.flatMap(({ network }) => network ?? []))];
  const [network] = networks;
  if (network !== undefined && addresses.every((address) => networks.some((known) => contains(known, address)))) {
    return networks.length === 1
      ? { text: network, detail: `Subnet ${network}, as configured on the hosts.` }
      : { text: `${networks.length} subnets`, detail: `The hosts are in the subnets ${networks.join(', ')}.` };
  }
  if (addresses.length === 0) return { text: '', detail: '' };
  if (addresses.some((address) => familyOf(address) === null))
    return { text: 'host names', detail: 'The subnet depends on the addresses that the host names resolve to.' };
  const prefix = findCommonPrefix(addresses);
  return prefix === ''
    ? { text: 'mixed networks', detail: 'The addresses have no common prefix.' }
    : { text: `${prefix}*`, detail: `All addresses begin with ${prefix} (corosync.conf has no prefix lengths).` };
}
