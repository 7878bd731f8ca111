/**
 * The one assessment of a cluster: its partitions, nodes, findings and verdict, from the observations of its hosts. The app gives it
 * those of all hosts, and `pvecm` that of its own node. Nothing else derives these facts, so they cannot contradict each other. Pure.
 */
import { decidingOn, type Votes } from '../../quorum/failures.ts';
import { treeVotes } from '../../quorum/tree-votes.ts';
import { runChecks } from '../checks/run-checks.ts';
import type { Finding } from '../finding.ts';
import type { EngineStatus } from '../observation/engine-status.ts';
import { describeApply, describeFirewallChange, observeAgent, type AgentReport } from '../observation/from-agent.ts';
import { isProxmox, hasAgent } from '../observation/host-state.ts';
import { hostnameOf, valueOf, type Observation } from '../observation/observation.ts';
import type { OperationMark } from '../observation/operation-mark.ts';
import { armedWatchdogOf, mayUseWatchdogs } from '../observation/watchdog.ts';
import { hasStoppedTimer, TIMER_STOPPED } from '../observation/stopped-timer.ts';
import { isFinished } from '../observation/trial-state.ts';
import type { Acknowledgement } from '../past-events.ts';
import { verdictOf, type Verdict } from '../verdict.ts';
import { findContest } from './contest.ts';
import type { BrokenLink, ClusterFacts, Facts, HostFacts, NodeFacts, ReportedFacts } from './facts.ts';
import { listOmitted, listReporters, withoutFormerNodes, type ObservedHost, type Reporter } from './identify.ts';
import { findKilledGuests, type KilledGuests } from './killed-guests.ts';
import { listProxmoxNodes } from './live-nodes.ts';
import { decideStatus, isOut, withoutMistakes } from './node-state.ts';
import {
  agentOf,
  assessNodes,
  faultsOf,
  type AssessedNode,
  type HostEntry,
  type ListedMember,
  type Scene,
} from './nodes.ts';
import { withOffMarks, type MarkedNode } from './off-nodes.ts';
import { findPartitions, type Partition } from './partitions.ts';
import { decidePorts } from './port-state.ts';
import {
  findMarkedOperation,
  listOperationChanges,
  listReportedChanges,
  withoutOwnRestart,
} from './running-changes.ts';
import { findStoppedTrial } from './stopped-trial.ts';
import { withStoreFaults } from './store-faults.ts';
import { nameUnseenGuests } from './unseen-guests.ts';
import { listRunningOutside } from './workloads.ts';

export interface ClusterOperation {
  /** The operation that the app's own records have for this cluster. */
  readonly operation?: OperationMark | null;
  /** The ids of all those records. They are more current than their marks on the nodes. */
  readonly recordedIds?: readonly string[];
  /** The nodes that the administrator has marked as off on purpose, of any cluster. */
  readonly offMarks?: readonly MarkedNode[];
  /** The past events of this cluster that the administrator has acknowledged. */
  readonly acknowledged?: readonly Acknowledgement[];
  readonly isSimulated?: boolean;
}

export interface ObservedCluster<Host extends ObservedHost> extends ClusterOperation {
  /** The hosts that are configured as its nodes. */
  readonly hosts: readonly Host[];
  /** All other hosts. The cluster may list some of them. */
  readonly others?: readonly ObservedHost[];
  /** Only the app has a host list. */
  readonly entries?: readonly HostEntry[];
  /** The nodes as they were last known, for an engine that is down and has no nodelist. */
  readonly lastNodes?: readonly ListedMember[];
  /** The findings of the last assessment, which a change that has begun since does not explain. */
  readonly shownBefore?: Facts['shownBefore'];
}

export interface Assessment<R extends Reporter = Reporter> {
  /** The host whose nodelist and votes stand for the cluster. If none is reachable, it tells the last known state. */
  readonly primary: R;
  readonly reporters: readonly R[];
  readonly partitions: readonly Partition<R>[];
  readonly nodes: readonly AssessedNode<R>[];
  readonly facts: Facts;
  readonly findings: readonly Finding[];
  /** Also those of the nodes, and those that the headline says. */
  readonly allFindings: readonly Finding[];
  readonly verdict: Verdict;
}

