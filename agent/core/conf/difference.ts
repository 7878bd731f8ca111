/** The differences of two files: nodes, addresses and values. Comments and order are ignored. */
import { standardOf } from './defaults.ts';
import { keyFact } from './keys.ts';
import { perDocument } from './remembered.ts';
import type { Dialect } from './rules/report.ts';
import { linkOfKey, nodeOf, wholeNumber, type ConfNode } from './model.ts';
import {
  allSections,
  lineRange,
  nameRange,
  placeOfSection,
  sectionsAt,
  type ConfDocument,
  type Range,
  type Section,
} from './syntax.ts';

interface Placed {
  /** Its place in the new file: the key, the node, or the section from which it was removed. */
  readonly at: Range;
}

export type Change =
  | (Placed & { readonly kind: 'node-added' | 'node-removed'; readonly node: ConfNode })
  | (Placed & {
      readonly kind: 'node-renamed' | 'node-renumbered' | 'votes';
      readonly before: ConfNode;
      readonly node: ConfNode;
    })
  | (Placed & {
      readonly kind: 'address';
      readonly node: ConfNode;
      readonly link: number;
      /** Null when the node had, or has, no address on this link. */
      readonly before: string | null;
      readonly after: string | null;
    })
  | (Placed & {
      readonly kind: 'value';
      readonly section: string;
      readonly name: string;
      /** The section in sentences: `totem`, `link 1`, `logging.logger_subsys QUORUM`. */
      readonly where: string;
      /** The link of an interface section; null elsewhere. */
      readonly link: number | null;
      readonly before: string | null;
      readonly after: string | null;
    });

export function changesBetween(before: ConfDocument, after: ConfDocument): Change[] {
  return [...nodeChanges(before, after), ...valueChanges(before, after)];
}

export interface Edit {
  readonly before: ConfDocument;
  readonly after: ConfDocument;
  readonly changes: readonly Change[];
}

const editsTo = perDocument((after: ConfDocument) =>
  perDocument((before: ConfDocument): Edit => ({ before, after, changes: changesBetween(before, after) })),
);

/** Compares two files once, for all the checks of one key press. */
export const editOf = (before: ConfDocument, after: ConfDocument): Edit => editsTo(after)(before);

export const isKeyOf = (change: Change, section: string, ...names: readonly string[]): boolean =>
  change.kind === 'value' && change.section === section && names.includes(change.name);

export const changesNodelist = ({ kind }: Change): boolean => kind === 'node-added' || kind === 'node-removed';

export const changesVotes = (change: Change): boolean =>
  changesNodelist(change) ||
  change.kind === 'votes' ||
  change.kind === 'node-renumbered' ||
  (change.kind === 'value' && /^quorum(\.|$)/.test(change.section));

/** The whole line of a change, for a finding. */
export const placeOfChange = ({ at }: Change, after: ConfDocument): Range => lineRange(after, at.line);

interface PlacedNode {
  readonly node: ConfNode;
  readonly section: Section;
}

const nodesOf = (document: ConfDocument): PlacedNode[] =>
  sectionsAt(document, 'nodelist.node').map((section) => ({ node: nodeOf(section), section }));

function keyIn(section: Section, name: string): Range {
  const entry = section.entries.findLast((one) => one.name === name);
  return entry === undefined ? placeOfSection(section) : nameRange(entry);
}

/** Pairs nodes by name and addresses, then by nodeid, then by name: a changed or swapped nodeid is then reported as such. */
function paired(before: readonly PlacedNode[], after: readonly PlacedNode[]): Map<PlacedNode, PlacedNode> {
  const pairs = new Map<PlacedNode, PlacedNode>();
  const taken = new Set<PlacedNode>();
  const pair = (same: (old: ConfNode, next: ConfNode) => boolean): void => {
    for (const next of after) {
      if (pairs.has(next)) continue;
      const old = before.find((one) => !taken.has(one) && same(one.node, next.node));
      if (old === undefined) continue;
      pairs.set(next, old);
      taken.add(old);
    }
  };
  const isSameMachine = (old: ConfNode, next: ConfNode): boolean =>
    old.name !== null && old.name === next.name && old.addresses.length > 0 && addressesOf(old) === addressesOf(next);
  pair((old, next) => old.nodeId === next.nodeId && isSameMachine(old, next));
  pair(isSameMachine);
  pair((old, next) => old.nodeId !== null && old.nodeId === next.nodeId);
  pair((old, next) => old.name !== null && old.name === next.name);
  // Corosync 2 needs neither a name nor an id.
  pair(
    (old, next) => old.nodeId === null && old.name === null && old.addresses[0]?.address === next.addresses[0]?.address,
  );
  return pairs;
}

