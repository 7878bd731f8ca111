/** Edits of a corosync.conf. Each changes only the lines it is about; comments, order and spacing stay. */
import { type Result, err, ok } from '../result.ts';
import { applyKeepingComments, findComment, formatRemovalMark, isRemovalMark } from './comments.ts';
import { type ConfAddress, linkOfKey, nodeOf, wholeNumber, linksOf } from './model.ts';
import {
  type ConfDocument,
  type Entry,
  type Section,
  entryAt,
  parse,
  print,
  sectionsAt,
  valueRange,
} from './syntax.ts';
import { applyEdits, type TextEdit } from './text-edits.ts';

export { applyEdits, type TextEdit } from './text-edits.ts';

export interface NewNode {
  readonly nodeId: number;
  readonly name: string;
  readonly votes: number;
  readonly addresses: readonly ConfAddress[];
}

/** Sets one key; null when there is no section at `path`. */
function setKey(text: string, path: string, name: string, value: string): string | null {
  const sections = sectionsAt(parse(text), path);
  const section = sections.findLast(({ entries }) => entries.some((entry) => entry.name === name)) ?? sections[0];
  return section === undefined ? null : setInSection(text, section, name, value);
}

/**
 * Sets one key of a section of this text: changes the line in effect, or adds a line at the end of the section. Throws when
 * whyNotValue refuses the value.
 */
export function setInSection(text: string, section: Section, name: string, given: string): string {
  const value = mustBeValue(given);
  const entry = section.entries.findLast((one) => one.name === name);
  if (entry === undefined) return insertAtEnd(text, section, [`${name}: ${value}`]);
  const { line, valueColumn } = entry;
  if (entry.value !== '') {
    const endColumn = valueColumn + entry.value.length;
    // A new value with a comment comes from a field in which the user is editing that comment.
    const apply = findComment(`${name}: ${value}`) === null ? applyKeepingComments : applyEdits;
    return apply(text, [{ line, column: valueColumn, endLine: line, endColumn, text: value }]);
  }
  // For `key:` without a value, add the blank between them too.
  const present = (text.split('\n')[line - 1] ?? '').replace(/\r$/, '');
  const column = present.length + 1;
  return applyEdits(text, [
    { line, column, endLine: line, endColumn: column, text: /[ \t]$/.test(present) ? value : ` ${value}` },
  ]);
}

/** Adds lines at the end of a section of this text, indented like the lines before them. */
export const insertAtEnd = (text: string, section: Section, lines: readonly string[]): string =>
  insertLines(parse(text), section, lines);

/** Sets `config_version`. Adds a totem section when there is none. */
export function setConfigVersion(text: string, version: number): string {
  const changed = setKey(text, 'totem', 'config_version', String(version));
  return changed ?? `totem {\n  version: 2\n  config_version: ${version}\n}\n${text}`;
}

/** Null when the file has none, or it is no whole number. */
export const configVersionOf = (text: string): number | null =>
  wholeNumber(entryAt(parse(text), 'totem', 'config_version')?.value ?? null);

/** Two files that differ only in `config_version` give the same text. */
export const withoutVersion = (text: string): string => text.replace(/^([ \t]*config_version[ \t]*:).*$/gm, '$1');

/** Gives a text the `config_version` of another one, or none if that has none. */
export function withVersionOf(text: string, other: string): string {
  const version = configVersionOf(other);
  return version === null ? removeKey(text, 'totem', 'config_version') : setConfigVersion(text, version);
}

/** Raises `config_version` above `atLeast`, unless it is higher already. */
export function raiseConfigVersion(text: string, atLeast: number): { text: string; version: number } {
  const now = configVersionOf(text);
  if (now !== null && now > atLeast) return { text, version: now };
  return { text: setConfigVersion(text, atLeast + 1), version: atLeast + 1 };
}

