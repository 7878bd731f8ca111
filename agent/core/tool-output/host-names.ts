/** Asks a host for the name that it would boot with, and resolves the names that its cluster services need at their start. Pure. */
import { readLookups } from './machine-questions.ts';

export interface HostNames {
  /** The name in /etc/hostname; null when the host gets it from elsewhere. */
  readonly atBoot: string | null;
  /** The addresses of its own short name, and of each name that corosync.conf has as an address. A lookup that timed out is missing. */
  readonly lookups: Readonly<Record<string, readonly string[]>>;
}

// shellcheck allow SC2046: The splitting puts all addresses on one line.
export const HOST_NAMES_SHELL = String.raw`command -v getent >/dev/null || exit 127
echo "/etc/hostname $(grep -sm 1 '^[^#]' /etc/hostname)"
for name in $({ uname -n | cut -d . -f 1
  sed -nE 's/^[[:space:]]*ring[0-7]_addr[[:space:]]*:[[:space:]]*([A-Za-z0-9_.-]*[A-Za-z][A-Za-z0-9_.-]*)[[:space:]]*$/\1/p' "$RINGMASTER_ROOT/etc/corosync/corosync.conf"
} 2>/dev/null | sort -u); do
  {
    found=$(timeout 2 getent ahosts -- "$name")
    [ $? = 124 ] || echo "$name" $(echo "$found" | awk '$2 == "STREAM" { print $1 }')
  } &
done | sort`;

export function readHostNames(text: string): HostNames {
  const { '/etc/hostname': [atBoot = 'localhost'] = [], ...lookups } = Object.fromEntries(readLookups(text));
  return { atBoot: atBoot.startsWith('localhost') ? null : atBoot, lookups };
}