/** The nodes of the new file, and then those that were removed. */
export function pairNodes(
  before: ConfDocument,
  after: ConfDocument,
): { readonly before: ConfNode | null; readonly after: ConfNode | null }[] {
  const olds = nodesOf(before);
  const news = nodesOf(after);
  const pairs = paired(olds, news);
  const kept = new Set(pairs.values());
  return [
    ...news.map((placed) => ({ before: pairs.get(placed)?.node ?? null, after: placed.node })),
    ...olds.filter((old) => !kept.has(old)).map(({ node }) => ({ before: node, after: null })),
  ];
}

function nodeChanges(before: ConfDocument, after: ConfDocument): Change[] {
  const olds = nodesOf(before);
  const news = nodesOf(after);
  const pairs = paired(olds, news);
  const found: Change[] = [];
  for (const placed of news) {
    const { node, section } = placed;
    const old = pairs.get(placed)?.node;
    if (old === undefined) {
      found.push({ kind: 'node-added', node, at: placeOfSection(section) });
      continue;
    }
    const both = { before: old, node };
    if (old.nodeId !== node.nodeId) found.push({ kind: 'node-renumbered', ...both, at: keyIn(section, 'nodeid') });
    if (old.name !== node.name) found.push({ kind: 'node-renamed', ...both, at: keyIn(section, 'name') });
    if (old.votes !== node.votes) found.push({ kind: 'votes', ...both, at: keyIn(section, 'quorum_votes') });
    const addressOf = (one: ConfNode, link: number): string | null =>
      one.addresses.find((address) => address.link === link)?.address ?? null;
    const links = new Set([...node.addresses, ...old.addresses].map(({ link }) => link));
    for (const link of links) {
      const was = addressOf(old, link);
      const is = addressOf(node, link);
      if (was === is) continue;
      found.push({ kind: 'address', node, link, before: was, after: is, at: keyIn(section, `ring${link}_addr`) });
    }
  }
  const kept = new Set(pairs.values());
  for (const old of olds) {
    if (kept.has(old)) continue;
    found.push({ kind: 'node-removed', node: old.node, at: placeOfSection(sectionsAt(after, 'nodelist')[0]) });
  }
  return found;
}

interface Value {
  readonly section: string;
  readonly name: string;
  readonly where: string;
  readonly link: number | null;
  readonly value: string;
  readonly at: Range;
}

/** Values by `section.key`, and those of interface sections by `link N.key`. The last of several counts. */
function valuesOf(document: ConfDocument): Map<string, Value> {
  const values = new Map<string, Value>();
  for (const section of allSections(document.root)) {
    const { path } = section;
    const link = path === 'totem.interface' ? linkOf(section) : null;
    const subsystem = section.entries.findLast(({ name }) => name === 'subsys')?.value;
    const where = link !== null ? `link ${link}` : subsystem === undefined ? path : `${path} ${subsystem}`;
    for (const entry of section.entries) {
      const { name, value } = entry;
      if (link !== null && name === 'linknumber') continue;
      if (path === 'nodelist.node' && (linkOfKey(name) !== null || NODE_KEYS.has(name))) continue;
      values.set(`${where}.${name}`, { section: path, name, where, link, value, at: nameRange(entry) });
    }
  }
  return values;
}

const NODE_KEYS = new Set(['name', 'nodeid', 'quorum_votes']);

/** Corosync 2 and the bundled engine number an interface section with `ringnumber`. */
function linkOf({ entries }: Section): number {
  const [entry] = ['linknumber', 'ringnumber'].flatMap((key) => entries.findLast(({ name }) => name === key) ?? []);
  return wholeNumber(entry?.value ?? null) ?? 0;
}

