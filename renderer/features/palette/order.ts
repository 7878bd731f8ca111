/** The order in which the palette shows what it has found. Pure. */
import type { Findable, Found } from './match.ts';

/** The groups, in the order in which the palette shows them. */
const GROUPS = [
  'Recent',
  'Actions',
  'Pages',
  'Nodes',
  'Guests',
  'Clusters',
  'Hosts',
  'Files',
  'Settings',
  'Operations',
  'Manual',
] as const;
export type Group = (typeof GROUPS)[number];

interface Grouped extends Findable {
  readonly group: Group;
  readonly disabled?: boolean;
}

export interface FoundGroup<Item> {
  readonly group: Group;
  readonly found: readonly Found<Item>[];
}

/**
 * Groups in which a word begins as the query does come in the order of GROUPS, and the others follow by their best match. A thing
 * with exactly this name is first, then a page with exactly this term. Other matches of terms come before the files.
 * `names` are those of all things: one finds its thing before the actions for it, because Enter
 * after `pve` must not remove a node.
 */
export function inGroups<Item extends Grouped>(
  query: string,
  found: readonly Found<Item>[],
  names: readonly string[],
): FoundGroup<Item>[] {
  const wanted = query.trim().toLowerCase();
  const groups = new Map<Group, Found<Item>[]>();
  for (const one of found) {
    const own = groups.get(one.item.group);
    if (own === undefined) groups.set(one.item.group, [one]);
    else own.push(one);
  }
  const rankOf = (group: Group, own: readonly Found<Item>[]): number => {
    // Enter must reach something that can be chosen.
    if (own[0]?.item.disabled === true) return GROUPS.length + 2;
    if (own[0]?.item.text.toLowerCase() === wanted) return -2;
    if (group === 'Pages' && own[0]?.item.terms?.includes(wanted) === true) return -1;
    if (own.some((one) => isMeant(one, group === 'Actions' ? names : []))) return GROUPS.indexOf(group);
    if (own.some(({ isByTerm }) => isByTerm)) return GROUPS.indexOf('Files') - (group === 'Pages' ? 0.5 : 0.25);
    return GROUPS.length + Number(group === 'Actions');
  };
  // The sort keeps the order of equal ones, and a map that of insertion: the best match is first.
  return [...groups]
    .map(([group, own]) => ({ group, found: own, rank: rankOf(group, own) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ group, found: own }) => ({ group, found: own }));
}

/** The manual follows the first group, which Enter opens, and all that have the query's words. It precedes those that only have its letters. */
export const placeManual = (groups: readonly FoundGroup<Grouped>[]): number =>
  Math.max(
    0,
    groups.findLastIndex(({ found }) => found.some(({ begins, isByTerm }) => begins || isByTerm)),
  ) + 1;

/** Does every word of the query begin a word of the text, and not only a name in it? */
function isMeant({ item: { text }, ranges, begins }: Found<Grouped>, names: readonly string[]): boolean {
  const isInName = ([start, end]: readonly [number, number]): boolean =>
    names.some((name) => {
      const at = text.indexOf(name);
      return name !== '' && at >= 0 && at <= start && end <= at + name.length;
    });
  return begins && ranges.some((range) => !isInName(range));
}