/** Adds a node at the end of the nodelist. */
export function addNode(text: string, node: NewNode): Result<string, string> {
  const fault = [node.name, ...node.addresses.map(({ address }) => address)]
    .map(whyNotValue)
    .find((one) => one !== null);
  if (fault !== undefined) return err(fault);
  const document = parse(text);
  const lists = sectionsAt(document, 'nodelist');
  const list = lists.at(-1);
  if (list === undefined) return err('the file has no nodelist');
  if (lists.length > 1)
    return err('the file has more than one nodelist: their node entries would overwrite each other');
  if (list.closeLine === null) return err('the nodelist is not closed: add the missing "}"');
  for (const section of sectionsAt(document, 'nodelist.node')) {
    const other = nodeOf(section);
    const who = other.name ?? `node ${other.nodeId ?? '?'}`;
    if (other.nodeId === node.nodeId) return err(`the nodeid ${node.nodeId} belongs to ${who}`);
    if (other.name === node.name) return err(`a node named ${node.name} already exists`);
    const taken = node.addresses.find((one) => other.addresses.some(({ address }) => address === one.address));
    if (taken !== undefined) return err(`the address ${taken.address} belongs to ${who}`);
  }
  const lines = nodeLines(node, indentStep(document));
  return ok(insertLines(document, list, lines));
}

/** Removes a node's section from the nodelist. */
export function removeNode(text: string, nodeId: number): Result<string, string> {
  const section = nodesOf(text).find((one) => nodeOf(one).nodeId === nodeId);
  return section === undefined ? err(`there is no node with nodeid ${nodeId}`) : removeNodeSection(text, section);
}

/** Keeps the comments in and above the section. A mark then takes its place, or they would seem to describe the next node. */
export function removeNodeSection(text: string, section: Section): Result<string, string> {
  const { closeLine, line } = section;
  if (closeLine === null) return err('its section is not closed: add the missing "}"');
  const document = parse(text);
  const above = document.lines[line - 2];
  const own = document.lines.slice(line - 1, closeLine).map((inner) => inner.text);
  const hasComments =
    (above?.kind === 'comment' && !isRemovalMark(above.text)) || own.some((inner) => findComment(inner) !== null);
  if (!hasComments) return ok(applyEdits(text, deletionOfSection(document, section)));
  const [opening = ''] = own;
  const mark = `${/^[ \t]*/.exec(opening)?.[0]}${markRemoval(section)}${opening.endsWith('\r') ? '\r\n' : '\n'}`;
  return ok(applyKeepingComments(text, [{ ...deletionOfLines(line, closeLine), text: mark }]));
}

