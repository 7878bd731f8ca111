/**
 * The keys that Corosync stores when it reads a file (cmap_keys(7)). An apply compares them with the keys of the running
 * Corosync. Tested against the keys of 291 real starts of Corosync 3.1.7.
 */
import { lookupTable } from '../lookup-table.ts';
import { keyFact } from './keys.ts';
import { type ConfNode, nodeOf, wholeNumber } from './model.ts';
import { perDocument } from './remembered.ts';
import { type ConfDocument, type Entry, type Section, parse, sectionsAt } from './syntax.ts';

/** The value of every key as text, from the line in effect. */
export const cmapOf = (source: string | ConfDocument): Map<string, string> =>
  new Map(keysOf(typeof source === 'string' ? parse(source) : source));

const keysOf = perDocument((document: ConfDocument) => {
  const keys = new Map<string, string>();
  for (const { entry, path, key, wins } of storedEntries(document)) {
    if (key === null || !wins) continue;
    keys.set(key, path === 'uidgid' ? '1' : valueOf(path, entry));
  }
  return keys;
});

/** Numbers are stored in plain form: `007` as 7. */
function valueOf(path: string, { name, value }: Entry): string {
  if (keyFact(path, name)?.type.kind !== 'number') return value;
  const number = wholeNumber(value);
  if (number === null) return value;
  // An unsigned number of 64 bits (measured): -5 is a very high version.
  return path === 'totem' && name === 'config_version' ? String(BigInt.asUintN(64, BigInt(number))) : String(number);
}

/**
 * How Corosync's parser (coroparse.c) stores the lines of a section. A section that is unknown at its place is read like
 * the one around it. Seen with corosync -t and in cmap on 3.1.7.
 */
type Kind = 'plain' | 'interface' | 'member' | 'node' | 'subsystem' | 'daemon' | 'uidgid';

const KINDS: Readonly<Record<string, Kind>> = lookupTable({
  'totem.interface': 'interface',
  'totem.interface.member': 'member',
  'nodelist.node': 'node',
  'logging.logger_subsys': 'subsystem',
  'logging.logging_daemon': 'daemon',
  uidgid: 'uidgid',
});

export interface StoredEntry {
  readonly entry: Entry;
  /** The section around the entry. */
  readonly section: Section;
  /** The path under which Corosync reads it: `nodelist.node` also for a section inside a node. */
  readonly path: string;
  /** The key in cmap; null when the entry is not stored. */
  readonly key: string | null;
  /** Is this entry in effect, among those with the same key? */
  wins: boolean;
}

interface Reading {
  readonly found: StoredEntry[];
  /** The position of the current node in its nodelist. */
  position: number;
  /** The link of the current interface section, and the number of its members that were not read yet. */
  link: number;
  members: number;
}

/** Every entry of the file, in the order of its lines. */
export const storedEntries = perDocument(entriesOf);

function entriesOf(document: ConfDocument): readonly StoredEntry[] {
  const reading: Reading = { found: [], position: 0, link: 0, members: 0 };
  store(document.root, 'plain', reading);
  const winners = new Map<string, StoredEntry>();
  for (const one of reading.found) {
    if (one.key === null) continue;
    const before = winners.get(one.key);
    // The last entry is in effect; inside one section of a subsystem or a daemon, the first (measured).
    const firstCounts = one.section === before?.section && /^logging\.(logger_subsys|logging_daemon)$/.test(one.path);
    if (before !== undefined && !firstCounts) before.wins = false;
    if (firstCounts) one.wins = false;
    else winners.set(one.key, one);
  }
  return reading.found;
}

function store(section: Section, around: Kind, reading: Reading): void {
  // Positions start again in every nodelist: the nodes of a second one overwrite those of the first (measured).
  if (section.path === 'nodelist') reading.position = 0;
  const kind = KINDS[section.path] ?? around;
  if (section.path === 'totem.interface') {
    reading.link = wholeNumber(section.entries.findLast(({ name }) => name === 'linknumber')?.value ?? null) ?? 0;
    // Corosync numbers the members from the last one (measured).
    reading.members = section.sections.filter(({ name }) => name === 'member').length;
  }
  // Read lines in order: a section inside a node advances the position for the lines after it.
  const inner = [...section.sections];
  for (const entry of section.entries) {
    while (inner[0] !== undefined && inner[0].line < entry.line) store(inner.shift() ?? inner[0], kind, reading);
    reading.found.push(storedEntry(section, entry, kind, reading));
  }
  for (const rest of inner) store(rest, kind, reading);
  if (kind === 'node') reading.position += 1;
}

