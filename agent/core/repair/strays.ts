/**
 * A stray is a listed node whose host was reinstalled, wiped or separated. It is brought back under its name and id, or removed.
 * Its own config.db or CIB is deleted before it joins, so that it cannot replace the cluster's.
 */
import { listed } from '../conf/named-node.ts';
import { isOrAre } from '../counted.ts';
import { roleOf, type StrayRole } from '../health/cluster/identify.ts';
import { packageOf } from '../health/observation/host-state.ts';
import { absent, valueOf } from '../health/observation/observation.ts';
import { quoteAll } from '../shell-word.ts';
import { formatGuestStop } from '../tool-output/proxmox-guests.ts';
import type { ClusterEvidence, RepairHost, ServiceName } from './evidence.ts';
import { findGuestOwners, listOwnGuests } from './guests.ts';
import { isRunning, sharedConfOf, diskConfOf, isQuorate, guestsOf, resourcesOf, bootOf, isInstalled } from './host.ts';
import { correctionOn, listNodes, rosterOf, nodeNames, type Member } from './roster.ts';
import { abbreviate } from './merge-copies.ts';
import { listLosses } from './merge.ts';
import type { Findings, RepairCause, StrayChoice } from './plan-types.ts';

export interface Stray extends Member {
  readonly role: StrayRole;
  /** The host is now a member of another cluster, so the repair must not change it. */
  readonly isForeign: boolean;
}

/** pmxcfs runs standalone when config.db has no corosync.conf, even if /etc/corosync has one. */
const isStandalone = (node: RepairHost): boolean =>
  (node.store?.entries.size ?? 0) > 0 &&
  sharedConfOf(node) === null &&
  (node.isLocalMode || !isRunning(node, 'pmxcfs'));

/** The hosts that the assessment has as nodes, also former ones. Only config.db shows that one of Proxmox VE is standalone. */
export function withoutStrays({ assessment, hosts, kind }: ClusterEvidence): RepairHost[] {
  const own = hosts.filter(
    ({ id, observation }) =>
      assessment.nodes.some(({ host }) => host?.id === id) || assessment.facts.unlisted.includes(observation),
  );
  const rest = own.filter((host) => kind !== 'proxmox' || !isStandalone(host));
  // With pve-cluster stopped and the local file lost, only config.db names the cluster.
  return [rest, own].find(({ length }) => length > 0) ?? hosts.filter(({ storedConf }) => storedConf !== null);
}

/** `hosts`: the nodes of the cluster. */
export function findStrays(text: string, hosts: readonly RepairHost[], all: ClusterEvidence): Stray[] {
  const { missing, remote } = rosterOf(text, hosts);
  const others = all.hosts.filter((node) => !hosts.some(({ id }) => id === node.id));
  const named = rosterOf(text, others).members;
  const ours = nodeNames(listNodes(text));
  return [...missing, ...remote].flatMap((entry): Stray | [] => {
    const { stray } = all.assessment.nodes.find(({ nodeId }) => nodeId === entry.nodeId) ?? {};
    const node =
      others.find(({ id }) => id === stray?.id) ??
      named.find((member) => member.nodeId === entry.nodeId && all.kind === 'proxmox' && isStandalone(member.node))
        ?.node;
    if (node === undefined) return [];
    const role = (stray && roleOf(stray)) ?? 'standalone';
    const own = listNodes(diskConfOf(node) ?? '');
    const isForeign = role === 'other-cluster' && own.length > 1 && own.some(({ name }) => !ours.includes(name));
    return { ...entry, node, role, isForeign };
  });
}

/** Whether the planner treats it as a stopped node. Our agent has a command for this: agent-strays.ts. */
export const canRejoin = ({ isForeign }: Stray, { kind }: ClusterEvidence): boolean => !isForeign && kind !== 'agent';

/** The host as it is once the repair has stopped and cleared it. The rest of the planner then treats it as any stopped node. */
export function asClearedNode(node: RepairHost, stopped: readonly ServiceName[]): RepairHost {
  const none = absent(node.observation.atMs);
  const files = { diskConf: none, sharedConf: none, keyDigest: none, cib: none, configured: none };
  const observation = { ...node.observation, ...files, engine: none };
  const facts = { storedConf: null, backupConf: null, startCheck: null, key: null, store: null, ha: null };
  return { ...node, ...facts, observation, certificates: null, isLocalMode: false, log: [], cleared: stopped };
}

