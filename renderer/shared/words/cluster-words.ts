/** Labels and sentences about a cluster, its engine, and clusters without our agent. Pure. */
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import { listNames } from '../../../agent/core/conf/named-node.ts';
import { counted } from '../../../agent/core/counted.ts';
import { listStoreFaults } from '../../../agent/core/health/cluster/store-faults.ts';
import { SEPARATE_CLONE } from '../../../agent/core/health/faults/agent.ts';
import type { VotesLeft } from '../../../agent/core/quorum/failures.ts';
import type {
  AdoptedCluster,
  AdoptedManager,
  AdoptedNode,
  ClusterView,
  EngineKind,
  GuestView,
  HostView,
} from '../../../electron/host/api.ts';
import type { Tone } from './host-words.ts';
import { shortDate } from './time.ts';

export const ENGINE_WORDS: Readonly<Record<EngineKind, string>> = { [BUNDLED]: 'bundled engine', corosync: 'Corosync' };

/** Names an engine inside a sentence: "the bundled engine" or "Corosync". */
export const theEngine = (engine: EngineKind): string => `${engine === BUNDLED ? 'the ' : ''}${ENGINE_WORDS[engine]}`;

export const otherEngine = (engine: EngineKind): EngineKind => (engine === BUNDLED ? 'corosync' : BUNDLED);

export const isSplitBrain = ({ health }: ClusterView): boolean => health.level === 'split-brain';

const hasFinding = ({ findings }: ClusterView, wanted: string): boolean => findings.some(({ id }) => id === wanted);

export function clusterTone(cluster: ClusterView): Tone {
  const { quorum, reportedBy, engineState } = cluster;
  if (cluster.isShutDown) return 'quiet';
  if (reportedBy === null || engineState.kind === 'down' || hasFinding(cluster, 'state-unknown')) return 'quiet';
  if (isSplitBrain(cluster) || !quorum.quorate) return 'bad';
  if (cluster.facts.lacksVotes) return cluster.facts.lacksQuorumState ? 'quiet' : 'good';
  return quorum.quorum > 0 && !hasFinding(cluster, 'forced-quorum') ? 'good' : 'warn';
}

export function quorumWords(cluster: ClusterView): string {
  const { quorum, reportedBy, engineState } = cluster;
  if (cluster.isShutDown) return cluster.health.label;
  if (reportedBy === null) return 'Unreachable';
  if (isSplitBrain(cluster)) return 'Split brain';
  if (hasFinding(cluster, 'state-unknown')) return 'Unknown';
  if (engineState.kind === 'down') return 'Engine down';
  if (engineState.kind === 'forming') return 'Forming membership';
  if (engineState.kind === 'outdated') return 'Waiting for a newer corosync.conf';
  if (cluster.facts.lacksQuorumState) return 'Unknown';
  if (quorum.quorum === 0 && !cluster.facts.lacksVotes) return 'No quorum provider';
  if (cluster.facts.writeFault !== undefined) return 'Cannot store writes';
  return !quorum.quorate ? 'No quorum' : hasFinding(cluster, 'forced-quorum') ? 'Forced quorum' : 'Quorate';
}

/** Corosync is down, or runs without a quorum provider. */
export const NO_VOTES = 'No votes are counted';

/** `3 of 3 votes, 2 needed`. */
export const votesWords = ({ facts, quorum }: ClusterView): string =>
  quorum.quorum === 0
    ? facts.isPartial
      ? 'The votes are unknown'
      : NO_VOTES
    : `${quorum.totalVotes} of ${counted(quorum.expectedVotes, 'vote')}, ${quorum.quorum} needed`;

