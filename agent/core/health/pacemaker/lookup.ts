/** Finds the items of Pacemaker's lists by their ids. Searching a list once for each resource would take quadratic time. Pure. */

/**
 * Returns a function that selects the items with one of the wanted keys, in the order of their list. It indexes each list at its first
 * use, so a list must not change afterwards.
 */
export function lookUpBy<Item>(keysOf: (item: Item) => string | readonly string[]) {
  const indexes = new WeakMap<readonly Item[], Map<string, number[]>>();
  function indexOf(items: readonly Item[]): Map<string, number[]> {
    const index = new Map<string, number[]>();
    for (const [position, item] of items.entries())
      for (const key of [keysOf(item)].flat()) {
        index.getOrInsert(key, []).push(position);
      }
    indexes.set(items, index);
    return index;
  }
  return <Own extends Item>(items: readonly Own[] | undefined, wanted: readonly string[]): Own[] => {
    if (items === undefined || items.length === 0) return [];
    const index = indexes.get(items) ?? indexOf(items);
    const positions = new Set<number>();
    for (const key of wanted) for (const position of index.get(key) ?? []) positions.add(position);
    return [...positions].sort((a, b) => a - b).map((position) => items[position] as Own);
  };
}

export const withId = lookUpBy(({ id }: { readonly id: string }) => id);

/** The constraints, fail counts or actions of these resources. An instance of a clone counts as its clone. */
export const ofResources = lookUpBy(({ resource }: { readonly resource: string }) => [
  resource,
  resource.replace(/:\d+$/, ''),
]);
