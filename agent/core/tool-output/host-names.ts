/** Asks a host for the name that it would boot with, and resolves the names that its cluster services need at their start. Pure. */
import { readScript } from '../../os/read-script.ts';
import { readLookups } from './machine-questions.ts';

export interface HostNames {
  /** The name in /etc/hostname; null when the host gets it from elsewhere. */
  readonly atBoot: string | null;
  /** The addresses of its own short name, and of each name that corosync.conf has as an address. A lookup that timed out is missing. */
  readonly lookups: Readonly<Record<string, readonly string[]>>;
}

export const HOST_NAMES_SHELL = readScript('host-names.sh', import.meta.url);

export function readHostNames(text: string): HostNames {
  const { '/etc/hostname': [atBoot = 'localhost'] = [], ...lookups } = Object.fromEntries(readLookups(text));
  return { atBoot: atBoot.startsWith('localhost') ? null : atBoot, lookups };
}
