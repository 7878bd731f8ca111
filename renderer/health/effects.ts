/** Says what a fault means for this cluster: the guests or resources that it affects, or the tolerance that is lost. Pure. */
import { counted, isOrAre } from '../../agent/core/counted.ts';
import type { Finding } from '../../agent/core/health/finding.ts';
import type { ClusterView, GuestView, HostView } from '../../electron/host/api.ts';
import { isInHa, runs } from '../words/guest-facts.ts';
import { areOut, listNames, sentence } from '../words/health-words.ts';
import { findLostLinks } from './lost-links.ts';
import { describeUnfenced, isPlaced, listWorkloadsOf } from './workload-faults.ts';

/** The page knows these beside the cluster. */
export interface Surroundings {
  readonly hosts: readonly HostView[];
  readonly guests: readonly GuestView[];
}

const idOf = ({ kind, vmid }: GuestView): string => `${kind === 'vm' ? 'vm' : 'ct'}:${vmid}`;
const agree = (subjects: readonly unknown[], verb: string): string => (subjects.length === 1 ? `${verb}s` : verb);

/** The ids of the workloads that run on these nodes, or on any node if none is given. */
function listRunning(nodes: readonly string[], cluster: ClusterView, guests: readonly GuestView[]): string[] {
  const { facts, topology, workloads } = cluster;
  const isWanted = (node: string): boolean => nodes.length === 0 || nodes.includes(node);
  if (workloads === undefined) return guests.filter((guest) => runs(guest) && isWanted(guest.node)).map(idOf);
  // The placements include fence devices, and the diagram does not.
  const drawn = new Set(topology.nodes.flatMap(({ resources }) => resources.map(({ id }) => id)));
  return workloads.flatMap(({ id, nodes: on }) => (on.some(isWanted) && (facts.hasFiles || drawn.has(id)) ? id : []));
}

/** The workloads that a fault of HA names, or else all that HA manages. */
function listProtected(found: Finding, cluster: ClusterView, guests: readonly GuestView[]): string[] {
  const named = listWorkloadsOf(found, cluster);
  if (named.length > 0) return named;
  return cluster.facts.hasFiles
    ? guests.filter((guest) => runs(guest) && isInHa(guest)).map(idOf)
    : listRunning([], cluster, guests);
}

function describeDataRisk({ fault }: Finding, cluster: ClusterView, guests: readonly GuestView[]): string {
  if (fault === 'running-twice') return 'Both copies can write to the same data.';
  if (fault !== 'split-brain') return 'Data can be corrupted or lost.';
  const running = listRunning([], cluster, guests);
  const start = `Each partition can start its own copy of ${running.length === 0 ? 'a workload' : listNames(running)}.`;
  return cluster.facts.hasFiles ? `${start} Only one partition will keep its changes to /etc/pve.` : start;
}

function describeHalt(cluster: ClusterView, guests: readonly GuestView[]): string {
  if (cluster.facts.hasFiles) return 'No guest can be started, migrated or changed.';
  const { stopped } = cluster.topology;
  if (stopped.length > 0) return `${listNames(stopped)} ${isOrAre(stopped)} not running.`;
  const running = listRunning([], cluster, guests);
  return cluster.capabilities.runsWorkloads
    ? `By default, Pacemaker stops ${running.length === 0 ? 'all resources' : listNames(running)} without quorum.`
    : 'Services that need quorum stop.';
}

function describeTolerance({ health, members }: ClusterView): string {
  const needed = members.flatMap(({ ifItFailed, name }) => (ifItFailed?.quorate === false ? name : []));
  if (needed.length === 0) return `Quorum now tolerates ${counted(health.survives, 'node failure')}.`;
  return `Quorum is lost if ${needed.length > 2 ? `one of ${listNames(needed)}` : needed.join(' or ')} fails.`;
}

function describeQuorumRisk(found: Finding, cluster: ClusterView, guests: readonly GuestView[]): string {
  const { fault, nodes } = found;
  if (cluster.health.level === 'read-only') return describeHalt(cluster, guests);
  if (fault === 'forced-quorum' || fault === 'forked-nodelist')
    return 'The other nodes can have quorum at the same time, and start the same workloads.';
  if (fault === 'witness-no-vote' || areOut(nodes, cluster)) return describeTolerance(cluster);
  const lost = findLostLinks(found, cluster);
  if (lost === null || lost.spare.length === 0)
    return `${nodes.length === 0 ? 'A node' : listNames(nodes)} may drop out of the cluster.`;
  if (lost.spare.length > 1) return `Links ${listNames(lost.spare.map(String), 8)} still connect the nodes.`;
  const running = lost.node === null ? [] : listRunning([lost.node], cluster, guests);
  const harm = lost.node === null ? 'these nodes lose contact' : `${lost.node} is cut off`;
  return `If link ${lost.spare.join()} fails too, ${harm}${running.length === 0 ? '' : `, with ${listNames(running)}`}.`;
}

function describeRebootRisk({ nodes }: Finding, { health, members }: ClusterView): string {
  const online = members
    .filter(({ name, state }) => state !== 'absent' && nodes.includes(name))
    .map(({ name }) => name);
  if (online.length === 0 || members.length === 1)
    return `${nodes.length === 0 ? 'A node' : listNames(nodes)} may be unable to rejoin the cluster.`;
  const left = health.survives - online.length;
  const stays = `If ${listNames(online)} ${agree(online, 'restart')} and ${agree(online, 'stay')} out`;
  if (left < 0) return `${stays}, the cluster may lose quorum.`;
  return `${stays}, quorum tolerates ${left === 0 ? 'no further failure' : counted(left, 'more failure')}.`;
}

