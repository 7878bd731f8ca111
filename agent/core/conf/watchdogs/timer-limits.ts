/**
 * The limits that the timers of Corosync, sbd, Pacemaker and systemd set for each other. The refusals of an edit, the health check and
 * all advice use these. The formulas are those of crmsh (SBDTimeout in crmsh/sbd.py), and a test compares them with it. All times are
 * in seconds. Pure.
 */
import { longestDelayS, sbdWaitS, type PacemakerFencing, type SbdDiskSetup } from './fencing-setup.ts';
import { fencingTimeoutS, leastWaitS } from './times.ts';

export interface RequiredTimers {
  /** Null while the header of an sbd disk is unknown. */
  readonly fencingTimeoutS: number | null;
  /** Null without sbd, too. */
  readonly startDelayS: number | null;
}

/** `ringS`: token + consensus. */
export function computeTimers(
  ringS: number,
  fencing: Pick<PacemakerFencing, 'devices' | 'sbd' | 'watchdogWaitS'>,
): RequiredTimers {
  const { sbd } = fencing;
  if (sbd === null) return { fencingTimeoutS: fencingTimeoutS(0, ringS), startDelayS: null };
  const waitS = sbdWaitS(fencing, sbd);
  if (waitS === null) return { fencingTimeoutS: null, startDelayS: null };
  return {
    fencingTimeoutS: fencingTimeoutS(waitS, ringS),
    startDelayS: ringS + (sbd.hasDisk ? longestDelayS(fencing) + waitS : leastWaitS(sbd.watchdogS)),
  };
}

export const computeStartTimeoutS = (startDelayS: number): number => Math.ceil((startDelayS * 6) / 5);

/** systemd ends sbd while it still sleeps, and Corosync and Pacemaker require sbd. `timeoutS` is null or 0 without a limit. */
export const outlastsStartTimeout = (delayS: number, timeoutS: number | null): boolean =>
  delayS >= (timeoutS || Infinity);

/** sbd without a disk then assumes that quorum is lost (sbd_cpg_membership_health_update in sbd-cluster.c). */
export const distrustsQDevice = (watchdogS: number, syncS: number | null): boolean => (syncS ?? 0) > watchdogS;

export const findShortMsgwait = (disks: readonly SbdDiskSetup[]): SbdDiskSetup | undefined =>
  disks.find(({ msgwaitS, watchdogS }) => msgwaitS < leastWaitS(watchdogS));

/** A node that still reads its disk does not reset itself, so only the fence devices may declare it fenced. */
export const mustNotWaitForWatchdog = ({ devices }: Pick<PacemakerFencing, 'devices'>, hasDisk: boolean): boolean =>
  hasDisk && devices.some(({ agent }) => agent !== 'fence_watchdog');
