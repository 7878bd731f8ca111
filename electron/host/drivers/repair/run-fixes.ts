/** Runs the steps that a plan has taken from the findings, and checks that each fix has worked. */
import { setTimeout as sleep } from 'node:timers/promises';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { findingKey, toFixTarget, withEffects, type Finding } from '../../../../agent/core/health/finding.ts';
import { isSameFault, listFreshFindings } from '../../../../agent/core/health/fix-outcome.ts';
import type { ClusterEvidence } from '../../../../agent/core/repair/evidence.ts';
import { confirmsFencing } from '../../../../agent/core/repair/signs-of-life.ts';
import type { Say } from '../../../../agent/core/procedure.ts';
import type { RepairPlan, RepairStep } from '../../api.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import type { DriverContext } from '../driver.ts';
import { hasSameFix } from './approved-plan.ts';
import { waitForFixes } from './check-fixes.ts';
import { assessAgain } from './collect-evidence.ts';

const SETTLE_MS = 90_000;
/** On Proxmox VE, the lock of a former HA manager takes 120 s to expire. */
const PROXMOX_HA_MS = 210_000;
/** After a confirmation, Pacemaker still waits for its running attempt to fence the node. That takes up to 1.2 times stonith-timeout. */
const FENCING_MS = 240_000;
/** A Pacemaker that has just started waits 20 s for a DC, and then probes its resources. */
const PACEMAKER_JOIN_MS = 40_000;
const OUTPUT_LINES = 4;
/** Before a fix runs, the nodes are read again. The fix is skipped only if its fault is gone or has changed in this many readings. */
const READINGS = 3;
const BETWEEN_READINGS_MS = 1000;

interface FixRun {
  readonly clusterId: string;
  readonly plan: RepairPlan;
  readonly before: ClusterEvidence;
  readonly signal: AbortSignal;
  /** Replaces the time that the check may take. */
  readonly timeoutMs?: number;
  /** Lets other operations start while the check waits. */
  release(): void;
  /** Collects the evidence again, and returns its findings. None of them confirms the fencing of a node that responds. */
  probeAgain(): Promise<readonly Finding[]>;
  runStep(step: RepairStep, log: Say): Promise<void>;
}

export const listSelected = ({ causes }: RepairPlan): Finding[] =>
  causes.flatMap(({ finding, isSelected }) => (isSelected === true && finding) || []);

/** False for a finding that only a health check has. */
export const isLiveFinding = (found: Finding, { assessment }: ClusterEvidence): boolean =>
  assessment.allFindings.some((live) => findingKey(live) === findingKey(found));

