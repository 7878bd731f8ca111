/** Collects fresh facts for agent/core/health/change-gate.ts from all nodes of a cluster, whatever its type. */
import {
  isFileSystemHang,
  whyChangeRefused,
  type ChangeStage,
  type FileSystemFault,
  type GateFacts,
} from '../../../agent/core/health/change-gate.ts';
import { findingText } from '../../../agent/core/health/finding.ts';
import { listFindings } from '../../../agent/core/health/checks/check.ts';
import { withinOr } from '../../../agent/os/wait.ts';
import type { ClusterMember, ClusterState } from '../api.ts';
import { runReading } from '../command-scope.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { describePmxcfsFault, probeMembers, type MemberProbe } from './probe-members.ts';

/** A host that takes longer counts with its last report. The countdown of a trial leaves less time. */
const REFRESH_MS: Readonly<Record<ChangeStage, number>> = { plan: 15_000, start: 15_000, keep: 3_000 };

/** Rejects when the cluster cannot carry a change. `leaving`: the IDs of the nodes that the change removes. */
export function checkGate(
  fleet: Fleet,
  clusterId: string,
  stage: ChangeStage,
  leaving: readonly number[] = [],
): Promise<void> {
  const evaluate = (probes: Probes): void => {
    const refusal = whyChangeRefused(gatherGateFacts(fleet.cluster(clusterId), probes, leaving), stage);
    if (refusal !== null) throw new Error(refusal);
  };
  return runReading(async () => {
    const hosts = [...fleet.reachableMembers(clusterId), ...fleet.adoptedMembers(clusterId)];
    const refreshed = withinOr(Promise.allSettled(hosts.map((host) => host.reread())), REFRESH_MS[stage], null);
    const probing = probeProxmox(fleet, clusterId, false);
    const probes = await (stage === 'keep' ? withinOr(probing, KEEP_PROBE_MS, NO_PROBES) : probing);
    // The inspection of a node whose /etc/pve hangs is slow, and would add nothing.
    if (![...probes.values()].some(({ fault }) => fault?.hangs === true)) await refreshed;
    evaluate(probes);
    // A write changes which partition's files win a merge, so it comes only after the check for a split brain.
    if (stage === 'start' && probes.size > 0) evaluate(await probeProxmox(fleet, clusterId, true));
  });
}

type Probes = ReadonlyMap<number, MemberProbe>;

const NO_PROBES: Probes = new Map();
const KEEP_PROBE_MS = 5_000;

async function probeProxmox(fleet: Fleet, clusterId: string, writes: boolean): Promise<Probes> {
  const { adopted, members } = fleet.cluster(clusterId);
  if (adopted?.manager !== 'proxmox') return NO_PROBES;
  const hosts = fleet.adoptedMembers(clusterId);
  const probed = members
    // A host with this node's address that is no longer this node has nothing to do with the change.
    .filter(({ down, state }) => (writes ? state === 'member' : (down?.role ?? 'unknown') === 'unknown'))
    .map((member) => ({ ...member, ssh: hosts.find(({ id }) => id === member.hostId)?.ssh ?? null }))
    .toSorted((a, b) => Number(b.state === 'member') - Number(a.state === 'member'));
  return probeMembers(probed, writes);
}

type Cluster = Pick<
  ClusterState,
  'adopted' | 'facts' | 'health' | 'islands' | 'members' | 'name' | 'quorum' | 'writability'
>;

/** Combines the assessment of a cluster with the probes of its nodes. Pure. */
export function gatherGateFacts(cluster: Cluster, probes: Probes, leaving: readonly number[] = []): GateFacts {
  const { islands, members, name, quorum } = cluster;
  const online = members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : []));
  const assessed = islands.length > 0 ? islands : [{ nodeIds: online, quorate: quorum.quorate }];
  const partitions = assessed.flatMap(({ nodeIds, quorate }) => (quorate ? [nodeIds] : []));
  // The assessment does not know a partition to which the app has no connection.
  for (const { clusterName, quorateWith } of probes.values()) {
    const isKnown = quorateWith?.some((id) => partitions.flat().includes(id)) !== false;
    if (clusterName === name && !isKnown) partitions.push(quorateWith);
  }
  const nameOf = (id: number): string => members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  return {
    quoratePartitions: partitions.map((ids) => ids.map(nameOf)),
    nodes: members.map((member) => ({
      name: member.name,
      isOnline: member.state === 'member',
      hasStoppedTimer: cluster.facts.stoppedTrial?.nodes.includes(member.name) === true,
      isLeaving: leaving.includes(member.nodeId),
      fault: findProbedFault(member, probes) ?? findFailedCheck(cluster, member),
    })),
  };
}

function findProbedFault({ nodeId, state }: ClusterMember, probes: Probes): FileSystemFault | null {
  const { fault = null, quorateWith = null } = probes.get(nodeId) ?? {};
  // A node that is shutting down or overloaded also leaves a login unanswered.
  if (fault !== null) return state === 'member' || quorateWith !== null ? fault : null;
  const views = [...probes.values()].filter((probe) => probe.quorateWith?.includes(nodeId) && probe.group.length > 0);
  return views.length > 0 && views.every(({ group }) => !group.includes(nodeId))
    ? describePmxcfsFault(false, 'Its pmxcfs has left the cluster, so it receives no changes.')
    : null;
}

/** These pass by themselves, concern only the mount, or have a refusal of their own. */
const HARMLESS_FAULTS = new Set(['starting', 'not-mounted', 'timer-stopped']);

/** Reads the answer of the second check for this node. A fault that no rule knows therefore also refuses a change. */
function findFailedCheck(cluster: Cluster, { name, trouble }: ClusterMember): FileSystemFault | null {
  const failed = listFindings(cluster.health.checks, 'no').filter(({ nodes }) => nodes.includes(name));
  const hang = failed.find(isFileSystemHang);
  if (hang !== undefined && cluster.adopted !== null) return describePmxcfsFault(true, 'Requests to it time out.');
  // Without quorum /etc/pve is read-only everywhere. A removal of the missing nodes is the way out of that.
  const isWritable = cluster.facts.hasFiles && cluster.quorum.quorate && cluster.writability !== 'read-only';
  const fault =
    hang ??
    failed.find(
      ({ check, id, severity }) =>
        isWritable && check === 'configuration' && severity === 'error' && !HARMLESS_FAULTS.has(id),
    );
  if (fault === undefined) return null;
  const evidence = trouble === null ? findingText(fault) : `Cause: ${trouble.reason}`;
  return { hangs: hang !== undefined, evidence, remedy: null };
}
