/** Workloads that run nowhere for the same reason. Pure. */

export interface StoppedGroup {
  readonly ids: readonly string[];
  /** A sentence that fits any number of workloads. Null when no reason is known. */
  readonly reason: string | null;
}

export const groupByReason = (stopped: readonly { id: string; reason: string | null }[]): StoppedGroup[] =>
  [...Map.groupBy(stopped, ({ reason }) => reason)].map(([reason, same]) => ({
    ids: same.map(({ id }) => id),
    reason,
  }));
