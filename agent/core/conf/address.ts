/** IP addresses. Corosync reads them with getaddrinfo(3), which accepts the notations of inet_aton(3), as ipaddr.js does. */
import ipaddr from 'ipaddr.js';
import { remembered } from './remembered.ts';

type Address = ipaddr.IPv4 | ipaddr.IPv6;

/** The editor reads each address of 32 nodes with 8 links several times at every key. */
const KEPT_ADDRESSES = 1024;

/** The first test spares each host name the exception that ipaddr.js throws and catches. */
const parseIpv4 = remembered(
  (text): ipaddr.IPv4 | null =>
    /^[0-9][0-9a-fx.]*$/i.test(text) && ipaddr.IPv4.isValid(text) ? ipaddr.IPv4.parse(text) : null,
  KEPT_ADDRESSES,
);

/**
 * ipaddr.js differs from inet_pton(3) in three ways. It refuses a zone such as `%eth0.7`, accepts any notation for an embedded IPv4
 * address, and takes `::10.0.0.1` for `::ffff:10.0.0.1`. So it gets neither the zone nor the dots.
 */
function parseIpv6(text: string): ipaddr.IPv6 | null {
  const [, groups, dotted] = /^([0-9a-f:]{2,39}?)(?:(?<=:)([0-9]+\.[0-9.]+))?(?:%[\w.-]+)?$/i.exec(text) ?? [];
  if (groups === undefined || (dotted !== undefined && !ipaddr.IPv4.isValidFourPartDecimal(dotted))) return null;
  const tail = dotted === undefined ? [] : ipaddr.IPv4.parse(dotted).toIPv4MappedAddress().parts.slice(6);
  const plain = groups + tail.map((group) => group.toString(16)).join(':');
  return !/[^:]:$/.test(plain) && ipaddr.IPv6.isValid(plain) ? ipaddr.IPv6.parse(plain) : null;
}

const parse = (text: string): Address | null => (text.includes(':') ? parseIpv6(text) : parseIpv4(text));

/** Only four decimal numbers, because programs disagree on notations such as `010` and `10.1`. */
export const isPlainIpv4 = (text: string): boolean =>
  /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?=\d)|$)){4}$/.test(text);

/** Returns an IPv4 address as 32 bits, or null. `10.9` is 10.0.0.9, and `010` is octal. */
export const readIpv4 = (text: string): number | null =>
  parseIpv4(text)?.octets.reduce((sum, byte) => sum * 256 + byte, 0) ?? null;

/** Accepts an IPv6 address with or without a zone (RFC 4291, RFC 4007). */
export const isIpv6 = (text: string): boolean => parseIpv6(text) !== null;

/** The family of a literal address; null for any other text. */
export function familyOf(text: string): 4 | 6 | null {
  if (text.includes(':')) return 6;
  return parseIpv4(text) === null ? null : 4;
}

/** Returns 4 or 16 bytes in network order, and none for a text that is no address. */
export const addressBytes = (text: string): Uint8Array => Uint8Array.from(parse(text)?.toByteArray() ?? []);

/** An address as a number with its family, or null: for comparisons of order. */
export function addressBits(text: string): { readonly family: 4 | 6; readonly bits: bigint } | null {
  const bytes = parse(text)?.toByteArray();
  if (bytes === undefined) return null;
  return { family: bytes.length === 4 ? 4 : 6, bits: bytes.reduce((sum, byte) => sum * 256n + BigInt(byte), 0n) };
}

/** The canonical spelling of an address, for comparisons. Any other text is returned unchanged. */
export const plainAddress = remembered((text): string => {
  const address = parse(text);
  return address === null ? text : `${address.toNormalizedString()}${/%.*$/.exec(text)?.[0] ?? ''}`;
}, KEPT_ADDRESSES);

/** The broadcast address of an IPv4 network, or null. */
export function broadcastOf(address: string, prefix: number): string | null {
  // Networks of one or two machines have none (RFC 3021).
  if (parseIpv4(address) === null || !(prefix >= 0 && prefix <= 30)) return null;
  return ipaddr.IPv4.broadcastAddressFromCIDR(`${address}/${prefix}`).toString();
}

/** Kinds of addresses that no single machine on a network has. */
export type Special = 'multicast' | 'unspecified' | 'loopback' | 'broadcast' | 'reserved';

/** ipaddr.js's own list calls the networks for examples reserved too, and clusters use those. */
const SPECIAL: Readonly<Record<Special, readonly string[]>> = {
  unspecified: ['0.0.0.0/32', '::/128'],
  broadcast: ['255.255.255.255/32'],
  loopback: ['127.0.0.0/8', '::1/128'],
  multicast: ['224.0.0.0/4', 'ff00::/8'],
  reserved: ['0.0.0.0/8', '240.0.0.0/4'],
};
const SPECIAL_RANGES = Object.fromEntries(
  Object.entries(SPECIAL).map(([kind, networks]) => [kind, networks.map((network) => ipaddr.parseCIDR(network))]),
);

/** Null for an ordinary address and for a name (RFC 6890, RFC 4291). */
export function specialOf(text: string): Special | null {
  const address = parse(text === 'localhost' ? '127.0.0.1' : text);
  const kind = address === null ? 'ordinary' : ipaddr.subnetMatch(address, SPECIAL_RANGES, 'ordinary');
  return kind === 'ordinary' ? null : (kind as Special);
}

export const isLinkLocalIpv6 = (text: string): boolean => parseIpv6(text)?.range() === 'linkLocal';

/** The network of an address: `10.0.0.7` with a prefix of 24 is on `10.0.0.0/24`. */
export function networkOf(address: string, prefix: number): string {
  const bytes = parse(address)?.toByteArray() ?? [0, 0, 0, 0];
  const kept = bytes.map((byte, index) => byte & (0xff00 >> Math.min(8, Math.max(0, prefix - index * 8))));
  const first = ipaddr.fromByteArray(kept).toNormalizedString();
  return `${bytes.length === 4 ? first : first.replace(/(?:(?:^|:)0)+$/, '::')}/${prefix}`;
}

/** False for a name, and for an address of the other family. `network` may be any address in it. */
export function isInSubnet(address: string, network: string, prefix: number): boolean {
  const one = parse(address);
  const other = parse(network);
  return one !== null && one.kind() === other?.kind() && one.match(other, prefix);
}
