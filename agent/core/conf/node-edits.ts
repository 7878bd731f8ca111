/** Adds, renames and removes a node in a file. A node is given by its index in the nodelist, because its ID may be missing. */
import { err, ok, type Result } from '../result.ts';
import { proposeAddress } from './address-proposals.ts';
import { dropTieBreaker, fitExpectedVotes } from './device.ts';
import { indentStep, insertAtEnd, removeKey, removeNodeSection, setInSection, setValue } from './edits.ts';
import { fitDeviceVotes, fitQuorum, needsSharedFiles, type EditFacts } from './fit-quorum.ts';
import { linksOf, model, type ConfAddress, type ConfNode } from './model.ts';
import { generateConf } from './new-file.ts';
import { validateLinkAddress, validateNodeName } from './node-fields.ts';
import { nodeSetting, withSetting } from './setting-edits.ts';
import { suggestAddresses, suggestNodeId, suggestNodeName } from './suggestions.ts';
import { parse, sectionsAt, type Section } from './syntax.ts';
import { checkNodeId, checkNodeName } from './valid-names.ts';

/** The fields as they are typed. */
export interface NodeForm {
  readonly name: string;
  readonly nodeId: string;
  readonly addresses: readonly ConfAddress[];
}

const listNames = (nodes: readonly ConfNode[]): string[] => nodes.flatMap(({ name }) => name ?? []);

/** A file whose nodes already have names with a domain is not one for /etc/pve, whatever else it looks like. */
const needsShortName = (text: string, facts: EditFacts): boolean =>
  needsSharedFiles(text, facts) && listNames(model(parse(text)).nodelist).every((name) => checkNodeName(name).ok);

/** The ID of a node that the draft has removed is not used again. */
export function suggestNode(text: string, { running }: EditFacts): NodeForm {
  const { nodelist } = model(parse(text));
  const known = [...model(parse(running ?? '')).nodelist, ...nodelist];
  const name = suggestNodeName(listNames(nodelist));
  const nodeId = String(suggestNodeId(known.map((node) => node.nodeId)));
  return { name, nodeId, addresses: suggestAddresses(nodelist, name) };
}

/** Sentences by field: `name`, `nodeid` and `link NUMBER`. */
export function validateNode(text: string, form: NodeForm, facts: EditFacts): ReadonlyMap<string, string> {
  const { nodelist } = model(parse(text));
  const errors = new Map<string, string>();
  const report = (field: string, error: string | null): void => void (error !== null && errors.set(field, error));
  report('name', validateNodeName(form.name, listNames(nodelist), needsShortName(text, facts)));
  const owner = nodelist.find(({ nodeId }) => nodeId === Number(form.nodeId));
  if (!/^\d+$/.test(form.nodeId) || !checkNodeId(Number(form.nodeId)).ok)
    report('nodeid', 'Enter a number from 1 to 4294967295.');
  else if (owner !== undefined) report('nodeid', `${owner.name ?? 'Another node'} already has this ID.`);
  const present = nodelist.flatMap(({ addresses }) => addresses);
  for (const link of nodelist.length === 0 ? [0] : linksOf(text)) {
    const own = form.addresses.find((entry) => entry.link === link)?.address ?? '';
    const onLink = present.filter((entry) => entry.link === link).map(({ address }) => address);
    const taken = [...present, ...form.addresses.filter((entry) => entry.link < link)].map(({ address }) => address);
    report(`link ${link}`, validateLinkAddress(own, { onLink, taken }));
  }
  return errors;
}

/** The keys of a new node, in the order of the previous one. */
function listKeyLines({ addresses, name, nodeId }: NodeForm, previous: Section | undefined): string[] {
  const order = previous?.entries.map((entry) => entry.name) ?? [];
  const keys = new Map([
    ['name', name],
    ['nodeid', String(Number(nodeId))],
    ...(order.includes('quorum_votes') ? [['quorum_votes', '1'] as const] : []),
    ...addresses.map(({ address, link }) => [`ring${link}_addr`, address] as const),
  ]);
  return [...new Set([...order, ...keys.keys()])].flatMap((key) => (keys.has(key) ? `${key}: ${keys.get(key)}` : []));
}

export function withNode(text: string, form: NodeForm, facts: EditFacts): Result<string, string> {
  const document = parse(text);
  const [list, another] = sectionsAt(document, 'nodelist');
  if (another !== undefined) return err('The file has more than one nodelist. Merge the nodelist sections first.');
  if (list === undefined) return err('The file has no nodelist.');
  const [error] = validateNode(text, form, facts).values();
  if (error !== undefined) return err(error);
  const previous = sectionsAt(document, 'nodelist.node').at(-1);
  const isSpaced = previous !== undefined && document.lines[previous.line - 2]?.kind === 'blank';
  const endsWithBlank = document.lines[(list.closeLine ?? 0) - 2]?.kind === 'blank';
  const lines = ['node {', ...listKeyLines(form, previous).map((line) => indentStep(document) + line), '}'];
  return ok(fitQuorum(insertAtEnd(text, list, isSpaced && !endsWithBlank ? ['', ...lines] : lines), facts));
}

