/** Reads a cluster again to see whether a fix has worked, after the steps of a repair and for "Check again". */
import { setTimeout as sleep } from 'node:timers/promises';
import { entryOf } from '../../../../agent/core/health/faults/catalogue.ts';
import { DIAGNOSED_FAULTS } from '../../../../agent/core/health/faults/diagnosed.ts';
import {
  findingKey,
  toFixTarget,
  withEffects,
  type Finding,
  type FixTarget,
} from '../../../../agent/core/health/finding.ts';
import {
  evaluateFix,
  isSameFault,
  RelapseWatch,
  type FixOutcome,
  type FreshFacts,
} from '../../../../agent/core/health/fix-outcome.ts';
import { hasRefusedLogin } from '../../../../agent/core/read-host/observation/outcomes.ts';
import { throwIfCancelled } from '../../../../agent/core/procedure.ts';
import { confirmsFencing } from '../../../../agent/core/repair/signs-of-life.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { HostFacts } from '../../../../agent/core/health/cluster/facts.ts';
import { withFullStop } from '../../../../agent/core/typography.ts';
import { pollDelayMs } from '../adopted/wait.ts';
import type { DriverContext } from '../driver.ts';
import { assessAgain } from './collect-evidence.ts';

/** A service that fails right after its start looks healthy at the first reading. */
const HOLD_MS = 3000;
/** The slow facts are read only at these times, because fail2ban bans a node after five refused logins. */
const COMPLETE_AT_MS = [0, 15_000, 60_000];
/** After this time, the first part of a repair only has to end its own faults. */
const PARTIAL_MS = 20_000;

/** A fix that takes longer waits for the cluster, and must not block the next repair meanwhile. */
const SLOW_MS = 10_000;

/** A fencing is confirmed by hand because its device has failed. That shows only afterwards, and has its own fix. */
const AFTER_CONFIRMATION = new Set<Finding['fault']>([
  'last-fencing-failed',
  'fence-device-failed',
  'fence-login-failed',
  'node-unfenceable',
]);

const isFailoverGap = ({ check, impact }: Finding): boolean => check === 'recovery' && impact === 'redundancy';

const NOT_TESTED =
  'The login was not tested again, because fail2ban bans a node after five refusals in ten minutes. The app repeats the test by itself within that time.';

const chooseDepth = (targets: readonly FixTarget[]): 'complete' | 'logins' =>
  targets.some(({ check }) => check === 'management') ? 'logins' : 'complete';

export async function checkAgain(
  { applyChecks, checkups, diagnoses, fleet }: DriverContext,
  clusterId: string,
  target: FixTarget,
): Promise<FixOutcome> {
  const findSame = (findings: readonly Finding[] = []): Finding | undefined =>
    findings.flatMap(withEffects).find((found) => isSameFault(target, found));
  const needsCheckup =
    entryOf({ id: target.fault }).healthCheck !== undefined ||
    findSame(checkups.stateOf(fleet.cluster(clusterId)).last?.findings) !== undefined;
  const startedMs = Date.now();
  const assessment = await assessAgain(fleet, clusterId, chooseDepth([target]));
  const checkup = needsCheckup ? await checkups.run(clusterId) : null;
  const isDiagnosed = DIAGNOSED_FAULTS.some(({ id }) => id === target.fault);
  await (isDiagnosed ? diagnoses.run(clusterId) : diagnoses.refresh(clusterId));
  const diagnosis = diagnoses.stateOf(fleet.cluster(clusterId));
  if (isDiagnosed && diagnosis?.error) return { state: 'unknown', reason: diagnosis.error };
  const isUntested = ({ isLive, observation }: HostFacts): boolean =>
    isLive && hasRefusedLogin(observation) && (observation.peerLogins?.atMs ?? 0) < startedMs;
  if (target.fault === 'login-failed' && assessment.facts.hosts.some(isUntested))
    return { state: 'unknown', reason: NOT_TESTED };
  // The view has a few findings that no assessment of the nodes has, such as those of a trial.
  const shown = findSame([
    ...applyChecks.addTo(fleet.cluster(clusterId)).findings,
    ...(isDiagnosed ? (diagnosis?.causes ?? []) : []),
  ]);
  return shown === undefined ? evaluateFix(target, { assessment, checkup }) : { state: 'remains', finding: shown };
}