/** The comment that stands for a removed node. Its name may have a comment after it. */
export function markRemoval(section: Section): string {
  const { addresses, name, nodeId } = nodeOf(section);
  const [label = '?'] = /[^\s#/;]{1,255}/.exec(name ?? addresses[0]?.address ?? String(nodeId ?? '')) ?? [];
  return formatRemovalMark(label);
}

/** Deletes a section with its comments. Empty for one that is not closed. */
export function deletionOfSection({ lines }: ConfDocument, { line, closeLine }: Section): TextEdit[] {
  if (closeLine === null) return [];
  const after = lines[closeLine]?.kind;
  // Between two sections, remove one of the empty lines too.
  const isSpaced = lines[line - 2]?.kind === 'blank' && (after === 'blank' || after === 'close');
  return [deletionOfLines(isSpaced ? line - 1 : line, closeLine)];
}

export interface NewConfOptions {
  readonly clusterName: string;
  readonly transport: string;
  readonly nodes: readonly NewNode[];
  readonly secauth: 'on' | 'off';
  /** Only for transport knet: which link is used, and the priority of links by their number. */
  readonly linkMode?: 'passive' | 'active';
  readonly priorities?: ReadonlyMap<number, number>;
  readonly extraTotem?: Readonly<Record<string, string>>;
}

/** A new file with config_version 1, formatted as Proxmox VE does. Throws when whyNotValue refuses a value. */
export function newConf(options: NewConfOptions): string {
  const { clusterName, transport, nodes, secauth, linkMode = 'passive', priorities, extraTotem = {} } = options;
  const priority = (link: number): string[] => {
    const given = priorities?.get(link);
    return given === undefined ? [] : [`    knet_link_priority: ${given}`];
  };
  const links = [...new Set(nodes.flatMap((node) => node.addresses.map(({ link }) => link)))].sort((a, b) => a - b);
  const lines = [
    'logging {',
    '  debug: off',
    '  to_syslog: yes',
    '}',
    '',
    'nodelist {',
    ...nodes.flatMap((node) => nodeLines(node, '  ').map((line) => `  ${line}`)),
    '}',
    '',
    'quorum {',
    '  provider: corosync_votequorum',
    '}',
    '',
    'totem {',
    `  cluster_name: ${mustBeValue(clusterName)}`,
    '  config_version: 1',
    ...links.flatMap((link) => ['  interface {', `    linknumber: ${link}`, ...priority(link), '  }']),
    // Only Corosync needs ip_version: the bundled engine's transports take the family from the addresses.
    ...(transport === 'knet' ? ['  ip_version: ipv4-6', `  link_mode: ${linkMode}`] : []),
    `  secauth: ${secauth}`,
    `  transport: ${transport}`,
    '  version: 2',
    ...Object.entries(extraTotem).map(([name, value]) => `  ${name}: ${mustBeValue(value)}`),
    '}',
    '',
  ];
  return lines.join('\n');
}

function nodeLines(node: NewNode, step: string): string[] {
  return [
    'node {',
    `${step}name: ${mustBeValue(node.name)}`,
    `${step}nodeid: ${node.nodeId}`,
    `${step}quorum_votes: ${node.votes}`,
    ...node.addresses.map(({ link, address }) => `${step}ring${link}_addr: ${mustBeValue(address)}`),
    '}',
  ];
}

const lineText = (document: ConfDocument, line: number): string => document.lines[line - 1]?.text ?? '';
const indentOf = (text: string): string => /^[ \t]*/.exec(text)?.[0] ?? '';

/** The indentation of one level in this file. */
export function indentStep(document: ConfDocument): string {
  for (const section of document.root.sections) {
    const inner = section.entries[0]?.line ?? section.sections[0]?.line;
    const indent = inner === undefined ? '' : indentOf(lineText(document, inner));
    if (indent !== '') return indent;
  }
  return '  ';
}

/** `line`: the number that the first new line gets; null for the end of the file. */
function insertLines(
  document: ConfDocument,
  section: Section,
  lines: readonly string[],
  line = section.closeLine,
): string {
  const neighbour = section.sections.at(-1)?.line ?? section.entries.at(-1)?.line;
  const indent =
    neighbour === undefined
      ? indentOf(lineText(document, section.line)) + indentStep(document)
      : indentOf(lineText(document, neighbour));
  const ending = document.lines.some(({ text }) => text.endsWith('\r')) ? '\r' : '';
  const before = (line ?? document.lines.length + 1) - 1;
  const all = print(document).split('\n');
  all.splice(before, 0, ...lines.map((text) => `${text === '' ? '' : indent}${text}${ending}`));
  return all.join('\n');
}

const nodesOf = (text: string): Section[] => sectionsAt(parse(text), 'nodelist.node');
/** Deletes whole lines, `first` to `last`. */
export const deletionOfLines = (first: number, last = first): TextEdit => ({
  line: first,
  column: 1,
  endLine: last + 1,
  endColumn: 1,
  text: '',
});

/** Adds a link. `addresses` must have an address for every node, by nodeid. */
export function addLink(text: string, link: number, addresses: ReadonlyMap<number, string>): Result<string, string> {
  if (!Number.isInteger(link) || link < 0 || link > 7) return err('the link number must be between 0 and 7');
  let made = text;
  for (const section of nodesOf(text)) {
    const node = nodeOf(section);
    const who = node.name ?? `node ${node.nodeId ?? '?'}`;
    const address = node.nodeId === null ? undefined : addresses.get(node.nodeId);
    if (address === undefined)
      return err(`${who} needs an address on link ${link}: every node must have an address on each link`);
    if (node.addresses.some((one) => one.link === link)) return err(`${who} already has an address on link ${link}`);
    const changed = setNodeKey(made, node.nodeId ?? 0, `ring${link}_addr`, address);
    if (!changed.ok) return changed;
    made = changed.value;
  }
  return ok(made);
}

/** Removes a link: its addresses and its interface section. */
export function removeLink(text: string, link: number): Result<string, string> {
  const document = parse(text);
  const nodes = sectionsAt(document, 'nodelist.node');
  const links = linksOf(document);
  if (!links.includes(link)) return err(`no node has an address on link ${link}`);
  if (links.length === 1) return err(`link ${link} is the only link: the nodes could not reach each other without it`);
  const addresses = nodes.flatMap(({ entries }) => entries.filter(({ name }) => linkOfKey(name) === link));
  const sections = interfacesOf(text, link);
  return ok(
    applyKeepingComments(text, [
      ...addresses.map(({ line }) => deletionOfLines(line)),
      ...sections.flatMap(({ line, closeLine }) => (closeLine === null ? [] : [deletionOfLines(line, closeLine)])),
    ]),
  );
}

/** The interface sections of a link. Corosync 2 calls its number `ringnumber`. */
export function interfacesOf(text: string, link: number): Section[] {
  const numberOf = ({ entries }: Section): string => {
    const find = (key: string) => entries.findLast(({ name }) => name === key)?.value;
    return find('linknumber') ?? find('ringnumber') ?? '0';
  };
  return sectionsAt(parse(text), 'totem.interface').filter((section) => numberOf(section) === String(link));
}

/** Adds an interface section with these settings of a link, below the others. Throws when whyNotValue refuses a value. */
export function addInterface(text: string, link: number, values: Readonly<Record<string, string>>): string {
  const document = parse(text);
  const [totem] = sectionsAt(document, 'totem');
  if (totem === undefined) return addInterface(`totem {\n  version: 2\n}\n${text}`, link, values);
  const keys = Object.entries({ linknumber: String(link), ...values });
  const lines = keys.map(([name, value]) => `${indentStep(document)}${name}: ${mustBeValue(value)}`);
  const last = totem.sections.findLast(({ name }) => name === 'interface')?.closeLine ?? null;
  return insertLines(document, totem, ['interface {', ...lines, '}'], last === null ? totem.closeLine : last + 1);
}

/** Gives nodes, by nodeid, other addresses on a link that they have. */
export function changeLink(text: string, link: number, addresses: ReadonlyMap<number, string>): Result<string, string> {
  let made = text;
  for (const [nodeId, address] of addresses) {
    const changed = setNodeKey(made, nodeId, `ring${link}_addr`, address);
    if (!changed.ok) return changed;
    made = changed.value;
  }
  // It names the network by any address in it (corosync.conf(5)).
  const [first] = addresses.values();
  const bound = interfacesOf(made, link).find(({ entries }) => entries.some(({ name }) => name === 'bindnetaddr'));
  return ok(bound === undefined || first === undefined ? made : setInSection(made, bound, 'bindnetaddr', first));
}

/** Sets one key of the node with this nodeid. */
export function setNodeKey(text: string, nodeId: number, name: string, value: string): Result<string, string> {
  const fault = whyNotValue(value);
  if (fault !== null) return err(fault);
  const section = nodesOf(text).find((one) => nodeOf(one).nodeId === nodeId);
  return section === undefined
    ? err(`there is no node with nodeid ${nodeId}`)
    : ok(setInSection(text, section, name, value));
}

/** Sets a key of the section at `path`, and adds the section when there is none. Throws when whyNotValue refuses the value. */
export function setValue(text: string, path: string, name: string, given: string): string {
  const value = mustBeValue(given);
  const document = parse(text);
  // When sections repeat, the last entry of all of them is in effect.
  const sections = sectionsAt(document, path);
  const section = sections.findLast(({ entries }) => entries.some((entry) => entry.name === name)) ?? sections[0];
  if (section !== undefined) return setInSection(text, section, name, value);
  const names = path.split('.');
  for (let depth = names.length - 1; depth > 0; depth -= 1) {
    const [parent] = sectionsAt(document, names.slice(0, depth).join('.'));
    if (parent === undefined) continue;
    const wrap = (lines: string[], inner: string): string[] => [`${inner} {`, ...lines.map((line) => `  ${line}`), '}'];
    return insertAtEnd(text, parent, names.slice(depth).reduceRight(wrap, [`${name}: ${value}`]));
  }
  const gap = text === '' || text.endsWith('\n') ? '' : '\n';
  return `${text}${gap}${path} {\n  ${name}: ${value}\n}\n`;
}

/** Removes every line of a key. */
export const removeKey = (text: string, path: string, name: string): string =>
  removeKeyFrom(text, sectionsAt(parse(text), path), name);

/** Removes every line of a key from these sections of this text. */
export function removeKeyFrom(text: string, sections: readonly Section[], name: string): string {
  const entries = sections.flatMap((section) => section.entries);
  return applyKeepingComments(
    text,
    entries.filter((entry) => entry.name === name).map(({ line }) => deletionOfLines(line)),
  );
}

/** A host name (RFC 1123) as Proxmox VE accepts it for a node. */
const NAME = /^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/;

/** The node name at this position, which may also stand there as an address; null when there is none. */
export function nameAt(
  text: string,
  line: number,
  column: number,
): { readonly name: string; readonly entry: Entry } | null {
  const nodes = sectionsAt(parse(text), 'nodelist.node');
  const names = new Set(
    nodes.flatMap(({ entries }) => entries.filter(({ name }) => name === 'name').map(({ value }) => value)),
  );
  for (const entry of nodes.flatMap(({ entries }) => entries)) {
    if (entry.line !== line || !names.has(entry.value)) continue;
    if (entry.name !== 'name' && linkOfKey(entry.name) === null) continue;
    const { column: from, endColumn } = valueRange(entry);
    if (column >= from && column <= endColumn) return { name: entry.value, entry };
  }
  return null;
}

/** Replaces a node's name, also where it is used as an address. The host itself has to be renamed separately. */
export function renameNode(text: string, from: string, to: string): Result<TextEdit[], string> {
  if (!NAME.test(to))
    return err(
      `"${to}" is not a valid host name: use letters, digits and hyphens, with a letter or digit at both ends`,
    );
  const entries = sectionsAt(parse(text), 'nodelist.node').flatMap((node) => node.entries);
  const isName = ({ name }: Entry): boolean => name === 'name';
  if (!entries.some((entry) => isName(entry) && entry.value === from)) return err(`there is no node ${from}`);
  if (from !== to && entries.some((entry) => isName(entry) && entry.value === to))
    return err(`a node named ${to} already exists`);
  return ok(
    entries
      .filter((entry) => entry.value === from && (isName(entry) || linkOfKey(entry.name) !== null))
      .map((entry) => ({ ...valueRange(entry), text: to })),
  );
}

/**
 * Returns why a value cannot be written into the file, or null. A line break would begin another line, and a brace another
 * section: the three programs that read such files refuse braces in values or misread them.
 */
export function whyNotValue(value: string): string | null {
  // eslint-disable-next-line no-control-regex
  if (/[\u0000-\u0008\u000a-\u001f\u007f\u0085\u2028\u2029]/.test(value)) {
    return `a value cannot contain line breaks or control characters: ${JSON.stringify(value)}`;
  }
  return /[{}]/.test(value) ? `a value cannot contain braces: "${value}" would begin or end a section` : null;
}

/** For functions whose callers have checked the value with whyNotValue. */
export function mustBeValue(value: string): string {
  const fault = whyNotValue(value);
  if (fault !== null) throw new Error(fault);
  return value;
}
