/** Decides what a gesture in the diagram does: it edits the text, starts a procedure, or asks for a value. Pure. */
import { proposeAddress } from '../../../../agent/core/conf/address-proposals.ts';
import { linksOf, model, parse, setValue, type ConfFacts } from '../../../../agent/core/conf/index.ts';
import { nextLink, withLinkSubnet, withNodeAddress, withoutLink } from '../../../../agent/core/conf/link-edits.ts';
import type { MembershipEdit } from '../../../../agent/core/conf/membership-edits.ts';
import { validateClusterName } from '../../../../agent/core/conf/new-file.ts';
import { withNodeName, withNodeVotes, withoutNode, withProposedNode } from '../../../../agent/core/conf/node-edits.ts';
import { withoutQDevice, withProposedQDevice, withQDeviceHost } from '../../../../agent/core/conf/qdevice-edits.ts';
import { linkSetting, withSetting } from '../../../../agent/core/conf/setting-edits.ts';
import { err, ok, type Result } from '../../../../agent/core/result.ts';
import { toSentence } from '../../../../agent/core/typography.ts';
import { proposeFromNics, type Machine } from '../../addresses/address-offers.ts';
import type { AddressSubject } from '../../../shared/stores/dialog-kinds.ts';
import { count } from '../../../shared/words/time.ts';
import type { DraftNode, DraftRing } from './draft-ring.ts';
import { findNodeSubject, findSubnetSubject } from './new-address.ts';

interface Aim {
  /** The key of a node, a link, the QDevice or the votes. */
  readonly part: string;
  /** The keys of the nodes that are selected together with that one. */
  readonly others?: readonly string[];
}

export type Gesture =
  | { readonly kind: 'add-node' }
  | { readonly kind: 'add-link' }
  | { readonly kind: 'add-qdevice' }
  | (Aim & { readonly kind: 'remove' })
  | (Aim & { readonly kind: 'add-votes'; readonly votes: number })
  /** `link` is null for a new link. */
  | (Aim & { readonly kind: 'connect'; readonly link: number | null })
  | { readonly kind: 'connect-all'; readonly link: number }
  | { readonly kind: 'prefer'; readonly link: number }
  /** `field`: `name`, `votes`, `link NUMBER`, `subnet`, `priority` or `host`. */
  | (Aim & { readonly kind: 'set'; readonly field: string; readonly value: string });

export type Effect =
  /** `part` gets the focus, and its `field` opens. */
  | { readonly kind: 'edit'; readonly text: string; readonly part?: string; readonly field?: string }
  | { readonly kind: 'procedure'; readonly edit: MembershipEdit }
  /** The interfaces need new addresses first. */
  | { readonly kind: 'new-address'; readonly subject: AddressSubject }
  /** A dialog asks for the host that joins, the host of the QDevice, or the NICs of a new link. */
  | { readonly kind: 'ask'; readonly about: 'add-node' | 'add-qdevice' | 'add-link' };

export interface GestureContext {
  readonly ring: DraftRing;
  readonly facts: ConfFacts;
  /** In the order of the nodelist. */
  readonly machines: readonly Machine[];
  /** Null for a file that belongs to no cluster. Otherwise it says which changes are made by a procedure. */
  readonly live: {
    readonly renames: boolean;
    readonly removesQDevice: boolean;
    readonly changesAddresses?: boolean;
  } | null;
}

type Planned = Result<Effect, string>;

/** knet_link_priority is one byte (corosync.conf(5)). */
export const MAX_PRIORITY = 255;

const toEdit = (made: Result<string, string>, focus: { part?: string; field?: string } = {}): Planned =>
  made.ok ? ok({ kind: 'edit', text: made.value, ...focus }) : err(toSentence(made.error));

