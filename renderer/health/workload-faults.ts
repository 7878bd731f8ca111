/** The workloads that run twice or are down, and the nodes that will be reset, as the checks report them. Pure. */
import { isOrAre } from '../../agent/core/counted.ts';
import { listFindings } from '../../agent/core/health/checks/answers.ts';
import type { Finding } from '../../agent/core/health/finding.ts';
import type { ClusterView, GuestView } from '../../electron/host/api.ts';
import { findGuest, runs } from '../words/guest-facts.ts';
import { areOut, listNames } from '../words/health-words.ts';

export interface WorkloadFaults {
  /** The nodes with a copy, by the id of the workload. */
  readonly twice: Readonly<Record<string, readonly string[]>>;
  /** They should run, and no reachable node runs them. */
  readonly down: readonly string[];
  /** They fail their check, although a node may still run them. */
  readonly failing: readonly string[];
  /** HA manages them. */
  readonly managed: readonly string[];
}

/** The subjects of a finding also name nodes, links, paths and backup jobs. */
export function listWorkloadsOf({ check, subjects = [] }: Finding, { members, topology }: ClusterView): string[] {
  const nodes = [...members, ...(topology.remoteNodes ?? [])];
  const isOfWorkloads = check === 'workloads' || check === 'recovery';
  return isOfWorkloads ? subjects.filter((id) => !nodes.some(({ name }) => name === id)) : [];
}

export function isPlaced(id: string, { workloads = [] }: ClusterView, guests: readonly GuestView[]): boolean {
  // The list of guests is older than the placements, so it counts only where there are none.
  const guest = workloads.length === 0 ? findGuest(guests, id) : undefined;
  return guest === undefined ? workloads.some((placed) => placed.id === id && placed.nodes.length > 0) : runs(guest);
}

/** HA calls a workload down while it waits for the fencing of a node that still runs it. This clause says where it runs. */
export function describeUnfenced(found: Finding, cluster: ClusterView): string | null {
  const ids =
    found.impact === 'service' && /\bfenc(ed|ing)\b/.test(found.message) ? listWorkloadsOf(found, cluster) : [];
  const places = ids.map((wanted) => cluster.workloads?.find(({ id }) => id === wanted)?.nodes ?? []);
  if (ids.length === 0 || !places.every((nodes) => areOut(nodes, cluster))) return null;
  const where = listNames([...new Set(places.flat())]);
  return `${listNames(ids)} ${isOrAre(ids)} still running on ${where}, outside the cluster`;
}

/** The evidence of a double start has one line for each node, with the workloads that run there. */
export function findCopies({ health }: ClusterView): WorkloadFaults['twice'] {
  const starts = listFindings(health.checks, 'no').filter(({ fault }) => fault === 'running-twice');
  return Object.fromEntries(
    starts.flatMap(({ evidence, subjects = [] }) =>
      subjects.map((id) => [id, evidence.flatMap(({ node, text }) => (text.split(/,? /).includes(id) ? node : []))]),
    ),
  );
}

export function findWorkloadFaults(cluster: ClusterView, guests: readonly GuestView[]): WorkloadFaults {
  const { health, reportedBy, topology } = cluster;
  const managed = health.checks.flatMap(({ id, results }) =>
    id === 'recovery' ? results.flatMap(({ answer, subjects }) => (answer === 'off' ? [] : subjects)) : [],
  );
  if (reportedBy === null) return { twice: {}, down: [], failing: [], managed };
  const outages = listFindings(health.checks, 'no').filter(({ impact }) => impact === 'service');
  // A resource that is only starting raises no alarm.
  const stopped = health.isSound ? [] : topology.stopped;
  const ids = [...new Set([...outages.flatMap((found) => listWorkloadsOf(found, cluster)), ...stopped])];
  const { down = [], failing = [] } = Object.groupBy(ids, (id) => (isPlaced(id, cluster, guests) ? 'failing' : 'down'));
  return { twice: findCopies(cluster), down, failing, managed };
}

/** The names of the nodes that their watchdogs will reset. */
export function listResets({ asOfMs, health, members }: ClusterView): string[] {
  if (asOfMs !== null) return [];
  const found = listFindings(health.checks, 'no').flatMap(({ impact, nodes }) => (impact === 'reset' ? nodes : []));
  return members.flatMap(({ name, resetsAtMs }) => (resetsAtMs !== undefined || found.includes(name) ? name : []));
}
