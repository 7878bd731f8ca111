/** Functions for editors of corosync.conf: completion, hover texts, outline, folding, formatting and templates. */
import { describeBuilds, requiresEncryption, type Builds } from './builds.ts';
import { standardOf } from './defaults.ts';
import { isFlag, type KeyFact } from './key-facts.ts';
import { BUNDLED_KEYS, SECTIONS, isBundledKey, keyFact, keysOf } from './keys.ts';
import {
  type ConfDocument,
  type Line,
  type Range,
  type Section,
  allSections,
  entryAt,
  nameRange,
  parse,
  valueRange,
} from './syntax.ts';
import { machineValues } from './machines/complete.ts';
import type { Machine } from './machines/machine.ts';
import { nodeOf } from './model.ts';
import { type NewNode, newConf } from './edits.ts';
import { buildSnippet } from './snippets.ts';

export interface Completion {
  readonly label: string;
  readonly detail: string;
  readonly insert: string;
  /** `insert` has the snippet syntax of VS Code. */
  readonly isSnippet?: true;
  /** The column from which it replaces the rest of the line. Without it, it replaces the word before the cursor. */
  readonly from?: number;
}

export interface Hover {
  readonly title: string;
  readonly body: string;
  readonly range: Range;
}

/** The innermost section around a line. */
function sectionAround(document: ConfDocument, line: number): Section {
  let found = document.root;
  for (const section of allSections(document.root)) {
    if (section.line < line && (section.closeLine === null || section.closeLine >= line)) found = section;
  }
  return found;
}

