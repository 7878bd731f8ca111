/** Writes addresses and ports for nft(8), as sorted ranges that do not overlap. */
import { joined, spansOf, type AddressMatch, type PortRange } from '../conf/index.ts';

/** The addresses of one family that match, as elements of a set; null when the match has none of this family. */
export function addressElements(match: AddressMatch, family: 4 | 6): string | null {
  const left = spansOf(match, family);
  if (left.length === 0) return null;
  const text = (bits: bigint): string => addressText(bits, family);
  return left.map(({ first, last }) => (first === last ? text(first) : `${text(first)}-${text(last)}`)).join(', ');
}

export const portElements = (ranges: readonly PortRange[]): string =>
  joined(ranges.map(({ first, last }) => ({ first: BigInt(first), last: BigInt(last) })))
    .map(({ first, last }) => (first === last ? String(first) : `${first}-${last}`))
    .join(', ');

export const addressText = (bits: bigint, family: 4 | 6): string => (family === 4 ? ipv4(bits) : ipv6(bits));

const parts = (bits: bigint, count: number, width: bigint): bigint[] =>
  Array.from({ length: count }, (_, index) => (bits >> (width * BigInt(count - 1 - index))) & ((1n << width) - 1n));
const ipv4 = (bits: bigint): string => parts(bits, 4, 8n).join('.');
const ipv6 = (bits: bigint): string =>
  parts(bits, 8, 16n)
    .map((group) => group.toString(16))
    .join(':');
