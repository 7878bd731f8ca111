/** The operation that migrates the guests of a node to the others. Pure. */
import type { OperationView } from '../../electron/host/api.ts';

/** The last one that was begun after this time; null without one. */
export const lastSpread = (
  operations: readonly OperationView[],
  clusterId: string,
  sinceMs: number,
): OperationView | null =>
  operations
    .filter((one) => one.clusterId === clusterId && one.guests?.doing === 'spread')
    .filter(({ startedMs, state }) => state === 'running' || startedMs >= sinceMs)
    .toSorted((a, b) => b.startedMs - a.startedMs)[0] ?? null;
