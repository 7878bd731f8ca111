/**
 * Predicts what follows when one node loses power: detection, a new membership, fencing, and the restart of its services. All times
 * are in seconds since the failure. `npm run bench -- failover` compares them with real power cuts. Pure.
 */
import { effectiveTimers, timersOf } from '../defaults.ts';
import { consequencesOf } from '../consequences/consequences.ts';
import { parses } from '../diagnose.ts';
import type { ConfFacts } from '../facts.ts';
import { model } from '../model.ts';
import { parse } from '../syntax.ts';
import { longestDelayS, sbdWaitS, type FencingSetup, type PacemakerFencing } from './fencing-setup.ts';
import { PROXMOX_WATCHDOG, RECOVERY_LIMITS_S } from './proxmox-limits.ts';
import { fencingTimes, leastWaitS } from './times.ts';

export interface Span {
  readonly earliestS: number;
  readonly latestS: number;
}

export const TITLES = {
  detection: 'Failure detected',
  membership: 'New membership',
  fencing: 'Node fenced',
  restart: 'Services restart',
} as const;
export type StepId = keyof typeof TITLES;

export interface TimelineStep {
  readonly id: StepId;
  readonly title: string;
  /** Null where the step does not happen, and `before` also for a file alone. */
  readonly before: Span | null;
  readonly after: Span | null;
}

interface Deadline {
  readonly atS: number;
  /** The only step that the deadline applies to. */
  readonly step: StepId;
  /** What happens then, as a sentence. */
  readonly text: string;
  /** The step that depends on the deadline has no safe margin. */
  readonly isAtRisk: boolean;
}

export interface FailureTimeline {
  readonly steps: readonly TimelineStep[];
  readonly watchdog: Deadline | null;
  /** Sentences on the values that were used or assumed. */
  readonly basis: readonly string[];
}

interface Recovery {
  readonly fencing?: Span;
  readonly restart?: Span;
  readonly watchdog?: Deadline;
  readonly basis: readonly string[];
}

const delay = ({ earliestS, latestS }: Span, leastS: number, mostS = leastS): Span => ({
  earliestS: earliestS + leastS,
  latestS: latestS + mostS,
});

/** The time that Pacemaker needs to schedule an action. */
const SCHEDULER_S = 2;
/** If the failed node was the DC, an election comes first. It took this long on busy servers. */
export const ELECTION_S = 8;
/**
 * Only a fencing tells how fast a device is. Its agent switches the node off and on, and polls the power state after each, so that IPMI
 * needs more than 5 s even from a simulator. This is the default `power_timeout` of fence-agents.
 */
const DEVICE_S = 20;

function recoverByPacemaker(membership: Span, quorate: Span, setup: PacemakerFencing): Recovery {
  const { devices, isEnabled, priorityDelayS, sbd, watchdogWaitS } = setup;
  const after = (fencing: Span, basis: string): Recovery => ({
    fencing,
    restart: delay(fencing, 0, SCHEDULER_S),
    basis: [basis],
  });
  if (!isEnabled)
    return {
      restart: delay(quorate, 0, ELECTION_S),
      basis: ['Fencing is disabled, so services restart even if the node is only cut off.'],
    };
  const usesWatchdog = sbd !== null && !sbd.hasDisk && watchdogWaitS !== 0;
  if (devices.length === 0 && !usesWatchdog)
    return { basis: ['Pacemaker has no way to fence the node, so its services do not restart.'] };
  const scheduled = delay(quorate, 0, ELECTION_S + priorityDelayS);
  if (devices.length === 0 && sbd !== null) {
    const waitS = watchdogWaitS > 0 ? watchdogWaitS : leastWaitS(sbd.watchdogS);
    const text = `sbd resets a node that is only cut off ${sbd.watchdogS} s after it loses quorum.`;
    return {
      ...after(delay(scheduled, waitS), `Pacemaker waits ${waitS} s for the watchdog.`),
      watchdog: { atS: membership.latestS + sbd.watchdogS, step: 'fencing', text, isAtRisk: waitS <= sbd.watchdogS },
    };
  }
  const leastS = Math.min(...devices.map(({ leastDelayS }) => leastDelayS));
  const delays = longestDelayS(setup) + priorityDelayS;
  const ofDelay = delays === 0 ? '' : `, after a delay of up to ${delays} s`;
  const begun = delay(scheduled, leastS, longestDelayS(setup));
  if (sbd === null || !devices.some(({ agent }) => agent.endsWith('sbd')))
    return after(
      delay(begun, 0, DEVICE_S),
      `Assumes that the fence device resets the node within ${DEVICE_S} s${ofDelay}.`,
    );
  const waitS = sbdWaitS(setup, sbd);
  return waitS === null
    ? { basis: ['The time for fencing is unknown, because the header of the sbd disk cannot be read.'] }
    : after(delay(begun, waitS, waitS + SCHEDULER_S), `sbd waits for its msgwait of ${waitS} s${ofDelay}.`);
}

