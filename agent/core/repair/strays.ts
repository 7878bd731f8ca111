/**
 * A stray is a listed node whose host was reinstalled, wiped or separated. It is brought back under its name and id, or removed.
 * Its own config.db or CIB is deleted before it joins, so that it cannot replace the cluster's.
 */
import { listed } from '../conf/named-node.ts';
import { isOrAre } from '../counted.ts';
import { STRAY_STATES, type StrayRole } from '../health/cluster/identify.ts';
import { quote } from '../shell-word.ts';
import { isRunning, type ClusterEvidence, type NodeEvidence, type ServiceName } from './evidence.ts';
import { findGuestOwners, formatGuestStop, listOwnGuests } from './guests.ts';
import { listNodes, matchNodes, nodeNames, type Member } from './members.ts';
import { abbreviate } from './merge-copies.ts';
import { listLosses } from './merge.ts';
import type { Findings, RepairCause, StrayChoice } from './plan-types.ts';

export interface Stray extends Member {
  readonly role: StrayRole;
  /** The host is now a member of another cluster, so the repair must not change it. */
  readonly isForeign: boolean;
}

/** pmxcfs runs standalone when config.db has no corosync.conf, even if /etc/corosync has one. */
const isStandalone = (node: NodeEvidence): boolean =>
  (node.store?.entries.size ?? 0) > 0 && node.sharedConf === null && (node.isLocalMode || !isRunning(node, 'pmxcfs'));

/** Filters out hosts that still have some of the cluster's files, but are no longer members. */
export function withoutStrays(hosts: readonly NodeEvidence[], { kind, strays }: ClusterEvidence): NodeEvidence[] {
  const rest = hosts.filter(
    (node) => !strays.some(({ hostId }) => hostId === node.hostId) && !(kind === 'proxmox' && isStandalone(node)),
  );
  return rest.length === 0 ? [...hosts] : rest;
}

/** `hosts`: the nodes of the cluster. */
export function findStrays(text: string, hosts: readonly NodeEvidence[], all: ClusterEvidence): Stray[] {
  const { missing, remote } = matchNodes(text, hosts);
  const others = all.nodes.filter((node) => !hosts.some(({ hostId }) => hostId === node.hostId));
  const named = matchNodes(text, others).members;
  const ours = nodeNames(listNodes(text));
  return [...missing, ...remote].flatMap((entry): Stray | [] => {
    const known = all.strays.find(({ nodeId }) => nodeId === entry.nodeId);
    const node =
      others.find(({ hostId }) => hostId === known?.hostId) ??
      named.find((member) => member.nodeId === entry.nodeId && all.kind === 'proxmox' && isStandalone(member.node))
        ?.node;
    if (node === undefined) return [];
    const role = known?.role ?? 'standalone';
    const own = listNodes(node.diskConf ?? '');
    const isForeign = role === 'other-cluster' && own.length > 1 && own.some(({ name }) => !ours.includes(name));
    return { ...entry, node, role, isForeign };
  });
}

/** A node of our agent has keys of its own, which only its join can register. */
export const canRejoin = ({ isForeign }: Stray, { kind }: ClusterEvidence): boolean => !isForeign && kind !== 'agent';

/** The host as it is once the repair has stopped and cleared it. The rest of the planner then treats it as any stopped node. */
export function asClearedNode(node: NodeEvidence, stopped: readonly ServiceName[]): NodeEvidence {
  const services = Object.entries(node.services).map(([name, service]) => [
    name,
    stopped.some((candidate) => candidate === name) ? { ...service, isRunning: false } : service,
  ]);
  const files = { diskConf: null, sharedConf: null, backupConf: null, draftedConf: null, startCheck: null, key: null };
  const state = { ring: null, store: null, ha: null, isLocalMode: false, inlineKeyDigest: null, certificates: null };
  return { ...node, ...files, ...state, services: Object.fromEntries(services), log: [], isCleared: true };
}

/** The node whose data stands for the cluster. */
export const findReference = (members: readonly Member[]): Member | undefined =>
  members
    .filter(({ node }) => node.isCleared !== true)
    .sort(
      (a, b) =>
        Number(b.node.ring?.isQuorate === true) - Number(a.node.ring?.isQuorate === true) ||
        (b.node.store?.counter ?? -1) - (a.node.store?.counter ?? -1),
    )[0];

const haIdsOf = (node: NodeEvidence | undefined): string[] => (node?.ha?.resources ?? []).map(({ id }) => id);

export const listCopiedResources = ({ node }: Stray, reference: Member | undefined): string[] =>
  haIdsOf(node).filter((id) => haIdsOf(reference?.node).includes(id));

/** HA takes the node for fenced and starts its guests elsewhere, so those must stop too. */
export function listConflictingGuests({ name, node }: Stray, reference: Member | undefined): string[] {
  const owners = findGuestOwners(reference?.node);
  const own = listOwnGuests(node, reference?.node);
  return node.guests.filter(
    (id) => !own.includes(id) && (owners.get(id) !== name || haIdsOf(reference?.node).includes(id)),
  );
}

