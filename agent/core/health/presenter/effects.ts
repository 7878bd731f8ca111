/** Says what a fault means for this cluster: the guests or resources that it affects, or the tolerance that is lost. Pure. */
import { counted, isOrAre } from '../../counted.ts';
import { lacksMembers } from '../checks/membership.ts';
import { withEffects, type Finding } from '../finding.ts';
import { listCriticalNodes } from '../forecast/membership.ts';
import { isDown } from '../harms.ts';
import { listNames } from './names.ts';
import type { ShownCluster } from './shown.ts';

const agree = (subjects: readonly unknown[], verb: string): string => (subjects.length === 1 ? `${verb}s` : verb);

/** Returns true if there is at least one name, and all these nodes are out of the cluster. */
const areOut = (names: readonly string[], { facts }: ShownCluster): boolean =>
  names.length > 0 &&
  names.every((wanted) => facts.nodes.some(({ name, state }) => name === wanted && state === 'absent'));

/** Returns the IDs of the workloads that run on these nodes. An empty list of nodes means all nodes. */
function listRunning(nodes: readonly string[], { facts, guests = [], topology, workloads }: ShownCluster): string[] {
  const isWanted = (node: string): boolean => nodes.length === 0 || nodes.includes(node);
  if (workloads === undefined)
    return guests.flatMap(({ id, node, state }) => (state === 'running' && isWanted(node) ? id : []));
  // The placements include fence devices, which are no workloads. The diagram omits them, so it serves as the filter.
  const drawn = new Set(topology?.nodes.flatMap(({ resources }) => resources.map(({ id }) => id)));
  return workloads.flatMap(({ id, nodes: on }) => (on.some(isWanted) && (facts.hasFiles || drawn.has(id)) ? id : []));
}

/** Returns the workloads that the finding names. If it names none, it returns all running workloads that HA manages. */
function listProtected({ workloads = [] }: Finding, cluster: ShownCluster): string[] {
  if (workloads.length > 0) return workloads.map(({ id }) => id);
  return cluster.facts.hasFiles
    ? (cluster.guests ?? []).flatMap(({ id, isInHa, state }) => (state === 'running' && isInHa ? id : []))
    : listRunning([], cluster);
}

function describeDataRisk({ fault }: Finding, cluster: ShownCluster): string {
  if (fault === 'running-twice') return 'The copies can write to the same data, or use the same address.';
  if (fault !== 'split-brain') return 'Data can be corrupted or lost.';
  const running = listRunning([], cluster);
  const start = `Each partition can start its own copy of ${running.length === 0 ? 'a workload' : listNames(running)}.`;
  return cluster.facts.hasFiles ? `${start} Only one partition will keep its changes to /etc/pve.` : start;
}

function describeHalt(cluster: ShownCluster): string {
  const where = cluster.facts.isPartial ? ' on a node without quorum' : '';
  if (cluster.facts.hasFiles) return `No guest can be started, migrated or changed${where}.`;
  if (cluster.facts.ignoresQuorum) return 'Pacemaker ignores the loss of quorum, and keeps running its resources.';
  const stopped = cluster.topology?.stopped ?? [];
  if (stopped.length > 0) return `${listNames(stopped)} ${isOrAre(stopped)} not running.`;
  const running = listRunning([], cluster);
  return cluster.capabilities?.runsWorkloads
    ? `By default, Pacemaker stops ${running.length === 0 ? 'all resources' : listNames(running)} without quorum.`
    : 'Services that need quorum stop.';
}

function describeTolerance({ facts, health }: ShownCluster): string {
  if (facts.lacksVotes || (facts.isPartial && !facts.quorum.quorate))
    return 'The files do not show how many more nodes may fail.';
  if (lacksMembers(facts))
    return `Quorum needs ${facts.quorum.quorum} of the ${facts.quorum.totalVotes} votes that are present.`;
  const critical = health.survives === 0 ? listCriticalNodes(facts) : [];
  const needed = critical.map(({ name }) => name);
  if (needed.length === 0) return `Quorum now tolerates ${counted(health.survives, 'node failure')}.`;
  const lost = `Quorum is lost if ${needed.length > 2 ? `one of ${listNames(needed)}` : needed.join(' or ')} fails.`;
  return critical.some(({ after }) => after.resets.length > 0)
    ? `${lost} Each remaining node with an armed watchdog is then reset, with everything that runs on it.`
    : lost;
}

