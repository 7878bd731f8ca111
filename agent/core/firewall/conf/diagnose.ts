/** Finds mistakes in cluster.fw and host.fw, in the form that the editor shows. */
import type { Diagnostic } from '../../conf/rules/report.ts';
import type { Range } from '../../conf/syntax.ts';
import { readRange } from './addresses.ts';
import { readEtherTypes } from './ether-types.ts';
import { finding } from './finding.ts';
import { openSsh } from './open-ssh.ts';
import { OPTIONS_OF, readLogLimit, type OptionFact } from './options.ts';
import { parseFirewall, type FirewallFile, type Rule, type RuleOption, type Word } from './parse.ts';
import { aliasOf, isSdnSet, resolveGroupLine, resolveRule, type Match, type Names, membersOf } from './resolve.ts';
import { linesOf, MAX_RULES, type RuleLine } from './rule-lines.ts';
import type { AddressMatch } from './set-members.ts';
import { matchesAll, shadowsOf } from './shadows.ts';
import { listed } from '../../conf/named-node.ts';

export interface FirewallSubject {
  readonly file: Match['file'];
  /** For host.fw: the cluster.fw whose aliases, sets and groups it uses. For cluster.fw: the text itself. */
  readonly cluster: string;
  /** The ports on which sshd listens; 22 when they are not known. */
  readonly sshPorts?: readonly number[];
  /** Proxmox VE carries the file out. It lets SSH in only from the local network and the set "management". */
  readonly onProxmox?: boolean;
}

/** Each node has its own local network. These numbers lie beyond all addresses, so no written address is taken for a part of it. */
const SOME_NETWORK = ([4, 6] as const).map((family) => ({ family, first: 1n << 129n, last: 1n << 129n }));

export function diagnoseFirewall(text: string, subject: FirewallSubject): Diagnostic[] {
  const { cluster, file, onProxmox = false, sshPorts = [22] } = subject;
  const own = parseFirewall(text);
  const names: Names = {
    cluster: file === 'cluster.fw' ? own : parseFirewall(cluster),
    localNetwork: SOME_NETWORK,
    ...(file === 'guest.fw' && { guest: own }),
  };
  const lines = linesOf(names, file, own.rules);
  const later = file === 'host.fw' && lines.length > 0 ? linesOf(names, 'cluster.fw', names.cluster.rules) : [];
  return [
    ...own.unreadable.map(({ at, message }) => finding('error', 'unreadable', at, message, NOTHING_CHANGES)),
    ...misplaced(own, file),
    ...options(own, file, onProxmox),
    ...aliases(own),
    ...sets(own, names),
    ...replaced(own.sets, 'set'),
    ...replaced(own.groups, 'group'),
    ...rules(own, names, file),
    ...(file === 'guest.fw' ? notForGuests(own) : openSsh({ text, own, names, lines, later, sshPorts, onProxmox })),
    ...neverReached(own, names, lines, later),
    ...unlikeProxmox(own, onProxmox),
    ...(file === 'host.fw' ? [] : isOff(own, file)),
  ].sort((a, b) => a.line - b.line || a.column - b.column);
}

const NOTHING_CHANGES = 'As long as the file has an error, every node keeps its current rules.';

function misplaced({ sections }: FirewallFile, file: Match['file']): Diagnostic[] {
  const only = file === 'guest.fw' ? ['group'] : ['aliases', 'ipset', 'group'];
  return file === 'cluster.fw'
    ? []
    : sections
        .filter(({ kind }) => only.includes(kind))
        .map(({ header }) =>
          finding(
            'error',
            'cluster-only',
            header,
            `${header.text} belongs in cluster.fw.`,
            file === 'guest.fw'
              ? 'Guests use the security groups defined for the cluster.'
              : 'A node firewall file can contain only options and rules.',
          ),
        );
}

function options({ options: written }: FirewallFile, file: Match['file'], onProxmox: boolean): Diagnostic[] {
  const facts = OPTIONS_OF[file];
  const seen = new Set<string>();
  return written.flatMap(({ key, value }) => {
    const fact = facts.find(({ name }) => name === key.text);
    if (fact === undefined)
      return finding(
        'error',
        'unknown-option',
        key,
        `${file === 'guest.fw' ? "A guest's file" : file} has no option "${key.text}".`,
        NOTHING_CHANGES,
      );
    const isRepeated = seen.has(key.text);
    seen.add(key.text);
    const wrong = wrongValue(fact, value.text);
    if (wrong !== null) return finding('error', 'wrong-value', value.text === '' ? key : value, wrong, NOTHING_CHANGES);
    if (isRepeated)
      return finding(
        'warning',
        'option-twice',
        key,
        `${key.text} is set twice.`,
        'The value that is set last takes effect.',
      );
    if (fact.isIgnored !== true || onProxmox) return [];
    return finding(
      'info',
      'not-used-here',
      key,
      `${key.text} has no effect here.`,
      'The option is kept in the file for compatibility with Proxmox VE.',
    );
  });
}

