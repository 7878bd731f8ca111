/**
 * Turns each rule of cluster.fw and host.fw into the packets that it matches. Both the rules for nft(8) and the answer to "would this
 * packet pass?" are made from these matches, so they cannot differ.
 */
import { err, ok, type Result } from '../../result.ts';
import { readRange, type AddressRange } from './addresses.ts';
import { readIcmpKind } from './icmp.ts';
import { readInterfaceName, type InterfaceName } from './interface-name.ts';
import { macroTraffic, type Traffic } from './macros.ts';
import { LOG_LEVELS, readLogLevel, type LogLevel } from './options.ts';
import type { Alias, FirewallFile, Group, IpSet, Rule, Word } from './parse.ts';
import { ICMP, ICMPV6, readPorts, readProtocol, WITH_PORTS } from './protocols.ts';
import { byLongestPrefix, type AddressMatch, type SetEntry } from './set-members.ts';

const ACTIONS = ['ACCEPT', 'DROP', 'REJECT'] as const;
export type Action = (typeof ACTIONS)[number];
const DIRECTIONS = ['in', 'out', 'forward'] as const;
export type Direction = (typeof DIRECTIONS)[number];

export interface Match {
  /** The file and line that people wrote. `guest.fw` stands for VMID.fw. */
  readonly file: 'cluster.fw' | 'host.fw' | 'guest.fw';
  readonly line: number;
  readonly direction: Direction;
  readonly action: Action;
  /** Null matches all traffic. */
  readonly traffic: Traffic | null;
  readonly source: AddressMatch | null;
  readonly target: AddressMatch | null;
  readonly iface: InterfaceName | null;
  readonly log: LogLevel | null;
  /** The reason, as a sentence, for a rule that is in no file. The `line` of such a rule is 0. */
  readonly why?: string;
}

/** A word that cannot be understood: an unknown name, protocol or port. */
export interface Unknown {
  readonly at: Word;
  readonly rule: string;
  readonly message: string;
}

const unknown = (at: Word, rule: string, message: string): { readonly ok: false; readonly error: Unknown } =>
  err({ at, rule, message });

/** The aliases and sets of a cluster, which the rules of its nodes use too. */
export interface Names {
  readonly cluster: FirewallFile;
  /** The file of a guest. Its aliases and sets come before those of the cluster, unless a name begins with `dc/`. */
  readonly guest?: FirewallFile;
  /** The addresses of the nodes and of their networks: the alias `local_network`. */
  readonly localNetwork: readonly AddressRange[];
}

/** The definitions of a file, by their names in lower case. A search for each use would take time in the square of the file's size. */
interface Definitions {
  readonly aliases: ReadonlyMap<string, readonly Alias[]>;
  readonly sets: ReadonlyMap<string, readonly IpSet[]>;
  readonly groups: ReadonlyMap<string, readonly Group[]>;
}

const knownDefinitions = new WeakMap<FirewallFile, Definitions>();

function definitionsOf(cluster: FirewallFile): Definitions {
  const byName = <T extends { readonly name: Word }>(all: readonly T[]): Map<string, T[]> =>
    Map.groupBy(all, ({ name }) => name.text.toLowerCase());
  const { aliases, groups, sets } = cluster;
  return knownDefinitions.getOrInsertComputed(cluster, () => ({
    aliases: byName(aliases),
    sets: byName(sets),
    groups: byName(groups),
  }));
}

/** Splits `dc/office` and `guest/office` into the files to search, in their order, and the plain name. */
function scopeOf({ cluster, guest }: Names, name: string): { files: FirewallFile[]; plain: string } {
  const [, scope, plain = ''] = /^(?:(dc|guest)\/)?(.*)$/s.exec(name) ?? [];
  const files = [scope === 'dc' ? undefined : guest, scope === 'guest' ? undefined : cluster];
  return { files: files.filter((file) => file !== undefined), plain: plain.toLowerCase() };
}

export function aliasOf(names: Names, name: string): readonly AddressRange[] | null {
  const { files, plain } = scopeOf(names, name);
  const [found] = files.flatMap((file) => definitionsOf(file).aliases.get(plain)?.[0] ?? []);
  const range = found === undefined ? null : readRange(found.address.text);
  if (range !== null) return [range];
  const isLocal = files.includes(names.cluster) && (plain === 'local_network' || plain === 'cluster_network');
  return isLocal ? names.localNetwork : null;
}

const knownClusterNames = new WeakMap<Names, Names>();

/** The sets and groups of the cluster do not see the names of a guest. */
function ofCluster(names: Names): Names {
  if (names.guest === undefined) return names;
  return knownClusterNames.getOrInsert(names, { cluster: names.cluster, localNetwork: names.localNetwork });
}

/** Proxmox VE fills these sets from its software-defined networks. Here they are empty. */
export const isSdnSet = (text: string): boolean => /^\+sdn\/[A-Za-z][\w-]*$/.test(text);

/** Remembers the sets that were read, because a thousand rules may use the same large one. */
const knownSets = new WeakMap<Names, Map<string, AddressMatch | null>>();