/** The lock of a node expires in pmxcfs, and the manager acts in rounds (get_pve_lock and $fence_delay in pve-ha-manager). */
export const PROXMOX_S = { lock: 120, fenceDelay: 60, round: 10 };

function recoverByProxmox(membership: Span, quorate: Span): Recovery {
  const { fenceDelay, lock, round } = PROXMOX_S;
  // The node renewed its lock up to a round before it died. The manager needs one round to expire the lock, and one to take it.
  const fencing = {
    earliestS: Math.max(lock - round, quorate.earliestS + fenceDelay),
    latestS: Math.max(lock + 2 * round, quorate.latestS + fenceDelay + 3 * round),
  };
  return {
    fencing,
    restart: delay(fencing, 0, 2 * round),
    watchdog: {
      atS: PROXMOX_WATCHDOG.timeoutS,
      step: 'membership',
      text: `The HA watchdog resets healthy nodes that have no new membership after ${PROXMOX_WATCHDOG.timeoutS} s.`,
      isAtRisk: membership.latestS > RECOVERY_LIMITS_S.most,
    },
    basis: [`If the node was the HA master, recovery takes about ${fenceDelay} s longer.`],
  };
}

/** For a file, and for a cluster that has not reported its fencing. */
function assumePacemaker({ watchdog }: ConfFacts): PacemakerFencing {
  const setup = {
    manager: 'pacemaker',
    isEnabled: true,
    timeout: { name: '', written: '', seconds: 0 },
    priorityDelayS: 0,
    isConcurrent: null,
  } as const;
  if (watchdog?.by !== 'sbd') {
    const device = { id: '', agent: '', leastDelayS: 0, mostDelayS: 0, options: {} };
    return { ...setup, watchdogWaitS: 0, devices: [device], sbd: null };
  }
  const sbd = { hasDisk: false, disks: [], startDelayS: 0, startTimeoutS: null, startMode: '' };
  return { ...setup, watchdogWaitS: -1, devices: [], sbd: { ...sbd, watchdogS: watchdog.timeoutS } };
}

function recover(membership: Span, quorate: Span, facts: ConfFacts): Recovery {
  const { dialect, fencing, proxmox, ring } = facts;
  const assuming = (recovery: Recovery, assumption: string): Recovery => ({
    ...recovery,
    basis: [assumption, ...recovery.basis],
  });
  if (fencing?.manager === 'pacemaker') return recoverByPacemaker(membership, quorate, fencing);
  if (fencing?.hasResources === false) return { basis: ['HA manages no guests, so none restart.'] };
  if (fencing !== undefined) return recoverByProxmox(membership, quorate);
  if (proxmox === true) return assuming(recoverByProxmox(membership, quorate), 'Assumes Proxmox VE HA.');
  const isOfCluster = ring !== undefined || facts.pacemaker === false;
  if (dialect === 'bundled' || (isOfCluster && !facts.hasTree && facts.pacemaker !== true))
    return { basis: ['The cluster has no HA, so no node is fenced and no services restart.'] };
  // Pacemaker is optional beside our agent.
  if (facts.hasTree && !facts.watchdog) return { basis: ['Fencing and restarts follow only if HA is set up.'] };
  const assumption = facts.watchdog
    ? 'Assumes that Pacemaker waits twice the watchdog timeout.'
    : 'Assumes Pacemaker without sbd.';
  return assuming(recoverByPacemaker(membership, quorate, assumePacemaker(facts)), assumption);
}

