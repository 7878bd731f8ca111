/** An IPv4 address with the length of its subnet's prefix. Pure. */
import { broadcastOf, isInSubnet, isPlainIpv4, networkOf, specialOf } from '../../conf/address.ts';
import { err, ok, type Result } from '../../result.ts';

export interface Cidr {
  readonly address: string;
  readonly prefix: number;
}

export const formatCidr = ({ address, prefix }: Cidr): string => `${address}/${prefix}`;
export const subnetOf = ({ address, prefix }: Cidr): string => networkOf(address, prefix);
export const contains = (subnet: Cidr, address: string): boolean => isInSubnet(address, subnet.address, subnet.prefix);
export const netmaskOf = (prefix: number): string => networkOf('255.255.255.255', prefix).replace(/\/.*/, '');

/** Reads the address of a host. `defaultPrefix` applies where the text has none. Errors are sentences. */
export function readHostCidr(text: string, defaultPrefix: number | null): Result<Cidr, string> {
  const [address = '', length, ...rest] = text.trim().split('/');
  if (address.includes(':')) return err('Only IPv4 addresses can be changed here.');
  const prefix = length === undefined ? defaultPrefix : /^\d{1,2}$/.test(length) ? Number(length) : null;
  if (!isPlainIpv4(address) || prefix === null || prefix < 8 || prefix > 31 || rest.length > 0)
    return err(
      `"${text}" is not valid. Enter an IPv4 address with a prefix length from 8 to 31, such as 10.10.10.1/24.`,
    );
  const isEdge =
    prefix < 31 &&
    (subnetOf({ address, prefix }) === `${address}/${prefix}` || broadcastOf(address, prefix) === address);
  return specialOf(address) !== null || isEdge
    ? err(`${address}/${prefix} is not a host address.`)
    : ok({ address, prefix });
}

/** The text has this address, and not only a longer one that contains it. */
export const mentions = (text: string, address: string): boolean =>
  text.match(/\d+(?:\.\d+){3}/g)?.includes(address) === true;
