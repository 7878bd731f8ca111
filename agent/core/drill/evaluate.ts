/** Compares the measurement of a drill with its forecast, and decides how the drill goes on. Pure. */
import { listed } from '../conf/named-node.ts';
import { formatSpan, type Span } from '../conf/watchdogs/failure-timeline.ts';
import { hasOrHave } from '../counted.ts';
import { victimOf, type Drill, type DrillOutcome, type DrillStepId } from './drill.ts';
import { formatSeconds, STEP_TITLES } from './rows.ts';

/** A step may be this much later than its forecast, which counts timers and no time for work. */
export const MARGIN_S = 5;
export const isLate = ({ latestS }: Span, atS: number): boolean => atS > latestS + MARGIN_S;

/** The forecast has no time for these. `start`: a workload starts. `cut`: a person cuts the power. `back`: a node boots. */
const LIMITS_S = { start: 300, cut: 600, back: 900, link: 120 };

/** What the app knows beside the logs. */
export interface Sight {
  /** The time since `faultMs`, when the logs were read. */
  readonly elapsedS: number;
  /** All logs were read. Otherwise a missing line proves nothing. */
  readonly hasAllLogs: boolean;
  /** Sentences on what is not as before: a node, a link, the QDevice or a workload. */
  readonly missing: readonly string[];
  /** The workloads that run on two nodes. */
  readonly runningTwice: readonly string[];
  /** The nodes beside the victim that were fenced. */
  readonly fencedOthers?: readonly string[];
}

/** `isBlocked`: the block is still needed. */
export type Decision = { readonly outcome: DrillOutcome } | { readonly waitsFor: string; readonly isBlocked: boolean };

const WAITS: Readonly<Record<Exclude<DrillStepId, 'back'>, string>> = {
  detection: 'Waiting for the nodes to detect the failure.',
  membership: 'Waiting for the new membership.',
  fencing: 'Waiting for the node to be fenced.',
  restart: 'Waiting for HA to start the workloads.',
};

const WAITING_FOR_LOGS = 'Waiting for the logs of all nodes.';
const SEE_HEALTH = 'The Health panel shows the present state, and offers Repair if something is still wrong.';

function describeWayOut({ measured, plan, request: { fault } }: Drill): string {
  const victim = victimOf(fault);
  const has = (wanted: DrillStepId) => (step: { readonly id: DrillStepId }) => step.id === wanted;
  const isUnfenced =
    plan.forecast.steps.some(has('fencing')) &&
    measured.steps.some(has('membership')) &&
    !measured.steps.some(has('fencing'));
  const isOff = fault.kind === 'power' && measured.steps.some(has('fencing')) && !measured.steps.some(has('back'));
  if (isOff) return `Power ${victim} on if it is still off. ${SEE_HEALTH}`;
  if (victim === null || !isUnfenced) return SEE_HEALTH;
  const advice = measured.surprises.some(({ kind }) => kind === 'fencing-failed')
    ? ' Then fix the fence device, and repeat the drill.'
    : '';
  // The other node of a pair has quorum too, and the end of the block does not cancel a fencing that waits for its delay.
  if (fault.kind === 'isolate' && plan.before.votes.needed === 1)
    return `${victim} has kept quorum, so it may fence the other node and take over the workloads. If a node does not rejoin, follow Repair.${advice}`;
  return fault.kind === 'power'
    ? `HA recovers nothing until ${victim} is fenced or back. Power it on and start its cluster services, or leave it off and follow Repair.${advice}`
    : `Without the block, ${victim} rejoins and HA starts the workloads again. If it does not, follow Repair.${advice}`;
}

