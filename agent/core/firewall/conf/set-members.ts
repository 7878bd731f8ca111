/** Decides which addresses a set holds. In a set of the type hash:net the longest prefix decides (ipset(8), nomatch). */
import type { AddressRange } from './addresses.ts';

/** Addresses that match: those in `within`, without those in `except`. */
export interface AddressMatch {
  readonly within: readonly AddressRange[];
  readonly except: readonly AddressRange[];
}

export interface SetEntry {
  readonly range: AddressRange;
  readonly isExcluded: boolean;
}

/** The smallest entry that holds an address decides about it. Of two equal entries the first decides. */
export const byLongestPrefix = (entries: readonly SetEntry[]): AddressMatch => ({
  within: entries.filter(({ isExcluded }) => !isExcluded).map(({ range }) => range),
  except: ([4, 6] as const).flatMap((family) => excluded(entries.filter(({ range }) => range.family === family))),
});

const compare = (a: bigint, b: bigint): number => (a < b ? -1 : a > b ? 1 : 0);

/** Cuts the addresses into pieces at the ends of all entries. Then each entry, the smallest first, takes its free pieces. */
function excluded(entries: readonly SetEntry[]): AddressRange[] {
  if (!entries.some(({ isExcluded }) => isExcluded)) return [];
  const cuts = entries
    .flatMap(({ range }) => [range.first, range.last + 1n])
    .sort(compare)
    .filter((cut, index, all) => cut !== all[index - 1]);
  // The keys are texts, because V8 hashes only the low bits of a bigint, which IPv6 networks have in common.
  const pieceAt = new Map(cuts.map((cut, index) => [cut.toString(16), index]));
  /** Points past pieces that are taken, so that no entry walks through them again. */
  const next = cuts.map((_, index) => index);
  const freeFrom = (start: number): number => {
    let at = start;
    for (let to = next[at] ?? at; to !== at; to = next[at] ?? at) {
      next[at] = next[to] ?? to;
      at = to;
    }
    return at;
  };
  const size = ({ range }: SetEntry): bigint => range.last - range.first;
  const found: AddressRange[] = [];
  for (const { isExcluded, range } of entries.toSorted((a, b) => compare(size(a), size(b)))) {
    const [begin = 0, end = 0] = [range.first, range.last + 1n].map((cut) => pieceAt.get(cut.toString(16)));
    for (let piece = freeFrom(begin); piece < end; piece = freeFrom(piece)) {
      next[piece] = piece + 1;
      const first = cuts[piece] ?? 0n;
      const after = cuts[piece + 1] ?? 0n;
      if (isExcluded) found.push({ family: range.family, first, last: after - 1n });
    }
  }
  return found;
}