type Forecast = Recovery & Pick<Record<StepId, Span>, 'detection' | 'membership'>;

function forecast(text: string, facts: ConfFacts, losesQuorum: boolean): Forecast {
  const document = parse(text);
  const { consensus, hold, token } =
    facts.dialect === 'bundled' ? timersOf(document) : effectiveTimers(document, facts.dialect);
  // An idle cluster holds the token, so the timeout may have been running for that long already.
  const detection = { earliestS: Math.max(0, token - hold) / 1000, latestS: token / 1000 };
  const membership = delay(detection, consensus / 1000);
  if (losesQuorum) return { detection, membership, basis: ['The other nodes lose quorum, so no services restart.'] };
  const hasDevice = facts.dialect !== 'bundled' && model(document).quorum.device !== null;
  const syncS = hasDevice ? (fencingTimes({ conf: text }).qdeviceS ?? 0) : 0;
  const recovery = recover(membership, delay(membership, 0, syncS), facts);
  const ofDevice = syncS > 0 && recovery.restart ? [`The vote of the QDevice can take up to ${syncS} s.`] : [];
  return { detection, membership, ...recovery, basis: [...recovery.basis, ...ofDevice] };
}

/** The time until HA restarts the services of a failed node, if the others keep quorum. Null if it does not. */
export const predictRestart = (text: string, dialect: ConfFacts['dialect'], fencing: FencingSetup): Span | null =>
  parses(parse(text), dialect)
    ? (forecast(text, { running: null, dialect, hasTree: false, fencing }, false).restart ?? null)
    : null;

/** Null for a single node, and for a text that does not parse. */
export function buildTimeline(text: string, facts: ConfFacts): FailureTimeline | null {
  const countNodes = (conf: string): number => model(parse(conf)).nodelist.length;
  const { criticalNodes, rows } = consequencesOf(text, facts);
  if (rows.length === 0 || countNodes(text) === 1) return null;
  const isFatal = (critical: readonly number[], conf: string): boolean =>
    critical.length > 0 && critical.length === countNodes(conf);
  const after = forecast(text, facts, isFatal(criticalNodes, text));
  const { running } = facts;
  const before =
    running === null || countNodes(running) === 1 || !parses(parse(running), facts.dialect)
      ? null
      : forecast(running, facts, isFatal(consequencesOf(running, facts).criticalNodes, running));
  const steps = (Object.keys(TITLES) as StepId[])
    .map((id) => ({ id, title: TITLES[id], before: before?.[id] ?? null, after: after[id] ?? null }))
    .filter((step) => step.before !== null || step.after !== null);
  const ofCritical = after.restart && criticalNodes.length > 0 ? ['Assumes that the other nodes keep quorum.'] : [];
  return { steps, watchdog: after.watchdog ?? null, basis: [...ofCritical, ...after.basis] };
}

/** `8–12 s`. The range is rounded outwards, so that it holds what the exact one holds. */
export function formatSpan(span: Span | null): string {
  if (span === null) return 'never';
  // On an axis of a few seconds, whole seconds would label a much wider range than the bar shows.
  const scale = span.latestS < 10 ? 10 : 1;
  const from = Math.floor(span.earliestS * scale) / scale;
  const to = Math.ceil(span.latestS * scale) / scale;
  return from === to ? `${to} s` : `${from}–${to} s`;
}

/** The step as it is before and after the change; `before` is null when that is the same, or there is no change. */
export function formatStep(step: TimelineStep, { steps }: FailureTimeline): { before: string | null; after: string } {
  const before = formatSpan(step.before);
  const after = formatSpan(step.after);
  return { before: steps[0]?.before === null || before === after ? null : before, after };
}
