/** Turns the assessment of a cluster into the view that the page gets. Pure. */
import { listBuilds } from '../../../agent/core/health/observation/host-state.ts';
import { armedWatchdogOf } from '../../../agent/core/health/observation/watchdog.ts';
import { forecastMembership } from '../../../agent/core/health/forecast/membership.ts';
import { deferAdvice } from '../../../agent/core/health/checks/defer-advice.ts';
import { findRejectedConf } from '../../../agent/core/health/faults/rejected-conf.ts';
import { ownFindings } from '../../../agent/core/health/faults/reported-by-nodes.ts';
import { clusterFencingOf } from '../../../agent/core/health/observation/fencing.ts';
import { counted } from '../../../agent/core/counted.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { assessCluster, type Assessment, type ClusterOperation } from '../../../agent/core/health/cluster/assess.ts';
import type { Reporter } from '../../../agent/core/health/cluster/identify.ts';
import { withoutMistakes } from '../../../agent/core/health/cluster/node-state.ts';
import { listConfirming, type AssessedNode, type HostEntry } from '../../../agent/core/health/cluster/nodes.ts';
import { isMarkOf } from '../../../agent/core/health/cluster/off-nodes.ts';
import { withoutOwnRestart } from '../../../agent/core/health/cluster/running-changes.ts';
import { listPlacements } from '../../../agent/core/health/cluster/workloads.ts';
import { entryOf, isCausedBy } from '../../../agent/core/health/faults/catalogue.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import { valueOf, hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import { describeTopology } from '../../../agent/core/health/topology/topology.ts';
import { verdictOf } from '../../../agent/core/health/verdict.ts';
import { withDiagnosedPorts } from '../../../agent/core/repair/diagnosis.ts';
import { formatRingId } from '../../../agent/core/totem/ids.ts';
import { withFullStop } from '../../../agent/core/typography.ts';
import type { CheckupState, ClusterMember, ClusterState, ConnectionState, DiagnosisState } from '../api.ts';
import { confTrial } from './conf-trial.ts';
import { resetOf } from './health.ts';
import { diskVersionOf, expiringWatchdogOf, troubleOn, openFirewallChangeOf, openApplyOf } from './host-facts.ts';
import { observedHostOf, type HostReport, type ReportedHost } from './host-report.ts';
import { memberLinks } from './member-links.ts';
import { explainStoreFaults } from '../../../agent/core/health/node/store-fault.ts';

/** A host entry, to find the host of members without a report. */
export interface KnownHost {
  readonly id: string;
  readonly address: string;
  readonly connection: ConnectionState | null;
  /** The host has no agent that answers. False while the app may still be connecting to it. */
  readonly agentFailed?: boolean;
  /** The start of a standby that only this app knows. */
  readonly maintenanceMs?: number | null;
  /** The title of the operation by which this app changes it now. */
  readonly changing?: string | null;
  /** A rolling run has put it into standby, and does not expect it to be away now. */
  readonly mustStay?: boolean;
}

/** Hosts without our agent are read every few seconds; their data counts as old after this time, in milliseconds. */
const OLD_MS = 10_000;

export const isOld = (heardMs: number, nowMs: number): boolean => nowMs - heardMs > OLD_MS;

type Member = ReportedHost & Reporter;

/** The same cluster with its check-up and its diagnosis, and with the verdict that follows from all three. */
export function withCheckup<State extends ClusterState>(
  cluster: State,
  checkup: CheckupState,
  diagnosis?: DiagnosisState,
): State {
  // Drop two kinds of findings from an old health check: those about nodes or the QDevice, which may have changed since, and those
  // that the live assessment also checks.
  const isOutdated = (found: Finding): boolean =>
    checkup.isOld && (isCausedBy(found, 'membership') || entryOf(found).healthCheck === 'too');
  const { contest } = cluster.facts;
  // A forced quorum may have begun or ended since the health check.
  const stored = (checkup.last?.news ?? []).flatMap((found) =>
    found.isDeferred === true && contest === undefined ? [] : deferAdvice(found, contest),
  );
  const news = [...stored.filter((found) => !isOutdated(found)), ...(diagnosis?.causes ?? [])];
  const ofNodes = cluster.health.causes.filter(({ isFromNode }) => isFromNode);
  return {
    ...cluster,
    ...(diagnosis &&
      !cluster.isShutDown && {
        diagnosis,
        members: cluster.members.map((member) => withDiagnosedPorts(member, diagnosis.causes)),
        facts: {
          ...cluster.facts,
          nodes: cluster.facts.nodes.map((node) => withDiagnosedPorts(node, diagnosis.causes)),
        },
      }),
    checkup: { ...checkup, last: checkup.last && { ...checkup.last, news: stored } },
    health: verdictOf(cluster.facts, cluster.health.checks, [...cluster.findings, ...ofNodes, ...news]),
  };
}

