/** Short names for nodes: what all names have in common is left out as far as that is needed. Pure. */

/** Letters, digits and separators are the parts that names are compared by. */
const partsOf = (name: string): string[] => name.match(/\p{L}+|\p{N}+|[^\p{L}\p{N}]+/gu) ?? [name];

const SEPARATOR = /^[^\p{L}\p{N}]+/u;

/**
 * A short name for each name, with at most `most` characters where that is possible. Common beginnings go first, because the
 * difference between names is mostly at their end. All short names differ if the names do.
 */
export function shortNames(names: readonly string[], most: number): ReadonlyMap<string, string> {
  const all = [...new Set(names)];
  let short = all.map(partsOf);
  const isLong = (): boolean => short.some((parts) => parts.join('').length > most);
  const drop = (at: 0 | -1): boolean => {
    const [first] = short;
    const common = first?.at(at);
    if (all.length < 2 || short.some((parts) => parts.length < 2 || parts.at(at) !== common)) return false;
    short = short.map((parts) => (at === 0 ? parts.slice(1) : parts.slice(0, -1)));
    return true;
  };
  // The domain says the least.
  while (isLong() && /^\./.test(domainOf(short)) && drop(-1));
  while (isLong() && drop(0));
  while (isLong() && drop(-1));
  const whole = short.map((parts) => trim(parts.join('')));
  const fitting = [inMiddle, atStart, atEnd]
    .map((cut) => whole.map((name) => (name.length <= most || most < 3 ? name : cut(name, most))))
    .find((names) => new Set(names).size === all.length);
  return new Map(all.map((name, index) => [name, fitting?.[index] ?? name]));
}

const MAX_LENGTH_ON_SMALL_CARD = 11;
const MAX_LENGTH_ON_MARK = 5;

/** Returns a function that gives one of these names in the length for each size of card. */
export function namesOnCards(names: readonly string[]) {
  const [brief, marks] = [MAX_LENGTH_ON_SMALL_CARD, MAX_LENGTH_ON_MARK].map((most) => shortNames(names, most));
  return (name: string) => ({
    name,
    briefName: brief?.get(name) ?? name,
    mark: (marks?.get(name) ?? name).slice(-MAX_LENGTH_ON_MARK),
  });
}

/** From the first dot that all names share to the end; '' without one. */
function domainOf(names: readonly (readonly string[])[]): string {
  const domains = names.map((parts) => parts.join('').replace(/^[^.]*/, ''));
  return domains.every((domain) => domain === domains[0]) ? (domains[0] ?? '') : '';
}

function trim(name: string): string {
  const bare = name.replace(SEPARATOR, '').replace(/[^\p{L}\p{N}]+$/u, '');
  return bare === '' ? name : bare;
}

/** The ways to cut a name that is still too long. */
const atStart = (name: string, most: number): string => `…${name.slice(1 - most)}`;
const atEnd = (name: string, most: number): string => `${name.slice(0, most - 1)}…`;
function inMiddle(name: string, most: number): string {
  const end = Math.ceil((most - 1) / 2);
  return `${name.slice(0, most - 1 - end)}…${name.slice(-end)}`;
}
