/** Derives from the observation of a host how its cluster fences. Pure. */
import type { FenceDeviceSetup, FencingSetup, SbdSetup } from '../../conf/watchdogs/fencing-setup.ts';
import { isTrue, secondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import { valueOf, type Observation } from './observation.ts';

/** Null where sbd does not run, or has not told its settings. */
export function sbdSetupOf(observation: Observation): SbdSetup | null {
  const state = valueOf(observation.sbd);
  const details = valueOf(observation.sbdDetails);
  if (state?.runs !== true || details === null) return null;
  const disks = details.disks.flatMap(({ device, header }) =>
    header === null ? [] : { device, watchdogS: header.watchdogS, msgwaitS: header.msgwaitS },
  );
  const watchdogS = disks[0]?.watchdogS ?? state.timeoutS;
  const delay = details.settings['SBD_DELAY_START'];
  return {
    watchdogS,
    hasDisk: state.hasDisk,
    disks,
    // sbd reads "1" as "yes", and then sleeps for msgwait, or for twice the watchdog timeout.
    startDelayS: isTrue(delay, false) ? (disks[0]?.msgwaitS ?? 2 * watchdogS) : Math.max(0, secondsOf(delay) ?? 0),
    startTimeoutS: details.startTimeoutS,
    startMode: details.settings['SBD_STARTMODE'] ?? 'always',
  };
}

/** pcmk_delay_base may name a delay for each node: `node1:1s;node2:5s`. The other nodes get none. */
function readDelays({ options }: Pick<FenceDeviceSetup, 'options'>) {
  const base = options['pcmk_delay_base'] ?? options['delay'] ?? '0';
  const delays = base.split(/[;\s]+/).map((part) => secondsOf(part.replace(/.*:/, '')) ?? 0);
  const mostDelayS = secondsOf(options['pcmk_delay_max']) || Math.max(...delays);
  return { leastDelayS: base.includes(':') ? 0 : Math.min(...delays, mostDelayS), mostDelayS };
}

/** Returns stonith-watchdog-timeout in seconds: 0 without watchdog fencing, and negative when each node computes it. */
export const readWatchdogWait = (properties: Readonly<Record<string, string>>): number =>
  secondsOf(properties['fencing-watchdog-timeout'] ?? properties['stonith-watchdog-timeout']) ?? 0;

const DEFAULT_FENCING_TIMEOUT_S = 60;

/** Undefined while that is unknown, and for a cluster without HA software. */
export function fencingSetupOf(observation: Observation): FencingSetup | undefined {
  const requested = valueOf(observation.proxmoxHa)?.requested;
  if (requested) return { manager: 'proxmox', hasResources: Object.keys(requested).length > 0 };
  const options = valueOf(observation.cib)?.options;
  const sbd = sbdSetupOf(observation);
  const isSbdUnknown = observation.sbd.state === 'unreadable' || (valueOf(observation.sbd)?.runs && sbd === null);
  if (options?.fencing === undefined || isSbdUnknown) return undefined;
  const { devices, properties } = options.fencing;
  const name = 'fencing-timeout' in properties ? 'fencing-timeout' : 'stonith-timeout';
  const written = properties[name] ?? '';
  const concurrent = properties['concurrent-fencing'];
  return {
    manager: 'pacemaker',
    isEnabled: options.isFencingEnabled,
    timeout: { name, written, seconds: secondsOf(written) ?? DEFAULT_FENCING_TIMEOUT_S },
    watchdogWaitS: readWatchdogWait(properties),
    priorityDelayS: secondsOf(properties['priority-fencing-delay']) ?? 0,
    isConcurrent: concurrent === undefined ? null : isTrue(concurrent, false),
    devices: devices.map((device) => ({ ...device, ...readDelays(device) })),
    sbd,
  };
}
