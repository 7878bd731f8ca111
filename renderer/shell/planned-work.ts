/** Decides whether a running operation may explain the state of a cluster. Its progress then says enough. Pure. */
import { isWorse } from '../../agent/core/health/checks/membership.ts';
import type { ClusterView, OperationView } from '../../electron/host/api.ts';
import { hasUrgentFault } from '../../agent/core/health/trial-scope.ts';

type Operation = Pick<OperationView, 'clusterId' | 'guests' | 'kind' | 'state'>;

/** Work on guests may take hours, and explains no more than a guest that is not running yet. */
export const isExplainedBy = (
  operations: readonly Operation[],
  { findings, health, id, members }: Pick<ClusterView, 'findings' | 'health' | 'id' | 'members'>,
): boolean =>
  !hasUrgentFault({ findings, health, members }) &&
  operations.some(
    ({ clusterId, guests, kind, state }) =>
      state === 'running' &&
      (clusterId ?? id) === id &&
      kind !== 'test-network' &&
      kind !== 'download-image' &&
      (guests === undefined || !isWorse(health.level, 'notice')),
  );
