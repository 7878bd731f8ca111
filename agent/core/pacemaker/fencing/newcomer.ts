/** Decides whether a node may join a cluster that fences with watchdogs. Pure. */
import type { Sbd } from './sbd.ts';
import type { Watchdogs } from '../../conf/watchdogs/self-fencing.ts';
import { distrustsQDevice } from '../../conf/watchdogs/timer-limits.ts';
import { fencingTimes, leastWaitS } from '../../conf/watchdogs/times.ts';

export interface NewcomerSbd {
  readonly name: string;
  readonly sbd: Sbd | null;
  /** Pacemaker starts there with the join, or at the next boot. */
  readonly startsPacemaker: boolean;
}

export interface WatchdogCluster {
  readonly keeper: Watchdogs['keeper'];
  /** corosync.conf with the new node. */
  readonly conf: string;
  /** stonith-watchdog-timeout in seconds: 0 where the cluster does not rely on watchdogs, negative where no time is known. */
  readonly waitS: number;
}

const AFTER_THE_JOIN =
  'Run "systemctl disable --now pacemaker" there. Joining the cluster sets up sbd first, and then Pacemaker.';

/**
 * Pacemaker ends on a node without sbd, or with a longer timeout than it waits for (pcmk__valid_sbd_timeout in
 * lib/common/watchdog.c). An enabled sbd starts with Corosync, also without Pacemaker.
 */
export function whyNoNewcomer(
  { name, sbd, startsPacemaker }: NewcomerSbd,
  { conf, keeper, waitS }: WatchdogCluster,
): string | null {
  if (sbd?.isEnabled !== true) {
    const remedy =
      keeper === 'agent'
        ? AFTER_THE_JOIN
        : 'Install sbd there with the settings of the other nodes, and run "systemctl enable sbd".';
    return startsPacemaker && waitS !== 0
      ? `The cluster relies on watchdogs, and Pacemaker would exit on ${name} without sbd. ${remedy}`
      : null;
  }
  const has = `SBD_WATCHDOG_TIMEOUT on ${name} is ${sbd.timeoutS} s`;
  if (startsPacemaker && waitS > 0 && sbd.timeoutS >= waitS)
    return `${has}, but Pacemaker waits only ${waitS} s for fencing. Set the same value as on the other nodes.`;
  const { leastS, qdeviceS } = fencingTimes({ conf });
  if (sbd.hasDisk || !distrustsQDevice(sbd.timeoutS, qdeviceS)) return null;
  // Pacemaker would count the node as fenced too early, or exit there, with a timeout that the members do not wait for.
  const fits = !startsPacemaker || waitS === 0 || waitS >= leastWaitS(leastS);
  const remedy = fits
    ? `Set it to ${leastS}.`
    : 'Set the same value as on the other nodes, once theirs is long enough.';
  return `${has}, which sbd does not accept with this QDevice. ${remedy}`;
}
