/** Names the places of a fault in few words: "between pve5 and all others" instead of one line for each cell. Pure. */
import type { Cell } from './facts.ts';

export interface PathGroup {
  readonly cells: readonly Cell[];
  /** `from pve2 to pve4`, `between pve5 and all others`. */
  readonly words: string;
  /** The hosts to look at: both ends, or the one that all cells share. */
  readonly hosts: readonly number[];
  readonly isOneWay: boolean;
}

/** `all`: the cells that could have the fault. Both lists are of one link. */
export function placesOf(faulty: readonly Cell[], all: readonly Cell[], nameOf: (host: number) => string): PathGroup[] {
  const ids = [...new Set(all.flatMap(({ from, to }) => [from, to]))];
  // A test before a join has only the paths from and to the new host.
  if (ids.length > 2 && faulty.length === ids.length * (ids.length - 1))
    return [{ cells: faulty, words: 'between all hosts', hosts: ids, isOneWay: false }];
  const places: PathGroup[] = [];
  let rest = faulty;
  const take = (cells: readonly Cell[], words: string, hosts: readonly number[], isOneWay: boolean): void => {
    places.push({ cells, words, hosts, isOneWay });
    rest = rest.filter((cell) => !cells.includes(cell));
  };
  const ways = [
    { test: (id: number) => (cell: Cell) => cell.from === id || cell.to === id, least: 4, isOneWay: false },
    { test: (id: number) => (cell: Cell) => cell.to === id, least: 2, isOneWay: true },
    { test: (id: number) => (cell: Cell) => cell.from === id, least: 2, isOneWay: true },
  ];
  for (const [kind, { test, least, isOneWay }] of ways.entries()) {
    for (const id of ids) {
      const cells = all.filter(test(id));
      if (cells.length < least || !cells.every((cell) => rest.includes(cell))) continue;
      const name = nameOf(id);
      const words = [`between ${name} and all others`, `from all others to ${name}`, `from ${name} to all others`];
      take(cells, words[kind] ?? '', [id], isOneWay);
    }
  }
  for (const cell of rest) {
    if (!rest.includes(cell)) continue;
    const from = nameOf(cell.from);
    const to = nameOf(cell.to);
    const back = rest.find((one) => one.from === cell.to && one.to === cell.from);
    if (back === undefined) take([cell], `from ${from} to ${to}`, [cell.from, cell.to], true);
    else take([cell, back], `between ${from} and ${to}`, [cell.from, cell.to], false);
  }
  return places;
}
