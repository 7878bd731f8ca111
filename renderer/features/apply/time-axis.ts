/** Chooses the round seconds that label a time axis. Pure. */
import type { Span } from '../../../agent/core/conf/watchdogs/failure-timeline.ts';

export interface TimeRow {
  readonly id: string;
  readonly title: string;
  /** The range in which the step happens, and that range before a change. */
  readonly span: Span | null;
  readonly old?: Span | null;
  readonly limitS?: number | null;
  /** The measured time. */
  readonly atS?: number | null;
  readonly isLate: boolean;
  /** It has no track. */
  readonly isPlain?: boolean;
}

const MAX_INTERVALS = 6;
const INTERVALS_S = [0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600];

/** The ticks begin at 0, and the last one is not before `latestS`. */
export function listTicks(latestS: number): number[] {
  const intervalS =
    INTERVALS_S.find((candidate) => latestS <= candidate * MAX_INTERVALS) ??
    600 * Math.ceil(latestS / MAX_INTERVALS / 600);
  const count = Math.max(1, Math.ceil(latestS / intervalS));
  return Array.from({ length: count + 1 }, (_, index) => Number((index * intervalS).toFixed(1)));
}
