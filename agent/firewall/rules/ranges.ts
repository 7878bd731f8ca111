/** Writes addresses and ports for nft(8), as sorted ranges that do not overlap. */
import type { AddressMatch, AddressRange, PortRange } from '../conf/index.ts';

interface Bits {
  readonly first: bigint;
  readonly last: bigint;
}

/** The addresses of one family that match, as elements of a set; null when the match has none of this family. */
export function addressElements({ within, except }: AddressMatch, family: 4 | 6): string | null {
  const of = (ranges: readonly AddressRange[]): Bits[] => joined(ranges.filter((range) => range.family === family));
  const left = without(of(within), of(except));
  if (left.length === 0) return null;
  const text = (bits: bigint): string => (family === 4 ? ipv4(bits) : ipv6(bits));
  return left.map(({ first, last }) => (first === last ? text(first) : `${text(first)}-${text(last)}`)).join(', ');
}

export const portElements = (ranges: readonly PortRange[]): string =>
  joined(ranges.map(({ first, last }) => ({ first: BigInt(first), last: BigInt(last) })))
    .map(({ first, last }) => (first === last ? String(first) : `${first}-${last}`))
    .join(', ');

function joined(ranges: readonly Bits[]): Bits[] {
  const found: Bits[] = [];
  for (const range of ranges.toSorted((a, b) => (a.first < b.first ? -1 : 1))) {
    const before = found.at(-1);
    if (before === undefined || range.first > before.last + 1n) found.push({ first: range.first, last: range.last });
    else if (range.last > before.last) found[found.length - 1] = { first: before.first, last: range.last };
  }
  return found;
}

/** Both lists are sorted and have no overlaps, so one walk through them is enough. */
function without(ranges: readonly Bits[], holes: readonly Bits[]): Bits[] {
  const left: Bits[] = [];
  let index = 0;
  for (const { first, last } of ranges) {
    let from = first;
    for (let hole = holes[index]; hole !== undefined && hole.first <= last; hole = holes[++index]) {
      if (hole.first > from) left.push({ first: from, last: hole.first - 1n });
      if (hole.last >= from) from = hole.last + 1n;
      // This hole may reach into the next range too.
      if (hole.last > last) break;
    }
    if (from <= last) left.push({ first: from, last });
  }
  return left;
}

const parts = (bits: bigint, count: number, width: bigint): bigint[] =>
  Array.from({ length: count }, (_, index) => (bits >> (width * BigInt(count - 1 - index))) & ((1n << width) - 1n));
const ipv4 = (bits: bigint): string => parts(bits, 4, 8n).join('.');
const ipv6 = (bits: bigint): string =>
  parts(bits, 8, 16n)
    .map((group) => group.toString(16))
    .join(':');
