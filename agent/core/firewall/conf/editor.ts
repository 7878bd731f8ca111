/** Completion, hover texts and outline for cluster.fw and host.fw. */
import { counted } from '../../counted.ts';
import type { Completion, Hover, OutlineItem } from '../../conf/editor.ts';
import { MACROS, macroTraffic } from './macros.ts';
import { PROTOCOLS, SERVICES } from './netbase.ts';
import { OPTIONS_OF, LOG_LEVELS } from './options.ts';
import { parseFirewall, RULE_OPTIONS, type FirewallFile, type RuleOption, type Section } from './parse.ts';
import { protocolName } from './protocols.ts';
import type { Match } from './resolve.ts';

const ABOUT: Readonly<Record<RuleOption, string>> = {
  iface: 'match only packets on this interface',
  proto: 'tcp, udp, icmp, …',
  source: 'source: an address, a network, an alias or +set',
  dest: 'destination',
  sport: 'source port',
  dport: 'destination port: 443, 80,443 or 5900:5999',
  'icmp-type': 'echo-request, …',
  log: 'write matching packets to the log',
};

const plain = (label: string, detail = ''): Completion => ({ label, detail, insert: label });

/** `cluster`: for host.fw, the cluster.fw whose names it may use. */
export function firewallCompletions(
  text: string,
  line: number,
  column: number,
  { cluster, file }: { readonly file: Match['file']; readonly cluster: string },
): Completion[] {
  const own = parseFirewall(text);
  const shared = file === 'cluster.fw' ? own : parseFirewall(cluster);
  const names =
    file === 'guest.fw'
      ? { ...shared, aliases: [...own.aliases, ...shared.aliases], sets: [...own.sets, ...shared.sets] }
      : shared;
  const here = (text.split('\n')[line - 1] ?? '').slice(0, column - 1);
  if (here.includes('#')) return [];
  const section = own.sections.findLast(({ header }) => header.line < line);
  if (/^\s*\[?\w*$/.test(here) && (section === undefined || here.includes('['))) return sectionNames(file, here);
  if (section === undefined) return [];
  if (section.kind === 'options') return optionCompletions(own, file, line, here);
  if (section.kind === 'aliases') return [];
  if (section.kind === 'ipset') return names.aliases.map(({ address, name }) => plain(name.text, address.text));
  return ruleCompletions(names, here, section, file);
}

const SECTIONS = {
  'cluster.fw': ['OPTIONS', 'ALIASES', 'IPSET ', 'group ', 'RULES'],
  'host.fw': ['OPTIONS', 'RULES'],
  'guest.fw': ['OPTIONS', 'ALIASES', 'IPSET ', 'RULES'],
} as const;

const sectionNames = (file: Match['file'], here: string): Completion[] =>
  SECTIONS[file].map((name) => ({
    label: `[${name.trimEnd()}]`,
    detail: '',
    insert: here.includes('[') ? name : `[${name}]`,
  }));

function optionCompletions(own: FirewallFile, file: Match['file'], line: number, here: string): Completion[] {
  const facts = OPTIONS_OF[file];
  const key = /^\s*(\w+)\s*:/.exec(here)?.[1];
  if (key === undefined) {
    const taken = own.options.filter((one) => one.key.line !== line).map((one) => one.key.text);
    return facts
      .filter(({ isIgnored, name }) => isIgnored !== true && !taken.includes(name))
      .map(({ about, name }) => ({ label: name, detail: about, insert: `${name}: ` }));
  }
  const fact = facts.find(({ name }) => name === key);
  if (fact === undefined || typeof fact.values === 'string') return [];
  return fact.values.map((value) => plain(value, value === fact.standard ? 'the default' : ''));
}

function ruleCompletions(names: FirewallFile, here: string, { kind }: Section, file: Match['file']): Completion[] {
  const words = here.replace(/^\s*\|?\s*/, '').split(/\s+/);
  const [direction = ''] = words;
  if (words.length === 1)
    return [
      ...(file === 'guest.fw'
        ? [plain('IN', 'to the guest'), plain('OUT', 'from the guest')]
        : [plain('IN', 'to the node'), plain('OUT', 'from the node'), plain('FORWARD', 'through the node')]),
      ...(kind === 'rules' ? [plain('GROUP', 'insert the rules of a security group')] : []),
    ];
  const isGroup = direction.toUpperCase() === 'GROUP';
  if (words.length === 2)
    return isGroup
      ? names.groups.map(({ name, rules }) => plain(name.text, `${counted(rules.length, 'rule')}`))
      : [
          plain('ACCEPT', 'accept the packet'),
          plain('DROP', 'drop the packet silently'),
          plain('REJECT', 'reject the packet and notify the sender'),
          ...[...MACROS].map(([name, about]) => ({ label: name, detail: about, insert: `${name}(ACCEPT)` })),
        ];
  const before = words.at(-2) ?? '';
  if (!before.startsWith('-'))
    return RULE_OPTIONS.filter((option) => !isGroup || option === 'iface').map((option) => ({
      label: `-${option}`,
      detail: ABOUT[option],
      insert: `-${option} `,
    }));
  const option = before.replace(/^--?/, '');
  if (option === 'p' || option === 'proto') return Object.keys(PROTOCOLS).map((name) => plain(name));
  if (option === 'log') return LOG_LEVELS.map((level) => plain(level));
  if (option === 'dport' || option === 'sport')
    return Object.entries(SERVICES).map(([name, port]) => ({
      label: name,
      detail: String(port),
      insert: String(port),
    }));
  if (option !== 'source' && option !== 'dest') return [];
  return [
    ...names.sets.map(({ members, name }) =>
      plain(`+${name.text}`, members.map(({ address }) => address.text).join(', ')),
    ),
    ...names.aliases.map(({ address, name }) => plain(name.text, address.text)),
  ];
}

export function firewallHover(
  text: string,
  line: number,
  column: number,
  kind: Match['file'] = 'cluster.fw',
): Hover | null {
  const file = parseFirewall(text);
  const isHere = (range: { readonly line: number; readonly column: number; readonly endColumn: number }): boolean =>
    range.line === line && range.column <= column && column <= range.endColumn;
  const option = file.options.find(({ key }) => isHere(key));
  const fact = OPTIONS_OF[kind].find(({ name }) => name === option?.key.text);
  if (option !== undefined && fact !== undefined)
    return {
      title: fact.name,
      body: `${fact.about}. Default: ${fact.standard || 'set by the kernel'}`,
      range: option.key,
    };
  const all = [...file.rules, ...file.groups.flatMap(({ rules }) => rules)];
  const macro = all.map((rule) => rule.macro).find((word) => word !== null && isHere(word)) ?? null;
  const known = macro === null ? null : macroTraffic(macro.text);
  if (macro === null || known === null) return null;
  const ports = known.traffic.map(({ protocol, toPorts }) =>
    [protocolName(protocol), toPorts?.map(({ first, last }) => (first === last ? first : `${first}:${last}`)).join(',')]
      .filter((part) => part !== undefined)
      .join(' '),
  );
  return { title: known.name, body: `${MACROS.get(known.name) ?? ''}: ${ports.join('; ')}`, range: macro };
}

export const firewallOutline = (text: string): OutlineItem[] =>
  parseFirewall(text).sections.map(({ endLine, header, kind, name }) => ({
    name: name?.text ?? header.text,
    detail: name === null ? '' : kind,
    kind: 'section' as const,
    line: header.line,
    endLine,
    children: [],
  }));
