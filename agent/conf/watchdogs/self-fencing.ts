/** Decides whether a change of corosync.conf may make a healthy node reset itself through sbd. Pure. */
import type { ArmedWatchdog } from '../facts.ts';
import { quorumRisk, type ConfStep, type Ring } from './quorum-risk.ts';
import { fencingTimes } from './times.ts';

export interface SbdState {
  readonly runs: boolean;
  /** systemd starts it with Corosync and with Pacemaker. Debian enables it at installation. */
  readonly isEnabled: boolean;
  /** With a disk, a node without quorum stays up for as long as it reads the disk. */
  readonly hasDisk: boolean;
  /** Seconds after which the watchdog resets the node. */
  readonly timeoutS: number;
  /** The file was edited after sbd started, so sbd may run with other settings. */
  readonly isStale: boolean;
}

export interface NodeSbd {
  readonly node: string;
  readonly sbd: SbdState | null;
}

export interface Watchdogs {
  /** Either our agent or the administrator maintains the settings of sbd. */
  readonly keeper: 'agent' | 'administrator';
  readonly nodes: readonly NodeSbd[];
}

export interface FencingRisk {
  /** Sentences for a person; null when the change is safe. */
  readonly refusal: string | null;
  readonly warnings: readonly string[];
}

export const SAFE: FencingRisk = { refusal: null, warnings: [] };

/** Without a disk, sbd resets a node that lost quorum. It ignores maintenance mode (compute_status in sbd-pacemaker.c). */
export const isArmed = (sbd: SbdState | null): boolean => sbd !== null && sbd.runs && !sbd.hasDisk;

export const watchdogOfSbd = (sbd: SbdState | null): ArmedWatchdog | null =>
  sbd !== null && isArmed(sbd) ? { by: 'sbd', timeoutS: sbd.timeoutS } : null;

export const cannotBeDisarmed = (timeoutS: number): string =>
  `sbd resets a node ${timeoutS} s after the node loses quorum. sbd cannot be disarmed and ignores Pacemaker's maintenance mode.`;

const SWITCH_SBD_OFF =
  'To make this change anyway, disable sbd first: set stonith-enabled=false and stonith-watchdog-timeout=0 in Pacemaker, then run "systemctl disable sbd" and restart Corosync on one node at a time.';

/** Tells whether sbd is the reason why a change was refused. */
export const isRefusedForSbd = (reason: string): boolean => /sbd resets a node \d+ s after /.test(reason);

/** Why a change that may cost the quorum is refused beside this sbd, or null. `harm`: a sentence that says how it would be lost. */
export const whyNotBeside = (sbd: SbdState | null, harm: string): string | null =>
  sbd !== null && isArmed(sbd) ? `${harm} ${cannotBeDisarmed(sbd.timeoutS)} ${SWITCH_SBD_OFF}` : null;

export function judgeSelfFencing(ring: Ring, step: ConfStep, { keeper, nodes }: Watchdogs): FencingRisk {
  // An sbd that is only enabled starts with the next Corosync.
  const [weakest] = nodes
    .flatMap(({ node, sbd }) => (sbd !== null && !sbd.hasDisk && (sbd.runs || sbd.isEnabled) ? [{ node, sbd }] : []))
    .sort((one, other) => one.sbd.timeoutS - other.sbd.timeoutS);
  if (weakest === undefined) return SAFE;
  const { timeoutS } = weakest.sbd;
  const refused = (refusal: string): FencingRisk => ({ refusal, warnings: [] });
  const risk = nodes.some(({ sbd }) => isArmed(sbd)) ? quorumRisk(ring, step) : null;
  if (risk !== null)
    return refused(`This change may cause a loss of quorum: ${risk}. ${cannotBeDisarmed(timeoutS)} ${SWITCH_SBD_OFF}`);
  const old = fencingTimes({ conf: step.before });
  const next = fencingTimes({ conf: step.after, presentS: nodes.flatMap(({ sbd }) => sbd?.timeoutS ?? []) });
  const remedy =
    keeper === 'agent'
      ? `To increase the watchdog timeout, run "pvecm ha add --fence watchdog timeout=${next.watchdogS}".`
      : `To increase the watchdog timeout, set stonith-watchdog-timeout=${next.waitS} and stonith-timeout=${next.giveUpS} in Pacemaker, then set SBD_WATCHDOG_TIMEOUT=${next.watchdogS} and restart Corosync on one node at a time.`;
  const watchdog = `the watchdog timeout on ${weakest.node} (${timeoutS} s)`;
  const witnessGrows = (next.witnessS ?? 0) > (old.witnessS ?? 0);
  // sbd_cpg_membership_health_update in sbd-cluster.c
  if ((witnessGrows || step.restarts) && (next.witnessS ?? 0) > timeoutS)
    return refused(
      `All nodes would reset themselves: sbd assumes that quorum is lost when the QDevice sync_timeout (${next.witnessS} s) is longer than ${watchdog}. ${remedy}`,
    );
  const stale = nodes.find(({ sbd }) => isArmed(sbd) && sbd?.isStale === true);
  if (stale !== undefined && witnessGrows)
    return refused(
      `The sbd settings on ${stale.node} were changed after sbd started, so its watchdog timeout is unknown. ${keeper === 'agent' ? 'Run "pvecm ha add --fence watchdog" first.' : 'Restart Corosync on that node first.'}`,
    );
  // token + consensus may exceed the watchdog timeout: sbd keeps feeding it while a membership forms (test/servers/sbd-token.story.ts).
  return SAFE;
}
