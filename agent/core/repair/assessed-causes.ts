/** Adds the findings that have no steps to the causes of a plan, so that the repair never contradicts the alarm. */
import { withEffects, type Finding } from '../health/finding.ts';
import { STORE_FAILED } from '../health/node/store-fault.ts';
import type { ClusterEvidence } from './evidence.ts';
import { dependsOnKeptData, toCause } from './fixes.ts';
import type { RepairCause, RepairPlan } from './plan-types.ts';
import { listSecondCopyStops } from './second-copies.ts';
import type { FindingId } from '../health/finding-ids.ts';

/** The planner sees only the symptoms of these. */
const ROOT_CAUSES: ReadonlySet<FindingId> = new Set([
  'split-brain',
  'forked-nodelist',
  'running-twice',
  'no-quorum-provider',
  'node-held',
]);

/** The planner has no step for a process that hangs or a disk that fails. */
const isOutage = (found: Finding): boolean =>
  withEffects(found).some(({ id }) => id === 'silent' || id === STORE_FAILED);

/** The findings that may become causes. A past fencing, and the other warnings about our agent, have their own buttons. */
export function listCandidates({ assessment: { allFindings, findings }, kind }: ClusterEvidence): readonly Finding[] {
  if (kind !== 'agent') return findings.filter(({ id }) => id !== 'node-fenced');
  return [
    ...new Set([
      ...allFindings.filter(isOutage),
      ...findings.filter(({ fix }) => fix === 'repair' || fix === 'diagnosis'),
    ]),
  ];
}

export function withAssessedCauses(
  plan: RepairPlan,
  findings: readonly Finding[],
  evidence: ClusterEvidence,
): RepairPlan {
  const hasOwnSteps = plan.steps.some(({ action }) => action.kind !== 'fix');
  const kinds = plan.causes.map(({ kind }) => kind);
  const isExplained =
    plan.steps.length > 0 || kinds.some((kind) => kind !== 'unknown' && kind !== 'unreachable' && kind !== 'finding');
  const causes = findings.flatMap((finding): RepairCause | [] => {
    const { id, remedy, severity, subjects = [] } = finding;
    const isRoot = ROOT_CAUSES.has(id) || isOutage(finding);
    const isSplit = dependsOnKeptData(finding);
    if (severity === 'info' || (remedy?.steps?.length && !isSplit) || (isExplained && !isRoot)) return [];
    // Resources wait for the fencing of a missing node.
    if (id === 'ha-not-running' && kinds.includes('unreachable')) return [];
    // While the nodes have different data, the copy that must stop depends on the data that the plan keeps.
    const commands = id === 'running-twice' ? listSecondCopyStops(subjects, evidence, plan) : [];
    // The cards of a protection show the same evidence.
    const cause = { ...toCause(finding), commands: commands ?? [], ...(plan.protection && { details: [] }) };
    if (id === 'running-twice' ? commands === null : hasOwnSteps && !isOutage(finding))
      return { ...cause, advice: null };
    if (!isSplit) return { ...cause, advice: cause.advice || 'The repair has no steps for this.' };
    const advice = 'Two copies can corrupt shared data. The data that you keep decides which copy stays.';
    return { ...cause, advice, ...(plan.keepData !== null && { isOfChoice: true }) };
  });
  const hasRootCause = findings.some(({ id }) => id === 'no-quorum-provider' || id === 'forked-nodelist');
  return { ...plan, causes: [...causes, ...plan.causes.filter(({ kind }) => kind !== 'unknown' || !hasRootCause)] };
}