/** Completions at the cursor. */
export function completions(
  text: string,
  line: number,
  column: number,
  machines: readonly Machine[] = [],
  builds: Builds = [],
): Completion[] {
  const document = parse(text);
  const here = (document.lines[line - 1]?.text ?? '').slice(0, column - 1);
  const section = sectionAround(document, line);
  const colon = here.indexOf(':');
  if (colon >= 0) {
    const key = here.slice(0, colon).trim();
    const gap = /^[ \t]*/.exec(here.slice(colon + 1))?.[0] ?? '';
    const own = machineValues(document, section, key, machines).map(({ value, detail }) => ({
      label: value,
      detail,
      insert: gap === '' ? ` ${value}` : value,
      from: colon + gap.length + 2,
    }));
    if (own.length > 0) return own;
    const fact = keyFact(section.path, key);
    return fact === null ? [] : values(fact, transportOf(document), builds);
  }
  // After a complete name only ":" or "{" may follow: a completion would insert a second name on Enter.
  if (/[{}#]/.test(here) || /[ \t]/.test(here.trimStart())) return [];
  const taken = new Set(section.entries.filter((entry) => entry.line !== line).map((entry) => entry.name));
  const keys = keysOf(section.path)
    .filter((fact) => !taken.has(fact.name) && fact.effect !== 'none')
    .map((fact) => ({ label: fact.name, detail: fact.about, insert: `${fact.name}: ` }));
  const below = Object.entries(SECTIONS).filter(([path]) => parentOf(path) === section.path);
  const sections = below.map(([path, detail]) => {
    const name = path.split('.').at(-1) ?? path;
    return { label: `${name} { }`, detail, insert: buildSnippet(text, path), isSnippet: true } as const;
  });
  return [...keys, ...sections];
}

const parentOf = (path: string): string => path.split('.').slice(0, -1).join('.');

const transportOf = (document: ConfDocument): string => entryAt(document, 'totem', 'transport')?.value ?? 'knet';

/** The values of a choice that all these builds accept. */
export function listChoices({ name, section, type }: KeyFact, builds: Builds = []): readonly string[] {
  const isRefused = (value: string): boolean =>
    name === 'transport'
      ? value !== 'knet' && builds.some(({ hasUdpu }) => !hasUdpu)
      : /^(secauth off|crypto_(cipher|hash) none)$/.test(`${name} ${value}`) && builds.some(requiresEncryption);
  return type.kind === 'choice' ? type.values.filter((value) => section !== 'totem' || !isRefused(value)) : [];
}

function values(fact: KeyFact, transport: string, builds: Builds): Completion[] {
  const { type } = fact;
  const standard = standardOf(fact, 'corosync3', transport, builds);
  if (type.kind === 'choice') {
    return listChoices(fact, builds).map((value) => ({
      label: value,
      detail: value === standard ? 'the default' : '',
      insert: value,
    }));
  }
  return isFlag(fact)
    ? ['0', '1'].map((value) => ({ label: value, detail: value === '1' ? 'on' : 'off', insert: value }))
    : [];
}

const EFFECT = {
  live: 'Changes to this option take effect without a restart.',
  restart: 'Changing this option requires a restart on every node.',
  none: '',
} as const;

/** An editor does not know which engine reads its text. */
function effectWords({ section, name, effect }: KeyFact): string {
  const path = `${section}.${name}`;
  const bundled = isBundledKey(path) && BUNDLED_KEYS[path] !== 'live' ? 'restart' : 'live';
  if (!isBundledKey(path) || effect === 'none' || bundled === effect) return EFFECT[effect];
  return bundled === 'live'
    ? 'Changing this option requires a restart of Corosync on every node. The bundled engine applies the change without a restart.'
    : 'Corosync applies changes to this option without a restart. The bundled engine requires a restart on every node.';
}

function defaultWords(fact: KeyFact, transport: string, builds: Builds): string {
  const standard = standardOf(fact, 'corosync3', transport, builds);
  const bundled = standardOf(fact, 'bundled', transport);
  if (standard === null) return '';
  const encrypting = builds.filter(requiresEncryption);
  const newer = standardOf(fact, 'corosync3', transport, encrypting);
  if (encrypting.length > 0 && newer !== standard)
    return `Default: ${standard}, with ${describeBuilds(encrypting)} ${newer}.`;
  const isOther = builds.length === 0 && isBundledKey(`${fact.section}.${fact.name}`) && bundled !== standard;
  return `Default: ${standard}${isOther ? `, with the bundled engine ${bundled}` : ''}.`;
}

/** The explanation of the key or section at this position, or null. */
export function hover(text: string, line: number, column: number, builds: Builds = []): Hover | null {
  const document = parse(text);
  const inside = (range: Range): boolean => range.line === line && column >= range.column && column <= range.endColumn;
  for (const section of allSections(document.root)) {
    const about = SECTIONS[section.path];
    if (about !== undefined && section.line === line && inside(nameRange(section))) {
      return { title: section.path.replace('.', ' > '), body: about, range: nameRange(section) };
    }
    const entry = section.entries.find((one) => one.line === line);
    if (entry === undefined || (!inside(nameRange(entry)) && !inside(valueRange(entry)))) continue;
    const fact = keyFact(section.path, entry.name);
    if (fact === null) return null;
    const parts = [
      fact.about,
      allowed(fact, builds),
      defaultWords(fact, transportOf(document), builds),
      effectWords(fact),
    ];
    return {
      title: `${section.path}.${entry.name}`,
      body: parts.filter((part) => part !== '').join(' '),
      range: nameRange(entry),
    };
  }
  return null;
}

function allowed(fact: KeyFact, builds: Builds): string {
  const { type } = fact;
  if (type.kind === 'choice') return `One of: ${listChoices(fact, builds).join(', ')}.`;
  if (type.kind === 'number') return `A whole number${type.max > 1_000_000 ? '' : ` from ${type.min} to ${type.max}`}.`;
  return '';
}

export interface OutlineItem {
  readonly name: string;
  /** A node's addresses, or the number of nodes in a nodelist. */
  readonly detail: string;
  readonly kind: 'section' | 'node' | 'link';
  /** 1-based, of the opening and the closing line. */
  readonly line: number;
  readonly endLine: number;
  readonly children: readonly OutlineItem[];
}

export function outline(text: string): OutlineItem[] {
  const document = parse(text);
  const last = document.lines.length;
  const item = (section: Section): OutlineItem => {
    const common = { line: section.line, endLine: section.closeLine ?? last, children: section.sections.map(item) };
    if (section.path === 'nodelist.node') {
      const node = nodeOf(section);
      const addresses = node.addresses.map(({ address }) => address).join(', ');
      return { ...common, name: node.name ?? `node ${node.nodeId ?? '?'}`, detail: addresses, kind: 'node' };
    }
    if (section.path === 'totem.interface') {
      const of = (key: string): string | undefined => section.entries.findLast(({ name }) => name === key)?.value;
      // Files of Corosync 2 say `ringnumber`. Corosync 3 takes such a section for link 0 (measured).
      const link = of('linknumber');
      const ring = of('ringnumber');
      const name = link === undefined && ring !== undefined ? `ring ${ring}` : `link ${link ?? '0'}`;
      return { ...common, name, detail: '', kind: 'link' };
    }
    const count = section.path === 'nodelist' ? section.sections.filter(({ name }) => name === 'node').length : null;
    const nodes = count === null ? '' : `${count} ${count === 1 ? 'node' : 'nodes'}`;
    return { ...common, name: section.name, detail: nodes, kind: 'section' };
  };
  return document.root.sections.map(item);
}

/** Line ranges that can be folded: sections, and comments of several lines. */
export function foldings(
  text: string,
): { readonly line: number; readonly endLine: number; readonly comment: boolean }[] {
  const document = parse(text);
  const sections = [...allSections(document.root)].flatMap(({ line, closeLine }) =>
    closeLine === null || closeLine <= line + 1 ? [] : [{ line, endLine: closeLine, comment: false }],
  );
  const comments: { line: number; endLine: number; comment: boolean }[] = [];
  for (const { kind, line } of document.lines) {
    if (kind !== 'comment') continue;
    const before = comments.at(-1);
    if (before?.endLine === line - 1) before.endLine = line;
    else comments.push({ line, endLine: line, comment: true });
  }
  return [...sections, ...comments.filter(({ line, endLine }) => endLine > line)];
}

/** The most common indentation in the outermost sections, or two blanks. */
export function detectIndent(text: string): string {
  const { lines, root } = parse(text);
  const indents = root.sections
    .flatMap(({ entries, sections }) => [...entries, ...sections])
    .flatMap(({ line }) => /^(?:\t| {2,8})(?=\S)/.exec(lines[line - 1]?.text ?? '') ?? []);
  return [...Map.groupBy(indents, (indent) => indent)].sort(([, a], [, b]) => b.length - a.length)[0]?.[0] ?? '  ';
}

/** Formats a file: its own indentation, `key: value`, one empty line between sections. Comments and order stay. */
export function format(text: string): string {
  const ending = text.includes('\r\n') ? '\r\n' : '\n';
  const step = detectIndent(text);
  const out: string[] = [];
  let level = 0;
  let last: Line['kind'] | null = null;
  const put = (line: string): void => void out.push(line === '' ? '' : step.repeat(level) + line);
  for (const line of parse(text).lines) {
    const words = line.text.trim();
    if (line.kind === 'blank') {
      // Keep one of several empty lines, and none at the beginning of a section or of the file.
      if (out.length > 0 && out.at(-1) !== '' && last !== 'open') put('');
      continue;
    }
    if (line.kind === 'close') {
      if (out.at(-1) === '') out.pop();
      level = Math.max(0, level - 1);
      put('}');
    } else if (line.kind === 'open') {
      if (level === 0 && last === 'close') {
        if (out.at(-1) !== '') put('');
      }
      put(line.after === '' ? `${line.name} {`.trim() : words);
      level += 1;
    } else if (line.kind === 'key') put(`${line.name}: ${line.value}`.trimEnd());
    else put(words);
    last = line.kind;
  }
  while (out.at(-1) === '') out.pop();
  return out.length === 0 ? '' : out.join(ending) + ending;
}

export interface Template {
  readonly id: string;
  readonly title: string;
  readonly about: string;
  readonly text: string;
}

const node = (nodeId: number, name: string, ...addresses: string[]): NewNode => ({
  nodeId,
  name,
  votes: 1,
  addresses: addresses.map((address, link) => ({ link, address })),
});

const knet = { transport: 'knet', secauth: 'on' } as const;

/** The examples of the Proxmox VE manual's chapter on pvecm, written for Corosync 3. */
export const TEMPLATES: readonly Template[] = [
  {
    id: 'hostnames',
    title: 'Three nodes with host names',
    about: 'The nodes are addressed by host name. The names must resolve on every node.',
    text: newConf({
      ...knet,
      clusterName: 'testcluster',
      nodes: [node(1, 'uno', 'uno'), node(2, 'due', 'due'), node(3, 'tre', 'tre')],
    }),
  },
  {
    id: 'separate-network',
    title: 'Three nodes on a dedicated network',
    about: 'Separates cluster traffic from storage and guest traffic. Nodes are specified by IP address.',
    text: newConf({
      ...knet,
      clusterName: 'testcluster',
      nodes: [node(1, 'uno', '10.10.10.1'), node(2, 'due', '10.10.10.2'), node(3, 'tre', '10.10.10.3')],
    }),
  },
  {
    id: 'two-links',
    title: 'Two links',
    about: 'Two redundant networks, so the cluster tolerates the failure of either one.',
    text: newConf({
      ...knet,
      clusterName: 'tweak',
      nodes: [node(1, 'pvecm1', '10.10.10.1', '10.10.20.1'), node(2, 'pvecm2', '10.10.10.2', '10.10.20.2')],
    }).replace('provider: corosync_votequorum', 'provider: corosync_votequorum\n  two_node: 1'),
  },
];
