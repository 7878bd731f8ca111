/**
 * Converts a file for the transports of Corosync 2 (udp and udpu, rrp_mode, ringnumber) to the knet links that replace them in
 * Corosync 3.
 */
import { type Result, err, ok } from '../result.ts';
import { familyOf } from './address.ts';
import { applyKeepingComments } from './comments.ts';
import { deletionOfLines, type TextEdit, applyEdits, indentStep, setInSection, setValue } from './edits.ts';
import { encryptionOf } from './encryption.ts';
import { linksOf, model, nodeOf } from './model.ts';
import { listed } from './named-node.ts';
import type { Dialect } from './rules/report.ts';
import { type ConfDocument, entryAt, nameRange, parse, sectionsAt, valueRange } from './syntax.ts';

/** Does the file use the redundant rings of Corosync 2? `rrp_mode: none` and `ringnumber: 0` are common in upgraded clusters. */
export function isOldDialect(text: string): boolean {
  const { interfaces, rrpMode } = model(parse(text)).totem;
  return (rrpMode ?? 'none') !== 'none' || interfaces.some(({ ringNumber }) => (ringNumber ?? 0) > 0);
}

/** Does the file have any of the keys that the conversion replaces? */
export function hasRingKeys(text: string): boolean {
  const document = parse(text);
  const has = (path: string, name: string): boolean => entryAt(document, path, name) !== null;
  return has('totem', 'rrp_mode') || has('totem.interface', 'ringnumber') || membersOf(document).length > 0;
}

export interface Converted {
  readonly text: string;
  /** One sentence for each change. */
  readonly notes: readonly string[];
}

/** Keys of an interface section that have no effect with a nodelist and knet. */
const NO_EFFECT = new Set(['bindnetaddr', 'mcastaddr', 'broadcast', 'ttl']);
export const MAX_KNET_NODE_ID = 65_535;

/**
 * Changes only the lines that the conversion needs, or says why it is not possible. `from` is the program that reads the file now:
 * the result has the encryption that this program uses.
 */
export function rrpToKnet(text: string, from: Dialect = 'corosync2'): Result<Converted, string> {
  const moved = convertTransport(text, from);
  if (!moved.ok) return moved;
  const notes = [...moved.value.notes];
  let made = keepEncryption(moved.value.text, from, notes);
  if (model(parse(text)).quorum.provider === null) {
    made = setValue(made, 'quorum', 'provider', 'corosync_votequorum');
    notes.push('A quorum provider is added, so the cluster now needs a majority of the votes.');
  }
  return made === text ? err('the file has no Corosync 2 settings') : ok({ text: made, notes });
}

/** Keeps the addresses, votes and comments, and leaves the encryption settings alone. */
export function convertTransport(text: string, from: Dialect): Result<Converted, string> {
  const notes: string[] = [];
  const document = parse(listMembersAsNodes(text, notes));
  const { nodelist, totem } = model(document);
  if (nodelist.length === 0) return err('the file has no nodelist, so its nodes and their addresses are unknown');
  const links = linksOf(document);
  const ring = totem.interfaces.find(
    ({ ringNumber }) => ringNumber !== null && !links.includes(ringNumber),
  )?.ringNumber;
  if (ring !== undefined) return err(`knet needs a ring${ring}_addr for every node, or ring ${ring} would be lost`);
  let made = replaceRingKeys(document, notes);
  if (made === text && from !== 'corosync2') return err('the file already uses knet');
  if (totem.transport === null && from === 'corosync2')
    notes.push('The transport changes from udp to knet, so all nodes must restart together.');
  if (totem.rrpMode === 'active' && totem.linkMode === null) {
    made = setValue(made, 'totem', 'link_mode', 'active');
    notes.push('"link_mode: active" is added, so that all links continue to carry traffic.');
  }
  const hasHostNames = nodelist.some(({ addresses }) => addresses.some(({ address }) => familyOf(address) === null));
  const resolvesToIpv4 = from === 'corosync2' || (from !== 'bundled' && totem.transport === 'udp');
  if (hasHostNames && resolvesToIpv4 && totem.ipVersion === null) {
    made = setValue(made, 'totem', 'ip_version', 'ipv4');
    notes.push('"ip_version: ipv4" is added, because knet would prefer the IPv6 address of a host name.');
  }
  return ok({ text: completeNodes(made, notes), notes });
}

/** Old udpu files have no nodelist, and list the nodes in the same order in each interface section. */
function listMembersAsNodes(text: string, notes: string[]): string {
  const document = parse(text);
  const rings = sectionsAt(document, 'totem.interface').map(({ entries, sections }) => ({
    link: entries.findLast(({ name }) => name === 'ringnumber')?.value ?? '0',
    addresses: sections.flatMap((member) => member.entries.filter(({ name }) => name === 'memberaddr')),
  }));
  const count = rings[0]?.addresses.length ?? 0;
  const isComplete = count > 0 && rings.every(({ addresses }) => addresses.length === count);
  if (!isComplete || sectionsAt(document, 'nodelist').length > 0) return text;
  const step = indentStep(document);
  const nodes = Array.from({ length: count }, (_, index) => [
    `${step}node {`,
    ...rings.map(({ addresses, link }) => `${step}${step}ring${link}_addr: ${addresses[index]?.value}`),
    `${step}}`,
  ]);
  notes.push('A nodelist is created from the member sections.');
  return [text.trimEnd(), '', 'nodelist {', ...nodes.flat(), '}', ''].join(text.includes('\r\n') ? '\r\n' : '\n');
}