/** The file that the tool of the cluster type would write for its first node. */
function startFile({ dialect, proxmox }: EditFacts): Result<string, string> {
  const target = dialect === 'bundled' ? 'agent' : proxmox === true ? 'proxmox' : 'pacemaker';
  const nodes = [{ name: 'node1', addresses: [] }];
  const made = generateConf({ name: 'cluster', target, subnets: ['10.10.10.0/24'], nodes }, '');
  if (!made.ok) return err([...made.error.values()].join(' '));
  const text = removeKey(made.value, 'totem', 'cluster_uuid');
  return ok(dialect === 'corosync2' ? setValue(text, 'totem', 'transport', 'udpu') : text);
}

/** Appends sections after an empty line, with the line endings of the file. */
function append(text: string, sections: string): string {
  const gap = text === '' || /\n\r?\n$/.test(text) ? '' : text.endsWith('\n') ? '\n' : '\n\n';
  return text + (gap + sections).replaceAll('\n', text.includes('\r\n') ? '\r\n' : '\n');
}

/** Adds a node with a proposed name and ID, and an address on every link. A file without sections gets all that Corosync needs. */
export function withProposedNode(text: string, facts: EditFacts): Result<string, string> {
  const document = parse(text);
  if (document.root.sections.length === 0) {
    const started = startFile(facts);
    return started.ok ? ok(append(text, started.value)) : started;
  }
  const listed = sectionsAt(document, 'nodelist').length > 0 ? text : append(text, 'nodelist {\n}\n');
  const { nodelist, totem } = model(document);
  const { addresses: suggested, name, nodeId } = suggestNode(listed, facts);
  const addresses: ConfAddress[] = [];
  for (const { address, link } of suggested) {
    const all = [...nodelist, { name, addresses }];
    addresses.push({ link, address: address || proposeAddress(all, nodelist.length, link, totem.ipVersion) });
  }
  return withNode(listed, { name, nodeId, addresses }, facts);
}

/** A file that leaves quorum_votes out gets the line only for another number than 1. */
export function withNodeVotes(text: string, index: number, typed: string): Result<string, string> {
  if (!/^\d{0,9}$/.test(typed)) return err('Enter a whole number of votes.');
  const sections = sectionsAt(parse(text), 'nodelist.node');
  if (sections[index] === undefined) return err('This node is no longer in the file.');
  const others = sections.filter((_, other) => other !== index).flatMap(({ entries }) => entries);
  const isImplied =
    typed === '' || (typed === '1' && sections.length > 1 && !others.some(({ name }) => name === 'quorum_votes'));
  const votes = isImplied ? null : String(Number(typed));
  const edited = dropTieBreaker(withSetting(text, nodeSetting(index, 'quorum_votes'), votes));
  const hasLastMan = model(parse(edited)).quorum.device?.algorithm === 'lms';
  return ok(fitExpectedVotes(hasLastMan ? fitDeviceVotes(edited) : edited));
}

export function withoutNode(text: string, index: number, facts: EditFacts): Result<string, string> {
  const sections = sectionsAt(parse(text), 'nodelist.node');
  const section = sections[index];
  if (section === undefined) return err('This node is no longer in the file.');
  if (sections.length === 1) return err('A cluster needs at least one node.');
  const { nodelist, quorum } = model(parse(text));
  if (sections.length === 2 && quorum.device !== null)
    return err('A QDevice needs two nodes. Remove the QDevice first.');
  if (nodelist.every(({ votes }, other) => other === index || votes === 0))
    return err('No other node has a vote. Assign a vote to another node first.');
  const removed = removeNodeSection(text, section);
  return removed.ok ? ok(fitQuorum(removed.value, facts)) : removed;
}

/** An address that consists of the node's name changes with it. */
export function withNodeName(text: string, index: number, name: string, facts: EditFacts): Result<string, string> {
  const { nodelist } = model(parse(text));
  const node = nodelist[index];
  const section = sectionsAt(parse(text), 'nodelist.node')[index];
  if (node === undefined || section === undefined) return err('This node is no longer in the file.');
  if (name === node.name) return ok(text);
  const others = nodelist.filter((other) => other !== node);
  const hostNames = others.flatMap(({ addresses }) => addresses.map(({ address }) => address));
  const error = validateNodeName(name, [...listNames(others), ...hostNames], needsShortName(text, facts));
  if (error !== null) return err(error);
  return ok(
    node.addresses
      .filter(({ address }) => address === node.name && /[a-z]/i.test(address) && !address.includes(':'))
      .reduce(
        (edited, { link }) => withSetting(edited, nodeSetting(index, `ring${link}_addr`), name),
        setInSection(text, section, 'name', name),
      ),
  );
}
