import type { Instant } from '../../../agent/core/stored-deadline.ts';

/** A moment of a machine that booted at 0. `jumpMs`: how far somebody has set its wall clock since. */
export const instantAt = (ms: number, jumpMs = 0): Instant => ({
  wallMs: ms + jumpMs,
  boot: { id: 'first', upMs: ms },
});
