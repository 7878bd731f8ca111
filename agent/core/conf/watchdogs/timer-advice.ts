/**
 * The one source of advice on the timers of sbd, Pacemaker and systemd. It first computes values that are within all limits together
 * (timer-limits.ts). Each piece of advice is a part of the way to these values, and begins with the timers that its own depends on. So
 * the cluster is safe after every step, and findings that are shown together can be followed in any order. All times are in seconds. Pure.
 */
import { quoteAll } from '../../shell-word.ts';
import {
  describeProperty,
  namesToDelete,
  namesToSet,
  readFencingTimeout,
  readWatchdogWait,
} from './fencing-properties.ts';
import type { NodeSbdSetup, PacemakerFencing, SbdSetup } from './fencing-setup.ts';
import { sbdSleepS } from './pacemaker-values.ts';
import {
  computeStartTimeoutS,
  computeTimers,
  distrustsQDevice,
  findShortMsgwait,
  mustNotWaitForWatchdog,
  outlastsStartTimeout,
} from './timer-limits.ts';
import { fencingTimes, leastWaitS } from './times.ts';

export interface TimerSubject {
  /** The versions of corosync.conf that the timers must fit: the running one, and a draft. */
  readonly confs: readonly string[];
  /** token + consensus that Corosync runs with, where that is known. */
  readonly ringS?: number;
  /** Undefined when the CIB could not be read. */
  readonly fencing: PacemakerFencing | undefined;
  readonly nodes: readonly NodeSbdSetup[];
}

/** Values that somebody asks for, beyond those that the limits require. */
export interface TimerWishes {
  /** The watchdog timeout in the headers of the sbd disks. */
  readonly headerWatchdogS?: number | undefined;
  readonly fencingTimeoutS?: number | undefined;
  /** SBD_DELAY_START is to be turned on, with the same value on all nodes. */
  readonly delaysStart?: boolean;
}

/** A null `value` deletes the property. `watchdog` and `headers` include the restart that they need. */
export type TimerEdit =
  | { readonly kind: 'property'; readonly name: string; readonly value: number | null }
  | { readonly kind: 'start-timeout' | 'start-delay' | 'watchdog'; readonly seconds: number }
  | { readonly kind: 'headers'; readonly node: string; readonly command: string };

export interface TimerStep {
  readonly text: string;
  /** Missing when a fact that the edit needs is unknown. */
  readonly edit?: TimerEdit;
}

type Steps = readonly TimerStep[];

/** Each has its steps, or their sentences. It is empty when nothing is to be done. */
export interface TimerAdvice<Part = string> {
  readonly startTimeout: Part;
  readonly startDelay: Part;
  readonly fencingTimeout: Part;
  readonly watchdogWait: Part;
  /** SBD_WATCHDOG_TIMEOUT, or the headers of the disks. */
  readonly watchdog: Part;
  /** What must be corrected before sbd starts again. */
  readonly beforeRestart: Part;
}

const RESTART_IN_TURN = 'then restart Corosync on one node at a time';

/** crmsh keeps the timeout in this file, which would override the file of "systemctl edit". */
export const SBD_DROP_IN = '/etc/systemd/system/sbd.service.d/sbd_delay_start.conf';

export const describeStartTimeout = (seconds: number): string =>
  `set TimeoutStartSec=${seconds} under [Service] in ${SBD_DROP_IN}, and run "systemctl daemon-reload"`;

export const describeSetProperty = (name: string, value: string | number): string =>
  `Run "crm_attribute --name ${name} --update ${value}".`;

export const describeSteps = (steps: Steps): string => steps.map(({ text }) => text).join(' ');

const setProperty = (name: string, value: number | null): TimerStep => ({
  text: value === null ? `Run "crm_attribute --name ${name} --delete".` : describeSetProperty(name, value),
  edit: { kind: 'property', name, value },
});

const longest = (values: readonly (number | null)[]): number => Math.max(0, ...values.map((value) => value ?? 0));

interface WatchdogChange {
  /** The settings of each node afterwards. */
  readonly after: readonly SbdSetup[];
  readonly steps: Steps;
}

function planDiskless(nodes: readonly NodeSbdSetup[], leastS: number): WatchdogChange {
  const watchdogS = longest([leastS, ...nodes.map(({ sbd }) => sbd.watchdogS)]);
  const option = nodes.some(({ sbd }) => sbd.hasTimeoutOption === true) ? ' and remove -1 from SBD_OPTS' : '';
  const text = `On every node, set SBD_WATCHDOG_TIMEOUT=${watchdogS}${option}, ${RESTART_IN_TURN}.`;
  return {
    after: nodes.map(({ sbd }) => ({ ...sbd, watchdogS })),
    steps: nodes.every(({ sbd }) => sbd.watchdogS === watchdogS)
      ? []
      : [{ text, edit: { kind: 'watchdog', seconds: watchdogS } }],
  };
}

