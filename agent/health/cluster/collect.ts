/**
 * Makes the facts of a cluster from the reports of its nodes. The app gives it the reports of all hosts, with or without our agent,
 * and `pvecm` that of its own node. Nothing else derives these facts, so the same question has the same answer everywhere.
 */
import type { EngineKind } from '../../conf/engines.ts';
import { decidingOn, type Votes } from '../../quorum/failures.ts';
import type { EngineStateFacts } from '../node/facts.ts';
import { findingsIn, type ReportedState } from '../node/reported.ts';
import type { BrokenLink, ClusterFacts, Facts, HostFacts, Inspection, NodeFacts, ReportedFacts } from './facts.ts';

interface Member {
  readonly nodeId: number;
  readonly name: string | null;
  readonly votes: number;
  readonly state: 'member' | 'absent';
  readonly addresses: readonly { readonly link: number; readonly address: string }[];
  /** The start of its standby. */
  readonly maintenanceMs?: number | null;
  /** Only the app knows these three. */
  readonly changing?: string;
  readonly down?: { readonly ssh: boolean } | null;
  readonly resetsAtMs?: number;
  /** Null when the node is not in the app's list of hosts. */
  readonly hostId?: string | null;
}

/** The fields of a node's report (agent/rpc/api.ts) that facts are made from. */
interface Report extends ReportedState {
  readonly hostname: string;
  /** Empty on a host without our agent. */
  readonly agentVersion?: string;
  readonly engine: {
    readonly engine: EngineKind;
    readonly state: EngineStateFacts;
    readonly configVersion: number;
    readonly members: readonly Member[];
    readonly links: readonly { readonly link: number; readonly peer: number; readonly state: string }[];
    readonly detours?: ReportedFacts['detours'];
    readonly quorum: Votes & { readonly predecessors?: readonly unknown[] };
  };
  readonly fileSystem: {
    readonly synced: boolean;
    readonly writability: { readonly kind: 'writable' } | { readonly kind: 'read-only'; readonly reason: string };
  } | null;
  readonly localConfigVersion: number | null;
  readonly underWay?: string | null;
  readonly apply?: { readonly version: number; readonly author: string } | null;
  readonly firewallChange?: { readonly author: string; readonly leader: string } | null;
  readonly load?: { readonly memoryTotal: number; readonly memoryUsed: number };
  readonly guests?: readonly { readonly node: string; readonly guests: number }[];
}

export interface Source {
  /** Null when the host cannot be matched with a node. */
  readonly nodeId: number | null;
  readonly isLive: boolean;
  readonly report: Report;
  readonly inspection: Inspection | null;
}

export interface Sources {
  /** The most credible one, which tells the ring and its votes. */
  readonly shown: Source;
  readonly all: readonly Source[];
  /** For a caller that knows more of the members than the shown report does. */
  readonly members?: readonly Member[];
}

export function collectFacts({ shown, all, members = shown.report.engine.members }: Sources): Facts {
  const live = all.filter(({ isLive }) => isLive);
  const { engine, quorum } = shown.report.engine;
  const nodes = members.map((member) =>
    nodeFacts(member, shown, live.find(({ nodeId }) => nodeId === member.nodeId)?.report),
  );
  // The others have yet to notice that these are gone: their votes still count.
  const leaving = nodes.filter(({ state }, index) => state === 'away' && members[index]?.state === 'member');
  const linksDown = brokenLinks(live, nodes);
  const detours = detoursIn(live, nodes);
  const cluster: ReportedFacts = {
    reporter: reporterOf(shown),
    nodes,
    detours,
    quorum: {
      quorate: quorum.quorate,
      expectedVotes: quorum.expectedVotes,
      totalVotes: leaving.reduce((sum, { votes }) => sum - votes, quorum.totalVotes),
      quorum: quorum.quorum,
      flags: quorum.flags,
      ...(quorum.tieNode !== undefined && { tieNode: quorum.tieNode }),
      ...(quorum.witness !== undefined && { witness: quorum.witness }),
    },
    deciding: decidingOn(engine, hasAgent(shown.report)),
    hasFiles: hasAgent(shown.report) || all.some(({ inspection }) => inspection?.manager === 'proxmox'),
    apart: pairsApart(detours, members, linksDown),
    linksDown,
    witnessAway: isWitnessAway(quorum),
    underWay: changesUnderWay(live.map(({ report }) => report)),
  };
  return { cluster, hosts: all.map(hostFacts), unlisted: members.filter(({ hostId }) => hostId === null).map(nameOf) };
}

function reporterOf({ isLive, report: { engine, fileSystem, hostname } }: Source): ReportedFacts['reporter'] {
  const readOnly =
    fileSystem?.writability.kind === 'read-only'
      ? { reason: fileSystem.synced ? fileSystem.writability.reason : null }
      : null;
  return { name: hostname, isLive, engine: engine.state.kind, readOnly };
}

/** One node may notice a detour before the others do, and may still tell of one to a node that has left. */
function detoursIn(live: readonly Source[], nodes: readonly NodeFacts[]): ReportedFacts['detours'] {
  const ring = new Set(nodes.flatMap(({ nodeId, state }) => (state === 'away' ? [] : nodeId)));
  const told = live
    .filter(({ nodeId }) => nodeId !== null && ring.has(nodeId))
    .flatMap(({ report }) => report.engine.detours ?? [])
    .filter(({ from, through, to }) => ring.has(from) && ring.has(to) && ring.has(through));
  return [...Map.groupBy(told, ({ from, to }) => pairOf(from, to).join()).values()].flatMap((same) => same.slice(0, 1));
}

