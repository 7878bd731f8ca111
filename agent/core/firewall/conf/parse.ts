/**
 * Reads the files of Proxmox VE's firewall, cluster.fw and host.fw, and keeps the place of every word. diagnose.ts and
 * resolve.ts interpret the lines. Reference: pve-firewall(8).
 */
import type { Range } from '../../conf/syntax.ts';

export interface Word extends Range {
  readonly text: string;
}

/** `policy_in: DROP` */
interface Option {
  readonly key: Word;
  readonly value: Word;
}

/** `office 10.1.0.0/24` */
export interface Alias {
  readonly name: Word;
  readonly address: Word;
}

interface Member {
  readonly address: Word;
  /** `! 10.0.0.7` takes this address out of the set, although a network in the set contains it. */
  readonly isExcluded: boolean;
}

export interface IpSet {
  readonly name: Word;
  readonly members: readonly Member[];
}

export const RULE_OPTIONS = ['iface', 'proto', 'source', 'dest', 'sport', 'dport', 'icmp-type', 'log'] as const;
export type RuleOption = (typeof RULE_OPTIONS)[number];

/** `IN SSH(ACCEPT) -source +office` or `GROUP webserver -i eth0` */
export interface Rule extends Range {
  /** A line that begins with `|` is switched off. */
  readonly isOn: boolean;
  readonly direction: Word;
  /** ACCEPT, DROP or REJECT, as it is written; null in a GROUP line. */
  readonly action: Word | null;
  readonly macro: Word | null;
  readonly group: Word | null;
  readonly options: ReadonlyMap<RuleOption, Word>;
}

export interface Group {
  readonly name: Word;
  readonly rules: readonly Rule[];
}

type SectionKind = 'options' | 'aliases' | 'ipset' | 'group' | 'rules';

export interface Section {
  readonly kind: SectionKind;
  /** The name of the set or group. */
  readonly name: Word | null;
  readonly header: Word;
  /** The last line of the section. */
  readonly endLine: number;
}

/** A line that cannot be read. */
interface Unreadable {
  readonly at: Word;
  readonly message: string;
}

export interface FirewallFile {
  readonly sections: readonly Section[];
  readonly options: readonly Option[];
  readonly aliases: readonly Alias[];
  readonly sets: readonly IpSet[];
  readonly groups: readonly Group[];
  readonly rules: readonly Rule[];
  readonly unreadable: readonly Unreadable[];
}

const SHORT = new Map<string, RuleOption>([
  ['i', 'iface'],
  ['p', 'proto'],
]);

export function parseFirewall(text: string): FirewallFile {
  const sections: (Section & { endLine: number })[] = [];
  const file = {
    options: [] as Option[],
    aliases: [] as Alias[],
    sets: [] as (IpSet & { members: Member[] })[],
    groups: [] as (Group & { rules: Rule[] })[],
    rules: [] as Rule[],
    unreadable: [] as Unreadable[],
  };
  for (const [index, whole] of text
    .replace(/^\uFEFF/, '')
    .split(/\r\n|\n|\r/)
    .entries()) {
    const line = index + 1;
    const section = sections.at(-1);
    const words = wordsOf(whole, line);
    const [first] = words;
    if (section !== undefined && whole.trim() !== '' && first?.text.startsWith('[') !== true) section.endLine = line;
    if (first === undefined) continue;
    const all = { ...first, endColumn: words.at(-1)?.endColumn ?? first.endColumn };
    const refuse = (message: string, at: Word = all): void => void file.unreadable.push({ at, message });
    if (first.text.startsWith('[')) {
      const found = sectionOf(whole, line);
      if (found === null) {
        refuse('Unknown section. Valid sections are [OPTIONS], [ALIASES], [IPSET name], [group name] and [RULES].');
        continue;
      }
      sections.push({ ...found, endLine: line });
      if (found.kind === 'ipset' && found.name !== null) file.sets.push({ name: found.name, members: [] });
      if (found.kind === 'group' && found.name !== null) file.groups.push({ name: found.name, rules: [] });
      continue;
    }
    if (section === undefined) refuse('This line comes before the first section.');
    else if (section.kind === 'options') {
      const option = optionOf(whole, line);
      if (option === null) refuse('An option is written as "name: value".');
      else file.options.push(option);
    } else if (section.kind === 'aliases') {
      const [name, address, more] = words;
      if (name === undefined || address === undefined || more !== undefined)
        refuse('An alias needs a name and an address, such as "office 10.1.0.0/24".');
      else file.aliases.push({ name, address });
    } else if (section.kind === 'ipset') {
      const member = memberOf(words);
      if (member === null) refuse('Each line of a set must contain one address, network or alias.');
      else file.sets.at(-1)?.members.push(member);
    } else {
      const rule = ruleOf(words, all);
      if ('message' in rule) refuse(rule.message, rule.at);
      else if (section.kind === 'rules') file.rules.push(rule);
      else file.groups.at(-1)?.rules.push(rule);
    }
  }
  return { sections, ...file };
}