function describeConfigurationRisk(found: Finding, cluster: ClusterView, guests: readonly GuestView[]): string {
  const { fault, nodes } = found;
  if (fault === 'trial-losses') return 'The problem remains if you keep the change.';
  if (fault === 'rollback-incomplete') return 'The cluster is not back in its state from before the change.';
  if (fault === 'timer-stopped') return 'The change may stay in effect on some nodes.';
  const where = nodes.length === 0 ? '' : ` on ${listNames(nodes)}`;
  const running = cluster.facts.hasFiles ? listRunning(nodes, cluster, guests) : [];
  return running.length === 0
    ? `Changes to the shared configuration may fail${where}.`
    : `Changes to /etc/pve may fail${where}, and so may a restart or migration of ${listNames(running)}.`;
}

/** Says what a finding means for the workloads that it names. Returns null if it names none. */
function describeOutage(found: Finding, cluster: ClusterView, guests: readonly GuestView[]): string | null {
  const workloads = listWorkloadsOf(found, cluster);
  if (describeUnfenced(found, cluster) !== null)
    return `The other nodes cannot take over ${listNames(workloads)} until the fencing has succeeded.`;
  const down = workloads.filter((id) => !isPlaced(id, cluster, guests));
  if (down.length === 0) return workloads.length === 0 ? null : `${listNames(workloads)} may be unavailable.`;
  const end = /\bfenc(ed|ing)\b/.test(found.message) ? 'the fencing has succeeded' : 'this is fixed';
  return `${listNames(down)} ${agree(down, 'stay')} down until ${end}.`;
}

/** Null for advice. */
export function describeHarm(found: Finding, cluster: ClusterView, guests: readonly GuestView[]): string | null {
  const { check = 'quorum', fault, impact, nodes, subjects = [] } = found;
  if (fault === 'state-unknown') return 'The app cannot tell whether the cluster has quorum, or what is running.';
  if (fault === 'frozen-offline')
    return `${listNames(listWorkloadsOf(found, cluster))} will not start on another node.`;
  if (impact === 'data') return describeDataRisk(found, cluster, guests);
  if (impact === 'reset') {
    const running = nodes.length === 0 ? [] : listRunning(nodes, cluster, guests);
    return `The reset stops ${running.length === 0 ? `everything on ${listNames(nodes)}` : listNames(running)} without a shutdown.`;
  }
  const protectedIds = listProtected(found, cluster, guests);
  const isAllOff = (fault === 'ha-disarmed' || fault === 'ha-paused') && subjects.length === 0;
  if (isAllOff && protectedIds.length > 0)
    return `${listNames(protectedIds)} would not be restarted on another node after a failure.`;
  if (impact !== 'redundancy' && impact !== 'service') return null;
  const outage = impact === 'service' ? describeOutage(found, cluster, guests) : null;
  if (outage !== null) return outage;
  switch (check) {
    case 'quorum':
      return describeQuorumRisk(found, cluster, guests);
    case 'configuration':
      return describeConfigurationRisk(found, cluster, guests);
    case 'workloads':
      return impact === 'service' ? 'A workload may be unavailable.' : 'A workload has lost its redundancy.';
    case 'recovery':
      return `${protectedIds.length === 0 ? 'A workload' : listNames(protectedIds)} may stay down after a node failure.`;
    case 'management':
      return `${cluster.facts.hasFiles ? 'Migrations and other operations' : 'Operations'} that involve ${nodes.length === 0 ? 'several nodes' : listNames(nodes)} may fail.`;
    case 'reboot':
      return describeRebootRisk(found, cluster);
  }
}

/** The effects of nodes that are out, or of a lost quorum. */
export function describeLoss(
  names: readonly string[],
  cluster: ClusterView,
  { guests, hosts }: Surroundings,
): string[] {
  const { health, id } = cluster;
  const unknown = guests.filter(
    ({ isTemplate, node, state }) => names.includes(node) && state === 'unknown' && !isTemplate,
  );
  const stranded = unknown.filter((guest) => !isInHa(guest)).map(idOf);
  const waiting = hosts.flatMap(({ clusterId, connection, report }) =>
    clusterId === id && connection.kind === 'connected' && report?.guestsWaiting ? sentence(report.guestsWaiting) : [],
  );
  const isHalted = health.level === 'read-only' || names.length === 0;
  // A cluster with /etc/pve may have guests that HA does not report.
  const knowsAll = unknown.length === 0 && (guests.length > 0 || !cluster.facts.hasFiles);
  const isEmpty = health.survives > 0 && guests.length > 0 && !guests.some(({ node }) => names.includes(node));
  const allRun =
    knowsAll && !isEmpty && health.checks.some((check) => check.id === 'workloads' && check.answer === 'yes');
  return [
    ...(isHalted ? [describeHalt(cluster, guests)] : []),
    ...(allRun && !isHalted ? ['No workload is down.'] : []),
    ...(stranded.length === 0
      ? []
      : [`${listNames(stranded)} ${isOrAre(stranded)} not managed by HA, and will not start on another node.`]),
    ...(isHalted || stranded.length > 0
      ? []
      : [isEmpty ? `No guest is on ${listNames(names)}.` : describeTolerance(cluster)]),
    ...waiting,
  ];
}
