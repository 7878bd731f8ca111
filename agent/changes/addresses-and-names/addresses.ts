/**
 * Plans a change of addresses or links while the ring runs, and describes it before anything is changed. New addresses are used
 * beside the old ones first, and the old ones go when every node has met every other at the new ones. Pure.
 */
import { BUNDLED, dialectOfEngine, type EngineKind } from '../../core/conf/engines.ts';
import {
  addInterface,
  addLink,
  bundledTransport,
  changeLink,
  findEngineErrors,
  linksOf,
  model,
  parse,
  plainAddress,
  plannedChanges,
  removeLink,
  rrpToKnet,
  setValue,
  type ConfNode,
} from '../../core/conf/index.ts';
import { interfacesOf, setInSection } from '../../core/conf/edits.ts';
import { spareLink, bundledTransportOf, withoutLink, withRingMode } from '../../core/conf/link-edits.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { engineCommand } from '../../os/engine-preference.ts';
import { portOf, withSpare } from '../../core/changes/addresses/spare-link.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { confStages } from '../edit-conf/apply.ts';
import { whyNoReload } from '../../core/changes/edit-conf/waiting-edits.ts';
import { nodeNamed } from '../../core/conf/named-node.ts';
import type { Stage } from '../../core/rollout/record.ts';
import { checkNodeAddress } from '../../core/conf/valid-names.ts';
import { SEE_STATUS } from '../../core/conf/repair-advice.ts';
import { quote } from '../../core/shell-word.ts';
import { joinMemberNames, numbered, WRITE, type ChangePlan, type Known } from './change-plan.ts';

/** Addresses by the name or the id of a node. */
type Addresses = Readonly<Record<string, string>>;

export type AddressRequest =
  /** `priority`: of the links that work, passive mode takes the one with the highest; null for the default. */
  | {
      readonly kind: 'add-link';
      readonly link: number;
      readonly addresses: Addresses;
      readonly priority: number | null;
    }
  | { readonly kind: 'remove-link'; readonly link: number }
  /** Nodes that are not named keep their address. */
  | { readonly kind: 'readdress'; readonly link: number; readonly addresses: Addresses };

/** An intermediate corosync.conf, which all nodes run before the final one. */
interface Between {
  readonly text: string;
  readonly title: string;
  /** The command that does the same by hand. */
  readonly command: string;
  /** Every node must reach every other node on all links of this file before the next file is installed. */
  readonly isProof: boolean;
}

export interface AddressPlan extends ChangePlan {
  readonly kind: AddressRequest['kind'];
  readonly link: number;
  readonly nodes: readonly {
    readonly nodeId: number;
    readonly name: string;
    readonly before: string | null;
    readonly after: string | null;
  }[];
}

/**
 * How long the nodes must reach each other on all links without a break before an old link is removed. Milliseconds.
 */
const STEADY_MS = 3_000;
/** A shorter time is enough for addresses that another link has already proven. Milliseconds. */
const STEADY_AGAIN_MS = 1_000;
/** Corosync needs up to 5 s until a new link is up and it says so. */
const PROOF_MS = 25_000;

/** The plan, or why it cannot be done. */
export function planAddresses(known: Known, request: AddressRequest): Result<AddressPlan, string> {
  const { present, status } = known;
  const refusal = whyNotNow(known, request) ?? whyNoReload(known);
  if (refusal !== null) return err(refusal);
  const { nodelist } = model(parse(present));
  const wanted = request.kind === 'remove-link' ? ok(new Map<number, string>()) : addressesOf(known, request.addresses);
  if (!wanted.ok) return wanted;
  const made = pathTo(present, status, request, wanted.value);
  if (!made.ok) return made;
  const { after, between, last } = made.value;
  const dialect = dialectOfEngine(status.engine);
  for (const text of [after, ...between.map((one) => one.text)]) {
    const [fault] = findEngineErrors(text, { dialect, builds: known.builds });
    if (fault !== undefined) return err(`${fault.message} ${fault.why}`);
  }
  const changes = plannedChanges(present, after, dialect).map(({ sentence }) => sentence);
  if (changes.length === 0) return err('nothing to apply: the nodes already have these addresses');
  const next = model(parse(after)).nodelist;
  const addressIn = (nodes: readonly ConfNode[], id: number): string | null =>
    nodes.find(({ nodeId }) => nodeId === id)?.addresses.find(({ link }) => link === request.link)?.address ?? null;
  const nodes = nodelist.flatMap(({ nodeId, name }) => {
    if (nodeId === null) return [];
    const was = addressIn(nodelist, nodeId);
    const is = addressIn(next, nodeId);
    return [{ nodeId, name: name ?? `node ${nodeId}`, before: was, after: is }];
  });
  return ok({
    kind: request.kind,
    link: request.link,
    nodes,
    ...numbered(known, { between: between.map(({ text }) => text), after }),
    method: 'reload',
    sentences: [...changes, WORDS[request.kind]],
    done: doneWords(request, nodes),
    stages: stagesOf(between, status.engine, request.kind),
    steps: [
      { id: 'check', title: 'Check that each node has its new address', command: 'ip address' },
      ...between.map(({ title, command }, index) => ({ id: `between-${index}`, title, command })),
      WRITE,
      { id: 'load', ...last },
    ],
  });
}

