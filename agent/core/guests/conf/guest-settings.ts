/** The settings that virtual machines and containers share. Pure. */
import { err, ok, type Result } from '../../result.ts';
import type { GuestConf } from './guest-conf.ts';
import { startupIn, type Startup } from './startup.ts';
import type { Reading } from './tables/table.ts';

export interface GuestSettings {
  readonly onBoot: boolean;
  readonly startup: Startup;
  readonly isTemplate: boolean;
  readonly isProtected: boolean;
  /** The operation that has locked the guest: migrate, backup and the like. */
  readonly lock: string | null;
  /** Lines, options and parts of options that stay in the file and have no effect here: `balloon`, `net0.rate`. */
  readonly ignored: readonly string[];
}

const MAX_FAULTS = 3;

/** Adds them to the settings of one kind, for which all else was read. Fails with the first faults of the file. */
export function withGuestSettings<T>(
  own: T,
  reading: Reading,
  { unread }: GuestConf,
): Result<T & GuestSettings, string> {
  const shared = {
    onBoot: reading.isOn('onboot'),
    startup: startupIn(reading),
    isTemplate: reading.isOn('template'),
    isProtected: reading.isOn('protection'),
    lock: reading.text('lock'),
  };
  const ignored = [...unread, ...reading.unused()];
  return reading.faults.length > 0
    ? err(reading.faults.slice(0, MAX_FAULTS).join('; '))
    : ok({ ...own, ...shared, ignored });
}