/** Says which links still connect the nodes. Returns null if no link of the finding is down, or if no other link works. */
function describeSpareLinks({ links = [], ports = [] }: Finding, cluster: ShownCluster): string | null {
  const { linksDown } = cluster.facts;
  const pairs = new Set(linksDown.flatMap(({ link, nodes }) => (links.includes(link) ? nodes.join() : [])));
  const broken = new Set(linksDown.flatMap(({ link, nodes }) => (pairs.has(nodes.join()) ? link : [])));
  const spare = (cluster.facts.links ?? []).filter((link) => !broken.has(link));
  if (pairs.size === 0 || spare.length === 0) return null;
  if (spare.length > 1) return `Links ${listNames(spare.map(String), 8)} still connect the nodes.`;
  const [port, ...others] = ports;
  if (port === undefined || others.length > 0) return `If link ${spare.join()} fails too, these nodes lose contact.`;
  const running = listRunning([port.node], cluster);
  return `If link ${spare.join()} fails too, ${port.node} is cut off${running.length === 0 ? '' : `, with ${listNames(running)}`}.`;
}

function describeQuorumRisk(found: Finding, cluster: ShownCluster): string {
  const { fault, nodes } = found;
  const isHalted = cluster.health.causes.flatMap(withEffects).some((own) => own.fault === 'no-quorum');
  if (cluster.facts.isPartial ? isHalted : cluster.health.level === 'read-only') return describeHalt(cluster);
  if (fault === 'forced-quorum' || fault === 'forked-nodelist')
    return 'The other nodes can have quorum at the same time, and start the same workloads.';
  const isUnnamed = cluster.facts.isPartial === true && fault === 'node-absent';
  if (fault === 'witness-no-vote' || isUnnamed || areOut(nodes, cluster)) return describeTolerance(cluster);
  return (
    describeSpareLinks(found, cluster) ??
    `${nodes.length === 0 ? 'A node' : listNames(nodes)} may drop out of the cluster.`
  );
}

function describeRebootRisk({ fault, nodes }: Finding, { facts, health }: ShownCluster): string {
  if (fault === 'ha-not-enabled') return `After a reboot, HA could not start workloads on ${listNames(nodes)}.`;
  const online = facts.nodes.flatMap(({ name, state }) => (state !== 'absent' && nodes.includes(name) ? name : []));
  if (online.length === 0 || facts.nodes.length === 1)
    return `${nodes.length === 0 ? 'A node' : listNames(nodes)} may be unable to rejoin the cluster.`;
  const left = health.survives - online.length;
  const stays = `If ${listNames(online)} ${agree(online, 'restart')} and ${agree(online, 'stay')} out`;
  if (left < 0) return `${stays}, the cluster may lose quorum.`;
  return `${stays}, quorum tolerates ${left === 0 ? 'no further failure' : counted(left, 'more failure')}.`;
}

function describeConfigurationRisk({ fault, nodes }: Finding, cluster: ShownCluster): string {
  if (fault === 'trial-losses') return 'The problem remains if you keep the change.';
  if (fault === 'rollback-incomplete') return 'The cluster is not back in its state from before the change.';
  if (fault === 'timer-stopped') return 'The change may stay in effect on some nodes.';
  if (fault === 'conf-rejected') return 'The changes in that version do not take effect.';
  const where = nodes.length === 0 ? '' : ` on ${listNames(nodes)}`;
  const running = cluster.facts.hasFiles ? listRunning(nodes, cluster) : [];
  return running.length === 0
    ? `Changes to the shared configuration may fail${where}.`
    : `Changes to /etc/pve may fail${where}, and so may a restart or migration of ${listNames(running)}.`;
}

