/** Reads addresses, networks and ranges in firewall files. */
import { addressBits } from '../../conf/address.ts';

export interface AddressRange {
  readonly family: 4 | 6;
  readonly first: bigint;
  readonly last: bigint;
}

/** `10.0.0.1`, `10.0.0.0/24`, `10.0.0.1-10.0.0.9`; null for any other text. */
export function readRange(text: string): AddressRange | null {
  const [from = '', to, more] = text.split('-');
  if (more !== undefined) return null;
  if (to !== undefined) {
    const first = plainBits(from);
    const last = plainBits(to);
    if (first === null || last?.family !== first.family || last.bits < first.bits) return null;
    return { family: first.family, first: first.bits, last: last.bits };
  }
  const [address = '', prefix, rest] = from.split('/');
  const found = plainBits(address);
  if (found === null || rest !== undefined) return null;
  const width = found.family === 4 ? 32 : 128;
  if (prefix !== undefined && (!/^[0-9]{1,3}$/.test(prefix) || Number(prefix) > width)) return null;
  const size = 1n << BigInt(width - Number(prefix ?? width));
  const first = (found.bits / size) * size;
  return { family: found.family, first, last: first + size - 1n };
}

/** Rejects spellings like `10.9` and `0x0a000001`, which Corosync accepts, and `010.0.0.1`, which programs read differently. */
const plainBits = (text: string): ReturnType<typeof addressBits> =>
  text.includes(':') || /^(?:(?:0[0-7]?|00[0-7]|[1-9][0-9]{0,2})(?:\.(?!$)|$)){4}$/.test(text)
    ? addressBits(text)
    : null;

export function isWithin(ranges: readonly AddressRange[], address: string): boolean {
  const found = addressBits(address);
  return (
    found !== null &&
    ranges.some(({ family, first, last }) => family === found.family && first <= found.bits && found.bits <= last)
  );
}