/** `+office` and `+dc/office`; also the plain name of a set. */
export function membersOf(names: Names, name: string): AddressMatch | null {
  const plain = name.replace(/^\+/, '');
  const known = knownSets.getOrInsert(names, new Map<string, AddressMatch | null>());
  if (!known.has(plain)) {
    const entries = setEntries(names, plain);
    known.set(plain, entries === null ? null : byLongestPrefix(entries));
  }
  return known.get(plain) ?? null;
}

/** Null when there is no such set. */
export function setEntries(names: Names, name: string): SetEntry[] | null {
  const { files, plain } = scopeOf(names, name);
  const file = files.find((one) => definitionsOf(one).sets.has(plain));
  if (file === undefined) return null;
  const seen = file === names.cluster ? ofCluster(names) : names;
  // A second section of the same name replaces the first (generic_fw_config_parser in Proxmox VE's Firewall.pm).
  const members = definitionsOf(file).sets.get(plain)?.at(-1)?.members ?? [];
  const entries = members.flatMap(({ address, isExcluded }) =>
    [readRange(address.text) ?? aliasOf(seen, address.text) ?? []].flat().map((range) => ({ range, isExcluded })),
  );
  // Proxmox VE adds the local network to this set (compile_ipsets).
  const added = file === names.cluster && plain === 'management' ? (aliasOf(seen, 'local_network') ?? []) : [];
  return [...entries, ...added.map((range) => ({ range, isExcluded: false }))];
}

/** `10.0.0.1,10.0.0.2`, `office`, `+office` */
function readAddresses(names: Names, word: Word): Result<AddressMatch, Unknown> {
  if (isSdnSet(word.text)) return ok({ within: [], except: [] });
  if (word.text.startsWith('+')) {
    const members = membersOf(names, word.text);
    return members === null ? unknown(word, 'unknown-set', `There is no [IPSET ${word.text.slice(1)}].`) : ok(members);
  }
  const parts = word.text.split(',').map((part) => readRange(part) ?? aliasOf(names, part) ?? part);
  const wrong = parts.find((part) => typeof part === 'string');
  if (wrong !== undefined)
    return unknown(word, 'unknown-address', `"${wrong}" is neither an address, a network, a range nor an alias.`);
  const within = parts.flatMap((part) => (typeof part === 'string' ? [] : part));
  return ok({ within, except: [] });
}

/** Remembers the groups that were read, because a thousand lines may use the same large one. */
const knownGroups = new WeakMap<Names, Map<string, Result<readonly Match[], Unknown>>>();

/** The matches of a group, before a GROUP line gives them its interface. */
function resolveGroup(names: Names, group: Word): Result<readonly Match[], Unknown> {
  const plain = group.text.toLowerCase();
  const found = definitionsOf(names.cluster).groups.get(plain)?.at(-1);
  if (found === undefined) return unknown(group, 'unknown-group', `There is no [group ${group.text}] in cluster.fw.`);
  const known = knownGroups.getOrInsert(names, new Map<string, Result<readonly Match[], Unknown>>());
  return known.getOrInsertComputed(plain, () => readGroup(ofCluster(names), found));
}

function readGroup(names: Names, { rules }: Group): Result<readonly Match[], Unknown> {
  const all = rules.filter(({ isOn }) => isOn).map((inner) => resolveRule(names, 'cluster.fw', inner, { iface: null }));
  return all.find((one) => !one.ok) ?? ok(all.flatMap((one) => (one.ok ? one.value : [])));
}

/** Checks a GROUP line, and returns the matches of its group without its interface. */
export function resolveGroupLine(names: Names, rule: Rule, group: Word): Result<readonly Match[], Unknown> {
  for (const [option, word] of rule.options) {
    if (option !== 'iface')
      return unknown(
        word,
        'group-with-option',
        `A GROUP line accepts only -i. Specify -${option} in the rules of the group instead.`,
      );
    if (readInterfaceName(word.text) === null) return noInterface(word);
  }
  return resolveGroup(names, group);
}

const noInterface = (word: Word): ReturnType<typeof unknown> =>
  unknown(word, 'unknown-interface', `"${word.text}" is not a valid interface name.`);