/** Says what a finding means for the workloads that it names. Returns null if it names none. */
function describeOutage({ workloads = [] }: Finding, { health }: ShownCluster): string | null {
  const own = new Set(workloads.map(({ id }) => id));
  const outages = health.outages.filter(({ id }) => own.has(id));
  const down = outages.filter(isDown);
  const ids = (down.length > 0 ? down : outages).map(({ id }) => id);
  if (ids.length === 0) return null;
  if (down.length === 0)
    return outages.every(({ fate }) => fate === 'outside')
      ? `The other nodes cannot take over ${listNames(ids)} until the fencing has succeeded.`
      : `${listNames(ids)} may be unavailable.`;
  if (down.every(({ fate }) => fate === 'frozen')) return `${listNames(ids)} will not start on another node.`;
  // Do not say that a fix is needed: Pacemaker restarts a resource by itself when a failure-timeout or shutdown-lock-limit expires.
  const end = down.every(({ fate }) => fate === 'awaits-fencing')
    ? 'until the fencing has succeeded'
    : 'as long as the cause remains';
  return `${listNames(ids)} ${agree(ids, 'stay')} down ${end}.`;
}

/** Says what the finding does to the cluster. Returns null for a finding that is only advice. */
export function describeHarm(found: Finding, cluster: ShownCluster): string | null {
  const { check = 'quorum', fault, impact, nodes, resets = [], subjects = [] } = found;
  // No rule knows what these lines mean for this cluster.
  if (fault === 'printed-trouble') return null;
  if (fault === 'state-unknown') return 'The app cannot tell whether the cluster has quorum, or what is running.';
  if (fault === 'unit-enabled-at-boot' && impact !== 'advice')
    return `${listNames(subjects)} may run twice after a reboot, which can corrupt data.`;
  if (impact === 'data') return describeDataRisk(found, cluster);
  if (resets.length > 0) {
    const running = listRunning(resets, cluster);
    return `The reset stops ${running.length === 0 ? `everything on ${listNames(resets)}` : listNames(running)} without a shutdown.`;
  }
  const outage = describeOutage(found, cluster);
  if (outage !== null) return outage;
  const protectedIds = listProtected(found, cluster);
  const isAllOff = (fault === 'ha-disarmed' || fault === 'ha-paused') && subjects.length === 0;
  if (isAllOff && protectedIds.length > 0)
    return `${listNames(protectedIds)} would not be restarted on another node after a failure.`;
  if (impact !== 'redundancy' && impact !== 'service') return null;
  // The sentences below follow from the kind of a fault. A paste lacks the constraints and settings that decide whether they are true.
  if (cluster.facts.isPartial && check !== 'quorum' && check !== 'reboot') return null;
  switch (check) {
    case 'quorum':
      return describeQuorumRisk(found, cluster);
    case 'configuration':
      return describeConfigurationRisk(found, cluster);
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

/** Returns the effects of these absent nodes, or of the lost quorum. */
export function describeLoss(names: readonly string[], cluster: ShownCluster): string[] {
  const { facts, guests = [], guestsWaiting = [], health } = cluster;
  const unknown = guests.filter(({ node, state }) => names.includes(node) && state === 'unknown');
  const stranded = unknown.flatMap(({ id, isInHa }) => (isInHa ? [] : id));
  const isHalted = health.level === 'read-only' || names.length === 0;
  // A cluster with /etc/pve may have guests that HA does not report.
  const knowsAll = unknown.length === 0 && (guests.length > 0 || !facts.hasFiles);
  const isEmpty = health.survives > 0 && guests.length > 0 && !guests.some(({ node }) => names.includes(node));
  const { answer, results = [] } = health.checks.find(({ id }) => id === 'workloads') ?? {};
  // A workload that counts as switched off may have been unmanaged, and have stopped with its node.
  const allRun = knowsAll && !isEmpty && answer === 'yes' && results.every((result) => result.answer !== 'off');
  return [
    ...(isHalted ? [describeHalt(cluster)] : []),
    ...(allRun && !isHalted ? ['No workload is down.'] : []),
    ...(stranded.length === 0
      ? []
      : [`${listNames(stranded)} ${isOrAre(stranded)} not managed by HA, and will not start on another node.`]),
    ...(isHalted || stranded.length > 0
      ? []
      : [isEmpty ? `No guest is on ${listNames(names)}.` : describeTolerance(cluster)]),
    ...guestsWaiting,
  ];
}
