/** Updates this node's report to the others with the guests that run here. Pure. */
import type { LocalGuest } from '../guest-runner.ts';
import type { PublishedGuest, PublishedGuests } from '../reports/published-guests.ts';

export interface PresentGuests {
  readonly epoch: number;
  readonly local: readonly LocalGuest[];
  /** Numbers of the guests whose files are in the folder of this node. */
  readonly own: ReadonlySet<number>;
  /** Guests that are being migrated: their migration writes their entries. */
  readonly migrating: ReadonlySet<number>;
  readonly starting: readonly number[];
  readonly nowMs: number;
}

/** A guest is reported before it starts. When it does not run after this time, the start has failed. Milliseconds. */
export const START_MS = 60_000;

export function republished(before: PublishedGuests, present: PresentGuests): PublishedGuests {
  const { epoch, local, nowMs, starting } = present;
  const running = new Set(local.filter(({ state }) => state !== 'off').map(({ vmid }) => vmid));
  const kept = Object.entries(before.guests).filter(([vmid, entry]) => isTrue(Number(vmid), entry, running, present));
  const known = new Set(kept.filter(([, { state }]) => state === 'running').map(([vmid]) => Number(vmid)));
  const found = [...running].filter((vmid) => !known.has(vmid) && !present.migrating.has(vmid));
  return {
    ...before,
    epoch,
    starting: [...starting],
    guests: Object.fromEntries([
      ...kept,
      ...found.map((vmid): [string, PublishedGuest] => [String(vmid), { state: 'running', sinceMs: nowMs }]),
    ]),
  };
}

function isTrue(
  vmid: number,
  { sinceMs, state }: PublishedGuest,
  running: ReadonlySet<number>,
  { migrating, nowMs, own }: PresentGuests,
): boolean {
  if (migrating.has(vmid)) return true;
  if (state === 'failed') return own.has(vmid) && !running.has(vmid);
  // The absolute value also covers a clock that was set back.
  return running.has(vmid) || Math.abs(nowMs - sinceMs) < START_MS;
}