/** All matches of a line: a macro has several, and a group those of its rules. */
export function resolveRule(
  names: Names,
  file: Match['file'],
  rule: Rule,
  outer: Pick<Match, 'iface'> | null = null,
): Result<readonly Match[], Unknown> {
  const named = rule.options.get('iface');
  const iface = named === undefined ? (outer?.iface ?? null) : readInterfaceName(named.text);
  if (named !== undefined && iface === null) return noInterface(named);
  if (rule.group !== null) {
    const { group } = rule;
    if (outer !== null) return unknown(group, 'nested-group', 'A group cannot contain other groups.');
    const found = resolveGroupLine(names, rule, group);
    return found.ok ? ok(found.value.map((match) => ({ ...match, iface: match.iface ?? iface }))) : found;
  }
  const direction = DIRECTIONS.find((one) => one === rule.direction.text.toLowerCase());
  if (direction === undefined)
    return unknown(
      rule.direction,
      'unknown-direction',
      `"${rule.direction.text}" is not a direction: use IN, OUT, FORWARD or GROUP.`,
    );
  const written = rule.action ?? rule.direction;
  const action = ACTIONS.find((one) => one === written.text.toUpperCase());
  if (action === undefined) {
    const isMacro = macroTraffic(written.text) !== null;
    const message = isMacro
      ? `A macro needs an action: ${written.text}(ACCEPT).`
      : `"${written.text}" is not an action: use ACCEPT, DROP, REJECT, or a macro like SSH(ACCEPT).`;
    return unknown(written, 'unknown-action', message);
  }
  const level = rule.options.get('log');
  const log = level === undefined ? null : readLogLevel(level.text);
  if (level !== undefined && log === undefined)
    return unknown(
      level,
      'unknown-log-level',
      `"${level.text}" is not a log level. Valid levels: ${LOG_LEVELS.join(', ')}.`,
    );
  const traffic = trafficOf(rule);
  if (!traffic.ok) return traffic;
  const source = sideOf(names, rule, 'source');
  const target = sideOf(names, rule, 'dest');
  if (!source.ok) return source;
  if (!target.ok) return target;
  const common = { file, line: rule.line, direction, action, iface, log: log ?? null };
  return ok(traffic.value.map((one) => ({ ...common, traffic: one, source: source.value, target: target.value })));
}

function sideOf(names: Names, rule: Rule, side: 'source' | 'dest'): Result<AddressMatch | null, Unknown> {
  const word = rule.options.get(side);
  return word === undefined ? ok(null) : readAddresses(names, word);
}

/** Returns null as the only traffic when the rule matches everything. */
function trafficOf(rule: Rule): Result<readonly (Traffic | null)[], Unknown> {
  const { macro, options } = rule;
  const proto = options.get('proto');
  const toPort = options.get('dport');
  const fromPort = options.get('sport');
  const icmp = options.get('icmp-type');
  if (macro !== null) {
    const found = macroTraffic(macro.text);
    if (found === null) return unknown(macro, 'unknown-macro', `There is no macro "${macro.text}".`);
    const isOwn = proto !== undefined && found.traffic.every(({ protocol }) => protocol === readProtocol(proto.text));
    const takesPorts = found.traffic.every((one) => one.fromPorts === null && WITH_PORTS.includes(one.protocol));
    const more = (isOwn ? undefined : proto) ?? toPort ?? icmp ?? (takesPorts ? undefined : fromPort);
    if (more !== undefined)
      return unknown(more, 'macro-with-ports', `${found.name} already sets the protocol and ports.`);
    const from = fromPort === undefined ? null : readPorts(fromPort.text);
    if (fromPort !== undefined && from === null) return unknown(fromPort, 'unknown-port', notPorts(fromPort.text));
    return ok(found.traffic.map((one) => (from === null ? one : { ...one, fromPorts: from })));
  }
  if (proto === undefined) {
    const lonely = toPort ?? fromPort ?? icmp;
    if (lonely !== undefined)
      return unknown(lonely, 'port-without-protocol', 'Ports need a protocol: -p tcp or -p udp.');
    return ok([null]);
  }
  const protocol = readProtocol(proto.text);
  if (protocol === null)
    return unknown(proto, 'unknown-protocol', `"${proto.text}" is not a protocol such as tcp, udp or icmp.`);
  if (protocol === ICMP || protocol === ICMPV6) {
    // Before Proxmox VE had -icmp-type, files named the type of ICMP in -dport.
    const type = icmp ?? toPort;
    const extra = fromPort ?? (icmp === undefined ? undefined : toPort);
    if (extra !== undefined) return unknown(extra, 'protocol-without-ports', `${proto.text} has no ports.`);
    if (type === undefined) return ok([{ protocol, icmpType: null, toPorts: null, fromPorts: null }]);
    const kind = readIcmpKind(protocol, type.text);
    if (kind === null) return unknown(type, 'unknown-icmp-type', `"${type.text}" is not a valid ${proto.text} type.`);
    return ok([{ protocol, ...kind, toPorts: null, fromPorts: null }]);
  }
  if (icmp !== undefined) return unknown(icmp, 'icmp-type-without-icmp', '-icmp-type requires -p icmp or -p icmpv6.');
  const lonely = toPort ?? fromPort;
  if (lonely !== undefined && !WITH_PORTS.includes(protocol))
    return unknown(lonely, 'protocol-without-ports', `${proto.text} has no ports.`);
  // Protocol 0, `ip`, stands for all protocols (iptables(8)).
  if (protocol === 0) return ok([null]);
  const [toPorts, fromPorts] = [toPort, fromPort].map((word) => (word === undefined ? null : readPorts(word.text)));
  if (toPort !== undefined && toPorts === null) return unknown(toPort, 'unknown-port', notPorts(toPort.text));
  if (fromPort !== undefined && fromPorts === null) return unknown(fromPort, 'unknown-port', notPorts(fromPort.text));
  return ok([{ protocol, toPorts: toPorts ?? null, fromPorts: fromPorts ?? null, icmpType: null }]);
}

const notPorts = (text: string): string => `"${text}" is not a valid port. Use 443, 80,443 or 5900:5999.`;
