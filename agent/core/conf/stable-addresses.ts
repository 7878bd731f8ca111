/** Selects the addresses of a host that are safe to offer for a link. */
import { familyOf, networkOf } from './address.ts';

interface HostAddress {
  readonly address: string;
  readonly prefix: number;
  readonly interface?: string;
  readonly isTransient?: true;
}

const isHostRoute = ({ address, prefix }: HostAddress): boolean => prefix === 32 && familyOf(address) === 4;

/** `eth0:1` is a label on `eth0`. */
const getSubnet = ({ address, prefix, interface: name }: HostAddress): string | null =>
  name === undefined || familyOf(address) !== 4 ? null : `${name.split(':')[0]} ${networkOf(address, prefix)}`;

/**
 * Leaves out the addresses that may move to another host or expire. `addresses` must be in the kernel's order, in which a secondary
 * address follows the primary one of its subnet: an agent's report has no flag for it.
 */
export function dropTransientAddresses<Address extends HostAddress>(addresses: readonly Address[]): Address[] {
  const subnets = addresses.map(getSubnet);
  const isSecondary = (index: number): boolean =>
    subnets[index] !== null && subnets.indexOf(subnets[index] ?? null) < index;
  return addresses.filter((address, index) => address.isTransient !== true && !isSecondary(index));
}

/** Also leaves out /32 addresses, which is how keepalived and kube-vip add a service address. */
export const listStableAddresses = <Address extends HostAddress>(addresses: readonly Address[]): Address[] =>
  dropTransientAddresses(addresses).filter((address) => !isHostRoute(address));

/** An address of an interface, with the length of its network's prefix. */
export interface OwnAddress {
  readonly address: string;
  readonly prefix: number;
  /** The address is known to expire or to move to another host. */
  readonly isTransient?: true;
}