function doneWords({ kind, link }: AddressRequest, nodes: AddressPlan['nodes']): string {
  if (kind === 'add-link') return `All nodes respond on link ${link}.`;
  if (kind === 'remove-link') return `Link ${link} is removed.`;
  const changed = nodes.filter(({ after, before }) => after !== before);
  return changed.map(({ name, after }) => `${name} is reachable at ${after}.`).join(' ');
}

/** Two stages for each file, and a proof where new addresses come into use. */
function stagesOf(between: readonly Between[], engine: EngineKind, kind: AddressRequest['kind']): Stage[] {
  const [check, install, load] = confStages(engine, 'reload') as [Stage, Stage, Stage];
  const proof = (steadyMs: number): Partial<Stage> => ({ steadyMs, withinMs: PROOF_MS });
  const on = between.flatMap(({ isProof }, index): Stage[] => {
    // The first file still has the old addresses, so the change can be cancelled until the second one.
    const way = { between: index, ...(index > 0 ? { isPastCancel: true } : {}) };
    return [
      { ...install, ...way },
      { ...load, ...way, ...(isProof ? proof(index === 0 ? STEADY_MS : STEADY_AGAIN_MS) : {}) },
    ];
  });
  const way = between.length > 0 ? { isPastCancel: true } : {};
  const steady = kind === 'remove-link' ? {} : proof(between.length > 0 ? STEADY_AGAIN_MS : STEADY_MS);
  return [check, ...on, { ...install, ...way }, { ...load, ...way, ...steady }];
}

const WORDS: Readonly<Record<AddressRequest['kind'], string>> = {
  'add-link': 'If a node does not respond on the new link, the link is removed again on all nodes. Nothing restarts.',
  'remove-link': 'The other links carry the cluster traffic. Nothing restarts.',
  readdress:
    'The old addresses stay in use until all nodes have connected on the new ones. Nothing restarts, and the cluster stays quorate.',
};

function whyNotNow({ status }: Known, { kind }: AddressRequest): string | null {
  const away = status.members.filter(({ state }) => state !== 'member');
  // A node that was away returns on a link that stays, and gets the new file there.
  if (away.length > 0 && kind !== 'remove-link') {
    return (
      `${joinMemberNames(away)} is offline: its new address cannot be verified, and it would not find the ` +
      `others when it is back online. It must be online or removed first. ${SEE_STATUS} If its address has already changed, use the repair in the Health panel of the app.`
    );
  }
  return status.engine === 'corosync' && status.transport !== 'knet'
    ? `With transport ${status.transport}, Corosync has only one link, so its addresses cannot be changed while it is running. Change them in corosync.conf and apply the file ("pvecm conf apply"): Corosync restarts on all nodes.`
    : null;
}

/** A node has not told of an address that the request gives it, or the request is wrong. */
export const lacksAddress = (known: Known, request: AddressRequest): boolean =>
  request.kind !== 'remove-link' && !addressesOf(known, request.addresses).ok;

