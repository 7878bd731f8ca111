/** Adds what only this app knows, its own operations, to the facts about a node that is to stop. Pure. */
import { stopFacts, type Known as Collected } from '../../../agent/core/may-stop/collect.ts';
import type { StopFacts, StopKind } from '../../../agent/core/may-stop/facts.ts';
import type { ClusterView, OperationView } from '../../../electron/host/api.ts';

export interface Known extends Omit<Collected, 'cluster' | 'verdict'> {
  readonly cluster: Pick<ClusterView, 'facts' | 'health' | 'id'>;
  readonly operations: readonly Pick<OperationView, 'clusterId' | 'kind' | 'state' | 'title'>[];
}

/** Changes of guests, and tests, do not keep a node from stopping. */
const HARMLESS: readonly OperationView['kind'][] = [
  'change-guests',
  'change-storage',
  'download-image',
  'test-network',
];

export function factsOf({ cluster, details, guests, operations }: Known, nodeId: number, kind: StopKind): StopFacts {
  const own = operations
    .filter((one) => one.state === 'running' && one.clusterId === cluster.id && !HARMLESS.includes(one.kind))
    .map(({ title }) => `An operation is in progress: ${title}. Wait for it to finish.`);
  const underWay = own.length > 0 ? own : cluster.facts.underWay;
  return stopFacts({ cluster: { ...cluster.facts, underWay }, verdict: cluster.health, details, guests }, nodeId, kind);
}
