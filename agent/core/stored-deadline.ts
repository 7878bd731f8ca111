/**
 * A deadline that outlives the process that set it. While the machine runs, a clock that nobody sets measures it. After a boot only
 * the wall clock knows how long the machine was off, and it may shorten the wait but never prolong it. Pure: boot-id.ts reads the clocks.
 */
import * as z from 'zod/mini';

/** One moment by both clocks. */
export interface Instant {
  /** Milliseconds since 1970. */
  readonly wallMs: number;
  /** This life of the machine, and the milliseconds that it has lasted; null when the machine cannot note it. */
  readonly boot: { readonly id: string; readonly upMs: number } | null;
}

/** The deadline by the clock of one boot. Earlier agents write none, and drop it when they write the note again. */
export const steadyDeadline = z.object({
  boot: z.string(),
  upMs: z.number(),
  /** The whole wait. */
  spanMs: z.number(),
});

export interface StoredDeadline {
  /** Milliseconds since 1970. */
  readonly deadlineWallMs: number;
  readonly steady?: z.infer<typeof steadyDeadline> | undefined;
}

export const deadlineIn = (spanMs: number, { boot, wallMs }: Instant): Required<StoredDeadline> => ({
  deadlineWallMs: wallMs + spanMs,
  steady: boot === null ? undefined : { boot: boot.id, upMs: boot.upMs + spanMs, spanMs },
});

/** Milliseconds until the deadline; negative after it. */
export function timeLeft({ deadlineWallMs, steady }: StoredDeadline, { boot, wallMs }: Instant): number {
  if (steady === undefined || boot === null) return deadlineWallMs - wallMs;
  if (steady.boot === boot.id) return steady.upMs - boot.upMs;
  // The wait began before this boot, so it has lasted at least as long.
  return Math.min(deadlineWallMs - wallMs, steady.spanMs - boot.upMs);
}
