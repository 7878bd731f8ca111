/** Combines the reports of its members into the view of one cluster. Pure. */
import { counted } from '../../../agent/counted.ts';
import { collectFacts, type Source } from '../../../agent/health/cluster/collect.ts';
import type { Inspection } from '../../../agent/health/cluster/facts.ts';
import { clusterFindings, ownFindings } from '../../../agent/health/cluster/rules.ts';
import type { Finding } from '../../../agent/health/finding.ts';
import { findingsIn } from '../../../agent/health/node/reported.ts';
import { verdictOf } from '../../../agent/health/verdict.ts';
import { formatRingId } from '../../../agent/totem/ids.ts';
import type { Departure, EngineStatus, MemberStatus } from '../../../agent/engine/engine.ts';
import { decidingOn } from '../../../agent/quorum/failures.ts';
import { partAfter } from '../../../agent/quorum/part-after.ts';
import type { NodeReport, HealthProblem, Standby } from '../../../agent/rpc/api.ts';
import type { CheckupState, ClusterIsland, ClusterMember, ClusterState, ConnectionState, ShownReport } from '../api.ts';
import { confTrial } from './conf-trial.ts';
import { withoutFormerNodes } from './former-nodes.ts';
import { resetOf, whyDown } from './health.ts';
import { memberLinks } from './member-links.ts';
import { mostCredibleFirst } from './report-ranking.ts';

type PathFacts = Pick<EngineStatus, 'detours' | 'engine' | 'links' | 'localNode' | 'quorum'>;
type Voter = Pick<EngineStatus['members'][number], 'nodeId' | 'votes'>;

/**
 * Finds what a failure costs while some members reach each other only through a third one: when that one fails, the
 * others lose each other. `engines`: the reports of all reachable nodes; `ring`: its members; `hasFiles`: they have
 * our /etc/pve. The returned function tells what is left without one of them.
 */
function failuresOnBrokenPaths(
  engines: readonly PathFacts[],
  ring: readonly Voter[],
  hasFiles: boolean,
): (failed: number, of: PathFacts) => { readonly votes: number; readonly quorate: boolean } {
  const apart = new Set<string>();
  if (engines.some(({ detours = [] }) => detours.length > 0)) {
    for (const { links, localNode } of engines)
      for (const [peer, all] of Map.groupBy(links, (one) => one.peer))
        if (all.every(({ state }) => state === 'down')) apart.add(pair(localNode, peer));
  }
  const isJoined = (a: number, b: number): boolean => !apart.has(pair(a, b));
  return (failed, { engine, quorum }) => {
    const { quorate, votes } = partAfter(ring, quorum, decidingOn(engine, hasFiles), { gone: [failed], isJoined });
    return { votes, quorate };
  };
}

const pair = (a: number, b: number): string => (a < b ? `${a} ${b}` : `${b} ${a}`);

/** The last report of a host, and whether the host is still reachable. */
export interface HostReport {
  readonly hostId: string;
  readonly reachable: boolean;
  readonly report: NodeReport;
  /** When it arrived, by this computer's clock. */
  readonly reportedMs: number;
  /** When the host last answered at all. */
  readonly heardMs: number;
  /** The facts from which the report of a host without our agent was made. */
  readonly inspection?: Inspection | null;
}