const isWitnessAway = ({ witness }: Votes): boolean =>
  witness !== undefined && witness.votes > 0 && !witness.members.some(({ votes }) => votes);

const hasAgent = ({ agentVersion }: Report): boolean => agentVersion !== '';

const nameOf = ({ addresses, name, nodeId }: Member): string => name ?? addresses[0]?.address ?? `node ${nodeId}`;

/** `own`: the report of that node, if it answers. */
function nodeFacts(member: Member, shown: Source, own: Report | undefined): NodeFacts {
  const { changing, down, maintenanceMs = null, nodeId, resetsAtMs, votes } = member;
  const part = own === undefined ? undefined : findingsIn(own)[0]?.part;
  const { guests } = shown.report;
  return {
    nodeId,
    name: nameOf(member),
    votes,
    state: stateOf(member, shown, own),
    hasReported: own !== undefined,
    inStandby: maintenanceMs !== null,
    ...(changing !== undefined && { isChanging: true }),
    ...(down?.ssh === true && { isOn: true }),
    ...((part === 'files' || part === 'machine') && { fault: part }),
    ...(resetsAtMs !== undefined && { resetsAtMs }),
    freeMemory: own?.load === undefined ? null : own.load.memoryTotal - own.load.memoryUsed,
    guests: guests === undefined ? null : (guests.find(({ node }) => node === member.name)?.guests ?? 0),
  };
}

function stateOf({ nodeId, state }: Member, shown: Source, own: Report | undefined): NodeFacts['state'] {
  const outage = own === undefined ? undefined : findingsIn(own)[0]?.part;
  if (state === 'absent' || outage === 'engine') return 'away';
  if (outage === 'files' || (own !== undefined && hasAgent(own) && own.fileSystem?.synced !== true)) return 'behind';
  // The votes of an earlier ring count until enough members have the tree (quorum/succession.ts).
  const { predecessors = [] } = shown.report.engine.quorum;
  return nodeId !== shown.nodeId && predecessors.length > 0 ? 'behind' : 'works';
}

const pairOf = (a: number, b: number): [number, number] => (a < b ? [a, b] : [b, a]);

/** A link is down when one of its ends says so, because traffic needs both directions. */
function brokenLinks(live: readonly Source[], nodes: readonly NodeFacts[]): BrokenLink[] {
  const ring = new Set(nodes.flatMap(({ nodeId, state }) => (state === 'away' ? [] : nodeId)));
  const found = new Map<string, BrokenLink>();
  for (const { nodeId, report } of live) {
    if (nodeId === null || !ring.has(nodeId)) continue;
    for (const { link, peer, state } of report.engine.links) {
      if (state !== 'down' || !ring.has(peer)) continue;
      const pair = pairOf(nodeId, peer);
      found.set(`${pair.join()} ${link}`, { nodes: pair, link });
    }
  }
  return [...found.values()].sort((a, b) => a.nodes[0] - b.nodes[0] || a.nodes[1] - b.nodes[1] || a.link - b.link);
}

/** The bundled engine names its detours on every node. For the other pairs, only their own ends know. */
function pairsApart(
  detours: ReportedFacts['detours'],
  members: readonly Member[],
  linksDown: readonly BrokenLink[],
): ClusterFacts['apart'] {
  const links = new Set(members.flatMap(({ addresses }) => addresses.map(({ link }) => link))).size;
  const cut = [...Map.groupBy(linksDown, ({ nodes }) => nodes.join()).values()].flatMap((down) =>
    down.length >= links ? down.slice(0, 1).map(({ nodes }) => nodes) : [],
  );
  const forwarded = detours.map(({ from, to }) => pairOf(from, to));
  return [...new Map([...cut, ...forwarded].map((pair) => [pair.join(), pair])).values()];
}

/** A cluster has one change at a time. The nodes may be at different stages of it. */
function changesUnderWay(reports: readonly Report[]): string[] {
  const told = reports.flatMap(({ underWay }) => underWay ?? []);
  return [...told, ...reports.flatMap(trialsIn)].slice(0, 1);
}

/** Older agents, and hosts without one, report these two kinds of change only. */
function trialsIn({ apply, firewallChange }: Report): string[] {
  if (apply)
    return [
      `Version ${apply.version} of corosync.conf, applied by ${apply.author}, is waiting for confirmation. Wait until it is confirmed or rolled back.`,
    ];
  if (!firewallChange) return [];
  return [
    `${firewallChange.author} is changing the firewall on ${firewallChange.leader}. Wait until that change is finished.`,
  ];
}

function hostFacts({ inspection, isLive, nodeId, report }: Source): HostFacts {
  const { engine, hostname, localConfigVersion } = report;
  // The report of an inspected host has the version of its file where Corosync does not tell its own.
  const version = inspection === null ? engine.configVersion : Number(inspection.cmap.get('totem.config_version'));
  return {
    name: hostname,
    nodeId,
    isLive,
    runningVersion: engine.state.kind === 'down' || !Number.isFinite(version) ? null : version,
    diskVersion: localConfigVersion,
    findings: isLive ? findingsIn(report) : [],
    inspection,
  };
}
