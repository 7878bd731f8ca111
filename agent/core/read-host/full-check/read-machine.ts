/** Reads the answers of a check-up about the network, the disks and the pauses of a node. Pure. */
import type { NetworkInterface, OnDemandValues, PingedPath } from '../../health/observation/on-demand.ts';
import type { InterfaceAddress } from '../../tool-output/machine-questions.ts';
import type { Pause } from '../../tool-output/read-cmap.ts';
import { storageTraffic } from '../../probe/storage-traffic.ts';

const rowsOf = (text: string): string[][] =>
  text.split('\n').flatMap((line) => (line.trim() === '' ? [] : [line.trim().split(/\s+/)]));

export const readPings = (text: string, addresses: readonly string[]): PingedPath[] =>
  addresses.map((address) => {
    const [, bytes = 0, passes] = rowsOf(text).find(([pinged]) => pinged === address) ?? [];
    return { address, bytes: Number(bytes), passes: passes === 'all' || passes === 'small' ? passes : 'none' };
  });

/** The ports that guests have on a bridge. */
const OF_GUESTS = /^(tap|veth|vnet|fwpr|fwln)/;

/** `links`: what `ip -o link` prints, and the paths /sys/class/net/UPPER/lower_LOWER. */
export function readInterfaces(
  addresses: readonly InterfaceAddress[],
  links: string,
  connections: string,
): NetworkInterface[] {
  const mtus = new Map(
    [...links.matchAll(/^\d+: ([^:@\s]+)\S* <.*?> mtu (\d+)/gm)].map(([, name, mtu]) => [name, Number(mtu)]),
  );
  const stacked = [...links.matchAll(/^\/sys\/class\/net\/([^/]+)\/lower_(\S+)$/gm)];
  const cardsOf = (name: string, depth = 0): string[] => {
    const below = stacked.flatMap(([, upper, lower = '']) => (upper === name && !OF_GUESTS.test(lower) ? lower : []));
    return below.length === 0 || depth > 8 ? [name] : below.flatMap((lower) => cardsOf(lower, depth + 1));
  };
  return [...Map.groupBy(addresses, (one) => one.interface)].map(([name, own]) => ({
    name,
    mtu: mtus.get(name) ?? null,
    cards: cardsOf(name),
    storage: storageTraffic(connections, new Set(own.map(({ address }) => address))),
  }));
}

export const readDisks = (text: string): OnDemandValues['disks'] =>
  rowsOf(text).flatMap((row) => {
    const [device = 0, size = 0, blocks = 0, free = 0, files = 0, freeFiles = 0] = row.map(Number);
    if (row.length !== 8 || !(size * blocks > 0)) return [];
    return {
      folder: row[7] ?? '',
      device,
      totalBytes: size * blocks,
      freeBytes: size * free,
      freeFiles: files === 0 ? null : freeFiles,
      isReadOnly: row[6] === 'ro',
    };
  });

/** Fewer writes than this give no average. */
export const MIN_WRITES = 5;

/** `times`: the milliseconds of each flush, or null when they did not end within `limitMs`. */
export function readDiskWait(
  before: string,
  after: string,
  times: string | null,
  limitMs: number,
): OnDemandValues['diskWait'] | null {
  const [[folder = '/var/lib'] = [], first = []] = rowsOf(before);
  const last = rowsOf(after)[1] ?? [];
  const rise = (field: number): number => Number(last[field]) - Number(first[field]);
  if (times === null)
    return { folder, ms: limitMs / 3, how: `Three disk flushes did not complete within ${limitMs / 1000} s.` };
  const flushes = rowsOf(times)
    .map(([ms]) => Number(ms))
    .filter(Number.isFinite);
  const waits = [
    ...(flushes.length === 0 ? [] : [{ ms: Math.min(...flushes), how: `Flushes took ${flushes.join(', ')} ms.` }]),
    ...(rise(4) >= MIN_WRITES
      ? [
          {
            ms: rise(7) / rise(4),
            how: `According to the kernel, ${rise(4)} writes took ${rise(7)} ms in total during the health check.`,
          },
        ]
      : []),
  ];
  const [longest] = waits.sort((a, b) => b.ms - a.ms);
  return longest === undefined ? null : { ...longest, folder };
}

/** pmxcfs and the engine in it both log the same pause, within this time. Milliseconds. */
const SAME_PAUSE_MS = 3_000;

/** Reads lines of events.jsonl: engine/bundled/ring-history.ts and pmxcfs/missed-turns.ts write them. The newest comes first. */
export function readLoggedPauses(text: string): Pause[] {
  const pauses = text.split('\n').flatMap((line) => {
    const [, amount, unit] = /(?:stalled|stood still|did nothing) for (\d+) (ms|s)\b/.exec(line) ?? [];
    const atMs = Number(/"timeMs":(\d+)/.exec(line)?.[1]);
    return amount === undefined || Number.isNaN(atMs) ? [] : { atMs, ms: Number(amount) * (unit === 's' ? 1000 : 1) };
  });
  pauses.sort((a, b) => b.atMs - a.atMs);
  return pauses.filter(({ atMs }, index) => (pauses[index - 1]?.atMs ?? Infinity) - atMs > SAME_PAUSE_MS);
}