function describeCause(
  stray: Stray,
  isHandled: boolean,
  members: readonly Member[],
  evidence: ClusterEvidence,
): RepairCause {
  const { isForeign, name, nodeId, role } = stray;
  const copied = evidence.kind === 'proxmox' ? listCopiedResources(stray, findReference(members)) : [];
  const cause = {
    kind: 'not-a-member',
    nodes: [name],
    title: `${name} is listed as a node, but ${STRAY_STATES[role]}`,
    details:
      copied.length === 0
        ? []
        : [`It still has a copy of the HA configuration, and can start ${listed(copied)} a second time.`],
  } as const;
  const [member] = members;
  if (isHandled) return { ...cause, advice: null };
  if (isForeign || member === undefined)
    return {
      ...cause,
      advice: `Choose to remove ${name} from this cluster, or take it out of its other cluster first.`,
    };
  const pvecm = `${quote(evidence.agentProgram)} pvecm`;
  const links = stray.entry.addresses.map(({ address, link }) => `--link${link} ${quote(address)}`).join(' ');
  return {
    ...cause,
    advice: `Choose to remove ${name}, and then drag its host onto the cluster. To keep its node ID, use these commands instead.`,
    commands: [
      { where: member.name, command: `${pvecm} delnode ${quote(name)}` },
      {
        where: name,
        command: `${pvecm} add ${quote(member.entry.addresses[0]?.address ?? member.name)} --nodeid ${nodeId} ${links}`,
      },
    ],
  };
}

function checkRejoin(stray: Stray, reference: Member | undefined, { kind }: ClusterEvidence): Findings {
  const { name, node } = stray;
  const subject = kind === 'proxmox' ? 'config.db' : 'CIB';
  const kept = reference?.node.store ?? null;
  const lost = node.store === null || kept === null ? [] : listLosses(node.store, kept, false);
  const running =
    kind === 'proxmox' ? [] : (node.ha?.resources ?? []).flatMap(({ id, nodes }) => (nodes.length > 0 ? id : []));
  const stopping = [...running, ...listConflictingGuests(stray, reference)];
  const unknown = listOwnGuests(node, reference?.node);
  const lacksSbd = reference?.node.services.sbd?.boot === 'enabled' && node.services.sbd === undefined;
  const sentences = [
    `Bring ${name} back with its name and node ID, and replace its ${node.store === null ? 'cluster configuration' : subject} with the cluster's.`,
    ...(lost.length === 0 ? [] : [`These entries then remain only in the backup: ${abbreviate(lost)}.`]),
    ...(stopping.length === 0
      ? []
      : [
          `${listed(stopping)} ${isOrAre(stopping)} stopped on ${name}${kind === 'proxmox' ? ' without a shutdown' : ''}.`,
        ]),
  ];
  return {
    confirmations: [{ id: `rejoin:${name}`, text: sentences.join(' ') }],
    blockers: [
      ...(unknown.length === 0
        ? []
        : [
            `${listed(unknown)} ${isOrAre(unknown)} running on ${name}, and the cluster has no such guest, or another one with that ID. Shut down and back up such guests first, because their configuration is discarded.`,
          ]),
      ...(lacksSbd ? [`The cluster uses sbd for fencing, and it is not installed on ${name}. Install it first.`] : []),
      ...(kept === null && (kind === 'proxmox' || haIdsOf(node).length > 0)
        ? [
            `No other reachable node has the ${subject} of the cluster, so the copy on ${name} is not deleted. Add such a node as a host.`,
          ]
        : []),
      ...(kind === 'proxmox' && node.areGuestsUnknown === true
        ? [`The guests that run on ${name} could not be read. Read the nodes again.`]
        : []),
    ],
    notes:
      kind === 'pacemaker'
        ? [
            `Its constraints and fence devices apply to ${name} again. Resource agents, fence agents and applications are not installed there by the repair.`,
          ]
        : [],
  };
}

function checkRemoval(stray: Stray, reference: Member | undefined, { kind }: ClusterEvidence): Findings {
  const { isForeign, name } = stray;
  const copied = isForeign ? [] : listCopiedResources(stray, reference);
  const twice = kind === 'proxmox' && !isForeign ? listConflictingGuests(stray, reference) : [];
  const effect =
    copied.length === 0
      ? ''
      : kind === 'proxmox'
        ? ` Its copy of the HA configuration is deleted, because it could start ${listed(copied)} a second time.`
        : ` Its own Pacemaker can still run ${listed(copied)}: stop it there.`;
  return {
    confirmations: [{ id: `remove:${name}`, text: `Remove ${name} from the cluster.${effect}` }],
    causes:
      twice.length === 0
        ? []
        : [
            {
              kind: 'finding',
              nodes: [name],
              title: `${listed(twice)} of the cluster ${isOrAre(twice)} running on ${name}`,
              details: [],
              advice: 'The removal does not stop guests. Two copies of a guest can corrupt its disks.',
              commands: twice.map((id) => ({ where: name, command: formatGuestStop(id) })),
            },
          ],
  };
}

export function describeStrays(
  strays: readonly Stray[],
  choice: StrayChoice,
  members: readonly Member[],
  evidence: ClusterEvidence,
): Findings[] {
  const reference = findReference(members);
  return strays.flatMap((stray) => {
    const isHandled = choice === 'remove' || canRejoin(stray, evidence);
    const check = choice === 'remove' ? checkRemoval : checkRejoin;
    return [
      { causes: [describeCause(stray, isHandled, members, evidence)] },
      isHandled ? check(stray, reference, evidence) : {},
    ];
  });
}