/** Null where the host's NICs are known, and do not tell which address is meant. */
function chooseAddress(text: string, index: number, link: number, { machines }: GestureContext): string | null {
  const { nodelist, totem } = model(parse(text));
  if ((machines[index]?.addresses ?? null) === null)
    return proposeAddress(nodelist, index, link, totem.ipVersion) || null;
  const current = machines.map((machine, at) => ({ ...machine, node: nodelist[at] ?? machine.node }));
  return proposeFromNics(current, index, link);
}

/** Connects the nodes at these indexes of the nodelist. The field of the first node without a proposal opens. */
function connect(indexes: readonly number[], link: number, part: string, context: GestureContext): Planned {
  let { text } = context.ring;
  const open: number[] = [];
  for (const index of indexes) {
    const address = chooseAddress(text, index, link, context);
    const made = address === null ? null : withNodeAddress(text, { index, link, address }, context.facts.dialect);
    if (made?.ok === true) text = made.value;
    else open.push(index);
  }
  if (!linksOf(text).includes(link)) return ok({ kind: 'ask', about: 'add-link' });
  return toEdit(ok(text), open.length === 0 ? { part } : { part: `node ${open[0]}`, field: `link ${link}` });
}

/** The indexes in the nodelist of the nodes that have no address on a link. */
export const listUnconnected = ({ conf }: DraftRing, link: number): number[] =>
  conf.nodelist.flatMap(({ addresses }, index) => (addresses.some((entry) => entry.link === link) ? [] : index));

/** `node` is null to connect all nodes. */
function addLink(node: DraftNode | null, context: GestureContext): Planned {
  const { facts, live, ring } = context;
  if (ring.conf.nodelist.length === 0) return err('Add a node first.');
  const link = nextLink(ring.text, facts.dialect);
  if (!link.ok) return toEdit(link);
  if (node !== null) return connect([node.index ?? -1], link.value, node.key, context);
  if (live !== null) return ok({ kind: 'ask', about: 'add-link' });
  return connect(listUnconnected(ring, link.value), link.value, `link ${link.value}`, context);
}

function setPriority(text: string, link: number, typed: string): Result<string, string> {
  return /^\d*$/.test(typed) && Number(typed) <= MAX_PRIORITY
    ? ok(withSetting(text, linkSetting(link, 'knet_link_priority'), typed === '' ? null : String(Number(typed))))
    : err(`Enter a priority from 0 to ${MAX_PRIORITY}.`);
}

function prefer(link: number, { links, text }: DraftRing): Planned {
  const others = links.filter((other) => other.link !== link && other.mark !== 'removed');
  const highest = Math.max(1, ...others.map(({ priority }) => Number(priority) || 1));
  if (highest >= MAX_PRIORITY) return err('Another link has the highest possible priority. Lower that one first.');
  return toEdit(setPriority(text, link, String(highest + 1)), { part: `link ${link}` });
}

function setOfNode(
  node: DraftNode,
  field: string,
  value: string,
  { facts, live, machines, ring }: GestureContext,
): Planned {
  const index = node.index ?? -1;
  if (field === 'votes') return toEdit(withNodeVotes(ring.text, index, value));
  if (field !== 'name') {
    const link = Number(field.replace('link ', ''));
    const subject = live?.changesAddresses ? findNodeSubject(facts.running ?? '', machines[index], link, value) : null;
    if (subject !== null) return ok({ kind: 'new-address', subject });
    return toEdit(withNodeAddress(ring.text, { index, link, address: value }, facts.dialect));
  }
  const renamed = withNodeName(ring.text, index, value, facts);
  return renamed.ok && live?.renames === true && node.mark !== 'added'
    ? ok({ kind: 'procedure', edit: { kind: 'rename-node', node, name: value } })
    : toEdit(renamed);
}

function setOfLink(
  link: number,
  field: string,
  value: string,
  { facts, live, machines, ring }: GestureContext,
): Planned {
  if (field !== 'subnet') return toEdit(setPriority(ring.text, link, value));
  const subject = live?.changesAddresses ? findSubnetSubject(facts.running ?? '', machines, link, value) : null;
  return subject === null ? toEdit(withLinkSubnet(ring.text, link, value)) : ok({ kind: 'new-address', subject });
}

