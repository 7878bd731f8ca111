/** Decides which backups of a guest stay, by rules like `keep-last=3,keep-daily=7`, as Proxmox VE does. Pure. */
import { err, ok, type Result } from '../../result.ts';
import { quoted } from './lines.ts';
import { readProperties } from './properties.ts';

const KEYS = ['keep-last', 'keep-hourly', 'keep-daily', 'keep-weekly', 'keep-monthly', 'keep-yearly'] as const;
type Key = (typeof KEYS)[number];

/** How many backups each rule keeps; null keeps all. */
export type Retention = ReadonlyMap<Key, number> | null;

export function readRetention(text: string): Result<Retention, string> {
  const parts = readProperties(text, '');
  const found = new Map<Key, number>();
  for (const [name, value] of parts) {
    const key = KEYS.find((one) => one === name);
    if (!/^[0-9]+$/.test(value) || (key === undefined && name !== 'keep-all'))
      return err(`prune-backups: ${quoted(text)} is not of the form keep-last=3,keep-daily=7`);
    if (key !== undefined) found.set(key, Number(value));
  }
  const keepsAll = Number(parts.get('keep-all') ?? 0) > 0;
  if (keepsAll && found.size > 0) return err('prune-backups: keep-all cannot be combined with other options');
  return ok(keepsAll || [...found.values()].every((count) => count === 0) ? null : found);
}

/** The hour, day, week and so on to which a backup belongs, in the node's time zone. */
const PERIODS: Readonly<Record<Key, (at: Date) => string>> = {
  'keep-last': (at) => String(at.getTime()),
  'keep-hourly': (at) => [at.getFullYear(), at.getMonth(), at.getDate(), at.getHours()].join('/'),
  'keep-daily': (at) => [at.getFullYear(), at.getMonth(), at.getDate()].join('/'),
  // The Thursday of a week says to which year it belongs (ISO 8601).
  'keep-weekly': (at) =>
    new Date(at.getFullYear(), at.getMonth(), at.getDate() + 3 - ((at.getDay() + 6) % 7)).toDateString(),
  'keep-monthly': (at) => [at.getFullYear(), at.getMonth()].join('/'),
  'keep-yearly': (at) => String(at.getFullYear()),
};

/**
 * The backups to remove. A rule keeps the newest backup of each period. Rules apply one after the other: a backup that
 * `keep-last` keeps does not count for `keep-daily`.
 */
export function superfluous<T extends { readonly atMs: number }>(backups: readonly T[], retention: Retention): T[] {
  if (retention === null) return [];
  const newestFirst = [...backups].sort((a, b) => b.atMs - a.atMs);
  const kept = new Set<T>();
  const passed = new Set<T>();
  for (const key of KEYS) {
    const count = retention.get(key) ?? 0;
    if (count === 0) continue;
    const periodOf = ({ atMs }: T): string => PERIODS[key](new Date(atMs));
    const covered = new Set([...kept].map(periodOf));
    const added = new Set<string>();
    for (const backup of newestFirst) {
      const period = periodOf(backup);
      if (kept.has(backup) || passed.has(backup) || covered.has(period)) continue;
      if (added.has(period)) {
        passed.add(backup);
        continue;
      }
      if (added.size >= count) break;
      added.add(period);
      kept.add(backup);
    }
  }
  return newestFirst.filter((backup) => !kept.has(backup));
}

/**
 * The backups to remove after one was made at `nowMs`. `made` is that one, which always stays; null when it does not count. Backups
 * that are dated later stay and do not count either: the clock was wrong when they were made, or is wrong now.
 */
export function superseded<T extends { readonly atMs: number }>(
  others: readonly T[],
  made: T | null,
  nowMs: number,
  retention: Retention,
): T[] {
  const past = others.filter(({ atMs }) => atMs < nowMs);
  return superfluous(made === null ? past : [made, ...past], retention).filter((backup) => backup !== made);
}