/** Null when no host belongs to a cluster. */
export function assessCluster<Host extends ObservedHost>(
  observed: ObservedCluster<Host>,
): Assessment<Host & Reporter> | null {
  const { entries, hosts, lastNodes = [], others = [], recordedIds = [], shownBefore = [] } = observed;
  const reporters = withoutFormerNodes(listReporters(hosts));
  const live = reporters.filter(({ isLive }) => isLive);
  const found = findPartitions(live.length > 0 ? live : reporters);
  const { primary } = found;
  if (primary === undefined) return null;
  const partitions = live.length > 0 ? found.partitions : [];
  const omitted = primary.status.members.length === 0 ? [] : listOmitted(reporters, primary);
  const members = [...primary.status.members, ...omitted.map((node) => ({ ...node, state: 'absent' as const }))];
  const scene = { primary, partitions, reporters, others, entries: entries ?? [] };
  const unmarked = assessNodes(scene, members.length > 0 ? members : lastNodes).sort((a, b) => a.nodeId - b.nodeId);
  const operation = observed.operation ?? findMarkedOperation(reporters, recordedIds);
  const nodes = withOffMarks(unmarked, scene, observed.offMarks ?? []).map((node) =>
    operation?.nodes.includes(node.name) === true ? { ...node, isChanging: true as const } : node,
  );
  // A node that was removed, and is off, says what it said last.
  const listed = nodes.flatMap((node) => {
    const own = node.host && hostFacts(node.host, node.nodeId);
    return own === undefined
      ? []
      : { ...own, findings: withoutOwnRestart(withoutMistakes(own.findings, node), node, shownBefore) };
  });
  const contest = findContest(partitions, nodes);
  const runningOutside = listRunningOutside({ nodes, partitions });
  const unseenGuests = nameUnseenGuests({ nodes });
  const stored = live.map(({ observation }) => valueOf(observation.agent)?.acknowledged).find(Boolean);
  const facts: Facts = {
    cluster: {
      ...clusterFacts(scene, nodes),
      ...(operation !== null && { operation }),
      ...(contest !== null && { contest }),
      ...(observed.isSimulated === true && { isSimulated: true }),
      ...(runningOutside.length > 0 && { runningOutside }),
      ...(unseenGuests.length > 0 && { unseenGuests }),
    },
    hosts: listed.length > 0 ? listed : reporters.map((host) => hostFacts(host, null)),
    nodes,
    partitions,
    unlisted: hosts.flatMap(({ id, isLive, observation }) =>
      isLive && !nodes.some(({ host }) => host?.id === id) ? observation : [],
    ),
    hasHostList: entries !== undefined,
    changes: [...listOperationChanges(operation), ...listReportedChanges(nodes)],
    acknowledged: [...(observed.acknowledged ?? []), ...(stored ?? [])],
    shownBefore,
  };
  const { allFindings, checks, findings } = runChecks(facts);
  const verdict = verdictOf(facts.cluster, checks, [
    ...findings,
    ...allFindings.filter(({ isFromNode }) => isFromNode),
  ]);
  return { primary, reporters, partitions, nodes, facts, findings, allFindings, verdict };
}

/** For the commands of our agent, which have the reports of one or more nodes. */
export function assessReports(reports: readonly (AgentReport & { readonly engine: EngineStatus })[]): Assessment {
  const hosts = reports.map((report) => ({ id: report.hostname, isLive: true, observation: observeAgent(report, 0) }));
  const assessment = assessCluster({ hosts });
  if (assessment === null) throw new Error('no node has reported the state of the cluster');
  return assessment;
}

interface LiveNode extends Pick<Reporter, 'status'> {
  readonly nodeId: number;
}