/** The new address of each named node by its id. */
function addressesOf({ facts, present }: Known, given: Addresses): Result<Map<number, string>, string> {
  const { nodelist } = model(parse(present));
  const found = new Map<number, string>();
  for (const [word, address] of Object.entries(given)) {
    const node = nodeNamed(nodelist, word);
    if (!node.ok) return node;
    const { nodeId } = node.value;
    if (nodeId === null) return err(`${word} has no nodeid in corosync.conf: add it there first`);
    const valid = checkNodeAddress(address);
    if (!valid.ok) return valid;
    const { interfaces = [] } = facts.get(nodeId) ?? {};
    const isKnown = interfaces.length > 0 && /^[0-9.]+$|:/.test(address);
    if (isKnown && !interfaces.some((one) => plainAddress(one.replace(/\/.*/, '')) === plainAddress(address)))
      return err(`${address} is not configured on any interface of ${word}. It has ${interfaces.join(', ')}`);
    found.set(nodeId, address);
  }
  return ok(found);
}

/** Each node's address in this network, by the interfaces that it has told of. */
export function proposedIn(
  network: string,
  { facts, status }: Pick<Known, 'facts' | 'status'>,
  isIn: (address: string) => boolean,
): Result<Record<string, string>, string> {
  const proposed: Record<string, string> = {};
  const faults: string[] = [];
  for (const { name, nodeId } of status.members) {
    const who = name ?? String(nodeId);
    const [first, ...more] = (facts.get(nodeId)?.interfaces ?? [])
      .map((one) => one.replace(/\/.*/, ''))
      .filter((address) => isIn(address));
    if (first === undefined) faults.push(`${who} has no address in ${network}`);
    else if (more.length > 0)
      faults.push(
        `${who} has several addresses in that network (${[first, ...more].join(' and ')}): specify which address to use`,
      );
    else proposed[who] = first;
  }
  return faults.length > 0 ? err(faults.join('; ')) : ok(proposed);
}

interface Path {
  readonly after: string;
  readonly between: readonly Between[];
  /** Describes the step to `after`. */
  readonly last: { readonly title: string; readonly command: string };
}

function pathTo(
  present: string,
  { engine }: EngineStatus,
  request: AddressRequest,
  addresses: ReadonlyMap<number, string>,
): Result<Path, string> {
  const { link } = request;
  const words = wordsOf(present, addresses);
  if (request.kind === 'add-link') {
    const ready = request.priority === null && link <= 1 ? ok(present) : asKnet(present, request.priority !== null);
    if (!ready.ok) return ready;
    const added = withRingMode(addLink(ready.value, link, addresses));
    if (!added.ok) return added;
    const { linkMode } = model(parse(added.value)).totem;
    if (request.priority !== null && (linkMode === 'active' || linkMode === 'rr'))
      return err(
        `a link priority has no effect in link mode ${linkMode}, which uses all links: omit the priority, or set the mode to passive in corosync.conf first`,
      );
    const priority = request.priority === null ? {} : { knet_link_priority: String(request.priority) };
    const after = request.priority === null ? added.value : addInterface(added.value, link, priority);
    const title = `Enable link ${link} and wait until all nodes are connected on it`;
    return ok({ after, between: [], last: { title, command: engineCommand(engine, 'reload') } });
  }
  if (request.kind === 'remove-link') {
    const after = withoutLink(present, link, dialectOfEngine(engine));
    const last = { title: `Remove link ${link}`, command: engineCommand(engine, 'reload') };
    return after.ok ? ok({ after: after.value, between: [], last }) : after;
  }
  if (!linksOf(present).includes(link)) return err(`no node has an address on link ${link}`);
  const changed = changeLink(present, link, addresses);
  if (!changed.ok) return changed;
  const after = changed.value;
  const last = { title: 'Remove the old addresses', command: engineCommand(engine, 'reload') };
  const spare = spareLink(present);
  // The other links carry the ring meanwhile.
  if (spare === null) {
    if (engine === BUNDLED) return ok({ after, between: [], last: { ...last, title: 'Use the new addresses' } });
    const without = removeLink(present, link);
    const title = `Remove link ${link}`;
    if (!without.ok) return without;
    const removed = { text: without.value, title, command: `pvecm link remove ${link}`, isProof: false };
    return ok({ after, between: [removed], last: { title: 'Use the new addresses', command: last.command } });
  }
  return byWayOf(spare, { present, after, link, words, isBundled: engine === BUNDLED });
}

/**
 * Priorities, and more links than two, exist with the transport knet only. The bundled engine changes to it from udpu while it runs, as
 * long as every link keeps its port.
 */