function storedEntry(section: Section, entry: Entry, kind: Kind, reading: Reading): StoredEntry {
  const { path } = section;
  const { name } = entry;
  const plain = path === '' ? name : `${path}.${name}`;
  const first = (key: string): string | null => section.entries.find((one) => one.name === key)?.value ?? null;
  const made = (at: string, key: string | null): StoredEntry => ({ entry, section, path: at, key, wins: true });
  switch (kind) {
    case 'plain':
      return made(path, plain);
    case 'node':
      return made('nodelist.node', `nodelist.node.${reading.position}.${name}`);
    case 'interface':
      // A section inside an interface section is stored under its own path.
      if (path !== 'totem.interface') return made(path, plain);
      if (name === 'linknumber') return made(path, null);
      // `ringnumber` and unknown keys are not stored for a link.
      if (keyFact('totem.interface', name) === null || name === 'ringnumber') return made(path, plain);
      return made('totem.interface', `totem.interface.${reading.link}.${name}`);
    case 'member':
      if (name !== 'memberaddr') return made(path, null);
      reading.members -= 1;
      return made(path, `totem.interface.${reading.link}.member.${reading.members}`);
    case 'subsystem': {
      const subsystem = first('subsys');
      return made('logging.logger_subsys', subsystem === null ? null : `logging.logger_subsys.${subsystem}.${name}`);
    }
    case 'daemon': {
      const daemon = first('name');
      const subsystem = first('subsys');
      // Corosync stores its own section as the plain logging settings, without its name (measured).
      if (daemon === 'corosync') {
        const prefix = subsystem === null ? 'logging' : `logging.logger_subsys.${subsystem}`;
        return made('logging.logging_daemon', name === 'name' ? null : `${prefix}.${name}`);
      }
      const middle = subsystem === null ? daemon : `${daemon}.${subsystem}`;
      return made('logging.logging_daemon', daemon === null ? null : `logging.logging_daemon.${middle}.${name}`);
    }
    case 'uidgid':
      // Corosync stores the numbers of users and groups. Only root's is known without the machine.
      return made('uidgid', `uidgid.config.${name}.${entry.value === 'root' ? '0' : entry.value}`);
  }
}

export interface StoredNode {
  /** The first section at this position of the nodelist, with the entries that are in effect there. */
  readonly section: Section;
  readonly node: ConfNode;
}

/** The nodes as Corosync stores them: the nodes of a second nodelist overwrite those of the first. */
export function storedNodes(document: ConfDocument): StoredNode[] {
  const byPosition = new Map<number, { section: Section; entries: Entry[] }>();
  for (const { entry, section, path, key, wins } of storedEntries(document)) {
    if (path !== 'nodelist.node' || key === null || !wins) continue;
    const position = Number(key.split('.')[2]);
    const one = byPosition.getOrInsert(position, { section, entries: [] });
    one.entries.push(entry);
  }
  const placed = [...byPosition].sort(([a], [b]) => a - b).map(([, { section, entries }]) => ({ ...section, entries }));
  // Empty sections are not stored; the rules report them at their place in the file.
  const empty = sectionsAt(document, 'nodelist.node').filter(
    (section) => section.entries.length === 0 && section.sections.length === 0,
  );
  return [...placed, ...empty].sort((a, b) => a.line - b.line).map((section) => ({ section, node: nodeOf(section) }));
}

/**
 * The multicast group of a ring without `mcastaddr`: computed from the cluster's name (corosync.conf(5), cluster_name) and
 * the number of the ring. The last number of an IPv4 group is the remainder of a division by 255, not by 256 (seen at
 * real starts of Corosync 3.1.7: `prod` is 1674, and its group 239.192.6.144).
 */
export function multicastGroup(clusterName: string, ring: number, family: 4 | 6): string {
  const number = (clusterNumber(clusterName) + ring) & 0xffff;
  return family === 6 ? `ff15::${number.toString(16)}` : `239.192.${number >> 8}.${number % 0xff}`;
}

/** A hash of 16 bits: double the value and add the next byte, as a signed number (seen). */
function clusterNumber(name: string): number {
  let value = 0;
  for (const byte of new TextEncoder().encode(name)) value = (value * 2 + ((byte << 24) >> 24)) & 0xffff;
  return value;
}