function setClusterName({ facts, ring }: GestureContext, name: string): Planned {
  const error = validateClusterName(name, facts.hasTree || facts.proxmox === true ? 'proxmox' : 'pacemaker');
  return error === null ? toEdit(ok(setValue(ring.text, 'totem', 'cluster_name', name))) : err(error);
}

function removeQDevice({ facts, live, ring }: GestureContext): Planned {
  const { device } = ring.conf.quorum;
  return device !== null && live?.removesQDevice === true && ring.qdevice?.mark !== 'added'
    ? ok({ kind: 'procedure', edit: { kind: 'remove-qdevice', device } })
    : toEdit(ok(withoutQDevice(ring.text, facts)));
}

/** Changes all of the nodes in one edit, or none of them. */
function planOnNodes(gesture: Extract<Gesture, Aim>, nodes: readonly DraftNode[], context: GestureContext): Planned {
  const { facts, live, ring } = context;
  if (gesture.kind === 'connect') {
    const link = linksOf(ring.text).find((own) => own === gesture.link);
    const next = link === undefined ? nextLink(ring.text, facts.dialect) : ok(link);
    if (!next.ok) return toEdit(next);
    const indexes = listUnconnected(ring, next.value).filter((index) => nodes.some((node) => node.index === index));
    return connect(indexes, next.value, gesture.part, context);
  }
  if (gesture.kind === 'remove' && live !== null && nodes.some(({ mark }) => mark !== 'added'))
    return err('Nodes leave a running cluster one at a time. Select one node.');
  const change = (text: string, { index: at, votes }: DraftNode): Result<string, string> => {
    const index = at ?? -1;
    if (gesture.kind === 'remove') return withoutNode(text, index, facts);
    if (gesture.kind === 'add-votes') return withNodeVotes(text, index, String(Math.max(0, votes + gesture.votes)));
    if (gesture.field === 'votes') return withNodeVotes(text, index, gesture.value);
    if (gesture.field === 'name' || gesture.value !== '') return err('Each node needs its own name and addresses.');
    return withNodeAddress(
      text,
      { index, link: Number(gesture.field.replace('link ', '')), address: '' },
      facts.dialect,
    );
  };
  // A removal changes the indexes of the nodes after it.
  const made = nodes
    .toSorted((a, b) => (b.index ?? 0) - (a.index ?? 0))
    .reduce<Result<string, string>>((text, node) => (text.ok ? change(text.value, node) : text), ok(ring.text));
  return toEdit(made);
}

function planOnPart(gesture: Extract<Gesture, Aim>, context: GestureContext): Planned {
  const { facts, live, ring } = context;
  const aimed = [gesture.part, ...(gesture.others ?? [])];
  const nodes = ring.nodes.filter(({ key, mark }) => aimed.includes(key) && mark !== 'removed');
  if (nodes.length > 1 || gesture.kind === 'add-votes') return planOnNodes(gesture, nodes, context);
  const isAimed = ({ key, mark }: Pick<DraftNode, 'key' | 'mark'>): boolean =>
    key === gesture.part && mark !== 'removed';
  const node = ring.nodes.find(isAimed);
  const link = ring.links.find(isAimed)?.link;
  const isQDevice = ring.qdevice !== null && isAimed(ring.qdevice);
  if (gesture.kind === 'remove') {
    if (node !== undefined)
      return live !== null && node.mark !== 'added'
        ? ok({ kind: 'procedure', edit: { kind: 'remove-node', node } })
        : toEdit(withoutNode(ring.text, node.index ?? -1, facts));
    if (link !== undefined) return toEdit(withoutLink(ring.text, link, facts.dialect));
    if (isQDevice) return removeQDevice(context);
  } else if (gesture.kind === 'set') {
    const { field, value } = gesture;
    if (node !== undefined) return setOfNode(node, field, value, context);
    if (link !== undefined) return setOfLink(link, field, value, context);
    if (isQDevice) return toEdit(withQDeviceHost(ring.text, value));
    if (gesture.part === ring.quorum.key) return setClusterName(context, value);
  } else if (node !== undefined) {
    if (gesture.link === null || !linksOf(ring.text).includes(gesture.link)) return addLink(node, context);
    return node.addresses.some((entry) => entry.link === gesture.link)
      ? toEdit(ok(ring.text), { part: node.key, field: `link ${gesture.link}` })
      : connect([node.index ?? -1], gesture.link, node.key, context);
  }
  return err('This part is no longer in the file.');
}