function asKnet(text: string, hasPriority: boolean): Result<string, string> {
  const transport = bundledTransportOf(text);
  if (transport === 'knet') return ok(text);
  if (transport === 'udp')
    return err(
      'a link priority or a third link requires the knet transport. Set it in corosync.conf and apply the file first ("pvecm conf apply"): all nodes restart the cluster engine.',
    );
  const converted = rrpToKnet(text, 'bundled');
  if (!converted.ok) return converted;
  const { rrpMode } = model(parse(text)).totem;
  // Passive rings take turns, which knet calls rr.
  const mode = rrpMode === 'active' ? 'active' : rrpMode === 'passive' && !hasPriority ? 'rr' : 'passive';
  let made = setValue(converted.value.text, 'totem', 'link_mode', mode);
  for (const link of linksOf(text)) {
    if (portOf(made, link) === portOf(text, link)) continue;
    const mcastport = String(portOf(text, link));
    const [section] = interfacesOf(made, link);
    made =
      section === undefined
        ? addInterface(made, link, { mcastport })
        : setInSection(made, section, 'mcastport', mcastport);
  }
  return ok(made);
}

interface Readdressing {
  readonly present: string;
  readonly after: string;
  readonly link: number;
  /** NODE=ADDRESS for every node. */
  readonly words: string;
  readonly isBundled: boolean;
}

/**
 * Plans the intermediate files, which carry the new addresses on a spare link. The bundled engine can change an address while
 * another link carries the ring. Corosync can only remove a link and add it again (measured on 3.1.7: a reload refuses a
 * changed address).
 */
// shellcheck allow unquoted words: wordsOf() has quoted them.
function byWayOf(spare: number, { present, after, link, words, isBundled }: Readdressing): Result<Path, string> {
  const port = portOf(present, link);
  const old = new Set(model(parse(present)).nodelist.flatMap(({ addresses }) => addresses.map((one) => one.address)));
  const next = new Map(
    model(parse(after)).nodelist.flatMap(({ nodeId, addresses }) =>
      nodeId === null ? [] : [[nodeId, addresses.find((one) => one.link === link)?.address ?? ''] as const],
    ),
  );
  // When every address is new, the spare link uses the port of the old link, and so proves that firewalls let this port
  // through.
  const isWhole = [...next.values()].every((address) => !old.has(address));
  const isSamePort = isWhole && isBundled && bundledTransport(parse(present)) !== 'udp';
  const first = withSpare(present, spare, next, isSamePort ? port : null);
  const both = withSpare(after, spare, next, null);
  if (!first.ok) return first;
  if (!both.ok) return both;
  const alone = removeLink(first.value, link);
  if (!alone.ok) return alone;
  // Corosync needs a different port on the spare link. A second spare link therefore proves the final port.
  const second = isWhole && !isBundled ? spareLink(first.value) : null;
  const beside = second === null ? first : withSpare(first.value, second, next, port);
  if (!beside.ok) return beside;
  const steps: Between[] = [
    {
      text: beside.value,
      title: `Add the new addresses as temporary link ${spare} and wait until all nodes are connected on it`,
      command: `pvecm link add ${spare} ${words}`,
      isProof: true,
    },
    {
      text: alone.value,
      title: 'Remove the old addresses',
      command: `pvecm link remove ${link}`,
      isProof: false,
    },
    {
      text: both.value,
      title: `Use the new addresses as link ${link}`,
      command: `pvecm link add ${link} ${words}`,
      isProof: true,
    },
  ];
  const last = { title: `Remove the temporary link ${spare}`, command: `pvecm link remove ${spare}` };
  if (!isBundled) return ok({ after, between: steps, last });
  return isSamePort
    ? ok({ after, between: steps.slice(0, 1), last: { title: 'Remove the old addresses', command: last.command } })
    : ok({ after, between: steps.filter((_, index) => index !== 1), last });
}

function wordsOf(present: string, addresses: ReadonlyMap<number, string>): string {
  return model(parse(present))
    .nodelist.map(({ name, nodeId, addresses: [first] }) => {
      const address = nodeId === null ? undefined : addresses.get(nodeId);
      return quote(`${name ?? nodeId}=${address ?? first?.address ?? ''}`);
    })
    .join(' ');
}