/** The node whose data stands for the cluster. */
export const findReference = (members: readonly Member[]): Member | undefined =>
  members
    .filter(({ node }) => node.cleared === undefined)
    .sort(
      (a, b) =>
        Number(isQuorate(b.node)) - Number(isQuorate(a.node)) ||
        (b.node.store?.counter ?? -1) - (a.node.store?.counter ?? -1),
    )[0];

const haIdsOf = (node: RepairHost | undefined): string[] => (node?.ha?.resources ?? []).map(({ id }) => id);

export const listCopiedResources = ({ node }: Stray, reference: Member | undefined): string[] =>
  haIdsOf(node).filter((id) => haIdsOf(reference?.node).includes(id));

/** HA takes the node for fenced and starts its guests elsewhere, so those must stop too. */
export function listConflictingGuests({ name, node }: Stray, reference: Member | undefined): string[] {
  const owners = findGuestOwners(reference?.node);
  const own = listOwnGuests(node, reference?.node);
  return guestsOf(node).filter(
    (id) => !own.includes(id) && (owners.get(id) !== name || haIdsOf(reference?.node).includes(id)),
  );
}

function describeCause(
  stray: Stray,
  isHandled: boolean,
  members: readonly Member[],
  evidence: ClusterEvidence,
): RepairCause[] {
  const { name } = stray;
  const copied = evidence.kind === 'proxmox' ? listCopiedResources(stray, findReference(members)) : [];
  const details =
    copied.length === 0
      ? []
      : [`${name} still has a copy of the HA configuration, and can start ${listed(copied)} a second time.`];
  const advice = `Choose to remove ${name} from this cluster, or take it out of its other cluster first.`;
  return correctionOn('not-a-member', [stray], 'Bring back or remove', details).map((cause) =>
    isHandled ? cause : { ...cause, advice, isOfChoice: true },
  );
}

/** Debian recommends the command line tools of Pacemaker, and does not require them. */
function listMissingPackages({ name, node: { observation } }: Stray, reference: Member | undefined): string[] {
  const lacks = (wanted: string): boolean =>
    observation.software.state === 'known' && packageOf(observation, wanted) === null;
  const has = (wanted: string): boolean =>
    reference !== undefined && packageOf(reference.node.observation, wanted) !== null;
  const tools = ['pcs', 'crmsh'].filter(has);
  const missing = [...['corosync', 'pacemaker'].filter(has).filter(lacks), ...(tools.every(lacks) ? tools : [])];
  if (missing.length === 0) return [];
  const isDebian = /debian|ubuntu/i.test(valueOf(observation.system)?.os ?? '');
  const command = `apt-get update && apt-get install ${quoteAll(missing)} pacemaker-cli-utils`;
  const how = isDebian ? `, with "${command}"` : '';
  return [
    `${name} lacks ${listed(missing)}. Install the packages that the other nodes have first${how}. It also needs their resource agents and fence agents.`,
  ];
}

function checkRejoin(stray: Stray, reference: Member | undefined, { kind }: ClusterEvidence): Findings {
  const { name, node } = stray;
  const subject = kind === 'proxmox' ? 'config.db' : 'CIB';
  const kept = reference?.node.store ?? null;
  const lost = node.store === null || kept === null ? [] : listLosses(node.store, kept, false);
  const running = kind === 'proxmox' ? [] : resourcesOf(node).flatMap(({ id, nodes }) => (nodes.length > 0 ? id : []));
  const stopping = [...running, ...listConflictingGuests(stray, reference)];
  const unknown = listOwnGuests(node, reference?.node);
  const lacksSbd = reference !== undefined && bootOf(reference.node, 'sbd') === 'enabled' && !isInstalled(node, 'sbd');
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
      ...(kind === 'pacemaker' ? listMissingPackages(stray, reference) : []),
      ...(lacksSbd ? [`The cluster uses sbd for fencing, and it is not installed on ${name}. Install it first.`] : []),
      ...(kept === null && (kind === 'proxmox' || haIdsOf(node).length > 0)
        ? [
            `No other reachable node has the ${subject} of the cluster, so the copy on ${name} is not deleted. Add such a node as a host.`,
          ]
        : []),
      ...(kind === 'proxmox' && node.observation.guests.state === 'unreadable'
        ? [`The guests that run on ${name} could not be read. Check again.`]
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
              isOfChoice: true,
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
    const check = choice === 'remove' ? checkRemoval : checkRejoin;
    return [
      { causes: describeCause(stray, choice === 'remove' || !stray.isForeign, members, evidence) },
      choice === 'remove' || canRejoin(stray, evidence) ? check(stray, reference, evidence) : {},
    ];
  });
}