/** When an option occurs several times, the last one counts. */
export const optionIn = ({ options }: FirewallFile, name: string): string | null =>
  options.findLast(({ key }) => key.text === name)?.value.text ?? null;

/** The words before a comment. */
function wordsOf(whole: string, line: number): Word[] {
  const hash = whole.indexOf('#');
  const text = hash < 0 ? whole : whole.slice(0, hash);
  return [...text.matchAll(/\S+/g)].map((match) => wordAt(line, match.index, match[0]));
}

const wordAt = (line: number, index: number, text: string): Word => ({
  text,
  line,
  column: index + 1,
  endLine: line,
  endColumn: index + 1 + text.length,
});

function sectionOf(whole: string, line: number): Omit<Section, 'endLine'> | null {
  const match = /^\s*\[\s*(?:(options|aliases|rules)|(ipset|group)\s+([^\]\s]+))\s*\]\s*(?:#.*)?$/i.exec(whole);
  if (match === null) return null;
  const [, plain, named, name] = match;
  const kind = (plain ?? named ?? '').toLowerCase() as SectionKind;
  const begin = whole.indexOf('[');
  const header = wordAt(line, begin, whole.slice(begin, whole.indexOf(']') + 1));
  return { kind, name: name === undefined ? null : wordAt(line, whole.indexOf(name, begin + 6), name), header };
}

function optionOf(whole: string, line: number): Option | null {
  const match = /^(\s*)([A-Za-z_]\w*)(\s*:\s*)([^#]*)/.exec(whole);
  if (match === null) return null;
  const [, indent = '', key = '', colon = '', value = ''] = match;
  const valueAt = indent.length + key.length + colon.length;
  return { key: wordAt(line, indent.length, key), value: wordAt(line, valueAt, value.trimEnd()) };
}

/** `10.0.0.1`, `! 10.0.0.1` and `!10.0.0.1` */
function memberOf(words: readonly Word[]): Member | null {
  const [first, second, third] = words;
  if (first === undefined || third !== undefined) return null;
  if (first.text === '!') return second === undefined ? null : { address: second, isExcluded: true };
  if (second !== undefined) return null;
  if (!first.text.startsWith('!')) return { address: first, isExcluded: false };
  return { address: wordAt(first.line, first.column, first.text.slice(1)), isExcluded: true };
}

function ruleOf(words: readonly Word[], all: Word): Rule | Unreadable {
  const [begin, ...others] = words;
  const isOn = begin?.text.startsWith('|') === false;
  const rest = begin === undefined || isOn ? [...words] : [...withoutBar(begin), ...others];
  const [direction, what, ...options] = rest;
  if (direction === undefined || what === undefined)
    return { at: all, message: 'A rule needs a direction and an action, such as "IN ACCEPT" or "GROUP name".' };
  const isGroup = direction.text.toLowerCase() === 'group';
  const macro = /^([^()]+)\(([^()]*)\)$/.exec(what.text);
  const [, macroName = '', macroAction = ''] = macro ?? [];
  const found = new Map<RuleOption, Word>();
  for (let index = 0; index < options.length; index += 2) {
    const name = options[index];
    const value = options[index + 1];
    if (name === undefined) break;
    const plain = name.text.replace(/^--?/, '').toLowerCase();
    const option = SHORT.get(plain) ?? RULE_OPTIONS.find((one) => one === plain);
    if (!name.text.startsWith('-') || option === undefined)
      return {
        at: name,
        message: `"${name.text}" is not a rule option. Valid options: ${RULE_OPTIONS.map((one) => `-${one}`).join(', ')}.`,
      };
    if (value === undefined) return { at: name, message: `${name.text} needs a value.` };
    if (found.has(option)) return { at: name, message: `${name.text} is set twice.` };
    found.set(option, value);
  }
  const { line, column, endLine, endColumn } = all;
  return {
    line,
    column,
    endLine,
    endColumn,
    isOn,
    direction,
    options: found,
    group: isGroup ? what : null,
    macro: macro === null || isGroup ? null : wordAt(line, what.column - 1, macroName),
    action: isGroup ? null : macro === null ? what : wordAt(line, what.column + macroName.length, macroAction),
  };
}

/** `|IN` and `| IN` */
const withoutBar = (word: Word): Word[] =>
  word.text === '|' ? [] : [wordAt(word.line, word.column, word.text.slice(1))];

/** Whether a node with these files has a firewall. */
export const isOnIn = (cluster: FirewallFile, host: FirewallFile): boolean =>
  Number(optionIn(cluster, 'enable') ?? 0) > 0 && Number(optionIn(host, 'enable') ?? 1) > 0;
