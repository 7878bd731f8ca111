/** The option "startup" of a guest: `order=1,up=30,down=60`. */
import { err, ok, type Result } from '../../result.ts';
import { quoted } from './lines.ts';
import { GUEST_TABLE } from './tables/guest-table.ts';
import { Reading } from './tables/table.ts';

export interface Startup {
  /** Guests with a lower order start first, and stop last. Those with null start after all others. */
  readonly order: number | null;
  /** Seconds before the next guest starts. */
  readonly up: number;
  /** Seconds that the guest may take to shut down; null for the usual time. */
  readonly down: number | null;
}

/** The time that a guest without `down` gets to shut down, as in Proxmox VE. Seconds. */
export const DOWN_S = 180;

export function startupIn(reading: Reading): Startup {
  const part = reading.parts('startup');
  return { order: part.number('order'), up: part.number('up') ?? 0, down: part.number('down') };
}

export function readStartup(text: string | undefined): Result<Startup, string> {
  const reading = new Reading(GUEST_TABLE, new Map([['startup', text ?? '']]));
  const startup = startupIn(reading);
  return reading.faults.length + reading.unused().length > 0
    ? err(`startup: ${quoted(text ?? '')} is not of the form order=1,up=30,down=60`)
    : ok(startup);
}
