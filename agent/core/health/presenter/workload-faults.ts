/** The workloads that the diagram marks, from the outages of the verdict. Pure. */
import { isDoubleStart, isDown } from '../harms.ts';
import { distinct } from './names.ts';
import type { AssessedCluster } from './shown.ts';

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
