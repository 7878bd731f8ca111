/** The checks of values in the tables of options. Each returns what is wrong with a value, or null. Pure. */
import { isOff, isOn } from '../properties.ts';

/** The answer follows the quoted value in a sentence: `"2" is neither 0 nor 1`. */
export type Check = ((value: string) => string | null) & { readonly words?: readonly string[] };

export const onOff: Check = (value) => (isOn(value) || isOff(value) ? null : 'is neither 0 nor 1');

export const matching =
  (pattern: RegExp, what: string): Check =>
  (value) =>
    pattern.test(value) ? null : `is not ${what}`;

export const whole =
  (least: number, most: number, unit = ''): Check =>
  (value) =>
    /^[0-9]+$/.test(value) && Number(value) >= least && Number(value) <= most
      ? null
      : `is not a number${unit === '' ? '' : ` of ${unit}`} from ${least} to ${most}`;

export const decimal = matching(/^[0-9]{1,12}(?:\.[0-9]+)?$/, 'a number');

export const oneOf = (...words: readonly string[]): Check =>
  Object.assign((value: string) => (words.includes(value) ? null : `is not one of ${words.join(', ')}`), { words });

export const either =
  (what: string, ...checks: readonly Check[]): Check =>
  (value) =>
    checks.some((check) => check(value) === null) ? null : `is not ${what}`;

/** Each word of a list with commas, semicolons or spaces. */
export const each =
  (check: Check): Check =>
  (value) => {
    const wrong = wordsOf(value).find((word) => check(word) !== null);
    return wrong === undefined ? null : `contains an entry that ${check(wrong)}`;
  };

export const wordsOf = (list: string): string[] => list.split(/[\s,;]+/).filter((word) => word !== '');

/** The lowest bit of the first byte marks a group, which no card can be (IEEE 802). */
export const macAddress = matching(/^[0-9a-f][02468ace](?::[0-9a-f]{2}){5}$/i, 'a MAC address');
export const uuid = matching(/^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i, 'a UUID');
/** The kernel takes 15 characters (IFNAMSIZ). */
export const interfaceName = matching(/^[A-Za-z0-9_.-]{1,15}$/, 'a valid interface name');
export const absolutePath = matching(/^\//, 'an absolute path');

const BYTE = '(?:25[0-5]|2[0-4]\\d|1?\\d?\\d)';
const IPV4 = `${BYTE}(?:\\.${BYTE}){3}`;
const IPV6 = '[0-9a-f]{0,4}(?::[0-9a-f]{0,4}){2,7}';
const exactly = (pattern: string): RegExp => new RegExp(`^(?:${pattern})$`, 'i');

export const ipv4 = matching(exactly(IPV4), 'an IPv4 address');
export const ipv6 = matching(exactly(IPV6), 'an IPv6 address');
export const nameServers = each(matching(exactly(`${IPV4}|${IPV6}(?:%[\\w.-]+)?`), 'an address'));

/** `words`: what may stand in the place of an address. */
export const ipv4WithPrefix = (...words: readonly string[]): Check =>
  matching(
    exactly(`${words.join('|')}|${IPV4}/(?:3[0-2]|[12]?\\d)`),
    alternatives('an address in CIDR notation', words),
  );

export const ipv6WithPrefix = (...words: readonly string[]): Check =>
  matching(exactly(`${words.join('|')}|${IPV6}/\\d{1,3}`), alternatives('an IPv6 address in CIDR notation', words));

const alternatives = (first: string, words: readonly string[]): string =>
  `${[first, ...words.slice(0, -1)].join(', ')} or ${words.at(-1)}`;