function wrongValue({ name, values }: OptionFact, value: string): string | null {
  if (values === 'number') return /^[0-9]+$/.test(value) ? null : `${name} must be a number.`;
  if (name === 'log_ratelimit' && readLogLimit(value) === undefined)
    return `${name} must have the form "enable=1,rate=1/second,burst=5".`;
  if (name === 'layer2_protocols' && readEtherTypes(value) === null) return `${name} must have the form "ARP,0x88cc".`;
  if (values === 'text') return value === '' ? `${name} needs a value.` : null;
  const isKnown = values.some((one) => one.toLowerCase() === value.toLowerCase());
  return isKnown || (name === 'enable' && /^[0-9]+$/.test(value)) ? null : `${name} must be ${listed(values, 'or')}.`;
}

function aliases({ aliases: written }: FirewallFile): Diagnostic[] {
  const seen = new Set<string>();
  return written.flatMap(({ address, name }) => {
    const isTaken = seen.has(name.text.toLowerCase());
    seen.add(name.text.toLowerCase());
    if (isTaken)
      return finding('error', 'alias-twice', name, `The alias "${name.text}" is already defined.`, NOTHING_CHANGES);
    if (readRange(address.text) !== null) return [];
    return finding(
      'error',
      'unknown-address',
      address,
      `"${address.text}" is not a valid address, network or range.`,
      NOTHING_CHANGES,
    );
  });
}

function sets({ sets: written }: FirewallFile, names: Names): Diagnostic[] {
  return written.flatMap(({ members }) =>
    members
      .filter(({ address }) => readRange(address.text) === null && aliasOf(names, address.text) === null)
      .map(({ address }) =>
        finding(
          'error',
          'unknown-address',
          address,
          `"${address.text}" is neither an address, a network nor an alias.`,
          NOTHING_CHANGES,
        ),
      ),
  );
}

function replaced(sections: readonly { readonly name: Word }[], kind: 'group' | 'set'): Diagnostic[] {
  const last = new Map(sections.map(({ name }) => [name.text.toLowerCase(), name]));
  return sections.flatMap(({ name }) => {
    const { line } = last.get(name.text.toLowerCase()) ?? name;
    const message = `The ${kind} "${name.text}" on line ${line} replaces this one.`;
    return line === name.line ? [] : finding('warning', `${kind}-twice`, name, message, 'These lines have no effect.');
  });
}

/** Names the lines that Proxmox VE and Ringmaster carry out differently. */
function unlikeProxmox({ groups, rules: written }: FirewallFile, onProxmox: boolean): Diagnostic[] {
  const inGroups = groups.flatMap((group) => group.rules).filter(({ isOn }) => isOn);
  const words = (all: readonly Rule[], ...wanted: RuleOption[]): Word[] =>
    all.flatMap((rule) => wanted.flatMap((option) => rule.options.get(option) ?? []));
  const all = [...inGroups, ...written.filter(({ isOn }) => isOn)];
  const warn = (at: readonly Word[], rule: string, message: string, why: string): Diagnostic[] =>
    at.map((word) => finding('warning', rule, word, message, why));
  return [
    ...warn(
      words(all, 'source', 'dest').filter(({ text }) => isSdnSet(text)),
      'sdn-set',
      'Only Proxmox VE populates SDN IP sets.',
      onProxmox
        ? 'The addresses in this set are unknown to Ringmaster, so its checks ignore this rule.'
        : 'On a Ringmaster node the set is empty, and this rule matches nothing.',
    ),
    ...warn(
      words(inGroups, 'iface'),
      'interface-in-group',
      'Proxmox VE skips a group rule that specifies an interface.',
      'Ringmaster applies the rule to this interface, regardless of the interface in the GROUP line.',
    ),
    ...warn(
      words(all, 'dport', 'sport').filter(({ text }) => text === '0'),
      'port-zero',
      'Proxmox VE may interpret the value 0 as "any port" or "any type".',
      'Ringmaster treats the value 0 as a literal port or type number.',
    ),
  ];
}

function rules({ groups, rules: written }: FirewallFile, names: Names, file: Match['file']): Diagnostic[] {
  const inGroups = groups.flatMap((group) => group.rules.map((rule) => ({ rule, outer: { iface: null } })));
  const all = [...inGroups, ...written.map((rule) => ({ rule, outer: null }))];
  let count = 0;
  return all.flatMap(({ rule, outer }) => {
    const found =
      rule.group !== null && outer === null
        ? resolveGroupLine(names, rule, rule.group)
        : resolveRule(names, file, rule, outer);
    if (found.ok) {
      const before = count;
      if (rule.isOn && outer === null) count += found.value.length;
      return before <= MAX_RULES && count > MAX_RULES ? tooMany(rule) : mixedFamilies(rule, found.value);
    }
    // A rule that is switched off may use names that do not exist yet.
    const severity = rule.isOn ? 'error' : 'info';
    return finding(severity, found.error.rule, found.error.at, found.error.message, NOTHING_CHANGES);
  });
}

const tooMany = (rule: Rule): Diagnostic =>
  finding(
    'error',
    'too-many-rules',
    rule,
    `This line exceeds the limit of ${MAX_RULES} rules per file. Each use of a group or macro adds all of its rules to the count.`,
    NOTHING_CHANGES,
  );