interface Surroundings extends ClusterOperation {
  /** The reports of the hosts that are not configured as nodes of this cluster. */
  readonly others?: readonly HostReport[];
}

/** `cluster` is the input of the assessment. */
export function observeCluster(
  reports: readonly HostReport[],
  hosts: readonly KnownHost[],
  previous: ClusterState | null,
  nowMs: number,
  { others = [], ...operation }: Surroundings,
) {
  const observed = reports.map(observedHostOf);
  const resets = new Map(
    observed.map((host) => [
      host.id,
      resetOf(
        previous?.members.find(({ hostId }) => hostId === host.id),
        host,
        nowMs,
      ),
    ]),
  );
  // A host that has reported is in the list, whatever the caller says.
  const unlisted = observed.flatMap((host): KnownHost | [] =>
    hosts.some((known) => known.id === host.id) ? [] : { id: host.id, address: '', connection: null },
  );
  const known = [...hosts, ...unlisted];
  const expiring = new Set(observed.flatMap((host) => (expiringWatchdogOf(host) === null ? [] : host.id)));
  const cluster = {
    hosts: observed,
    others: others.map(observedHostOf),
    entries: known.map((host) => ({
      ...toHostEntry(host, resets.get(host.id)?.resetsAtMs),
      isWatchdogExpiring: expiring.has(host.id),
    })),
    lastNodes: previous?.members ?? [],
    ...operation,
    shownBefore: [previous, ...(previous?.members ?? [])].flatMap((shown) => shown?.findings ?? []),
  };
  return { cluster, known, resets };
}

/** With no member reachable it is the last known state, and `reportedBy` is null. Null when no host belongs to a cluster. */
export function clusterView(
  id: string,
  name: string,
  reports: readonly HostReport[],
  hosts: readonly KnownHost[],
  previous: ClusterState | null,
  nowMs: number,
  surroundings: Surroundings = {},
): ClusterState | null {
  const { cluster, known, resets } = observeCluster(reports, hosts, previous, nowMs, surroundings);
  const assessment = assessCluster(cluster);
  if (assessment === null) return null;
  const { facts, findings, nodes, partitions, primary, verdict } = assessment;
  const { isLive, report, status } = primary;
  const reachable = assessment.reporters.filter((host) => host.isLive);
  const ring = status.state.kind === 'down' ? [] : status.members.filter(({ state }) => state === 'member');
  const links = memberLinks(
    reachable.map((host) => host.status),
    ring.map(({ nodeId }) => nodeId),
  );
  const { writeFault } = facts.cluster;
  const members = nodes.map((node, index): ClusterMember => {
    const host = known.find((candidate) => candidate.id === node.entry?.id);
    const before = previous?.members.find(({ nodeId }) => nodeId === node.nodeId);
    const after =
      isLive && node.state === 'member' ? forecastMembership(facts.cluster, { nodeIds: [node.nodeId] }) : null;
    const mark = surroundings.offMarks?.find((marked) => isMarkOf(marked, status.clusterName, node));
    return {
      ...describeNode(node, host, assessment),
      ...(mark && node.offMark && { offMark: { ...node.offMark, sinceMs: mark.sinceMs, version: mark.version } }),
      links: links.get(node.nodeId) ?? [],
      maintenanceMs: !node.inStandby
        ? null
        : node.standby === undefined
          ? (host?.maintenanceMs ?? null)
          : (node.standby.sinceMs ?? before?.maintenanceMs ?? nowMs),
      ...resets.get(node.host?.id ?? ''),
      guests: facts.cluster.nodes[index]?.guests ?? null,
      ifItFailed: after && {
        votes: after.votes,
        quorate: after.quorate,
        ...(after.lacksStores && { lacksStores: true }),
      },
    };
  });
  const told = isLive ? (report?.fileSystem?.writability.kind ?? 'unknown') : 'unknown';
  const [watchdog] = reachable
    .flatMap((host) => armedWatchdogOf(host.observation) ?? [])
    .sort((a, b) => a.timeoutS - b.timeoutS);
  const fencing = clusterFencingOf(
    reachable.map(({ observation }) => ({ name: hostnameOf(observation), observation })),
  );
  const confirming = listConfirming(assessment);
  // Our agents read a trial from /etc/pve, where it never ends for a node that is cut off. Any other host tells of its own timer.
  const onTrial = reachable.filter((host) => host.observation.agent.state !== 'known' || confirming.includes(host));
  const workloads = listPlacements(facts);
  const builds = listBuilds(
    facts.hosts.flatMap(({ nodeId, observation }) => {
      const member = members.find((listed) => listed.nodeId === nodeId);
      return member === undefined ? [] : { name: member.name, observation };
    }),
  );

  const view: ClusterState = {
    id,
    name,
    engine: status.engine,
    engineState: status.state,
    transport: status.transport,
    configVersion: status.configVersion,
    ringId: status.ringId === null ? null : formatRingId(status.ringId),
    quorum: status.quorum,
    members,
    links: isLive ? status.links : [],
    reportedBy: isLive ? primary.id : null,
    asOfMs: isLive && !isOld(primary.heardMs, nowMs) ? null : primary.heardMs,
    summary:
      isLive && writeFault !== undefined
        ? `Read-only. ${explainStoreFaults(writeFault.faults)}`
        : votesWords(status, isLive, facts.cluster.isPartial),
    health: verdict,
    checkup: { last: null, isOld: false, isRunning: false, error: null },
    facts: facts.cluster,
    findings,
    islands:
      partitions.length > 1 ? partitions.map(({ nodeIds, quorate, votes }) => ({ nodeIds, quorate, votes })) : [],
    ...(workloads !== null && { workloads }),
    topology: describeTopology(assessment),
    // pmxcfs learns of a lost quorum a moment after the engine.
    writability: told === 'writable' && !status.quorum.quorate ? 'unknown' : told,
    apply: openApply(onTrial),
    firewallChange: openFirewallChange(onTrial),
    rejectedConf: findRejectedConf(facts.hosts),
    ...(watchdog !== undefined && { watchdog }),
    ...(fencing !== undefined && { fencing }),
    ...(builds.length > 0 && { builds }),
    adopted: null,
  };
  const trial = confTrial(view, reachable, previous?.trial ?? null, nowMs);
  return withShutdown(trial === null ? view : { ...view, trial });
}