export function listFixSteps(context: Pick<DriverContext, 'checkups' | 'fleet'>, run: FixRun): HostStep[] {
  const { before, clusterId, plan, signal } = run;
  const fixed = listSelected(plan);
  if (fixed.length === 0) return [];
  const isLive = (found: Finding): boolean => isLiveFinding(found, before);
  const output: string[] = [];
  const skipped: string[] = [];

  async function readFindings(found: Finding): Promise<readonly Finding[]> {
    if (confirmsFencing(found)) return run.probeAgain();
    const assessment = await assessAgain(context.fleet, clusterId, 'settled');
    const checkup = isLive(found) ? null : await context.checkups.run(clusterId, { ignoresOperation: true });
    return listFreshFindings({ assessment, checkup });
  }

  /** An earlier step may have ended the fault, and a node that was confirmed as off may have come back. */
  async function listDueSteps(found: Finding, steps: readonly RepairStep[]): Promise<readonly RepairStep[]> {
    const needsRecheck = found.remedy?.confirmation !== undefined || (isLive(found) && steps[0] !== plan.steps[0]);
    // A fix that runs against a clock has no time for another reading.
    if (!needsRecheck || found.remedy?.averts !== undefined) return steps;
    // One reading may miss a fault, because a node answers too late or the cluster is reacting to an earlier step.
    // To confirm the fencing of a running node is dangerous, so the first doubt cancels that.
    for (let left = confirmsFencing(found) ? 1 : READINGS; ; left -= 1) {
      const due = await readDueSteps(found, steps);
      if (due.length > 0 || left === 1) return due;
      await sleep(BETWEEN_READINGS_MS);
    }
  }

  async function readDueSteps(found: Finding, steps: readonly RepairStep[]): Promise<readonly RepairStep[]> {
    const same = (await readFindings(found)).filter(
      (now) => isSameFault(toFixTarget(found), now) || hasSameFix(found, now),
    );
    const refused = confirmsFencing(found) ? same.find(({ fix }) => fix === 'remedy') : undefined;
    if (refused !== undefined) throw new Error(`The fencing was not confirmed. ${refused.remedy?.text}`);
    const due = same.flatMap(({ fix, remedy }) => (fix === 'steps' && remedy?.steps) || []);
    const isDue = ({ command, where }: RepairStep): boolean =>
      due.some((step) => step.node === where && step.command === command);
    // A fix that has changed in any other way is not the one that was approved.
    return steps.filter(isDue).length >= due.length || steps.every(isDue) ? steps.filter(isDue) : [];
  }

  // Findings with the same key are selected together, and count as one fix.
  const steps = [...Map.groupBy(fixed, findingKey).values()].flatMap((same) => {
    const found = same.find(({ remedy }) => remedy?.confirmation !== undefined) ?? same[0];
    if (found === undefined) return [];
    const own = plan.steps.filter(({ action }) => action.kind === 'fix' && action.key === findingKey(found));
    let due: Promise<readonly RepairStep[]> | undefined;
    return own.map((step): HostStep => {
      const { command, id, title, where } = step;
      return {
        id,
        title,
        command,
        where,
        commits: true,
        async run({ log }) {
          due ??= listDueSteps(found, own);
          if (!(await due).includes(step)) {
            skipped.push(`"${title}"`);
            return log('Not run: the fault has changed or is gone.');
          }
          await run.runStep(step, (line) => {
            output.push(`${where}: ${line.trim()}`);
            log(line);
          });
        },
      };
    });
  });
  const fixedKeys = fixed.flatMap(withEffects).map(findingKey);
  const otherKeys = before.assessment.allFindings
    .flatMap(withEffects)
    .map(findingKey)
    .filter((key) => !fixedKeys.includes(key));
  const waitsForHa =
    before.kind === 'proxmox' && fixed.some(({ check }) => check === 'recovery' || check === 'workloads');
  const awaited = {
    fixed,
    otherKeys,
    failoverMs: waitsForHa ? Infinity : PACEMAKER_JOIN_MS,
    onSlow: () => run.release(),
    isPartial: plan.isPartial === true,
    needsCheckup: !fixed.every(isLive),
    timeoutMs: run.timeoutMs ?? (waitsForHa ? PROXMOX_HA_MS : fixed.some(confirmsFencing) ? FENCING_MS : SETTLE_MS),
  };
  let others: readonly string[] = [];
  const check: HostStep = {
    id: 'check-fixes',
    title: 'Check that the fault is gone',
    where: listed([...new Set(steps.map(({ where }) => where))]),
    command: null,
    commits: true,
    async run({ log }) {
      const onWaiting = (reason: string): void => log(`Waiting: ${reason}`);
      const { hasWorked, sentences } = await waitForFixes(context, clusterId, { ...awaited, onWaiting }, signal);
      others = sentences;
      if (hasWorked) return;
      const printed =
        output.length === 0 ? 'The commands printed nothing.' : `Output: ${output.slice(-OUTPUT_LINES).join(' ')}`;
      const verdict =
        skipped.length === 0
          ? 'All steps are done, but the check does not pass.'
          : `The check does not pass. The repair skipped ${listed(skipped)}, because the fault had changed or was gone at that moment.`;
      throw new Error(`${verdict} ${sentences.join(' ')} ${printed}`);
    },
    outcome: () =>
      others.length === 0
        ? null
        : `The fault is gone, but its check does not pass for another reason. ${others.join(' ')}`,
  };
  return [...steps, check];
}
