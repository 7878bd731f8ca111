/** Shell commands that both the live view and the check-up put to a node, and the readers of their answers. */
import { readScript } from '../../os/read-script.ts';
import { plainAddress } from '../conf/address.ts';
import { quoteAll, withValues } from '../shell-word.ts';

const MOUNT_HANGS_SCRIPT = readScript('mount-hangs.sh', import.meta.url);

/**
 * pmxcfs reads from memory, but a write waits for all members, and may hang while reads work. The kernel counts the requests that
 * wait (Documentation/filesystems/fuse.rst), so nothing is written to find out. Says "yes" when some wait for two seconds on end.
 * Where fusectl is not mounted, only a read that does not return tells.
 */
export const hangScript = (mount: string): string => withValues(MOUNT_HANGS_SCRIPT, { mount });

/** Prints the SHA-256 of the cluster key and, for a key file, its size. Prints "missing" if there is no key. The key never leaves the node. */
export const KEY_DIGEST = readScript('key-digest.sh', import.meta.url);

export const NO_KEY = 'missing';

/** Twelve digits tell two keys apart. Null when the node could not read its key. */
export const readKeyDigest = (output: string | null): string | null =>
  /^(?:[0-9a-f]{12}|missing)/m.exec(output ?? '')?.[0] ?? null;

/** Reads the key file's size from the output of KEY_DIGEST. Null if the key is inside corosync.conf, or an older capture lacks the size. */
export function readKeyBytes(output: string): number | null {
  const bytes = /^bytes (\d+)$/m.exec(output)?.[1];
  return bytes === undefined ? null : Number(bytes);
}

// shellcheck allow SC2046: The splitting puts all addresses on one line.
export const formatLookups = (names: readonly string[]): string => `command -v getent >/dev/null || exit 127
for name in ${quoteAll(names)}; do
  echo "$name" $(timeout 5 getent ahosts -- "$name" | awk '$2 == "STREAM" { print $1 }') &
done
wait`;

/** Reads the output of `formatLookups`. A name that does not resolve has no addresses. Corosync uses the first one. */
export const readLookups = (output: string): ReadonlyMap<string, readonly string[]> =>
  new Map(
    output.split('\n').flatMap((line) => {
      const [name = '', ...addresses] = line.trim().split(/\s+/);
      return name === '' ? [] : [[name, addresses]];
    }),
  );

export interface InterfaceAddress {
  readonly interface: string;
  readonly address: string;
  readonly prefix: number;
  /** A secondary or temporary address, or one that Pacemaker manages. */
  readonly isTransient?: true;
}

/** `output`: of `ip -o addr show`. `serviceIps`: the addresses that Pacemaker manages. */
export function readAddresses(output: string, serviceIps: readonly string[] = []): InterfaceAddress[] {
  return output.split('\n').flatMap((line) => {
    const [, name = '', address, prefix, flags = ''] =
      /^\d+:\s+(\S+)\s+inet6?\s+([0-9a-f.:]+)(?: peer [^/]+)?\/(\d+)(.*)/.exec(line) ?? [];
    if (address === undefined) return [];
    const isTransient = / (secondary|temporary) /.test(flags) || serviceIps.includes(plainAddress(address));
    return [{ interface: name, address, prefix: Number(prefix), ...(isTransient && { isTransient }) }];
  });
}

/** Uses only shell builtins. */
export const LOAD_COUNTERS = `read -r line < /proc/stat && echo "$line" &&
  for _ in MemTotal MemFree MemAvailable; do read -r line && echo "$line"; done < /proc/meminfo`;

export interface LoadCounters {
  /** Milliseconds that all processors were busy, and that they existed, since the machine started. */
  readonly busyMs: number;
  readonly wholeMs: number;
  /** Bytes; memory that the kernel can reclaim counts as free. */
  readonly memoryUsed: number;
  readonly memoryTotal: number;
}

/** The first line of /proc/stat has user, nice, system, idle, iowait, irq, softirq and steal, in hundredths of a second (proc_stat(5)). */
export function readLoadCounters(output: string): LoadCounters | null {
  const ticks = /^cpu +(\d+(?: \d+){7})/.exec(output)?.[1]?.split(' ').map(Number) ?? [];
  const bytes = (name: string): number => Number(new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(output)?.[1]) * 1024;
  const memoryTotal = bytes('MemTotal');
  const available = bytes('MemAvailable');
  if (ticks.length === 0 || !(memoryTotal > 0 && available <= memoryTotal)) return null;
  const whole = ticks.reduce((sum, one) => sum + one);
  const idle = (ticks[3] ?? 0) + (ticks[4] ?? 0);
  return { busyMs: (whole - idle) * 10, wholeMs: whole * 10, memoryTotal, memoryUsed: memoryTotal - available };
}

export interface MachineLoad extends Pick<LoadCounters, 'memoryTotal' | 'memoryUsed'> {
  /** The part of all processors that was busy since the last measurement, from 0 to 1. */
  readonly cpu: number;
}

export function loadBetween(before: LoadCounters, now: LoadCounters): MachineLoad {
  const wholeMs = now.wholeMs - before.wholeMs;
  const cpu = wholeMs <= 0 ? 0 : Math.min(1, Math.max(0, (now.busyMs - before.busyMs) / wholeMs));
  return { cpu, memoryUsed: now.memoryUsed, memoryTotal: now.memoryTotal };
}