interface AwaitedFixes {
  readonly fixed: readonly Finding[];
  /** The keys of the findings that existed before, and that no selected fix is about. */
  readonly otherKeys: readonly string[];
  /** Only a health check sees one of the fixed findings. */
  readonly needsCheckup: boolean;
  /** The planner has yet to repair other faults, which may keep the checks from passing. */
  readonly isPartial: boolean;
  readonly timeoutMs: number;
  /** After this time, a gap in the failover counts as a separate fault that the fix has only revealed. */
  readonly failoverMs: number;
  onSlow(): void;
  /** Gets each new reason for the wait. */
  onWaiting(reason: string): void;
}

function describeOutcome(outcome: FixOutcome): string[] {
  if (outcome.state === 'fixed') return [];
  if (outcome.state === 'unknown') return [outcome.reason];
  const { evidence, message } = outcome.finding;
  return [message, ...evidence.map(({ node, text }) => `${node}: ${withFullStop(text)}`)];
}

/** Resolves to the reasons why the fixes have not worked, or else to the earlier faults that still fail their checks. */
export async function waitForFixes(
  { checkups, fleet }: Pick<DriverContext, 'checkups' | 'fleet'>,
  clusterId: string,
  awaited: AwaitedFixes,
  signal: AbortSignal,
): Promise<{ readonly hasWorked: boolean; readonly sentences: readonly string[] }> {
  const targets = awaited.fixed.map(toFixTarget);
  const describe = (fresh: FreshFacts, isKnown?: (found: Finding) => boolean, some = targets): string[] => [
    ...new Set(some.flatMap((target) => describeOutcome(evaluateFix(target, fresh, isKnown)))),
  ];
  const isOther = (found: Finding): boolean =>
    awaited.otherKeys.includes(findingKey(found)) ||
    (awaited.fixed.some(confirmsFencing) && AFTER_CONFIRMATION.has(found.fault)) ||
    (isFailoverGap(found) && performance.now() - startedMs >= awaited.failoverMs);
  let reason = '';
  const startedMs = performance.now();
  let completeReadings = 0;
  let hasPassed = false;
  const relapses = new RelapseWatch(awaited.fixed);
  for (;;) {
    throwIfCancelled(signal);
    const waitedMs = performance.now() - startedMs;
    const isComplete = waitedMs >= (COMPLETE_AT_MS[completeReadings] ?? Infinity);
    completeReadings += Number(isComplete);
    if (waitedMs >= SLOW_MS) awaited.onSlow();
    let failures: string[];
    try {
      const assessment = await assessAgain(fleet, clusterId, isComplete ? chooseDepth(targets) : 'settled');
      const fresh = {
        assessment,
        checkup: awaited.needsCheckup ? await checkups.run(clusterId, { ignoresOperation: true }) : null,
      };
      const isExcused = awaited.isPartial && waitedMs >= PARTIAL_MS;
      failures = describe(fresh, isOther, isExcused ? targets.map((target) => ({ ...target, check: null })) : targets);
      if (relapses.hasRelapsed(assessment)) return { hasWorked: false, sentences: failures };
      if (failures.length === 0 && hasPassed) return { hasWorked: true, sentences: describe(fresh) };
    } catch (error) {
      failures = [messageOf(error)];
    }
    hasPassed = failures.length === 0;
    if (failures[0] !== undefined && failures[0] !== reason) awaited.onWaiting((reason = failures[0]));
    if (!hasPassed && waitedMs >= awaited.timeoutMs) return { hasWorked: false, sentences: failures };
    await sleep(hasPassed || awaited.needsCheckup ? HOLD_MS : pollDelayMs(waitedMs * 3));
  }
}
