/** Sorts, searches and compares the lists of the rules. A log may have a hundred thousand entries. */
import type { Entry } from '../log-file.ts';

/** The first place in a sorted list whose time is at least `timeMs`. */
export function placeOf<Item>(items: ArrayLike<Item>, timeMs: number, timeOf: (item: Item) => number): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeOf(items[middle] as Item) < timeMs) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Like `placeOf`. The rules search very often, and a search in plain numbers is several times faster. */
export function placeIn(times: readonly number[], timeMs: number): number {
  let low = 0;
  for (let high = times.length; low < high;) {
    const middle = (low + high) >> 1;
    if ((times[middle] ?? 0) < timeMs) low = middle + 1;
    else high = middle;
  }
  return low;
}

const timeOf = ({ timeMs }: { readonly timeMs: number }): number => timeMs;

export const byTime = (a: { readonly timeMs: number }, b: { readonly timeMs: number }): number => a.timeMs - b.timeMs;

/** Sorts in place. A log is nearly always in order, and checking that costs far less than `sort` does. */
export function inOrder<Item extends { readonly timeMs: number }>(items: Item[]): Item[] {
  for (let at = 1; at < items.length; at += 1)
    if ((items[at] as Item).timeMs < (items[at - 1] as Item).timeMs) return items.sort(byTime);
  return items;
}

/** `concat` copies long lists many times faster than `flat`. */
export const joinByTime = <Item extends { readonly timeMs: number }>(lists: readonly (readonly Item[])[]): Item[] =>
  inOrder(new Array<Item>().concat(...lists));

/** Sorts plain times. They too are nearly always in order. */
export function sortedTimes(times: readonly number[]): readonly number[] {
  for (let at = 1; at < times.length; at += 1)
    if ((times[at] ?? 0) < (times[at - 1] ?? 0)) return Array.from(new Float64Array(times).sort());
  return times;
}

/** Both ends belong to the result. */
export function within<Item extends { readonly timeMs: number }>(
  items: readonly Item[],
  fromMs: number,
  toMs: number,
): Item[] {
  const found: Item[] = [];
  for (let at = placeOf(items, fromMs, timeOf); (items[at]?.timeMs ?? Infinity) < toMs + 0.01; at += 1)
    found.push(items[at] as Item);
  return found;
}

export function firstFrom<Item extends { readonly timeMs: number }>(
  items: readonly Item[],
  fromMs: number,
  fits: (item: Item) => boolean,
): Item | undefined {
  let at = placeOf(items, fromMs, timeOf);
  while (at < items.length && !fits(items[at] as Item)) at += 1;
  return items[at];
}

export const lastBefore = <Item extends { readonly timeMs: number }>(
  items: readonly Item[],
  timeMs: number,
): Item | undefined => items[placeOf(items, timeMs, timeOf) - 1];

/** For short lists, such as those of nodes and causes, this is much quicker than a `Set`. */
export const distinct = <Item>(items: readonly Item[]): Item[] =>
  items.filter((item, at) => items.indexOf(item) === at);

export const isSameList = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((item, at) => item === b[at]);

export const lastMsOf = ({ timeMs, flood }: Entry): number => flood?.lastMs ?? timeMs;
