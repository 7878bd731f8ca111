/** Seeded choices from lists. Pure. */
import type { Chance } from '../../electron/simulator/chance.ts';

export function pick<T>(chance: Chance, items: readonly T[]): T {
  const item = items[chance.below(items.length)];
  if (item === undefined) throw new Error('The list to choose from is empty.');
  return item;
}

export function shuffle<T>(chance: Chance, items: readonly T[]): T[] {
  const left = [...items];
  return items.flatMap(() => left.splice(chance.below(left.length), 1));
}
