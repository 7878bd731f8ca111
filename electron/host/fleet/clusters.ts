/**
 * Groups reports by cluster. Two clusters may have the same name (a lab beside the real one), so reports must share
 * both the name and a node. cluster-ids.ts gives each its id.
 */
import type { ClusterOperation, ObservedCluster } from '../../../agent/core/health/cluster/assess.ts';
import {
  listReporters,
  listsAtOldAddress,
  listsWithSameKey,
  withoutFormerNodes,
  type ObservedHost,
  type Reporter,
} from '../../../agent/core/health/cluster/identify.ts';
import { contradictEachOther } from '../../../agent/core/health/cluster/partitions.ts';
import type { ClusterState } from '../api.ts';
import { isOfDemo } from './demo-runs.ts';
import { ClusterIds } from './cluster-ids.ts';
import { clusterView, observeCluster, type KnownHost } from './cluster-view.ts';
import { observedHostOf, type HostReport } from './host-report.ts';

/** How long a worse view that other nodes contradict is held back, in milliseconds. */
const HOLD_MS = 1000;
const SILENT_MS = 3000;

interface Settling {
  readonly view: ClusterState;
  /** Since when a worse view is held back, in milliseconds; null while the newest view is shown. */
  readonly heldSinceMs: number | null;
}

/** After each change of the ring /etc/pve is read-only for a moment, until it is synchronized. */
const works = ({ reportedBy, engineState, quorum, writability }: ClusterState): boolean =>
  reportedBy !== null && engineState.kind === 'operational' && quorum.quorate && writability !== 'read-only';

/**
 * When a ring breaks, its nodes notice one after the other. For some tenths of a second the best report may
 * come from a node that is alone, although the others still agree. A worse view is therefore shown only when no node
 * contradicts it, or when it lasts. `contradicted`: reachable nodes report different rings.
 */
function settle(before: Settling | null, newest: ClusterState, contradicted: boolean, nowMs: number): Settling {
  const shown = { view: newest, heldSinceMs: null };
  if (before === null || !works(before.view) || works(newest)) return shown;
  const { reportedBy, engineState, quorum, asOfMs } = newest;
  // All nodes that answer say the same, and no new ring can change it soon.
  const isAgreed = reportedBy !== null && engineState.kind === 'operational' && !quorum.quorate && !contradicted;
  // No node has answered for some time: a connection that was lost a moment ago may be back at once.
  const isSilent = reportedBy === null && asOfMs !== null && nowMs - asOfMs >= SILENT_MS;
  const heldSinceMs = before.heldSinceMs ?? nowMs;
  return isAgreed || isSilent || nowMs - heldSinceMs >= HOLD_MS ? shown : { view: before.view, heldSinceMs };
}

/** A node that was not heard for this time may be dead, so its last report contradicts nobody. Agents are asked each second. */
const ANSWER_MS = 1500;

type ClusterReport = HostReport & {
  readonly lab: boolean;
  /** The run of the demo to which the host belongs (demo-runs.ts). */
  readonly demo?: string | undefined;
};

type Member = Reporter & { readonly source: ClusterReport };

export interface Clusters {
  /** Updates the clusters from the present reports. Returns their views, sorted by name. */
  update(reports: readonly ClusterReport[], hosts: readonly KnownHost[], nowMs: number): ClusterState[];
  /** A worse view of a cluster is held back or a trial runs out, so an update is due although no report has changed. */
  readonly settling: boolean;
  /** The cluster of a host, as of the last update. */
  clusterOf(hostId: string): string | null;
  /** Returns the observations of the last update, so that a health check can assess them again. */
  observed(clusterId: string): ObservedCluster<ObservedHost>;
}

interface ReportGroup {
  readonly key: string;
  readonly name: string;
  readonly nodes: Set<string>;
  readonly reports: Member[];
}

