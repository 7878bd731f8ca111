/** Puts the findings of the assessment among the causes of a plan, so that the repair never contradicts the alarm. Pure. */
import { USE_REPAIR } from '../conf/repair-advice.ts';
import type { Finding } from '../health/finding.ts';
import type { RepairCause, RepairPlan } from './plan-types.ts';

/** The planner sees only the symptoms of these. Its steps end a split brain, but not the others. */
const ROOT_CAUSES = new Set(['split-brain', 'forked-nodelist', 'running-twice', 'no-quorum-provider']);
const ENDED_BY_STEPS = new Set(['split-brain', 'running-twice']);

export function withAssessedCauses(plan: RepairPlan, findings: readonly Finding[]): RepairPlan {
  const explained = plan.causes.filter(({ kind }) => kind !== 'unknown');
  const shown = findings.filter(
    ({ id, severity }) =>
      severity !== 'info' && (ROOT_CAUSES.has(id) || (explained.length === 0 && plan.steps.length === 0)),
  );
  // A guest can also run twice on a host that has left the cluster, which the steps do not touch.
  const endsSplitBrain = plan.steps.length > 0 && shown.some(({ id }) => id === 'split-brain');
  const causes = shown.map(({ evidence, id, message, nodes, remedy }): RepairCause => {
    const advice =
      remedy?.text.replace(USE_REPAIR, '').replace(/ +/g, ' ').trim() || 'The repair has no steps for this.';
    return {
      kind: 'finding',
      nodes,
      title: message.replace(/\.$/, ''),
      details: evidence.map(({ node, text }) => `${node}: ${text}`),
      advice: ENDED_BY_STEPS.has(id) && endsSplitBrain ? null : advice,
    };
  });
  const hasRootCause = shown.some(({ id }) => ROOT_CAUSES.has(id));
  return { ...plan, causes: [...causes, ...(hasRootCause ? explained : plan.causes)] };
}
