/** Says whether a node has the network that a floating address of Pacemaker needs. Pure. */
import { isInSubnet } from './address.ts';

/** The settings of a resource that adds an address to an interface. */
export interface Floating {
  /** Rules may choose among several. */
  readonly addresses: readonly string[];
  readonly nic: string | null;
  readonly prefix: number | null;
}

/** A subnet that a node reaches without a router. */
export interface ConnectedSubnet {
  readonly address: string;
  readonly prefix: number;
  readonly device: string;
}

/**
 * Whether IPaddr2 can start the address on a node with these subnets. Unless it has both `nic` and `cidr_netmask`, it needs a
 * connected subnet that covers its own (findif.sh of resource-agents).
 */
export const canStart = ({ nic, prefix }: Floating, address: string, own: readonly ConnectedSubnet[]): boolean =>
  (nic !== null && prefix !== null) ||
  own.some(
    (subnet) =>
      isInSubnet(address, subnet.address, subnet.prefix) &&
      subnet.prefix <= (prefix ?? Infinity) &&
      subnet.device === (nic ?? subnet.device),
  );
