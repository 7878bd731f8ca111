/**
 * Reads and edits /etc/hosts as glibc reads it (hosts(5)): "#" starts a comment anywhere, names ignore case, and a line that does not
 * start with an address is skipped. An edit keeps the spacing and the comment of its line. Pure.
 */
import { isIpv6, plainAddress } from './address.ts';

export const HOSTS_FILE = '/etc/hosts';

export interface HostsEntry {
  /** The whole line, without its newline. */
  readonly line: string;
  readonly address: string;
  /** The canonical name, and then the aliases. */
  readonly names: readonly string[];
}

/** inet_pton(3) takes neither the short nor the octal notation, which Corosync does. */
const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/;

/** Returns the words of a line with their spacing, and the rest: blanks, a comment, or a carriage return. */
function splitComment(line: string): [words: string, rest: string] {
  const words = (line.split('#', 1)[0] ?? '').trimEnd();
  return [words, line.slice(words.length)];
}

/** Returns null for a line that maps no name. */
export function parseHostsLine(line: string): HostsEntry | null {
  const [address = '', ...names] = splitComment(line)[0].trim().split(/\s+/);
  return names.length > 0 && (IPV4.test(address) || isIpv6(address)) ? { line, address, names } : null;
}

export const parseHostsFile = (text: string): HostsEntry[] =>
  text.split('\n').flatMap((line) => parseHostsLine(line) ?? []);

export const hasName = ({ names }: HostsEntry, name: string): boolean =>
  names.some((listed) => listed.toLowerCase() === name.toLowerCase());

/** Compares addresses, not their spelling. */
export const hasAddress = (entry: HostsEntry, address: string): boolean =>
  plainAddress(entry.address) === plainAddress(address);

/** Whether `name` is `host`, with or without a domain. Only the address tells whether it is the same machine: `pve1.ipmi.example` is not. */
export const isNameOf = (name: string, host: string): boolean =>
  `${name}.`.toLowerCase().startsWith(`${host}.`.toLowerCase());

/** Returns the line with another address. */
export const withAddress = ({ line }: HostsEntry, address: string): string => line.replace(/\S+/, () => address);

/** Returns the line with these names. Each takes the place of an old name, and the others follow after a blank. */
export function withNames({ line }: HostsEntry, names: readonly string[]): string {
  const [words, rest] = splitComment(line);
  const [address = '', ...places] = words.match(/\s*\S+/g) ?? [];
  const gapBefore = (index: number): string => /^\s+/.exec(places[index] ?? '')?.[0] ?? ' ';
  return address + names.map((name, index) => gapBefore(index) + name).join('') + rest;
}

/** Replaces each entry by the line that `edit` returns, or deletes it for null. All other lines stay as they are. */
export const editHostsFile = (text: string, edit: (entry: HostsEntry) => string | null): string =>
  text
    .split('\n')
    .flatMap((line) => {
      const entry = parseHostsLine(line);
      return entry === null ? line : (edit(entry) ?? []);
    })
    .join('\n');
