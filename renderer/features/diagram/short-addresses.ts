/** Shortens the addresses of one link so that the part in which they differ stays visible. Pure. */
import { familyOf } from '../../../agent/core/conf/address.ts';

/** Each part ends with its separators. */
const splitAddress = (address: string): string[] => address.match(/[^.:-]*[.:-]+|[^.:-]+/g) ?? [];

/** Counts the equal parts at the start of all lists, and leaves at least one part of each. */
function countCommonParts(lists: readonly (readonly string[])[]): number {
  const [first = []] = lists;
  const differs = first.findIndex((part, at) => lists.some((parts) => parts[at] !== part || at === parts.length - 1));
  return Math.max(0, differs);
}

/** The start that all addresses share, up to a separator. */
export function findCommonPrefix(addresses: readonly string[]): string {
  const lists = addresses.map(splitAddress);
  return (lists[0] ?? []).slice(0, countCommonParts(lists)).join('');
}

/**
 * Drops common parts until every address has at most `maxLength` characters: first the start of an IP address, and first the end
 * of a host name. Different addresses stay different, even if they are then too long.
 */
export function shortenAddresses(addresses: readonly string[], maxLength: number): string[] {
  const lists = addresses.map(splitAddress);
  const areNames = addresses.every((address) => familyOf(address) === null);
  const shortest = Math.min(...lists.map((parts) => parts.length));
  const commonStart = countCommonParts(lists);
  const commonEnd = countCommonParts(lists.map((parts) => parts.toReversed()));
  let start = 0;
  let end = 0;
  const shorten = (): string[] =>
    lists.map(
      (parts) => `${start > 0 ? '…' : ''}${parts.slice(start, parts.length - end).join('')}${end > 0 ? '…' : ''}`,
    );
  while (start + end < shortest - 1 && shorten().some((address) => address.length > maxLength)) {
    if (end < commonEnd && (areNames || start === commonStart)) end += 1;
    else if (start < commonStart) start += 1;
    else break;
  }
  return shorten();
}