/** A host entry, to find the host of members without a report. */
export interface KnownHost {
  readonly id: string;
  readonly address: string;
  readonly connection: ConnectionState;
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

export const shownReport = ({ guests: _, engine: __, findings: ___, ...own }: NodeReport): ShownReport => own;

type Engine = NonNullable<NodeReport['engine']>;
type EngineReport = HostReport & { readonly report: NodeReport & { readonly engine: Engine } };

const hasEngine = (one: HostReport): one is EngineReport => one.report.engine !== null;

/** Corosync tells of votes and of quorum in two messages, so for a moment a report may claim quorum with too few votes. */
function withBackedQuorum(one: EngineReport): EngineReport {
  const { engine } = one.report;
  const { expectedVotes, flags, quorate, quorum, totalVotes, witness } = engine.quorum;
  // With a tie breaker half of the votes are enough, and with master_wins the witness decides alone (votequorum(5)).
  const isTie = flags.includes('AutoTieBreaker') && totalVotes * 2 === expectedVotes;
  if (!quorate || totalVotes >= quorum || isTie || witness !== undefined) return one;
  return { ...one, report: { ...one.report, engine: { ...engine, quorum: { ...engine.quorum, quorate: false } } } };
}

/** The same cluster with its check-up, and with the verdict that follows from both. */
export const withCheckup = <State extends ClusterState>(cluster: State, checkup: CheckupState): State => ({
  ...cluster,
  checkup,
  health: verdictOf(cluster.facts, cluster.findings, checkup.last?.news ?? []),
});

/**
 * The cluster as its most credible reachable member reports it. With none reachable it is the last known state, and
 * `reportedBy` is null. Null when no report has an engine.
 */
export function clusterView(
  id: string,
  name: string,
  reports: readonly HostReport[],
  hosts: readonly KnownHost[],
  previous: ClusterState | null,
  nowMs: number,
): ClusterState | null {
  const seen = withoutFormerNodes(reports.filter(hasEngine).map(withBackedQuorum));
  const reachable = seen.filter((one) => one.reachable);
  const [best] = mostCredibleFirst(reachable.length > 0 ? reachable : seen);
  if (best === undefined) return null;
  const { engine, fileSystem } = best.report;
  const live = best.reachable;
  const confirming = confirmingOf(best, reachable);
  const standby = standbyIn(confirming.length > 0 ? confirming : [best]);

  // An engine that is down may not know the nodelist; then the last known members are shown.
  const ringMembers = engine.state.kind === 'down' ? [] : engine.members.filter((one) => one.state === 'member');
  const source: readonly (MemberStatus | ClusterMember)[] =
    engine.members.length > 0 ? engine.members : (previous?.members ?? []);
  const guests = best.report.guests ?? null;
  const links = memberLinks(
    reachable.map(({ report }) => report.engine),
    ringMembers.map((one) => one.nodeId),
  );
  // Hosts without our agent report no version, and may have no /etc/pve.
  const hasFiles = best.report.agentVersion !== '';
  const afterFailure = failuresOnBrokenPaths(
    reachable.map(({ report }) => report.engine),
    ringMembers,
    hasFiles,
  );
  const members = source.map((one): ClusterMember => {
    const state = engine.state.kind === 'down' && live ? 'absent' : one.state;
    const own = seen.find((each) => isReportOf(one, each));
    const answering = own?.reachable === true ? own.report : null;
    const runs = answering !== null && answering.engine.state.kind !== 'down';
    const hostId = own?.hostId ?? hostByAddress(one, hosts);
    const told = answering === null ? [] : findingsIn(answering);
    // A node that is cut off takes the others for dead. The ring that is shown knows better.
    const isMistaken = state === 'absent' && told.some(hearsNobody);
    const findings = isMistaken ? told.filter((found) => !hearsNobody(found)) : told;
    const marked = standby.find(({ nodeId }) => nodeId === one.nodeId);
    const before = previous?.members.find(({ nodeId }) => nodeId === one.nodeId);
    const trouble = answering === null ? null : healthProblemOf(answering);
    const shownName = one.name ?? one.addresses[0]?.address ?? `node ${one.nodeId}`;
    const host = hosts.find(({ id: known }) => known === hostId);
    return {
      nodeId: one.nodeId,
      name: shownName,
      votes: one.votes,
      addresses: one.addresses.map((own) => withInterface(own, answering)),
      state,
      links: links.get(one.nodeId) ?? [],
      ...(state === 'absent' && one.left && { left: one.left }),
      down:
        state === 'absent' || trouble?.part === 'engine'
          ? whyDown({
              left: one.left === undefined ? null : byOwnClock(one.left, best),
              connection: host?.connection ?? null,
              agentFailed: host?.agentFailed === true,
              isAdopted: !hasFiles,
              engine: answering?.engine ?? null,
              trouble: own === undefined || answering === null || isMistaken ? null : foundHealthProblem(own),
            })
          : null,
      hostId,
      // A standby silences the alarm for a node that is away, and that of a run must not hide a crash.
      maintenanceMs:
        state === 'absent' && host?.mustStay === true
          ? null
          : marked === undefined
            ? (host?.maintenanceMs ?? null)
            : (marked.sinceMs ?? before?.maintenanceMs ?? nowMs),
      ...(marked !== undefined && { standby: marked }),
      ...(host?.changing && { changing: host.changing }),
      ...resetOf(before, answering, nowMs),
      runningVersion: runs ? answering.engine.configVersion : null,
      diskVersion: answering?.localConfigVersion ?? null,
      trouble,
      ...(answering?.trouble?.part === 'machine' && { machineFault: answering.trouble.reason }),
      ...(findings.length > 0 && { findings: ownFindings({ findings, name: shownName }) }),
      guests: guests === null ? null : (guests.find(({ node }) => node === one.name)?.guests ?? 0),
      ifItFailed: live && state === 'member' ? afterFailure(one.nodeId, engine) : null,
    };
  });
  members.sort((a, b) => a.nodeId - b.nodeId);
  const facts = collectFacts({ shown: sourceOf(best, members), all: sourcesOf(seen, members), members });
  const found = clusterFindings(facts);
  const told = live ? (fileSystem?.writability.kind ?? 'unknown') : 'unknown';
  // pmxcfs learns of a lost quorum a moment after the engine.
  const writability = told === 'writable' && !engine.quorum.quorate ? 'unknown' : told;
  const [watchdog] = reachable
    .flatMap(({ report }) => report.armedWatchdog ?? [])
    .sort((a, b) => a.timeoutS - b.timeoutS);

  const view: ClusterState = {
    id,
    name,
    engine: engine.engine,
    engineState: engine.state,
    transport: engine.transport,
    configVersion: engine.configVersion,
    ringId: engine.ringId === null ? null : formatRingId(engine.ringId),
    quorum: engine.quorum,
    members,
    links: live ? engine.links : [],
    reportedBy: live ? best.hostId : null,
    asOfMs: live && !isOld(best.heardMs, nowMs) ? null : best.heardMs,
    summary: votesWords(engine, live),
    health: verdictOf(facts.cluster, found, []),
    checkup: { last: null, isOld: false, isRunning: false, error: null },
    facts: facts.cluster,
    findings: found,
    islands: live ? islandsOf(best, reachable) : [],
    writability,
    apply: live ? openApply(onTrial(reachable, confirming)) : null,
    firewallChange: live ? openFirewallChange(onTrial(reachable, confirming)) : null,
    rejectedConf: newestRejected(reachable),
    ...(watchdog !== undefined && { watchdog }),
    adopted: null,
  };
  const trial = confTrial(view, reachable, previous?.trial ?? null, nowMs);
  return trial === null ? view : { ...view, trial };
}

/** The reports from the ring that has quorum. Without such a ring all reports count. */
function confirmingOf(best: EngineReport, reachable: readonly EngineReport[]): readonly EngineReport[] {
  const { members, quorum, state } = best.report.engine;
  if (state.kind !== 'operational' || !quorum.quorate) return reachable;
  const ring = new Set(members.filter((one) => one.state === 'member').map(({ nodeId }) => nodeId));
  return [best, ...reachable.filter((one) => one !== best && ring.has(one.report.engine.localNode))];
}

/**
 * The reports whose trials count. Our agents read a trial from /etc/pve, where it never ends for a node that is cut off. A host
 * without an agent tells of its own rollback timer.
 */
const onTrial = (reachable: readonly EngineReport[], confirming: readonly EngineReport[]): EngineReport[] =>
  reachable.filter((one) => one.report.agentVersion === '' || confirming.includes(one));

/** An older agent does not report it, and neither does a node whose /etc/pve or Pacemaker is down. */
const standbyIn = (reports: readonly EngineReport[]): readonly Standby[] =>
  reports.find(({ report }) => report.standby !== undefined)?.report.standby ?? [];

/** Agents of release 4ab355c8 send the sentence without its id. */
const hearsNobody = ({ id, summary = '' }: Pick<Finding, 'id' | 'summary'>): boolean =>
  id === 'no-answer' || summary.startsWith('no answer comes from ');

/** The newest rejected corosync.conf, with the nodes that reject it. */
function newestRejected(seen: readonly EngineReport[]): ClusterState['rejectedConf'] {
  const told = seen.flatMap(({ report }) => report.rejectedConf ?? []);
  const [newest] = told.toSorted((a, b) => (b.version ?? 0) - (a.version ?? 0) || b.sinceMs - a.sinceMs);
  if (newest === undefined) return null;
  const same = seen.filter(({ report }) => report.rejectedConf?.version === newest.version);
  return { ...newest, nodes: same.map(({ report }) => report.hostname).sort() };
}

const sourceOf = (
  { hostId, inspection = null, reachable, report }: EngineReport,
  members: readonly ClusterMember[],
): Source => ({
  nodeId: members.find((member) => member.hostId === hostId)?.nodeId ?? null,
  isLive: reachable,
  report,
  inspection,
});

/** A node that was removed, and is off, says what it said last. */
function sourcesOf(seen: readonly EngineReport[], members: readonly ClusterMember[]): Source[] {
  const all = seen.map((one) => sourceOf(one, members));
  const listed = all.filter(({ nodeId }) => nodeId !== null);
  return listed.length > 0 ? listed : all;
}

/** The part that is down on a reachable node. */
function healthProblemOf(report: EngineReport['report']): ClusterMember['trouble'] {
  const [first] = findingsIn(report);
  if (first?.part !== 'engine' && first?.part !== 'files') return null;
  return {
    part: first.part,
    reason: sentence(report.trouble?.part === first.part ? report.trouble.reason : first.summary),
  };
}

/**
 * Whether this host is this member. The node id is not enough: Proxmox VE gives the id of a removed node to the next node that
 * joins, and the removed host still reports it. So the name or an address must match too.
 */
function isReportOf({ addresses, name, nodeId }: MemberStatus | ClusterMember, { report }: EngineReport): boolean {
  if (report.engine.localNode !== nodeId) return false;
  const own = [report.hostname, ...report.addresses.map(({ address }) => address)];
  return (
    report.addresses.length === 0 || own.includes(name ?? '') || addresses.some(({ address }) => own.includes(address))
  );
}

function withInterface(
  own: ClusterMember['addresses'][number],
  report: NodeReport | null,
): ClusterMember['addresses'][number] {
  const found = report?.addresses.find(({ address }) => address === own.address);
  return found === undefined ? own : { ...own, interface: found.interface };
}

function hostByAddress(member: MemberStatus | ClusterMember, hosts: readonly KnownHost[]): string | null {
  const addresses = member.addresses.map(({ address }) => address);
  const found = hosts.find(({ address }) => addresses.includes(address) || address === member.name);
  return found?.id ?? null;
}

/** The reporting node may have another clock than this computer. */
const ownTime = (atMs: number, { report, reportedMs }: HostReport): number => atMs + reportedMs - report.clockMs;
const byOwnClock = ({ atMs, reason }: Departure, from: HostReport): Departure => ({
  atMs: ownTime(atMs, from),
  reason,
});

function foundHealthProblem(from: EngineReport): HealthProblem | null {
  const { trouble = null } = from.report;
  return trouble === null || trouble.sinceMs === null
    ? trouble
    : { ...trouble, sinceMs: ownTime(trouble.sinceMs, from) };
}

/** The parts of a divided cluster, as the reachable nodes of each report them. */
function islandsOf(best: EngineReport, reachable: readonly EngineReport[]): ClusterIsland[] {
  const islands: ClusterIsland[] = [];
  const taken = new Set<number>();
  for (const { report } of [best, ...reachable]) {
    const { state, members, localNode, quorum } = report.engine;
    if (state.kind !== 'operational' || taken.has(localNode)) continue;
    const ring = members.filter((one) => one.state === 'member');
    // A node that has yet to notice the split still counts the votes of another island.
    const lost = ring.reduce((sum, { nodeId, votes }) => (taken.has(nodeId) ? sum + votes : sum), 0);
    const nodeIds = ring.filter(({ nodeId }) => !taken.has(nodeId)).map(({ nodeId }) => nodeId);
    for (const nodeId of nodeIds) taken.add(nodeId);
    islands.push({ nodeIds, quorate: quorum.quorate && (lost === 0 || quorum.totalVotes - lost >= quorum.quorum) });
  }
  return islands.length > 1 ? islands : [];
}

function votesWords({ state, quorum }: Engine, live: boolean): string {
  if (live && state.kind === 'down') return 'No reachable node is a cluster member.';
  const { quorate, totalVotes, expectedVotes } = quorum;
  const votes = quorate
    ? `Quorate: ${totalVotes} of ${counted(expectedVotes, 'vote')}, ${quorum.quorum} needed.`
    : `No quorum: ${totalVotes} of ${counted(expectedVotes, 'vote')}, ${quorum.quorum} needed.`;
  return live ? votes : `Last known: ${votes}`;
}

const sentence = (words: string): string => (/[.!?]$/.test(words) ? words : `${words}.`);

/** Returns the report of the node that would roll back first. */
function openFirewallChange(seen: readonly EngineReport[]): NonNullable<ClusterState['firewallChange']> | null {
  const all = seen.flatMap(({ report: { firewallChange: open }, reportedMs: atMs }) =>
    open === null || open === undefined ? [] : [{ ...open, atMs }],
  );
  const endOf = ({ atMs, remainingMs }: (typeof all)[number]): number => atMs + (remainingMs ?? Infinity);
  return all.toSorted((a, b) => endOf(a) - endOf(b))[0] ?? null;
}

/** Without quorum nobody can write the end of a trial into /etc/pve, but each node rolls back by its own clock. */
function hasRolledBack({ agentVersion, apply, engine }: EngineReport['report']): boolean {
  if (agentVersion === '' || apply === null || engine.quorum.quorate) return false;
  // A node that has ended its trial has no clock for it any more.
  const isOver = apply.remainingMs === 0 || (apply.remainingMs === null && apply.phase === 'confirm');
  return isOver && engine.configVersion !== apply.version;
}

/** The apply in progress, with the shortest remaining time of all nodes. */
function openApply(seen: readonly EngineReport[]): ClusterState['apply'] {
  const all = seen.flatMap(({ report, reportedMs }) =>
    report.apply === null || hasRolledBack(report) ? [] : [{ ...report.apply, atMs: reportedMs }],
  );
  const [first] = all;
  if (first === undefined) return null;
  const same = all.filter(({ id }) => id === first.id);
  const ends = same.flatMap(({ remainingMs, atMs }) => (remainingMs === null ? [] : [atMs + remainingMs]));
  return ends.length === 0 ? first : { ...first, remainingMs: Math.min(...ends) - first.atMs };
}
