/** The settings of the rollback timer (node-scripts/rollback-timer.sh), which it reads as shell variables. Pure. */
import type { Method } from '../../../../../agent/core/conf/effects.ts';
import { effectiveTimers, parse } from '../../../../../agent/core/conf/index.ts';
import type { TimerChange } from '../../../../../agent/core/conf/watchdogs/dependent-timers.ts';
import { LOCAL_CONF, TREE_CONF } from '../../../../../agent/core/read-host/observation/questions.ts';
import { withValues } from '../../../../../agent/core/shell-word.ts';
import type { Disarmed } from '../active-ha.ts';

/** The timers that a trial raises on one node. Each node has its own settings of sbd. */
export interface NodeTimers {
  readonly changes: readonly TimerChange[];
  /** The fencing timeout as it is written in the CIB; empty when it is not set. */
  readonly oldTimeout: string;
}

export interface TimerSettings {
  readonly id: string;
  readonly proxmox: boolean;
  readonly method: Method;
  /** The SHA-256 of the file that is replaced, and of the file on trial. The timer overwrites no other. */
  readonly original: string;
  readonly after: string;
  /** The config_version of the file on trial, and of the file that a rollback restores. 0 for none. */
  readonly version: number;
  readonly backVersion: number;
  /** The ids of the nodes that precede this one in a rolling restart. */
  readonly earlier: readonly number[];
  readonly votes: number;
  /** How long a node or the quorum may be missing before this node rolls back. */
  readonly graceS: number;
  /** How long a new membership may take after a lost token. */
  readonly membershipS: number;
  /** A joining node brings the votes that are missing until then. */
  readonly quorumComesLater: boolean;
  readonly changesQDevice: boolean;
  /** False when the preflight found a node that could not start with the old file. */
  readonly hasSafeRollback: boolean;
  readonly disarmed: Disarmed | null;
  readonly timers?: NodeTimers | undefined;
}

/** How long the timer tries to write /etc/pve and to end Pacemaker's maintenance mode. */
const LINGER_S = 3600;
/** How long the timer keeps its report for an app that is gone. An app that comes later compares the files (note-ended.ts). */
const KEEP_S = 120;

export const asVariables = (values: Readonly<Record<string, string | number>>): string =>
  withValues('', { ...values, linger: LINGER_S, keep: KEEP_S });

const haVariables = (disarmed: Disarmed | null) => ({
  ha: disarmed?.by ?? '',
  ha_before: disarmed?.by === 'pacemaker' ? disarmed.before : '',
});

function timerVariables({ changes, oldTimeout }: NodeTimers) {
  const find = (wanted: TimerChange['timer']) => changes.find(({ timer }) => timer === wanted);
  return {
    new_start_timeout: find('start-timeout')?.toS ?? '',
    new_start_delay: find('start-delay')?.toS ?? '',
    timeout_name: find('fencing-timeout')?.name ?? '',
    old_timeout: oldTimeout,
    new_timeout: find('fencing-timeout')?.toS ?? '',
  };
}

export const settingsFile = (settings: TimerSettings): string =>
  asVariables({
    id: settings.id,
    subject: 'corosync.conf',
    manager: settings.proxmox ? 'proxmox' : 'plain',
    conf: settings.proxmox ? TREE_CONF : LOCAL_CONF,
    local: LOCAL_CONF,
    method: settings.method,
    original: settings.original,
    after: settings.after,
    version: settings.version,
    back_version: settings.backVersion,
    earlier: settings.earlier.join(' '),
    votes: settings.votes,
    grace: settings.graceS,
    membership: settings.membershipS,
    quorum_later: settings.quorumComesLater ? 'yes' : 'no',
    qdevice_changed: settings.changesQDevice ? 'yes' : 'no',
    safe_rollback: settings.hasSafeRollback ? 'yes' : 'no',
    ...haVariables(settings.disarmed),
    ...(settings.timers !== undefined && timerVariables(settings.timers)),
  });

export const firewallSettingsFile = (id: string, grace: number): string =>
  asVariables({ id, subject: 'firewall', grace });

/** For a timer that only arms HA again. */
export const haSettingsFile = (id: string, disarmed: Disarmed): string =>
  asVariables({ id, subject: 'ha', grace: 0, ...haVariables(disarmed) });

/** For the restart of a service on a busy machine. */
const RESTART_S = 12;
/** Nothing restarts while the HA watchdog is armed, and every second counts against it. */
const ARMED_S = 5;

/**
 * How long the timer lets a node or the quorum be missing. Corosync forms a membership within one token timeout (2.7 s of 3.7
 * with three nodes, 7.5 of 7.6 with nine, measured).
 */
export const graceS = (before: string, after: string, isWatchdogArmed = false): number =>
  Math.ceil(Math.max(...[before, after].map((text) => effectiveTimers(parse(text)).token)) / 1000) +
  (isWatchdogArmed ? ARMED_S : RESTART_S);
