/** Reads a cluster again to see whether a fix has worked, after the steps of a repair and for "Check again". */
import { setTimeout as sleep } from 'node:timers/promises';
import { entryOf } from '../../../../agent/core/health/faults/catalogue.ts';
import { findingKey, toFixTarget, type Finding, type FixTarget } from '../../../../agent/core/health/finding.ts';
import { evaluateFix, type FixOutcome, type FreshFacts } from '../../../../agent/core/health/fix-outcome.ts';
import { throwIfCancelled } from '../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { pollDelayMs } from '../adopted/wait.ts';
import type { DriverContext } from '../driver.ts';
import { assessAgain } from './collect-evidence.ts';

/** A service that fails right after its start looks healthy at the first reading. */
const HOLD_MS = 3000;
/** The slow facts are read only at these times, because fail2ban bans a node after five refused logins. */
const COMPLETE_AT_MS = [0, 15_000, 60_000];

const needsCheckup = ({ fault }: FixTarget): boolean => entryOf({ id: fault }).healthCheck !== undefined;

export async function checkAgain(
  { checkups, fleet }: DriverContext,
  clusterId: string,
  target: FixTarget,
): Promise<FixOutcome> {
  const assessment = await assessAgain(fleet, clusterId, 'complete');
  return evaluateFix(target, { assessment, checkup: needsCheckup(target) ? await checkups.run(clusterId) : null });
}

interface AwaitedFixes {
  readonly fixed: readonly Finding[];
  /** The keys of the findings that existed before, and that no selected fix is about. */
  readonly otherKeys: readonly string[];
  /** Only a health check sees one of the fixed findings. */
  readonly needsCheckup: boolean;
  readonly timeoutMs: number;
}

function describeOutcome(outcome: FixOutcome): string[] {
  if (outcome.state === 'fixed') return [];
  if (outcome.state === 'unknown') return [outcome.reason];
  const { evidence, message } = outcome.finding;
  return [message, ...evidence.map(({ node, text }) => `${node}: ${text.replace(/(?<![.!?])$/, '.')}`)];
}

/** Resolves to the reasons why the fixes have not worked, or else to the earlier faults that still fail their checks. */
export async function waitForFixes(
  { checkups, fleet }: Pick<DriverContext, 'checkups' | 'fleet'>,
  clusterId: string,
  awaited: AwaitedFixes,
  signal: AbortSignal,
): Promise<{ readonly hasWorked: boolean; readonly sentences: readonly string[] }> {
  const targets = awaited.fixed.map(toFixTarget);
  const describe = (fresh: FreshFacts, keys: readonly string[]): string[] => [
    ...new Set(
      targets.flatMap((target) =>
        describeOutcome(evaluateFix(target, fresh, (found) => keys.includes(findingKey(found)))),
      ),
    ),
  ];
  const startedMs = performance.now();
  let completeReadings = 0;
  let hasPassed = false;
  for (;;) {
    throwIfCancelled(signal);
    const waitedMs = performance.now() - startedMs;
    const isComplete = waitedMs >= (COMPLETE_AT_MS[completeReadings] ?? Infinity);
    completeReadings += Number(isComplete);
    let failures: string[];
    try {
      const assessment = await assessAgain(fleet, clusterId, isComplete ? 'complete' : 'settled');
      const fresh = { assessment, checkup: awaited.needsCheckup ? await checkups.run(clusterId, true) : null };
      failures = describe(fresh, awaited.otherKeys);
      if (failures.length === 0 && hasPassed) return { hasWorked: true, sentences: describe(fresh, []) };
    } catch (error) {
      failures = [messageOf(error)];
    }
    hasPassed = failures.length === 0;
    if (!hasPassed && waitedMs >= awaited.timeoutMs) return { hasWorked: false, sentences: failures };
    await sleep(hasPassed || awaited.needsCheckup ? HOLD_MS : pollDelayMs(waitedMs * 3));
  }
}
