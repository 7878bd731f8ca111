/** Sums up the typed harm of all findings: the nodes that will be reset, and the workloads that are not well. Pure. */
import type { ClusterFacts } from './cluster/facts.ts';
import type { Fate, Finding, WorkloadFate } from './finding.ts';

/** `outside`: HA calls it down, but a node that has left the cluster still runs it. Its `nodes` are those. */
export interface Outage extends Omit<WorkloadFate, 'fate'> {
  readonly fate: Exclude<Fate, 'unprotected'> | 'outside';
}

export interface Reset {
  readonly nodes: readonly string[];
  /** The time of the first one, in milliseconds since 1970; null when it is unknown. */
  readonly atMs: number | null;
  /** A node that has had no quorum since its boot is not reset, and the app has not seen whether these had it. */
  readonly isUncertain?: true;
}

/** The worst first. */
const FATES: readonly Outage['fate'][] = [
  'twice',
  'promoted-twice',
  'frozen',
  'outside',
  'awaits-fencing',
  'down',
  'not-promoted',
  'failing',
  'unmonitored',
];

/** Each workload once, with the worst fate that a finding gives it. */
export function listOutages(findings: readonly Finding[], { runningOutside = [] }: ClusterFacts): Outage[] {
  const outside = new Map(runningOutside.map(({ id, nodes }) => [id, nodes]));
  const all = findings
    .flatMap(({ severity, workloads = [] }) => (severity === 'info' ? [] : workloads))
    .flatMap(({ fate, ...workload }): Outage | [] => {
      if (fate === 'unprotected') return [];
      const seemsDown = fate === 'down' || fate === 'awaits-fencing' || fate === 'not-promoted';
      const nodes = seemsDown ? outside.get(workload.id) : undefined;
      return nodes === undefined ? { ...workload, fate } : { id: workload.id, fate: 'outside', nodes };
    })
    .sort((a, b) => FATES.indexOf(a.fate) - FATES.indexOf(b.fate));
  return [...Map.groupBy(all, ({ id }) => id).values()].flatMap((same) => same.slice(0, 1));
}

export const isDoubleStart = ({ fate }: Pick<Outage | WorkloadFate, 'fate'>): boolean =>
  fate === 'twice' || fate === 'promoted-twice';

export const isDown = ({ fate }: Outage): boolean => fate === 'down' || fate === 'awaits-fencing' || fate === 'frozen';

export function findReset(findings: readonly Finding[], { nodes }: ClusterFacts): Reset | null {
  const found = new Set(findings.flatMap(({ resets = [] }) => resets));
  const certain = nodes.filter(({ name, resetsAtMs }) => resetsAtMs !== undefined || found.has(name));
  const times = certain.flatMap(({ resetsAtMs }) => resetsAtMs ?? []);
  if (certain.length > 0)
    return { nodes: certain.map(({ name }) => name), atMs: times.length === 0 ? null : Math.min(...times) };
  const armed = nodes.flatMap(({ mayBeReset, name }) => (mayBeReset ? name : []));
  return armed.length === 0 ? null : { nodes: armed, atMs: null, isUncertain: true };
}
