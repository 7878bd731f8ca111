/**
 * Chooses the backups to keep. Pure.
 *
 * The tiers count the hours, days and weeks that have a backup, and not the time since. So any number of restarts competes for one
 * hour only, a clock that jumps costs one period of each tier, and a cluster that was off for a year keeps all that it had.
 */

export interface RetainedBackup {
  /** Milliseconds since 1970, by a clock that may have been wrong. */
  readonly madeMs: number;
  readonly bytes: number;
  /** The number of configuration files in it; 0 for a backup of an emptied tree, or one that cannot be read. */
  readonly files: number;
}

const HOUR_MS = 3_600_000;
const TIERS = [
  { periodMs: 24 * HOUR_MS, periods: 7 },
  { periodMs: 7 * 24 * HOUR_MS, periods: 5 },
  { periodMs: HOUR_MS, periods: 12 },
] as const;
const NEWEST = 5;
const LOSSES = 3;

/** The first and the last backup of the latest periods, the latest period first. */
function listPeriods<B extends RetainedBackup>(backups: readonly B[], tier: (typeof TIERS)[number]): B[][] {
  const periods = Map.groupBy(backups.toReversed(), ({ madeMs }) => Math.floor(madeMs / tier.periodMs));
  return [...periods.values()].slice(0, tier.periods).map((period) => [...period.slice(0, 1), ...period.slice(-1)]);
}

/** Each backup after which more than half of the files were gone, with the one that shows it. The latest loss comes first. */
const listLosses = <B extends RetainedBackup>(backups: readonly B[]): B[][] =>
  backups
    .flatMap((backup, index) => {
      const next = backups[index + 1];
      return next !== undefined && 2 * next.files < backup.files ? [[backup, next]] : [];
    })
    .reverse()
    .slice(0, LOSSES);

/**
 * `backups`: in the order in which they were made. The newest one, the newest with files, and the one before the latest loss stay
 * even if they exceed `maxBytes`.
 */
export function chooseBackups<B extends RetainedBackup>(backups: readonly B[], maxBytes: number): Set<B> {
  const useful = backups.filter(({ files }) => files > 0);
  const losses = listLosses(backups);
  const kept = new Set([...backups.slice(-1), ...useful.slice(-1), ...(losses[0] ?? [])]);
  const tiers = TIERS.map((tier) => listPeriods(useful, tier));
  const ranks = Array.from({ length: Math.max(...TIERS.map(({ periods }) => periods)) }, (_, rank) => rank);
  // The tiers take turns, so that a small budget still has backups of every age.
  const atEnd = (end: 0 | 1): B[] => ranks.flatMap((rank) => tiers.flatMap((periods) => periods[rank]?.[end] ?? []));
  let bytes = [...kept].reduce((sum, backup) => sum + backup.bytes, 0);
  for (const backup of [...losses.flat(), ...atEnd(0), ...atEnd(1), ...backups.slice(-NEWEST).reverse()]) {
    if (kept.has(backup) || bytes + backup.bytes > maxBytes) continue;
    kept.add(backup);
    bytes += backup.bytes;
  }
  return kept;
}
