/** How a running cluster fences a node, with the timers that take part. All times are in seconds. */
import type { ClusterProperties } from './fencing-properties.ts';
import { leastWaitS } from './times.ts';

export interface SbdDiskSetup {
  readonly device: string;
  readonly watchdogS: number;
  readonly msgwaitS: number;
}

export interface SbdSetup {
  /** With a disk, that of its header. */
  readonly watchdogS: number;
  readonly hasDisk: boolean;
  /** The disks whose headers could be read. */
  readonly disks: readonly SbdDiskSetup[];
  readonly hasUnreadableDisk?: boolean;
  /** SBD_OPTS sets the watchdog timeout, and wins over SBD_WATCHDOG_TIMEOUT. */
  readonly hasTimeoutOption?: boolean;
  /** SBD_DELAY_START is "yes", so the delay grows with msgwait or with the watchdog timeout. */
  readonly hasAutoDelay?: boolean;
  /** The time for which sbd sleeps at its start; 0 when SBD_DELAY_START is off. */
  readonly startDelayS: number;
  /** TimeoutStartSec of sbd.service; null without a limit. */
  readonly startTimeoutS: number | null;
  /** SBD_STARTMODE */
  readonly startMode: string;
}

export interface NodeSbdSetup {
  readonly name: string;
  readonly sbd: SbdSetup;
}

export interface FenceDeviceSetup {
  readonly id: string;
  /** `fence_ipmilan` */
  readonly agent: string;
  /** pcmk_delay_base and pcmk_delay_max: fencing begins after a time between these. */
  readonly leastDelayS: number;
  readonly mostDelayS: number;
  /** Only the options that cannot hold a password. */
  readonly options: Readonly<Record<string, string>>;
}

export interface PacemakerFencing {
  readonly manager: 'pacemaker';
  readonly isEnabled: boolean;
  /** stonith-timeout, which is called fencing-timeout since Pacemaker 3.0.2. `written` is empty when it is not set. */
  readonly timeout: { readonly name: string; readonly written: string; readonly seconds: number };
  /** stonith-watchdog-timeout: 0 without watchdog fencing, and negative when Pacemaker computes it. */
  readonly watchdogWaitS: number;
  readonly priorityDelayS: number;
  /** Null when the property is not set. */
  readonly isConcurrent: boolean | null;
  readonly devices: readonly FenceDeviceSetup[];
  /** Null where sbd does not run. */
  readonly sbd: SbdSetup | null;
  /** All nodes on which sbd runs. Absent when only one host was read. */
  readonly sbdNodes?: readonly NodeSbdSetup[];
  /** Absent when the values above are assumed. */
  readonly cib?: ClusterProperties;
}

export type FencingSetup = PacemakerFencing | { readonly manager: 'proxmox'; readonly hasResources: boolean };

/** The time after which sbd reports a node as fenced: msgwait with a disk, and otherwise the wait for the watchdog. Null when unknown. */
export function sbdWaitS({ watchdogWaitS }: Pick<PacemakerFencing, 'watchdogWaitS'>, sbd: SbdSetup): number | null {
  if (!sbd.hasDisk) return Math.max(watchdogWaitS, leastWaitS(sbd.watchdogS));
  return sbd.disks.length === 0 ? null : Math.max(...sbd.disks.map(({ msgwaitS }) => msgwaitS));
}

export const sbdNodesOf = ({ sbd, sbdNodes }: PacemakerFencing): readonly NodeSbdSetup[] =>
  sbdNodes ?? (sbd === null ? [] : [{ name: 'one node', sbd }]);

export const longestDelayS = ({ devices }: Pick<PacemakerFencing, 'devices'>): number =>
  Math.max(0, ...devices.map(({ mostDelayS }) => mostDelayS));
