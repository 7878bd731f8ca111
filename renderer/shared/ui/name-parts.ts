/** The parts of a name that is shortened where there is little room. Pure. */

/** Names up to this length have room everywhere. */
const SHORT = 14;
/** Characters of the end that stay, because numbered names differ there: from the beginning of a word if there is one. */
const END = 9;
const MAX_END = 11;
const MIN_END = 4;

export interface NameParts {
  readonly start: string;
  readonly end: string;
  /** Its domain says the least, and gives way first. */
  readonly domain: string;
}

export function partsOfName(name: string): NameParts {
  // A dot in an address, a version or a file's name begins no domain.
  const domain = /^[\p{L}\p{N}-]*\p{L}[\p{L}\p{N}-]*((?:\.[\p{L}\p{N}-]+){2,})$/u.exec(name)?.[1] ?? '';
  const own = name.slice(0, name.length - domain.length);
  if (own.length <= SHORT) return { start: own, end: '', domain };
  const words = [...own.matchAll(/(?<![\p{L}\p{N}])[\p{L}\p{N}]/gu)].map(({ index }) => own.length - index);
  const length = words.find((one) => one <= MAX_END && one >= MIN_END) ?? END;
  return { start: own.slice(0, -length), end: own.slice(-length), domain };
}
