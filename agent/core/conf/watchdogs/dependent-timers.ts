/** The timers of Pacemaker, sbd and systemd that a longer token or consensus timeout makes too short. All times are in seconds. Pure. */
import { collector } from '../diagnose.ts';
import { editOf, isKeyOf, placeOfChange } from '../difference.ts';
import type { ConfFacts } from '../facts.ts';
import { listed } from '../named-node.ts';
import type { Diagnostic } from '../rules/report.ts';
import { parse } from '../syntax.ts';
import { sbdNodesOf, type PacemakerFencing, type SbdSetup } from './fencing-setup.ts';
import { computeStartTimeoutS, computeTimers } from './timer-limits.ts';
import { fencingTimes } from './times.ts';

export interface TimerChange {
  readonly timer: 'start-timeout' | 'start-delay' | 'fencing-timeout';
  /** The name under which it is set. */
  readonly name: string;
  readonly fromS: number;
  readonly toS: number;
  /** The harm of leaving it, as a sentence. */
  readonly why: string;
}

const TIMER_KEYS = ['token', 'consensus', 'token_coefficient'];

/** A new node lengthens the token timeout by a second or two, which the margins of the formulas cover. */
const findCause = (before: string, after: string) =>
  editOf(parse(before), parse(after)).changes.find((change) => isKeyOf(change, 'totem', ...TIMER_KEYS));

/**
 * The timers that an edit makes too short, in the order in which they are safe to raise: systemd must allow for the longer delay
 * before sbd has it. No timer is ever lowered, because a longer one does no harm.
 */
export function listTimerChanges(before: string, after: string, fencing: PacemakerFencing): TimerChange[] {
  if (!fencing.isEnabled || findCause(before, after) === undefined) return [];
  const { ringS } = fencingTimes({ conf: after });
  if (ringS <= fencingTimes({ conf: before }).ringS) return [];
  const { sbd, timeout } = fencing;
  const required = computeTimers(ringS, fencing);
  // An administrator who has turned the delay off has nodes that boot slowly enough.
  const delayS = sbd === null || sbd.startDelayS === 0 ? 0 : (required.startDelayS ?? 0);
  const raisesDelay = delayS > (sbd?.startDelayS ?? 0);
  const all: TimerChange[] = [
    {
      timer: 'start-timeout',
      name: 'TimeoutStartSec of sbd.service',
      fromS: sbd?.startTimeoutS ?? Infinity,
      toS: raisesDelay ? computeStartTimeoutS(delayS) : 0,
      why: 'Otherwise systemd gives up before sbd has started.',
    },
    {
      timer: 'start-delay',
      name: 'SBD_DELAY_START',
      fromS: sbd?.startDelayS ?? 0,
      toS: delayS,
      why: 'Otherwise a fenced node can return before its fencing is confirmed.',
    },
    {
      timer: 'fencing-timeout',
      name: timeout.name,
      fromS: timeout.seconds,
      toS: required.fencingTimeoutS ?? 0,
      why: 'Otherwise fencing can time out while a new membership forms.',
    },
  ];
  return all.filter(({ fromS, toS }) => toS > fromS);
}

/** The advice has one value for all nodes, so it starts from the longest watchdog timeout and from the shortest other timers. */
function mergeSbd(fencing: PacemakerFencing): SbdSetup | null {
  const all = sbdNodesOf(fencing).map(({ sbd }) => sbd);
  const [slowest] = all.toSorted((a, b) => b.watchdogS - a.watchdogS);
  if (slowest === undefined) return null;
  const [startDelayS = 0] = all.flatMap((sbd) => sbd.startDelayS || []).sort((a, b) => a - b);
  const [startTimeoutS = null] = all.flatMap((sbd) => sbd.startTimeoutS ?? []).sort((a, b) => a - b);
  return { ...slowest, startDelayS, startTimeoutS };
}

/** Only a note without sbd: a fence device usually answers long before the default timeout. */
export function checkDependentTimers(before: string, after: string, { fencing, hasTree }: ConfFacts): Diagnostic[] {
  if (fencing?.manager !== 'pacemaker') return [];
  const changes = listTimerChanges(before, after, { ...fencing, sbd: mergeSbd(fencing) });
  const cause = findCause(before, after);
  if (changes.length === 0 || cause === undefined) return [];
  const { found, report } = collector();
  (fencing.sbd === null ? report.info : report.warn)({
    rule: 'dependent-timers',
    at: placeOfChange(cause, parse(after)),
    message: `This change makes ${listed(changes.map(({ name }) => name))} too short.`,
    why: `Raise ${listed(changes.map(({ fromS, name, toS }) => `${name} from ${fromS} s to ${toS} s`))}. ${hasTree ? 'Do that in this order, before you apply the change' : 'The Apply plan offers to do that in the same trial'}.`,
  });
  return found;
}