/** While a shutdown explains the state of the cluster, its nodes are off or changing, and have no trouble. */
function withShutdown(view: ClusterState): ClusterState {
  const { facts, health, members, reportedBy } = view;
  const expects = facts.operation?.expects;
  if (expects?.kind !== 'shutdown' || !health.isSound) return view;
  const why = expects.phase === 'starting' && { why: 'Waiting for it to boot.' };
  const calm = ({ findings: _findings, ...member }: ClusterMember): ClusterMember => {
    const { isOut, responds } = member.status;
    const isAway = isOut && reportedBy !== null && expects.nodes.includes(member.name);
    const status = responds
      ? ({ state: 'changing', isOut: true } as const)
      : ({ state: 'off', isOut: true, ...why } as const);
    return { ...member, trouble: null, ...(isAway && { status }) };
  };
  return { ...view, isShutDown: true, findings: [], members: members.map(calm) };
}

function toHostEntry(
  { address, agentFailed, changing, connection, id, maintenanceMs, mustStay }: KnownHost,
  resetsAtMs?: number,
): HostEntry {
  const kind = connection?.kind ?? 'unreachable';
  return {
    id,
    address,
    contact: kind === 'connected' || kind === 'unreachable' ? kind : 'unknown',
    responds:
      connection?.kind === 'unreachable' ? connection.refused === true : !['connecting', 'unreachable'].includes(kind),
    ...(connection?.kind === 'unreachable' && { lostAtMs: connection.sinceMs }),
    hasNoAgent: agentFailed === true,
    inStandby: typeof maintenanceMs === 'number',
    isChanging: typeof changing === 'string',
    mustStay: mustStay === true,
    resetsAtMs,
  };
}