/** The header of a disk cannot change while sbd uses it. A longer msgwait stays, because it may allow for multipath or a crash dump. */
function planHeaders(nodes: readonly NodeSbdSetup[], wantedS: number | undefined): WatchdogChange {
  const disks = nodes.flatMap(({ sbd }) => sbd.disks);
  const watchdogS = wantedS ?? longest(disks.map((disk) => disk.watchdogS));
  const msgwaitS = longest([leastWaitS(watchdogS), ...disks.map((disk) => disk.msgwaitS)]);
  const unchanged = nodes.map(({ sbd }) => sbd);
  const isAlike = disks.every((disk) => disk.watchdogS === watchdogS && disk.msgwaitS === msgwaitS);
  if (isAlike && findShortMsgwait(disks) === undefined) return { after: unchanged, steps: [] };
  // Device names may differ between the nodes.
  const writer = nodes.find(({ sbd }) => sbd.disks.length > 0 && sbd.hasUnreadableDisk !== true);
  if (writer === undefined)
    return {
      after: unchanged,
      steps: [{ text: 'Make all sbd disks readable first, because they need new headers together.' }],
    };
  const devices = quoteAll(writer.sbd.disks.flatMap(({ device }) => ['-d', device]));
  const command = `sbd ${devices} -1 ${watchdogS} -4 ${msgwaitS} create`;
  const text = `Put Pacemaker into maintenance mode, and stop the cluster on all nodes. Run "${command}" on ${writer.name}, start the cluster again, and end maintenance mode.`;
  return {
    after: unchanged.map((sbd) => ({
      ...sbd,
      watchdogS,
      disks: writer.sbd.disks.map(({ device }) => ({ device, watchdogS, msgwaitS })),
    })),
    steps: [{ text, edit: { kind: 'headers', node: writer.name, command } }],
  };
}

/** A negative value makes each node compute its own, which is only safe while all nodes have the same watchdog timeout. */
function planWatchdogWait({ fencing, nodes }: TimerSubject, after: readonly SbdSetup[]) {
  const presentS = fencing?.watchdogWaitS ?? 0;
  const timeouts = [...nodes.map(({ sbd }) => sbd), ...after].map(({ watchdogS }) => watchdogS);
  const waitS = leastWaitS(longest(timeouts));
  const cib = fencing?.cib;
  const hasDisk = nodes.some(({ sbd }) => sbd.hasDisk);
  if (nodes.length === 0) return { waitS: presentS, steps: [] };
  if (fencing === undefined || cib === undefined) {
    const text = `Unless it is 0, raise ${describeProperty(cib, 'watchdog-timeout')} to at least ${waitS}.`;
    return { waitS: Math.max(waitS, presentS), steps: hasDisk ? [] : [{ text }] };
  }
  const inUse = namesToSet(cib, 'watchdog-timeout').filter((name) => readWatchdogWait(cib, name) !== 0);
  if (inUse.length === 0) return { waitS: 0, steps: [] };
  if (mustNotWaitForWatchdog(fencing, hasDisk))
    return { waitS: 0, steps: namesToDelete(cib, 'watchdog-timeout').map((name) => setProperty(name, null)) };
  const short = inUse.filter((name) => {
    const seconds = readWatchdogWait(cib, name);
    return seconds < 0 ? new Set(timeouts).size > 1 : seconds < waitS;
  });
  return {
    waitS: Math.max(waitS, presentS),
    steps: short.map((name) => setProperty(name, waitS)),
  };
}

function planFencingTimeout(fencing: PacemakerFencing | undefined, seconds: number): Steps {
  if (fencing === undefined)
    return [{ text: `Raise ${describeProperty(undefined, 'timeout')} to at least ${seconds}.` }];
  const { cib, timeout } = fencing;
  const short =
    cib === undefined
      ? [timeout.name].filter(() => timeout.seconds < seconds)
      : namesToSet(cib, 'timeout').filter((name) => readFencingTimeout(cib, name) < seconds);
  return short.map((name) => setProperty(name, seconds));
}