/** The list of guests is older than the state of the cluster. Nobody knows what runs on a node that has fallen silent since. */
export function withoutSilentNodes(
  guests: readonly GuestView[],
  { facts, members, reportedBy }: ClusterView,
  answers: (hostId: string | null) => boolean,
): readonly GuestView[] {
  const silent = members
    .filter(
      ({ nodeId, status }) => reportedBy === null || status.isOut || facts.apart.some((pair) => pair.includes(nodeId)),
    )
    .filter(({ hostId, status }) => !answers(hostId) && (hostId !== null || status.isOut || reportedBy === null))
    .map(({ name }) => name);
  if (silent.length === 0) return guests;
  return guests.map((guest) =>
    silent.includes(guest.node) && guest.state !== 'unknown'
      ? {
          ...guest,
          state: 'unknown',
          detail: `${guest.node} is not responding`,
          cpu: null,
          memoryUsed: null,
          upMs: null,
        }
      : guest,
  );
}

/** The consequences if one member failed now. */
export function ifItFailedWords(
  { capabilities, facts, quorum }: ClusterView,
  { lacksStores, votes, quorate }: VotesLeft,
): string {
  const rest = `${votes} of ${counted(quorum.expectedVotes, 'vote')} would remain`;
  if (facts.writeFault !== undefined) return `${rest}. /etc/pve is already read-only.`;
  if (lacksStores === true)
    return `${rest}, but /etc/pve would be read-only, because ${listNames(listStoreFaults(facts.nodes))} cannot store changes.`;
  if (!quorum.quorate) return `${rest}. The cluster has already lost quorum.`;
  return quorate
    ? `${rest}: the cluster would stay quorate.`
    : `${rest}: the cluster would lose quorum${capabilities.shareFiles ? ' and become read-only' : ''}.`;
}

const MANAGERS: Readonly<Record<AdoptedManager, string>> = {
  proxmox: 'Proxmox VE',
  pacemaker: 'Pacemaker',
  plain: 'Corosync only',
};

/** `Corosync 3.1.7 · Pacemaker`. */
const adoptedWords = ({ versions, manager }: AdoptedCluster): string =>
  manager === 'plain' ? versions : `${versions} · ${MANAGERS[manager]}`;

/** Names what the cluster runs on. */
export const softwareWords = ({ adopted, engine }: ClusterView): string =>
  adopted === null ? ENGINE_WORDS[engine] : adoptedWords(adopted);

/** `Corosync 3.1.7, Pacemaker 2.1.5`. */
export const programWords = ({ corosync, programs }: AdoptedNode): string =>
  [
    `Corosync${corosync === null ? '' : ` ${corosync}`}`,
    ...programs.map(({ name, version }) => `${name} ${version}`),
  ].join(', ');

/** Is the host in a cluster that runs without our agent? */
export const isAdopted = ({ adopted, clusterId }: HostView): boolean => adopted !== null && clusterId !== null;

/** Has the host been removed while it was off, and not learned it yet? Its engine still looks for the cluster. */
export const isOutdated = ({ clusterId, leftCluster }: HostView): boolean => clusterId !== null && leftCluster;

/** For a host that was removed from its cluster while it was off; null for others. */
export function removedWords(host: HostView): string | null {
  const left = host.report?.leftCluster ?? null;
  if (host.cloneOf !== undefined) return `This host is probably a clone of ${host.cloneOf}. ${SEPARATE_CLONE}`;
  // Its agent knows why the cluster does not list it, and what to do.
  const { trouble } = host.report ?? {};
  if (isOutdated(host) && left === null && trouble?.part === 'engine')
    return `Not a cluster member: ${trouble.reason}.`;
  if (isOutdated(host) && host.adopted !== null)
    return 'No longer a cluster member. This host is not notified of its removal and keeps the old corosync.conf.';
  if (left?.state !== 'removed')
    return isOutdated(host)
      ? 'No longer a cluster member. This host will detect within 30 seconds that it has been removed.'
      : null;
  return `Removed from ${left.clusterName} by ${left.by} on ${shortDate(left.atMs)}. This host can no longer vote or write to the cluster.`;
}