function describeNode(
  node: AssessedNode<Member>,
  host: KnownHost | undefined,
  { facts }: Assessment<Member>,
): Omit<ClusterMember, 'guests' | 'ifItFailed' | 'links' | 'maintenanceMs'> {
  const { faults, left, name, nodeId, standby, state, votes } = node;
  const own = node.host?.isLive === true ? node.host : null;
  const findings = withoutOwnRestart(withoutMistakes(faults, node), node, facts.shownBefore);
  const { contest } = facts.cluster;
  // A node's own words end with its advice, such as to start its engine.
  const cause = contest?.others.includes(name) === true ? faults[0]?.message : undefined;
  const trouble = troubleOf(node, own, cause);
  // Another node may run with other addresses for this one.
  const local = state === 'member' ? own?.status.members.find((member) => member.local) : undefined;
  const addresses = node.addresses.map((listed) => local?.addresses.find(({ link }) => link === listed.link) ?? listed);
  const { ports, status = { state: 'unknown' } } = facts.cluster.nodes.find((known) => known.nodeId === nodeId) ?? {};
  return {
    nodeId,
    name,
    votes,
    addresses: addresses.map((address) => withInterface(address, own)),
    state,
    ...(state === 'absent' && left && { left }),
    status,
    ...(ports && { ports }),
    hostId: host?.id ?? null,
    ...(standby !== undefined && { standby }),
    ...(host?.changing && { changing: host.changing }),
    runningVersion: own === null || own.status.state.kind === 'down' ? null : own.status.configVersion,
    diskVersion: own && diskVersionOf(own),
    trouble,
    ...(own?.report?.trouble?.part === 'machine' && { machineFault: own.report.trouble.reason }),
    ...(findings.length > 0 &&
      own !== null && { findings: ownFindings({ findings, name }).map((found) => deferAdvice(found, contest)) }),
  };
}

/** The part that is down on a node. `cause` replaces the node's own words. */
function troubleOf({ faults: [first] }: AssessedNode, own: Member | null, cause?: string): ClusterMember['trouble'] {
  if (first?.part !== 'engine' && first?.part !== 'files') return null;
  const told = own && troubleOn(own);
  return { part: first.part, reason: cause ?? withFullStop(told?.part === first.part ? told.reason : first.summary) };
}

function withInterface(
  own: ClusterMember['addresses'][number],
  host: Member | null,
): ClusterMember['addresses'][number] {
  const found = host && valueOf(host.observation.addresses)?.find(({ address }) => address === own.address);
  return found ? { ...own, interface: found.interface } : own;
}

function votesWords({ state, quorum }: EngineStatus, live: boolean, isPartial = false): string {
  if (isPartial && quorum.quorum === 0) return 'The votes are unknown.';
  if (live && state.kind === 'down') return 'No reachable node is a cluster member.';
  if (quorum.quorum === 0 && state.kind === 'operational')
    return 'No votes are counted: Corosync has no quorum provider.';
  const { quorate, totalVotes, expectedVotes } = quorum;
  const votes = quorate
    ? `Quorate: ${totalVotes} of ${counted(expectedVotes, 'vote')}, ${quorum.quorum} needed.`
    : `No quorum: ${totalVotes} of ${counted(expectedVotes, 'vote')}, ${quorum.quorum} needed.`;
  return live ? votes : `Last known: ${votes}`;
}

/** Returns the report of the node that would roll back first. */
function openFirewallChange(seen: readonly Member[]): NonNullable<ClusterState['firewallChange']> | null {
  const all = seen.flatMap((host) => {
    const open = openFirewallChangeOf(host);
    return open === null ? [] : [{ ...open, atMs: host.reportedMs }];
  });
  const endOf = ({ atMs, remainingMs }: (typeof all)[number]): number => atMs + (remainingMs ?? Infinity);
  return all.toSorted((a, b) => endOf(a) - endOf(b))[0] ?? null;
}

/** Without quorum nobody can write the end of a trial into /etc/pve, but each node rolls back by its own clock. */
function hasRolledBack({ report, status: engine }: Member): boolean {
  const apply = report?.apply ?? null;
  if (apply === null || engine.quorum.quorate) return false;
  // A node that has ended its trial has no clock for it any more.
  const isOver = apply.remainingMs === 0 || (apply.remainingMs === null && apply.phase === 'confirm');
  return isOver && engine.configVersion !== apply.version;
}

/** The apply in progress, with the shortest remaining time of all nodes. */
function openApply(seen: readonly Member[]): ClusterState['apply'] {
  const all = seen.flatMap((host) => {
    const open = openApplyOf(host);
    return open === null || hasRolledBack(host) ? [] : [{ ...open, atMs: host.reportedMs }];
  });
  const [first] = all;
  if (first === undefined) return null;
  const same = all.filter(({ id }) => id === first.id);
  const ends = same.flatMap(({ remainingMs, atMs }) => (remainingMs === null ? [] : [atMs + remainingMs]));
  return ends.length === 0 ? first : { ...first, remainingMs: Math.min(...ends) - first.atMs };
}
