/** Derives from the observation of a host how its cluster fences. Pure. */
import { propertyName, readFencingTimeout, readWatchdogWait } from '../../conf/watchdogs/fencing-properties.ts';
import type { FenceDeviceSetup, FencingSetup, SbdSetup } from '../../conf/watchdogs/fencing-setup.ts';
import { intervalSecondsOf, isTrue, readStartDelay, sbdSleepS } from '../../conf/watchdogs/pacemaker-values.ts';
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
  const delay = readStartDelay(details.settings['SBD_DELAY_START']);
  return {
    watchdogS,
    hasDisk: state.hasDisk,
    disks,
    hasUnreadableDisk: disks.length < details.disks.length,
    hasTimeoutOption: state.hasTimeoutOption,
    hasAutoDelay: delay === 'auto',
    startDelayS: sbdSleepS(delay, watchdogS, disks[0]?.msgwaitS),
    startTimeoutS: details.startTimeoutS,
    startMode: details.settings['SBD_STARTMODE'] ?? 'always',
  };
}

/** pcmk_delay_base may name a delay for each node: `node1:1s;node2:5s`. The other nodes get none. Without `target`, the range is that of all nodes. */
export function readDelays({ options }: Pick<FenceDeviceSetup, 'options'>, target?: string) {
  const base = options['pcmk_delay_base'] ?? options['delay'] ?? '0';
  const isForTarget = (part: string): boolean =>
    target === undefined || !part.includes(':') || part.toLowerCase().startsWith(`${target.toLowerCase()}:`);
  const parts = base.split(/[;\s]+/).filter(isForTarget);
  const delays = parts.map((part) => intervalSecondsOf(part.replace(/.*:/, '')) ?? 0);
  const mostDelayS = intervalSecondsOf(options['pcmk_delay_max']) || Math.max(0, ...delays);
  const mayHaveNone = base.includes(':') && (target === undefined || parts.length === 0);
  return { leastDelayS: mayHaveNone ? 0 : Math.min(...delays, mostDelayS), mostDelayS };
}

/** The devices that may fence `target`, with its delays. All of them for a node that no device names: Pacemaker may know it by another name. */
function listDevices(observation: Observation, target: string | undefined): FenceDeviceSetup[] {
  const { fenceDevices = [], options } = valueOf(observation.cib) ?? {};
  const all = options?.fencing?.devices ?? [];
  const own = all.filter(({ id }) => {
    const { targets = [] } = fenceDevices.find((device) => device.id === id) ?? {};
    return targets.length === 0 || targets.some((name) => name.toLowerCase() === target?.toLowerCase());
  });
  return target === undefined || own.length === 0
    ? all.map((device) => ({ ...device, ...readDelays(device) }))
    : own.map((device) => ({ ...device, ...readDelays(device, target) }));
}

/** Undefined while that is unknown, and for a cluster without HA software. `target` narrows it to the fencing of that node. */
export function fencingSetupOf(observation: Observation, target?: string): FencingSetup | undefined {
  const requested = valueOf(observation.proxmoxHa)?.requested;
  if (requested) return { manager: 'proxmox', hasResources: Object.keys(requested).length > 0 };
  const options = valueOf(observation.cib)?.options;
  const sbd = sbdSetupOf(observation);
  const isSbdUnknown = observation.sbd.state === 'unreadable' || (valueOf(observation.sbd)?.runs && sbd === null);
  if (options?.fencing === undefined || isSbdUnknown) return undefined;
  const { featureSet, properties } = options.fencing;
  const cib = { properties, featureSet };
  const name = propertyName(cib, 'timeout');
  const written = properties[name] ?? '';
  const concurrent = properties['concurrent-fencing'];
  return {
    manager: 'pacemaker',
    isEnabled: options.isFencingEnabled,
    timeout: { name, written, seconds: readFencingTimeout(cib) },
    watchdogWaitS: readWatchdogWait(cib),
    priorityDelayS: intervalSecondsOf(properties['priority-fencing-delay']) ?? 0,
    isConcurrent: concurrent === undefined ? null : isTrue(concurrent, false),
    devices: listDevices(observation, target),
    sbd,
    cib,
  };
}

/** The setup of the first host that knows it, with sbd as each host has it. */
export function clusterFencingOf(
  hosts: readonly { readonly name: string; readonly observation: Observation }[],
  target?: string,
): FencingSetup | undefined {
  const [fencing] = hosts.flatMap(({ observation }) => fencingSetupOf(observation, target) ?? []);
  if (fencing?.manager !== 'pacemaker') return fencing;
  const sbdNodes = hosts.flatMap(({ name, observation }) => {
    const sbd = sbdSetupOf(observation);
    return sbd === null ? [] : { name, sbd };
  });
  return { ...fencing, sbd: fencing.sbd ?? sbdNodes[0]?.sbd ?? null, sbdNodes };
}