function replaceRingKeys(document: ConfDocument, notes: string[]): string {
  const edits: TextEdit[] = [];
  for (const { name, line } of sectionsAt(document, 'totem').flatMap(({ entries }) => entries)) {
    if (!name.startsWith('rrp_')) continue;
    edits.push(deletionOfLines(line));
    notes.push(`${name} is removed: knet manages redundant links itself.`);
  }
  const transport = entryAt(document, 'totem', 'transport');
  if (transport !== null && transport.value !== 'knet') {
    edits.push({ ...valueRange(transport), text: 'knet' });
    notes.push(`The transport changes from ${transport.value} to knet, so all nodes must restart together.`);
  }
  const removed = new Set<string>();
  for (const section of sectionsAt(document, 'totem.interface')) {
    const unused = section.entries.filter(({ name }) => NO_EFFECT.has(name));
    for (const { name } of unused) removed.add(name);
    if (section.closeLine !== null && unused.length === section.entries.length) {
      edits.push(deletionOfLines(section.line, section.closeLine));
      continue;
    }
    edits.push(...unused.map(({ line }) => deletionOfLines(line)));
    for (const entry of section.entries) {
      if (entry.name === 'ringnumber') edits.push({ ...nameRange(entry), text: 'linknumber' });
    }
    for (const { name, line, closeLine } of section.sections) {
      if (name === 'member' && closeLine !== null) edits.push(deletionOfLines(line, closeLine));
    }
  }
  if (entryAt(document, 'totem.interface', 'ringnumber') !== null) notes.push('ringnumber becomes linknumber.');
  if (membersOf(document).length > 0) removed.add('member');
  if (removed.size > 0)
    notes.push(`knet takes its addresses from the nodelist, so these are removed: ${listed([...removed])}.`);
  return applyKeepingComments(document.text, edits);
}

/** Corosync 2 encrypts unless secauth is off, and Corosync 3 only if it is on. */
function keepEncryption(text: string, from: Dialect, notes: string[]): string {
  const { totem } = model(parse(text));
  const before = encryptionOf(totem, from);
  const after = encryptionOf(totem);
  let made = text;
  if (before.cipher !== after.cipher || (before.hash !== 'none' && after.hash === 'none')) {
    made = setValue(made, 'totem', 'secauth', 'on');
    notes.push('"secauth: on" is set to keep the encryption: it is the default in Corosync 2, but not in Corosync 3.');
  }
  if (before.cipher === '3des') {
    made = setValue(made, 'totem', 'crypto_cipher', 'aes256');
    notes.push('crypto_cipher changes from 3des, which knet does not support, to aes256.');
  }
  return made;
}

/** knet needs a small nodeid for every node, and a name if there are several links. */
function completeNodes(text: string, notes: string[]): string {
  const nodes = model(parse(text)).nodelist;
  const taken = new Set(nodes.map(({ nodeId }) => nodeId));
  const numbered: number[] = [];
  let made = addNodeNames(text);
  if (made !== text) notes.push('Each node without a "name" option now uses the host name from its address.');
  for (const [index, { nodeId }] of nodes.entries()) {
    if (nodeId !== null && nodeId > 0 && nodeId <= MAX_KNET_NODE_ID) continue;
    const section = sectionsAt(parse(made), 'nodelist.node')[index];
    if (section === undefined) continue;
    let free = 1;
    while (taken.has(free)) free += 1;
    taken.add(free);
    numbered.push(free);
    made = setInSection(made, section, 'nodeid', String(free));
  }
  if (numbered.length > 0)
    notes.push(
      `knet requires every node to have a nodeid no higher than ${MAX_KNET_NODE_ID}. New IDs: ${numbered.join(', ')}.`,
    );
  if (linksOf(made).length > 1 && model(parse(made)).nodelist.some(({ name }) => name === null))
    notes.push('Add a name to every node: Corosync 3 requires node names when there is more than one link.');
  return made;
}

/** Names each node without a name after the first host name among its addresses, as Pacemaker does. */
export function addNodeNames(text: string): string {
  const document = parse(text);
  const edits = sectionsAt(document, 'nodelist.node').flatMap((section): TextEdit[] => {
    const entry = section.entries.find(
      ({ name, value }) => /^ring\d_addr$/.test(name) && /^[A-Za-z][\w.-]*$/.test(value),
    );
    if (entry === undefined || nodeOf(section).name !== null) return [];
    const { text: old = '' } = document.lines[entry.line - 1] ?? {};
    const line = `${old.slice(0, entry.nameColumn - 1)}name: ${entry.value}${old.endsWith('\r') ? '\r\n' : '\n'}`;
    return [{ line: entry.line, column: 1, endLine: entry.line, endColumn: 1, text: line }];
  });
  return applyEdits(text, edits);
}

const membersOf = (document: ConfDocument) => sectionsAt(document, 'totem.interface.member');
