/** Asks agent/core/health/change-gate.ts with a fresh assessment of a cluster, whatever its type. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  isFileSystemHang,
  reportProbed,
  whyChangeRefused,
  type ChangeStage,
} from '../../../agent/core/health/change-gate.ts';
import { entryOf } from '../../../agent/core/health/faults/catalogue.ts';
import { RESTART_PMXCFS } from '../../../agent/core/health/faults/pmxcfs.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import { listFindings } from '../../../agent/core/health/checks/answers.ts';
import { withinOr } from '../../../agent/os/wait.ts';
import type { ClusterMember, ClusterState } from '../api.ts';
import { runReading } from '../command-scope.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { probeMembers, type MemberProbe } from './probe-members.ts';

/** A host that takes longer counts with its last report. The countdown of a trial leaves less time. */
const REFRESH_MS: Readonly<Record<ChangeStage, number>> = { plan: 15_000, start: 15_000, keep: 3_000 };
/** At a boot, pmxcfs starts before Corosync, and tries to connect every 6 s. Until then it looks like one that has failed. */
const PMXCFS_RETRY_MS = 7_000;

/** Rejects when the cluster cannot carry a change. `leaving`: the IDs of the nodes that the change removes. */
export function checkGate(
  fleet: Fleet,
  clusterId: string,
  stage: ChangeStage,
  leaving: readonly number[] = [],
): Promise<void> {
  const evaluate = (probes: Probes): void =>
    throwIfRefused(whyRefused(fleet.cluster(clusterId), probes, stage, leaving));
  async function afterStart(probes: Probes): Promise<Probes> {
    const faults = fleet.cluster(clusterId).members.flatMap((member) => findProbedFault(member, probes));
    if (faults.length === 0 || faults.some(isFileSystemHang)) return probes;
    await sleep(PMXCFS_RETRY_MS);
    await reread();
    return probeProxmox(fleet, clusterId, false);
  }
  function reread(): Promise<unknown> {
    const hosts = [...fleet.reachableMembers(clusterId), ...fleet.adoptedMembers(clusterId)];
    return withinOr(Promise.allSettled(hosts.map((host) => host.reread())), REFRESH_MS[stage], null);
  }
  return runReading(async () => {
    const refreshed = reread();
    const probing = probeProxmox(fleet, clusterId, false);
    const probes = await (stage === 'keep' ? withinOr(probing, KEEP_PROBE_MS, NO_PROBES) : probing.then(afterStart));
    // The inspection of a node whose /etc/pve hangs is slow, and would add nothing.
    if (![...probes.values()].some(({ fault }) => fault?.hangs === true)) await refreshed;
    evaluate(probes);
    // A write changes which partition's files win a merge, so it comes only after the check for a split brain.
    if (stage === 'start' && probes.size > 0) evaluate(await probeProxmox(fleet, clusterId, true));
  });
}

/**
 * Throws if the latest state of the cluster forbids "Keep changes". `checkGate` waits only three seconds for the nodes, so it can miss a
 * split brain on a slow one. Call this after all nodes have been read, and before the change is confirmed.
 */
export const checkGateAgain = (fleet: Fleet, clusterId: string): void =>
  throwIfRefused(whyRefused(fleet.cluster(clusterId), NO_PROBES, 'keep'));

function throwIfRefused(refusal: string | null): void {
  if (refusal !== null) throw new Error(refusal);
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
    .filter(({ state, status }) => (writes ? state === 'member' : status.role === undefined))
    .map((member) => ({ ...member, ssh: hosts.find(({ id }) => id === member.hostId)?.ssh ?? null }))
    .toSorted((a, b) => Number(b.state === 'member') - Number(a.state === 'member'));
  return probeMembers(probed, writes);
}

/** Combines the assessment of a cluster with the probes of its nodes. Pure. */
export function whyRefused(
  cluster: ClusterState,
  probes: Probes,
  stage: ChangeStage,
  leaving: readonly number[] = [],
): string | null {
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
  const gated = {
    quoratePartitions: partitions.map((ids) => ids.map(nameOf)),
    faults: [...members.flatMap((member) => findProbedFault(member, probes)), ...listFileSystemFaults(cluster)],
    offline: members.flatMap((member) => (member.state === 'member' ? [] : member.name)),
    leaving: leaving.map(nameOf),
    stoppedTimers: cluster.facts.stoppedTrial?.nodes ?? [],
  };
  return whyChangeRefused(gated, stage);
}

function findProbedFault({ name, nodeId, state }: ClusterMember, probes: Probes): Finding | [] {
  const { fault = null, quorateWith = null } = probes.get(nodeId) ?? {};
  // A node that is shutting down or overloaded also leaves a login unanswered.
  if (fault !== null)
    return state === 'member' || quorateWith !== null
      ? reportProbed(name, fault.hangs, fault.evidence, RESTART_PMXCFS)
      : [];
  const views = [...probes.values()].filter((probe) => probe.quorateWith?.includes(nodeId) && probe.group.length > 0);
  return views.length > 0 && views.every(({ group }) => !group.includes(nodeId))
    ? reportProbed(name, false, 'Its pmxcfs is not connected to the others, so it receives no changes.', RESTART_PMXCFS)
    : [];
}

/** Reads the answer of the second check. A fault that no rule knows therefore also refuses a change. */
function listFileSystemFaults({ facts, health, members, quorum, writability }: ClusterState): Finding[] {
  // Without quorum /etc/pve is read-only everywhere. A removal of the missing nodes is the way out of that.
  const isWritable = facts.hasFiles && quorum.quorate && writability !== 'read-only';
  const isFault = (found: Finding): boolean =>
    isWritable && found.check === 'configuration' && found.severity === 'error' && !entryOf(found).allowsChanges;
  return listFindings(health.checks, 'no')
    .filter((found) => isFileSystemHang(found) || isFault(found))
    .map((found) => ({ ...found, nodes: found.nodes.filter((node) => members.some(({ name }) => name === node)) }));
}