/** `operationOn` gives the operation by which the app is changing a cluster. */
export function emptyClusters(
  operationOn: (clusterId: string) => ClusterOperation | null = () => null,
  ids = new ClusterIds(),
): Clusters {
  let views = new Map<string, Settling>();
  let clusterIds = new Map<string, string>();
  const inputs = new Map<string, Parameters<typeof observeCluster>>();
  /** As `clusterIds`, but not from groups that a report without members may have merged by name alone. */
  let certainIds = new Map<string, string>();

  return {
    update: (reports, hosts, nowMs) => {
      const nextViews = new Map<string, Settling>();
      const nextClusterIds = new Map<string, string>();
      const lastName = (hostId: string): string => views.get(clusterIds.get(hostId) ?? '')?.view.name ?? '';
      const nextCertainIds = new Map<string, string>();
      const wereTogether = (a: string, b: string): boolean =>
        certainIds.has(a) && certainIds.get(a) === certainIds.get(b);
      const groups = groupByCluster(reports, lastName, wereTogether);
      inputs.clear();
      const seen = groups.map(({ key, nodes, reports: own }) => ({
        key,
        nodes: [...nodes],
        hosts: own.map(({ id }) => id),
        isCertain: own.every(({ status }) => status.members.length > 0),
      }));
      const assigned = ids.assign(seen);
      for (const [index, group] of groups.entries()) {
        const id = assigned[index] ?? group.key;
        const before = views.get(id) ?? null;
        const own = group.reports.map(({ source }) => source);
        const others = reports.filter((report) => !own.includes(report) && report.lab === own[0]?.lab);
        const surroundings = { others, isSimulated: isOfDemo(id), ...operationOn(id) };
        const newest = clusterView(id, group.name, own, hosts, before?.view ?? null, nowMs, surroundings);
        if (newest === null) continue;
        inputs.set(id, [own, hosts, newest, nowMs, surroundings]);
        const answering = withoutFormerNodes(group.reports).filter(
          ({ isLive, source }) => isLive && nowMs - source.heardMs < ANSWER_MS,
        );
        nextViews.set(id, settle(before, newest, contradictEachOther(answering), nowMs));
        for (const { id: hostId } of group.reports) {
          nextClusterIds.set(hostId, id);
          const certainId = seen[index]?.isCertain ? id : certainIds.get(hostId);
          if (certainId !== undefined) nextCertainIds.set(hostId, certainId);
        }
      }
      views = nextViews;
      clusterIds = nextClusterIds;
      certainIds = nextCertainIds;
      return [...views.values()]
        .map(({ view }) => view)
        .sort((a, b) => a.name.localeCompare(b.name) || a.id.localeCompare(b.id));
    },
    get settling() {
      return [...views.values()].some(
        ({ heldSinceMs, view: { trial } }) =>
          heldSinceMs !== null || (trial !== undefined && trial.phase !== 'stalled'),
      );
    },
    clusterOf: (hostId) => clusterIds.get(hostId) ?? null,
    observed(clusterId) {
      const input = inputs.get(clusterId);
      return input === undefined ? { hosts: [] } : observeCluster(...input).cluster;
    },
  };
}

function groupByCluster(
  reports: readonly ClusterReport[],
  lastName: (hostId: string) => string,
  wereTogether: (a: string, b: string) => boolean,
): ReportGroup[] {
  const isReaddressed = (a: Member, b: Member): boolean => {
    const isKnown = wereTogether(a.id, b.id);
    return listsAtOldAddress(a, b, isKnown) || listsAtOldAddress(b, a, isKnown);
  };
  const isSameCluster = (group: ReportGroup, single: ReportGroup, host: Member): boolean =>
    (group.key === single.key &&
      (sameCluster(group.nodes, single.nodes) || group.reports.some((other) => isReaddressed(other, host)))) ||
    group.reports.some((other) => listsWithSameKey(other, host) || listsWithSameKey(host, other));
  const found: ReportGroup[] = [];
  for (const host of listReporters(reports.map((source) => ({ ...observedHostOf(source), source })))) {
    const { clusterName, members } = host.status;
    // While its engine has not answered since the agent started, a node does not know the cluster name.
    const name = clusterName === '' ? lastName(host.id) : clusterName;
    if (name === '') continue;
    const nodes = members.map((member) => `${member.nodeId}@${member.addresses[0]?.address ?? member.name ?? ''}`);
    const single = { key: keyOf(host, name), name, nodes: new Set(nodes), reports: [host] };
    const same = found.filter((group) => isSameCluster(group, single, host));
    for (const group of same) found.splice(found.indexOf(group), 1);
    const merged = [...same, single];
    const all = merged.flatMap((group) => group.reports);
    const shown = merged.every((group) => group.name === name) ? name : chooseName(all);
    found.push({
      key: keyOf(host, shown),
      name: shown,
      nodes: new Set(merged.flatMap((group) => [...group.nodes])),
      reports: all,
    });
  }
  return found;
}

const keyOf = ({ source: { demo, lab } }: Member, name: string): string => (lab ? `${demo ?? 'lab'}:${name}` : name);

/** The name that most nodes have. A file that has lost its nodelist may have lost the name too. */
function chooseName(hosts: readonly Member[]): string {
  const weightOf = (some: readonly Member[]): number => some.filter(({ status }) => status.members.length > 0).length;
  const names = [...Map.groupBy(hosts, ({ status }) => status.clusterName)];
  return names.toSorted((a, b) => weightOf(b[1]) - weightOf(a[1]))[0]?.[0] ?? '';
}

/** A report without members, from an engine that has been down since the start, matches by name. */
const sameCluster = (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean =>
  a.size === 0 || b.size === 0 || [...a].some((node) => b.has(node));

/**
 * Has the cluster removed this host from its nodelist? The host's own corosync.conf may be outdated, so only a quorate
 * view from another host decides. Pure.
 */
export function wasRemoved(hostId: string, { reportedBy, quorum, members }: ClusterState): boolean {
  const isKnown = reportedBy !== null && reportedBy !== hostId && quorum.quorate;
  return isKnown && !members.some((member) => member.hostId === hostId);
}

export const noMemberReachable = (cluster: string): string => `No member of ${cluster} is reachable.`;