function clusterFacts(scene: Scene<Reporter>, members: readonly AssessedNode[]): ReportedFacts {
  const { primary, reporters } = scene;
  const { engine, quorum, state } = primary.status;
  const live = members.flatMap(({ host, nodeId }) => (host?.isLive === true ? { nodeId, status: host.status } : []));
  const proxmox = listProxmoxNodes({ nodes: members });
  const hasWatchdogs = mayUseWatchdogs(members.flatMap(({ host }) => host?.observation ?? []));
  const portsOf = decidePorts(members, scene.partitions);
  const nodes = members.map((member): NodeFacts => {
    const ports = portsOf.get(member.nodeId) ?? [];
    return {
      ...nodeFacts(member, scene, findKilledGuests(member.name, proxmox), hasWatchdogs),
      ...(ports.length > 0 && { ports }),
    };
  });
  // The others have yet to notice that these are gone: their votes still count.
  const leaving = nodes.filter((node, index) => node.state === 'absent' && members[index]?.state === 'member');
  const linksDown = brokenLinks(live, nodes);
  const detours = detoursIn(live, nodes);
  const observations = reporters.flatMap(({ isLive, observation }) => (isLive ? observation : []));
  const votes = {
    quorate: quorum.quorate,
    expectedVotes: quorum.expectedVotes,
    totalVotes: leaving.reduce((sum, { votes }) => sum - votes, quorum.totalVotes),
    quorum: quorum.quorum,
    flags: quorum.flags,
    ...(quorum.tieNode !== undefined && { tieNode: quorum.tieNode }),
    ...(quorum.witness !== undefined && { witness: quorum.witness }),
  };
  const { lacksQuorumState, lacksVotes } = valueOf(primary.observation.partial) ?? {};
  const stoppedTrial = findStoppedTrial(members);
  const unnamedVotes = nodes.reduce(
    (rest, node) => rest - node.votes,
    quorum.expectedVotes - (quorum.witness?.votes ?? 0),
  );
  return {
    ...(stoppedTrial !== null && { stoppedTrial }),
    ...(primary.observation.partial && { isPartial: true, ...(unnamedVotes > 0 && { unnamedVotes }) }),
    ...(lacksVotes && { lacksVotes }),
    ...(lacksQuorumState && { lacksQuorumState }),
    reporter: {
      name: hostnameOf(primary.observation),
      isLive: primary.isLive,
      engine: state.kind,
      readOnly: readOnlyOf(primary),
    },
    nodes,
    detours,
    ...withStoreFaults(votes, nodes, primary),
    deciding: decidingOn(engine, hasAgent(primary.observation)),
    hasFiles: reporters.some(({ observation }) => hasAgent(observation) || isProxmox(observation)),
    ...(reporters.some(({ observation }) => isProxmox(observation)) && { hasMaintenanceMode: true }),
    ...(valueOf(primary.observation.cib)?.options?.fencing?.properties['no-quorum-policy'] === 'ignore' && {
      ignoresQuorum: true,
    }),
    apart: pairsApart(detours, members, linksDown),
    links: [...new Set(members.flatMap(({ addresses }) => addresses.map(({ link }) => link)))],
    linksDown,
    qdeviceAway: isQDeviceAway(quorum),
    // A cluster has one change at a time. The nodes may be at different stages of it.
    underWay: observations.flatMap((observation) => describeChange(observation) ?? []).slice(0, 1),
  };
}

function readOnlyOf({ observation, status }: Reporter): ReportedFacts['reporter']['readOnly'] {
  const files = valueOf(observation.agent)?.fileSystem;
  if (files?.writability.kind !== 'read-only') return null;
  if (!files.synced) return { reason: null };
  const { minority } = treeVotes(status.engine, status.quorum, status.members);
  return minority ? { reason: minority.cause, forcing: minority.advice } : { reason: files.writability.reason };
}

/** One node may notice a detour before the others do, and may still tell of one to a node that has left. */
function detoursIn(live: readonly LiveNode[], nodes: readonly NodeFacts[]): ReportedFacts['detours'] {
  const ring = new Set(nodes.flatMap(({ nodeId, state }) => (state === 'absent' ? [] : nodeId)));
  const told = live
    .filter(({ nodeId }) => ring.has(nodeId))
    .flatMap(({ status }) => status.detours ?? [])
    .filter(({ from, through, to }) => ring.has(from) && ring.has(to) && ring.has(through));
  return [...Map.groupBy(told, ({ from, to }) => pairOf(from, to).join()).values()].flatMap((same) => same.slice(0, 1));
}

const isQDeviceAway = ({ witness: qdevice }: Votes): boolean =>
  qdevice !== undefined && qdevice.votes > 0 && !qdevice.members.some(({ votes }) => votes);