/** An administrator who has turned the delay off has nodes that boot slowly enough, and "yes" follows the watchdog by itself. */
function planStart(before: readonly SbdSetup[], after: readonly SbdSetup[], requiredS: number, isWished: boolean) {
  const delayS = longest([requiredS, ...before.map(({ startDelayS }) => startDelayS)]);
  const isShort = ({ hasAutoDelay, startDelayS }: SbdSetup): boolean =>
    hasAutoDelay !== true && startDelayS > 0 && startDelayS < requiredS;
  const setsDelay = requiredS > 0 && (isWished || before.some(isShort));
  // The steps for the watchdog may be followed without those for the delay, and the other way round.
  const sleepS = longest([
    setsDelay ? delayS : 0,
    ...[...before, ...after].map(({ disks, hasAutoDelay, startDelayS, watchdogS }) =>
      sbdSleepS(hasAutoDelay === true ? 'auto' : startDelayS, watchdogS, disks[0]?.msgwaitS),
    ),
  ]);
  const neededS = computeStartTimeoutS(sleepS);
  const timeouts = before.map(({ startTimeoutS }) => startTimeoutS);
  const seconds = longest([neededS, ...timeouts]);
  const timeout: Steps = timeouts.some((timeoutS) => timeoutS !== null && timeoutS < neededS)
    ? [{ text: `On every node, ${describeStartTimeout(seconds)}.`, edit: { kind: 'start-timeout', seconds } }]
    : [];
  const delay: Steps = setsDelay
    ? [{ text: `On every node, set SBD_DELAY_START=${delayS}.`, edit: { kind: 'start-delay', seconds: delayS } }]
    : [];
  return { timeout, delay };
}

export function planTimerSteps(subject: TimerSubject, wishes: TimerWishes = {}): TimerAdvice<Steps> {
  const { confs, fencing, nodes } = subject;
  const times = confs.map((conf) => fencingTimes({ conf }));
  const ringS = longest([subject.ringS ?? 0, ...times.map((own) => own.ringS)]);
  const syncS = longest(times.map(({ qdeviceS }) => qdeviceS));
  const before = nodes.map(({ sbd }) => sbd);
  const isDistrusting = before.some(({ hasDisk, watchdogS }) => !hasDisk && distrustsQDevice(watchdogS, syncS));
  const diskless = planDiskless(
    nodes.filter(({ sbd }) => !sbd.hasDisk),
    isDistrusting ? longest(times.map(({ leastS }) => leastS)) : 0,
  );
  const headers = planHeaders(
    nodes.filter(({ sbd }) => sbd.hasDisk),
    wishes.headerWatchdogS,
  );
  const after = [...diskless.after, ...headers.after];
  const wait = planWatchdogWait(subject, after);
  const required = (after.length === 0 ? [null] : after).map((sbd) =>
    computeTimers(ringS, { devices: fencing?.devices ?? [], watchdogWaitS: wait.waitS, sbd }),
  );
  const fencingTimeout = planFencingTimeout(
    fencing,
    longest([wishes.fencingTimeoutS ?? 0, ...required.map(({ fencingTimeoutS }) => fencingTimeoutS)]),
  );
  const delayS = longest(required.map(({ startDelayS }) => startDelayS));
  const start = planStart(before, after, delayS, wishes.delaysStart === true);
  const change = [...diskless.steps, ...headers.steps];
  const watchdog =
    change.length === 0 ? [] : [...start.timeout, ...start.delay, ...fencingTimeout, ...wait.steps, ...change];
  const cannotStart = before.some(({ startDelayS, startTimeoutS }) => outlastsStartTimeout(startDelayS, startTimeoutS));
  return {
    startTimeout: start.timeout,
    startDelay: start.delay.length === 0 ? [] : [...start.timeout, ...start.delay],
    fencingTimeout,
    watchdogWait: wait.steps.length === 0 || wait.waitS === 0 ? wait.steps : [...fencingTimeout, ...wait.steps],
    watchdog,
    beforeRestart: isDistrusting ? watchdog : cannotStart ? start.timeout : [],
  };
}

export function adviseTimers(subject: TimerSubject, wishes: TimerWishes = {}): TimerAdvice {
  const plan = planTimerSteps(subject, wishes);
  return {
    startTimeout: describeSteps(plan.startTimeout),
    startDelay: describeSteps(plan.startDelay),
    fencingTimeout: describeSteps(plan.fencingTimeout),
    watchdogWait: describeSteps(plan.watchdogWait),
    watchdog: describeSteps(plan.watchdog),
    beforeRestart: describeSteps(plan.beforeRestart),
  };
}