/** Remember the answers for sets and groups, because a thousand lines may use the same large one. */
const knownFamilies = new WeakMap<AddressMatch, ReadonlySet<4 | 6>>();
const knownMixed = new WeakMap<readonly Match[], boolean>();

function familiesOf(side: AddressMatch): ReadonlySet<4 | 6> {
  return knownFamilies.getOrInsertComputed(side, () => new Set(side.within.map(({ family }) => family)));
}

function isMixed({ source, target }: Match): boolean {
  if (source === null || target === null) return false;
  const from = familiesOf(source);
  const to = familiesOf(target);
  return from.size > 0 && to.size > 0 && ![...from].some((family) => to.has(family));
}

/** Finds rules from an IPv4 address to an IPv6 address, or the reverse: no packet matches them. */
function mixedFamilies(rule: Rule, matches: readonly Match[]): Diagnostic[] {
  const isImpossible = knownMixed.getOrInsertComputed(matches, () => matches.some(isMixed));
  const why = 'The rule mixes IPv4 and IPv6 addresses.';
  return isImpossible ? [finding('warning', 'mixed-families', rule, 'This rule never matches.', why)] : [];
}

function notForGuests({ rules: written }: FirewallFile): Diagnostic[] {
  return written.flatMap(({ direction, isOn, options: named }) => {
    const [severity, iface] = [isOn ? 'error' : 'info', named.get('iface')] as const;
    if (direction.text.toLowerCase() === 'forward')
      return finding(severity, 'forward-of-guest', direction, 'Guest rules support only IN and OUT.', NOTHING_CHANGES);
    if (iface === undefined || /^net(?:0|[1-9][0-9]*)$/.test(iface.text)) return [];
    return finding(
      severity,
      'no-card',
      iface,
      `"${iface.text}" is not a guest NIC: use net0, net1 and so on.`,
      NOTHING_CHANGES,
    );
  });
}

function isOff({ options: written, rules: all, sections }: FirewallFile, file: Match['file']): Diagnostic[] {
  const enable = written.findLast(({ key }) => key.text === 'enable');
  if (all.length === 0 || Number(enable?.value.text ?? 0) > 0) return [];
  const at: Word | Range = enable?.key ?? sections[0]?.header ?? { line: 1, column: 1, endLine: 1, endColumn: 1 };
  const why = `Without "enable: 1" in [OPTIONS], ${file === 'guest.fw' ? 'the guest uses none' : 'the nodes use none'} of these rules.`;
  return [finding('info', 'firewall-off', at, 'The firewall is off.', why)];
}

/**
 * Names the lines that no packet reaches.
 * `later`: for a host.fw, the lines of cluster.fw, which follow its own.
 */
function neverReached(
  own: FirewallFile,
  names: Names,
  lines: readonly RuleLine[],
  later: readonly RuleLine[],
): Diagnostic[] {
  const inGroups = own.groups.flatMap(({ rules }) => {
    const plain = rules.filter(({ group }) => group === null);
    return hidden(linesOf(names, 'cluster.fw', plain), []);
  });
  return [...inGroups, ...hidden(lines, blacklistOf(names)), ...hidingCluster(lines, later)];
}

function blacklistOf(names: Names): Match[] {
  const source = membersOf(names, 'dc/blacklist');
  if (source === null) return [];
  const open = { traffic: null, target: null, iface: null, log: null };
  return [{ ...open, file: 'cluster.fw', line: 0, direction: 'in', action: 'DROP', source }];
}

function hidden(lines: readonly RuleLine[], before: readonly Match[]): Diagnostic[] {
  // A match of a group has the line of its rule in the group. People look for the GROUP line.
  const all = lines.flatMap(({ matches, rule }) => matches.map((match) => ({ ...match, line: rule.line })));
  const shadows = shadowsOf([...before, ...all]);
  let next = before.length;
  return lines.flatMap(({ matches, rule }) => {
    const own = shadows.slice(next, next + matches.length);
    next += matches.length;
    const [first = null] = own;
    if (first === null || own.includes(null)) return [];
    const isOne = own.every((one) => one?.line === first.line);
    const by = !isOne
      ? 'Earlier rules already match'
      : first.line === 0
        ? 'The set "blacklist" already matches'
        : `Line ${first.line} already matches`;
    return finding(
      'warning',
      'never-asked',
      rule,
      'This rule is never reached.',
      `${by} all packets that this rule would match.`,
    );
  });
}

function hidingCluster(lines: readonly RuleLine[], later: readonly RuleLine[]): Diagnostic[] {
  const open = new Set(later.flatMap(({ matches }) => matches.map(({ direction }) => direction)));
  return lines.flatMap(({ matches, rule }) =>
    matches.flatMap((match) => {
      if (!matchesAll(match) || !open.delete(match.direction)) return [];
      const message = `The ${match.direction.toUpperCase()} rules of cluster.fw are never reached on this node.`;
      return finding(
        'warning',
        'hides-cluster',
        rule,
        message,
        'This rule matches every packet before the cluster rules are evaluated.',
      );
    }),
  );
}
