/** Computes with addresses and ports as sorted spans of numbers that do not overlap. */
import type { AddressRange } from './addresses.ts';
import type { AddressMatch } from './set-members.ts';

export interface Span {
  readonly first: bigint;
  readonly last: bigint;
}

/** Remembers the spans, because a thousand rules may use the same large set. */
const known = { 4: new WeakMap<AddressMatch, Span[]>(), 6: new WeakMap<AddressMatch, Span[]>() };

/** The addresses of one family that match. */
export function spansOf(match: AddressMatch, family: 4 | 6): readonly Span[] {
  const of = (ranges: readonly AddressRange[]): Span[] => joined(ranges.filter((range) => range.family === family));
  return known[family].getOrInsertComputed(match, () => without(of(match.within), of(match.except)));
}

/** Tells whether one of the sorted spans holds all of `inner`. */
export function holds(spans: readonly Span[], inner: Span): boolean {
  let low = 0;
  let high = spans.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((spans[middle]?.last ?? 0n) < inner.last) low = middle + 1;
    else high = middle;
  }
  const span = spans[low];
  return span !== undefined && span.first <= inner.first;
}

export const holdsAll = (match: AddressMatch, family: 4 | 6): boolean =>
  holds(spansOf(match, family), { first: 0n, last: (1n << (family === 4 ? 32n : 128n)) - 1n });

export function joined(ranges: readonly Span[]): Span[] {
  const found: Span[] = [];
  for (const range of ranges.toSorted((a, b) => (a.first < b.first ? -1 : 1))) {
    const before = found.at(-1);
    if (before === undefined || range.first > before.last + 1n) found.push({ first: range.first, last: range.last });
    else if (range.last > before.last) found[found.length - 1] = { first: before.first, last: range.last };
  }
  return found;
}

/** Both lists are sorted and have no overlaps, so one walk through them is enough. */
function without(ranges: readonly Span[], holes: readonly Span[]): Span[] {
  const left: Span[] = [];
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
