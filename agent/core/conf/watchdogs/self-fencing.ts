/** Decides whether a change of corosync.conf may make a healthy node reset itself through sbd. Pure. */
import type { ArmedWatchdog } from '../facts.ts';
import { objectionText, type Objection } from '../objection.ts';
import { describeProperty, namesToSet, type ClusterProperties, type FencingProperty } from './fencing-properties.ts';
import { sbdNodesOf, type NodeSbdSetup, type PacemakerFencing } from './fencing-setup.ts';
import { quorumRisk, type ConfStep, type Ring } from './quorum-risk.ts';
import { adviseTimers } from './timer-advice.ts';
import { distrustsQDevice } from './timer-limits.ts';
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
  /** The advice takes the names and the present values of the other timers from here. */
  readonly fencing?: PacemakerFencing | undefined;
  /** For a caller that has the CIB, but not `fencing`. */
  readonly cib?: ClusterProperties | undefined;
}

export interface FencingRisk {
  /** Sentences for a person; null when the change is safe. */
  readonly refusal: string | null;
  /** The parts of the refusal, for the editor. */
  readonly objection?: Objection;
  readonly warnings: readonly string[];
}

export const SAFE: FencingRisk = { refusal: null, warnings: [] };

export const refused = (problem: string, advice: string): FencingRisk => ({
  refusal: objectionText({ problem, advice }),
  objection: { problem, advice },
  warnings: [],
});

/** Without a disk, sbd resets a node that lost quorum. It ignores maintenance mode (compute_status in sbd-pacemaker.c). */
export const isArmed = (sbd: SbdState | null): boolean => sbd !== null && sbd.runs && !sbd.hasDisk;

export const watchdogOfSbd = (sbd: SbdState | null): ArmedWatchdog | null =>
  sbd !== null && isArmed(sbd) ? { by: 'sbd', timeoutS: sbd.timeoutS } : null;

export const cannotBeDisarmed = (timeoutS: number): string =>
  `sbd resets a node ${timeoutS} s after the node loses quorum. sbd cannot be disarmed and ignores Pacemaker's maintenance mode.`;

/** Pacemaker exits on a node without sbd for as long as it relies on watchdogs. */
function describeSwitchingOff(cib: ClusterProperties | undefined): string {
  const assign = (property: FencingProperty, value: string): string[] =>
    cib === undefined
      ? [`${describeProperty(cib, property)} to ${value}`]
      : namesToSet(cib, property).map((name) => `${name}=${value}`);
  const properties = [...assign('enabled', 'false'), ...assign('watchdog-timeout', '0')].join(' and ');
  return `To make this change anyway, disable sbd first: set ${properties} in Pacemaker, then run "systemctl disable sbd" on every node. Stop and start Corosync and Pacemaker on one node at a time, because "systemctl restart" would restart sbd too.`;
}

/** Why a change that may cost the quorum is refused beside this sbd, or null. `harm`: a sentence that says how it would be lost. */
export const whyNotBeside = (sbd: SbdState | null, harm: string, cib?: ClusterProperties): string | null =>
  sbd !== null && isArmed(sbd) ? `${harm} ${cannotBeDisarmed(sbd.timeoutS)} ${describeSwitchingOff(cib)}` : null;

/** The start of sbd is known only for the nodes on which it runs, and only with `fencing`. */
function listSetups({ fencing, nodes }: Watchdogs): NodeSbdSetup[] {
  const known = fencing === undefined ? [] : sbdNodesOf(fencing);
  const others = nodes.flatMap(({ node: name, sbd }) => {
    if (sbd === null || sbd.hasDisk || !(sbd.runs || sbd.isEnabled)) return [];
    const unknown = { disks: [], startDelayS: 0, startTimeoutS: null, startMode: '' };
    return { name, sbd: { ...unknown, ...sbd, watchdogS: sbd.timeoutS } };
  });
  return [...known, ...others];
}

function describeLongerWatchdog({ after, before }: ConfStep, watchdogs: Watchdogs): string {
  const { fencing, keeper } = watchdogs;
  const nodes = listSetups(watchdogs);
  if (keeper === 'administrator')
    return `Increase the watchdog timeout first. ${adviseTimers({ confs: [before, after], fencing, nodes }).watchdog}`;
  // The command checks the timeout against the running file.
  const presentS = nodes.map(({ sbd }) => sbd.watchdogS);
  const timeoutS = Math.max(...[before, after].map((conf) => fencingTimes({ conf, presentS }).watchdogS));
  return `To increase the watchdog timeout, run "pvecm ha add --fence watchdog timeout=${timeoutS}".`;
}

export function judgeSelfFencing(ring: Ring, step: ConfStep, watchdogs: Watchdogs): FencingRisk {
  const { fencing, cib = fencing?.cib, keeper, nodes } = watchdogs;
  // An sbd that is only enabled starts with the next Corosync.
  const [weakest] = nodes
    .flatMap(({ node, sbd }) => (sbd !== null && !sbd.hasDisk && (sbd.runs || sbd.isEnabled) ? [{ node, sbd }] : []))
    .sort((one, other) => one.sbd.timeoutS - other.sbd.timeoutS);
  if (weakest === undefined) return SAFE;
  const { timeoutS } = weakest.sbd;
  const risk = nodes.some(({ sbd }) => isArmed(sbd)) ? quorumRisk(ring, step) : null;
  if (risk !== null)
    return refused(
      `This change may cause a loss of quorum: ${risk}.`,
      `${cannotBeDisarmed(timeoutS)} ${describeSwitchingOff(cib)}`,
    );
  const old = fencingTimes({ conf: step.before });
  const next = fencingTimes({ conf: step.after });
  const watchdog = `the watchdog timeout on ${weakest.node} (${timeoutS} s)`;
  const qdeviceGrows = (next.qdeviceS ?? 0) > (old.qdeviceS ?? 0);
  if ((qdeviceGrows || step.restarts) && distrustsQDevice(timeoutS, next.qdeviceS))
    return refused(
      `All nodes would reset themselves: sbd assumes that quorum is lost when the QDevice sync_timeout (${next.qdeviceS} s) is longer than ${watchdog}.`,
      describeLongerWatchdog(step, watchdogs),
    );
  const stale = nodes.find(({ sbd }) => isArmed(sbd) && sbd?.isStale === true);
  if (stale !== undefined && qdeviceGrows)
    return refused(
      `The sbd settings on ${stale.node} were changed after sbd started, so its watchdog timeout is unknown.`,
      keeper === 'agent' ? 'Run "pvecm ha add --fence watchdog" first.' : 'Restart Corosync on that node first.',
    );
  // token + consensus may exceed the watchdog timeout: sbd keeps feeding it while a membership forms (test/servers/sbd-token.story.ts).
  return SAFE;
}
