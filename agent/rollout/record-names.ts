/**
 * The names of ended rollouts and of tasks in the tree: `TIME-ID.json`. The oldest names make room for new ones, so a new name comes
 * after all others, whatever the clock of its node says. Pure.
 */

/** NaN for a file that somebody else has named. */
const timeIn = (name: string): number => Number(/^(\d+)-/.exec(name)?.[1]);

export const idIn = (name: string): string => name.replace(/^\d+-|\.json$/g, '');

/** The names of records among these, the oldest first. */
export const oldestFirst = (names: readonly string[]): string[] =>
  names.filter((name) => !Number.isNaN(timeIn(name))).sort((a, b) => timeIn(a) - timeIn(b));

interface Begun {
  readonly id: string;
  readonly startedMs: number;
}

/** The name that a record has among `names`, or else the one that its time gives it. */
export const nameByTime = ({ id, startedMs }: Begun, names: readonly string[]): string =>
  names.find((name) => idIn(name) === id) ?? `${startedMs}-${id}.json`;

/** The name that a record has among `names`, or else one after them all. */
export function nameAtEnd({ id, startedMs }: Begun, names: readonly string[]): string {
  const last = oldestFirst(names).at(-1);
  return nameByTime({ id, startedMs: last === undefined ? startedMs : Math.max(startedMs, timeIn(last) + 1) }, names);
}
