/** Adds, renames and removes a node in a file. A node is given by its index in the nodelist, because its ID may be missing. */
import { err, ok, type Result } from '../result.ts';
import { indentStep, insertAtEnd, removeSection, setInSection } from './edits.ts';
import { fitQuorum, needsSharedFiles, type EditFacts } from './fit-quorum.ts';
import { linksOf, model, type ConfAddress, type ConfNode } from './model.ts';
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

/** Null when a node can be added. */
export function whyNoNodeAdded(text: string): string | null {
  const lists = sectionsAt(parse(text), 'nodelist');
  if (lists.length > 1) return 'The file has more than one nodelist. Merge the nodelist sections first.';
  return lists.length === 0
    ? 'The file has no nodelist. Add an empty nodelist section in the text editor first.'
    : null;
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
  const [list] = sectionsAt(document, 'nodelist');
  const [fieldError = null] = validateNode(text, form, facts).values();
  const error = whyNoNodeAdded(text) ?? fieldError;
  if (error !== null || list === undefined) return err(error ?? 'The file has no nodelist.');
  const previous = sectionsAt(document, 'nodelist.node').at(-1);
  const isSpaced = previous !== undefined && document.lines[previous.line - 2]?.kind === 'blank';
  const endsWithBlank = document.lines[(list.closeLine ?? 0) - 2]?.kind === 'blank';
  const lines = ['node {', ...listKeyLines(form, previous).map((line) => indentStep(document) + line), '}'];
  return ok(fitQuorum(insertAtEnd(text, list, isSpaced && !endsWithBlank ? ['', ...lines] : lines), facts));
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
  const removed = removeSection(text, section);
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