export function evaluateDrill(drill: Drill, sight: Sight): Decision {
  const { elapsedS, fencedOthers = [], hasAllLogs, missing, runningTwice } = sight;
  const { measured, plan, request } = drill;
  const victim = victimOf(request.fault);
  const fail = (...reasons: string[]): Decision => ({
    outcome: { kind: 'failed', reasons, wayOut: describeWayOut(drill) },
  });
  const timeOf = (wanted: DrillStepId): number | undefined => measured.steps.find(({ id }) => id === wanted)?.atS;
  const late = plan.forecast.steps.flatMap((step) => {
    const atS = timeOf(step.id) ?? 0;
    return isLate(step, atS)
      ? `"${STEP_TITLES[step.id]}" came after ${formatSeconds(atS)}, but the forecast was ${formatSpan(step)}.`
      : [];
  });
  const twice = runningTwice.map((name) => `${name} ran on two nodes at once.`);
  const fenced = fencedOthers.map((name) => `${name} was fenced, although it should have stayed a member.`);
  const surprises = [...twice, ...fenced, ...measured.surprises.map(({ text }) => text), ...late];
  if (surprises.length > 0) return fail(...surprises);

  // Nobody must cut the power while the app could not measure what follows.
  if (measured.failure === null && (request.fault.kind !== 'power' || !hasAllLogs))
    return { waitsFor: WAITING_FOR_LOGS, isBlocked: true };
  if (measured.failure === null)
    return elapsedS > LIMITS_S.cut
      ? { outcome: { kind: 'stopped', reasons: [`${victim} did not lose power within 10 minutes.`], wayOut: null } }
      : { waitsFor: `Cut the power of ${victim} now, and leave it off. Do not shut it down.`, isBlocked: true };
  const nowS = elapsedS - measured.failure.afterStartS;
  const isOver = (limitS: number): boolean => hasAllLogs && nowS > limitS;
  const wait = (waitsFor: string, isBlocked = true): Decision => ({ waitsFor, isBlocked });
  const pass = (reason: string): Decision =>
    hasAllLogs ? { outcome: { kind: 'passed', reasons: [reason], wayOut: null } } : wait(WAITING_FOR_LOGS, false);

  if (victim === null) {
    if (timeOf('detection') === undefined)
      return isOver(plan.blockS)
        ? fail('No node logged the failure, so the block had no effect.')
        : wait(WAITS.detection);
    if (nowS < plan.blockS) return wait(`The block stays for ${plan.blockS} s, to show that the cluster is stable.`);
    if (missing.length === 0) return pass('All nodes stayed members, and no workload was interrupted.');
    return isOver(plan.blockS + LIMITS_S.link) ? fail(...missing) : wait(missing.join(' '), false);
  }

  const backS = timeOf('back') ?? Infinity;
  if (plan.forecast.steps.some(({ id }) => id === 'fencing') && backS < (timeOf('fencing') ?? Infinity))
    return fail(`${victim} rejoined before it was fenced, so the drill has not tested the failover.`);
  // Only a node whose own timer has expired logs the detection, so the membership may be the first line.
  const open = plan.forecast.steps.find(({ id }) => timeOf(id) === undefined && id !== 'detection');
  if (open !== undefined && open.id !== 'back')
    return isOver(open.latestS + MARGIN_S)
      ? fail(`"${STEP_TITLES[open.id]}" did not happen in time. The forecast was ${formatSpan(open)}.`)
      : wait(WAITS[measured.steps.length === 0 ? 'detection' : open.id]);
  const down = plan.forecast.interrupted.flatMap(({ name }) =>
    measured.recovered.some((workload) => workload.name === name) ? [] : name,
  );
  if (down.length > 0)
    return isOver((timeOf('restart') ?? 0) + LIMITS_S.start)
      ? fail(`${listed(down)} ${hasOrHave(down)} not started within 5 minutes.`)
      : wait(`Waiting for ${listed(down)} to run again.`);
  const recoveredS = Math.max(0, ...measured.recovered.map(({ atS }) => atS));
  if (backS < Infinity && missing.length === 0)
    return pass(
      measured.recovered.length === 0
        ? `The cluster kept quorum without ${victim}, and no workload was interrupted.`
        : `All interrupted workloads ran again after ${formatSeconds(recoveredS)}, and ${victim} is back.`,
    );
  if (isOver(recoveredS + LIMITS_S.back))
    return fail(...(backS < Infinity ? missing : [`${victim} has not rejoined within 15 minutes.`]));
  const lead = request.fault.kind === 'power' ? `Power ${victim} on now.` : `Waiting for ${victim} to rejoin.`;
  return wait(
    backS < Infinity ? missing.join(' ') : `${lead} If its cluster services do not start at boot, start them.`,
    false,
  );
}