function valueChanges(before: ConfDocument, after: ConfDocument): Change[] {
  const olds = valuesOf(before);
  const news = valuesOf(after);
  const found: Change[] = [];
  for (const key of new Set([...olds.keys(), ...news.keys()])) {
    const old = olds.get(key);
    const next = news.get(key);
    const one = next ?? old;
    if (one === undefined || old?.value === next?.value) continue;
    const { section, name, where, link } = one;
    const at =
      next?.at ?? placeOfSection(sectionsAt(after, section)[0] ?? sectionsAt(after, section.split('.')[0] ?? '')[0]);
    const values = { before: old?.value ?? null, after: next?.value ?? null };
    found.push({ kind: 'value', section, name, where, link, ...values, at });
  }
  return found;
}

const nameOf = (node: ConfNode): string => node.name ?? `with nodeid ${node.nodeId ?? '?'}`;
const addressesOf = (node: ConfNode): string => node.addresses.map(({ address }) => address).join(', ');
const votes = (count: number): string => `${count} ${count === 1 ? 'vote' : 'votes'}`;

/** `dialect` and `transport`, which the new file results in, decide the defaults. */
export function sentenceOf(change: Change, dialect: Dialect, transport: string): string {
  switch (change.kind) {
    case 'node-added': {
      const { node } = change;
      return `Node ${nameOf(node)} is added: nodeid ${node.nodeId ?? '?'}, ${votes(node.votes)}, ${addressesOf(node)}.`;
    }
    case 'node-removed':
      return `Node ${nameOf(change.node)} is removed, along with its ${votes(change.node.votes)}.`;
    case 'node-renamed':
      return `Node ${nameOf(change.before)} is renamed to ${change.node.name ?? 'nothing'}.`;
    case 'node-renumbered':
      return `The nodeid of node ${nameOf(change.node)} changes from ${change.before.nodeId ?? 'none'} to ${change.node.nodeId ?? 'none'}.`;
    case 'votes':
      return `Node ${nameOf(change.node)} changes from ${votes(change.before.votes)} to ${votes(change.node.votes)}.`;
    case 'address':
      return addressSentence(change);
    case 'value':
      return valueSentence(change, dialect, transport);
  }
}

function addressSentence({ node, link, before, after }: Extract<Change, { kind: 'address' }>): string {
  const who = `Node ${nameOf(node)}`;
  if (before === null) return `${who}: ring${link}_addr ${after} is added.`;
  if (after === null) return `${who}: ring${link}_addr ${before} is removed.`;
  return `${who} changes ring${link}_addr from ${before} to ${after}.`;
}

/** Keys with a common name. */
const SPOKEN: Readonly<Record<string, string>> = {
  'totem.token': 'Token timeout',
  'totem.consensus': 'Consensus timeout',
  'totem.join': 'Join timeout',
};
const MILLISECONDS = new Set([
  'token',
  'consensus',
  'join',
  'hold',
  'merge',
  'downcheck',
  'token_coefficient',
  'token_retransmit',
  'send_join',
]);

function valueSentence(
  { section, name, where, before, after }: Extract<Change, { kind: 'value' }>,
  dialect: Dialect,
  transport: string,
): string {
  // The sentence goes into plans, logs and exports.
  if (section === 'totem' && name === 'key')
    return `The cluster key in totem.key is ${before === null ? 'set' : after === null ? 'removed' : 'replaced'}.`;
  const unit = section === 'totem' && MILLISECONDS.has(name) ? ' ms' : '';
  const label = SPOKEN[`${where}.${name}`] ?? `${where}: ${name}`;
  const fact = keyFact(section, name);
  // The default transport of the bundled engine depends on the rest of the file.
  const standard = fact?.name === 'transport' ? transport : fact && standardOf(fact, dialect, transport);
  if (before === null) return `${label} is set to ${after}${unit}.`;
  if (after === null)
    return `${label} ${before}${unit} is removed${standard === null ? '' : ` (default: ${standard})`}.`;
  return `${label} changes from ${before}${unit} to ${after}${unit}.`;
}