/** An error is a sentence that says why the gesture is refused. */
export function planGesture(gesture: Gesture, context: GestureContext): Planned {
  const { facts, live, ring } = context;
  switch (gesture.kind) {
    case 'add-node':
      if (live !== null) return ok({ kind: 'ask', about: gesture.kind });
      return toEdit(withProposedNode(ring.text, facts), { part: `node ${ring.conf.nodelist.length}` });
    case 'add-qdevice':
      if (live !== null) return ok({ kind: 'ask', about: gesture.kind });
      return toEdit(withProposedQDevice(ring.text, facts), { part: 'qdevice', field: 'host' });
    case 'add-link':
      return addLink(null, context);
    case 'connect-all':
      return connect(listUnconnected(ring, gesture.link), gesture.link, `link ${gesture.link}`, context);
    case 'prefer':
      return prefer(gesture.link, ring);
    case 'remove':
    case 'add-votes':
    case 'connect':
    case 'set':
      return planOnPart(gesture, context);
  }
}

/** Tells what a drop would do, while the pointer is still over its target. */
export function describeDrop(gesture: Gesture, context: GestureContext): string {
  const planned = planGesture(gesture, context);
  if (!planned.ok) return planned.error;
  if (planned.value.kind !== 'edit') return gesture.kind === 'connect' ? 'Add a link…' : 'Set up a QDevice…';
  const after = model(parse(planned.value.text));
  if (gesture.kind !== 'connect') {
    const { algorithm = '', votes = 0 } = after.quorum.device ?? {};
    return `Add a QDevice with ${count(votes, 'vote')} (${algorithm})`;
  }
  if (gesture.others?.length)
    return `Connect ${count(gesture.others.length + 1, 'node')} to ${gesture.link === null ? 'a new link' : `link ${gesture.link}`}`;
  const node = context.ring.nodes.find(({ key }) => key === gesture.part);
  const added = after.nodelist[node?.index ?? -1]?.addresses.find(({ link }) =>
    node?.addresses.every((entry) => entry.link !== link),
  );
  return added === undefined
    ? `Edit the address of ${node?.label} on link ${gesture.link}`
    : `Connect ${node?.label} to link ${added.link} as ${added.address}`;
}

/** These need Shift, because a plain letter may end a shortcut of the page, such as `g n`. */
const ADDITIONS = { N: 'add-node', L: 'add-link', Q: 'add-qdevice' } as const;
const VOTES: Readonly<Record<string, number>> = { '+': 1, '=': 1, '-': -1 };

/** The gesture for a key. `part` has the focus, and is null on the background. */
export function findKeyGesture(key: string, hasShift: boolean, part: string | null, ring: DraftRing): Gesture | null {
  const addition = Object.entries(ADDITIONS).find(([letter]) => hasShift && letter === key.toUpperCase());
  if (addition !== undefined) return { kind: addition[1] };
  if (part === null || part === ring.quorum.key) return null;
  if (key === 'Delete' || key === 'Backspace') return { kind: 'remove', part };
  const isNode = ring.nodes.some((node) => node.key === part);
  const votes = VOTES[key];
  if (isNode && votes !== undefined) return { kind: 'add-votes', part, votes };
  return isNode && /^[0-7]$/.test(key) ? { kind: 'connect', part, link: Number(key) } : null;
}
