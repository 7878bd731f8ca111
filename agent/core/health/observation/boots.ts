/** Derives from the observation of a host when it has booted. All times are milliseconds since 1970, by its own clock. Pure. */
import { valueOf, type Observation } from './observation.ts';

/** The two sources of the time are read at different moments. */
const SAME_BOOT_MS = 5000;

/** Null when it is unknown. It prefers the time that is read once for each boot, so that a sentence with it does not change. */
export function bootTimeOf({ boots, clock }: Observation): number | null {
  const time = valueOf(clock);
  const kernelMs = time === null ? null : time.nowMs - time.uptimeS * 1000;
  const initMs = valueOf(boots)?.initMs;
  return initMs !== undefined && initMs > (kernelMs ?? 0) - SAME_BOOT_MS ? initMs : kernelMs;
}

/** The oldest first. A past boot lasts until its last line in the journal, and the current one until the last contact. */
export function listBoots(observation: Observation) {
  const beginMs = bootTimeOf(observation);
  if (beginMs === null) return [];
  const endMs = valueOf(observation.clock)?.nowMs ?? observation.atMs;
  // A boot that seems to begin before the previous one has ended had a wrong clock at first.
  const past = (valueOf(observation.boots)?.past ?? [])
    .filter((boot, index, all) => boot.beginMs >= (all[index - 1]?.endMs ?? 0))
    .map((boot) => ({ ...boot, isCurrent: false }));
  return [...past, { beginMs, endMs, isCurrent: true }];
}

/** The service is disabled, and has logged nothing since the boot. */
export const awaitsManualStart = ({ partial, unitLogs, units }: Observation, unit: string): boolean =>
  partial === undefined &&
  valueOf(units)?.[unit]?.boot === 'disabled' &&
  valueOf(units)?.[unit]?.state === 'inactive' &&
  unitLogs?.state === 'known' &&
  unitLogs.value[unit] === undefined;
