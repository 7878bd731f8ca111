/** Groups the stopped workloads by their reason. Pure. */

export interface StoppedGroup {
  readonly ids: readonly string[];
  /** The reason, as a sentence that fits any number of workloads. It is null if the reason is unknown. */
  readonly reason: string | null;
}

export const groupByReason = (stopped: readonly { id: string; reason: string | null }[]): StoppedGroup[] =>
  [...Map.groupBy(stopped, ({ reason }) => reason)].map(([reason, same]) => ({
    ids: same.map(({ id }) => id),
    reason,
  }));
