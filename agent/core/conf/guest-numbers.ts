/** Chooses the number of a new guest, for the commands, the app and a join. guests/create/taken-numbers.ts collects the facts. */
import { err, ok, type Result } from '../result.ts';
import { DATACENTER_FILE } from './datacenter.ts';

export interface GuestNumbers {
  /** Each of these has a file, a volume or a backup. */
  readonly taken: readonly number[];
  /** The value of `next-id:` in datacenter.cfg; empty without that line. */
  readonly range: string;
  /** A sentence for each place that could not be searched. */
  readonly unseen: readonly string[];
}

/** The number of the guest whose file has this path in the tree; null for any other path. */
export function guestOfPath(path: string): number | null {
  const [, digits] = /^nodes\/[^/]+\/(?:qemu-server|lxc|openvz)\/([1-9][0-9]*)\.conf$/.exec(path) ?? [];
  return digits === undefined ? null : Number(digits);
}

/** Reads `lower=N,upper=N` of datacenter.cfg(5). The upper bound is not in the range. */
export function nextIdRange(value: string): Result<{ readonly lower: number; readonly upper: number }, string> {
  const range = { lower: 100, upper: 1_000_000 };
  for (const part of value.split(',').filter((one) => one.trim() !== '')) {
    const [, key, digits] = /^\s*(lower|upper)\s*=\s*([1-9][0-9]{2,8}|1000000000)\s*$/.exec(part) ?? [];
    if (key !== 'lower' && key !== 'upper')
      return err(
        `invalid setting "next-id: ${value}" in /etc/pve/${DATACENTER_FILE}: use lower=N and upper=N, with values of 100 or more`,
      );
    range[key] = Number(digits);
  }
  return ok(range);
}

/** The lowest free number of the range. `besides`: numbers that the caller has given away. The error is a sentence. */
export function nextNumber(
  numbers: Pick<GuestNumbers, 'range' | 'taken'>,
  besides: Iterable<number> = [],
): Result<number, string> {
  const range = nextIdRange(numbers.range);
  if (!range.ok) return range;
  const { lower, upper } = range.value;
  const taken = new Set([...numbers.taken, ...besides]);
  for (let vmid = lower; vmid < upper; vmid++) if (!taken.has(vmid)) return ok(vmid);
  return err(`unable to get any free VMID in range [${lower}, ${upper}]`);
}
