/** Derives from the verdict which workloads the diagram marks as faulty. Pure. */
import { withEffects } from '../finding.ts';
import { isDoubleStart, isDown } from '../harms.ts';
import { groupByReason, type StoppedGroup } from './stopped-groups.ts';
import { distinct } from './names.ts';
import type { AssessedCluster } from './shown.ts';

export interface WorkloadFaults {
  /** Maps the ID of each workload that runs twice to the nodes that run it. */
  readonly twice: Readonly<Record<string, readonly string[]>>;
  /** These workloads should run, but no reachable node runs them. */
  readonly down: readonly string[];
  /** These workloads fail their check, although a node may still run them. */
  readonly failing: readonly string[];
  /** HA manages these workloads. */
  readonly managed: readonly string[];
}

export function findWorkloadFaults({ facts, health, topology }: AssessedCluster): WorkloadFaults {
  const { checks, isSound, outages } = health;
  const managed = checks.flatMap(({ id, results }) =>
    id === 'recovery' ? results.flatMap(({ answer, subjects }) => (answer === 'off' ? [] : subjects)) : [],
  );
  // A resource that is only starting raises no alarm.
  const stopped = isSound || !facts.reporter.isLive ? [] : (topology?.stopped ?? []);
  return {
    twice: Object.fromEntries(outages.filter(isDoubleStart).map(({ id, nodes = [] }) => [id, nodes])),
    down: distinct([...outages.filter(isDown).map(({ id }) => id), ...stopped]),
    failing: outages.flatMap((outage) => (isDoubleStart(outage) || isDown(outage) ? [] : outage.id)),
    managed,
  };
}

/** Groups the workloads that are down by their cause, the most harmful first. */
export function explainDown({ health }: AssessedCluster, down: readonly string[]): StoppedGroup[] {
  const reasons = new Map<string, string>();
  const note = (ids: readonly string[], reason: string): void => {
    for (const id of ids) if (!reasons.has(id)) reasons.set(id, reason);
  };
  for (const { cause, lead, severity, workloads = [] } of health.causes.flatMap(withEffects))
    note(
      workloads.flatMap(({ fate, id }) => (fate === 'unprotected' || severity === 'info' ? [] : id)),
      cause ?? lead,
    );
  const results = health.checks.find(({ id }) => id === 'workloads')?.results ?? [];
  for (const { answer, message, subjects } of results)
    if (message !== undefined && answer !== 'yes') note(subjects, message);
  if (health.level === 'read-only') note(down, 'The cluster has no quorum.');
  return groupByReason(down.map((id) => ({ id, reason: reasons.get(id) ?? null })));
}