function nodeFacts(
  member: AssessedNode,
  scene: Scene<Reporter>,
  killedAtStop: KilledGuests | null,
  hasWatchdogs: boolean,
): NodeFacts {
  const { primary } = scene;
  const { entry, faults, host, inStandby, name, nodeId, storeFault, votes } = member;
  const part = faults.find(({ id }) => id !== TIMER_STOPPED)?.part;
  const state = stateOf(member, primary);
  const load = host?.isLive === true && host.observation.source === 'agent' ? valueOf(host.observation.load) : null;
  const watchdog = host && armedWatchdogOf(host.observation);
  const guests = valueOf(primary.observation.agent)?.guestCounts ?? null;
  return {
    nodeId,
    name,
    votes,
    state,
    status: decideStatus(member, scene),
    hasReported: host?.isLive === true,
    inStandby,
    ...(member.standby?.isForeign === true && { hasForeignStandby: true }),
    ...(member.offMark?.isOff === true && { isOff: true }),
    ...(member.isChanging && { isChanging: true }),
    ...((state === 'absent' || !primary.isLive) &&
      entry !== undefined &&
      (host?.isLive === true || entry.contact === 'connected') && { isOn: true }),
    ...((part === 'files' || part === 'machine') && { fault: part }),
    ...(storeFault !== undefined && { storeFault }),
    ...(entry?.resetsAtMs !== undefined && { resetsAtMs: entry.resetsAtMs }),
    ...(entry?.isWatchdogExpiring === true && host?.isLive === true && { mayBeReset: true }),
    ...(watchdog && { isWatchdogArmed: true }),
    ...(watchdog === undefined && hasWatchdogs && { isWatchdogUnknown: true }),
    ...(killedAtStop !== null && { killedAtStop }),
    freeMemory: load === null ? null : load.memoryTotal - load.memoryUsed,
    guests: guests === null ? null : (guests.find(({ node }) => node === name)?.guests ?? 0),
  };
}

function stateOf(member: AssessedNode, primary: Reporter): NodeFacts['state'] {
  const outage = member.faults[0]?.part;
  const agent = agentOf(member);
  if (isOut(member)) return 'absent';
  if (outage === 'files' || (agent !== null && agent.fileSystem?.synced !== true)) return 'behind';
  // The votes of an earlier ring count until enough members have /etc/pve (quorum/succession.ts).
  const { predecessors = [] } = primary.status.quorum;
  return member.host !== primary && predecessors.length > 0 ? 'behind' : 'member';
}

const pairOf = (a: number, b: number): [number, number] => (a < b ? [a, b] : [b, a]);

/**
 * A link is down when one of its ends says so, because traffic needs both directions. The hosts are read at different times, so an end
 * counts only if it has the peer as a member too.
 */
function brokenLinks(live: readonly LiveNode[], nodes: readonly NodeFacts[]): BrokenLink[] {
  const ring = new Set(nodes.flatMap(({ nodeId, state }) => (state === 'absent' ? [] : nodeId)));
  const found = new Map<string, BrokenLink>();
  for (const { nodeId, status } of live) {
    if (!ring.has(nodeId)) continue;
    for (const { link, peer, state } of status.links) {
      const isMember = status.members.some((node) => node.nodeId === peer && node.state === 'member');
      if (state !== 'down' || !ring.has(peer) || !isMember) continue;
      const pair = pairOf(nodeId, peer);
      found.set(`${pair.join()} ${link}`, { nodes: pair, link });
    }
  }
  return [...found.values()].sort((a, b) => a.nodes[0] - b.nodes[0] || a.nodes[1] - b.nodes[1] || a.link - b.link);
}

/** The bundled engine names its detours on every node. For the other pairs, only their own ends know. */
function pairsApart(
  detours: ReportedFacts['detours'],
  members: readonly AssessedNode[],
  linksDown: readonly BrokenLink[],
): ClusterFacts['apart'] {
  const links = new Set(members.flatMap(({ addresses }) => addresses.map(({ link }) => link))).size;
  const cut = [...Map.groupBy(linksDown, ({ nodes }) => nodes.join()).values()].flatMap((down) =>
    down.length >= links ? down.slice(0, 1).map(({ nodes }) => nodes) : [],
  );
  const forwarded = detours.map(({ from, to }) => pairOf(from, to));
  return [...new Map([...cut, ...forwarded].map((pair) => [pair.join(), pair])).values()];
}

/** A sentence about the change that waits for its confirmation on this host. */
function describeChange(observation: Observation): string | null {
  const { agent, trial } = observation;
  if (agent.state === 'known') return agent.value.underWay;
  const state = valueOf(trial);
  if (state === null || state.decided === 'confirmed' || hasStoppedTimer(observation)) return null;
  if (state.meta.firewall !== undefined) return isFinished(state) ? null : describeFirewallChange(state.meta);
  return state.decided === 'open' ? describeApply(state.meta) : null;
}

const hostFacts = ({ isLive, observation }: Reporter, nodeId: number | null): HostFacts => ({
  name: hostnameOf(observation),
  nodeId,
  isLive,
  observation,
  findings: isLive ? faultsOf(observation) : [],
});
