/**
 * The plan for the fixes that run against a clock: a watchdog, or HA that is about to start a guest twice. It needs only the current
 * assessment, because collecting the evidence of a full plan, and again before it runs, takes most of the minute that is left.
 */
import { findingKey } from '../health/finding.ts';
import { compareNodes } from './compare-nodes.ts';
import { recoverRunningConfs } from './conf-files.ts';
import type { ClusterEvidence, HostLogin } from './evidence.ts';
import { withFixes } from './fixes.ts';
import { diskConfOf } from './host.ts';
import type { RepairPlan, RepairRequest } from './plan-types.ts';
import { rosterOf } from './roster.ts';

const ONLY_URGENT =
  'To save time, this plan has only the urgent steps. The Health panel then shows any fault that remains.';

/** Null when no such fix can run, or the request leaves them all out. `evidence` has only the observations of its hosts. */
export function planUrgentFixes(
  evidence: ClusterEvidence,
  logins: ReadonlyMap<string, HostLogin>,
  request: RepairRequest,
  backupDirectory: string,
): RepairPlan | null {
  const findings = evidence.assessment.allFindings.filter(
    (found) => found.remedy?.averts !== undefined && (request.fixes?.[findingKey(found)] ?? request.onlyFixes !== true),
  );
  if (findings.length === 0) return null;
  const text = diskConfOf(evidence.assessment.primary) ?? '';
  const nodes = compareNodes(text, rosterOf(text, evidence.hosts), recoverRunningConfs(evidence), evidence);
  const empty: RepairPlan = {
    causes: [],
    // The other facts were not collected, and would be shown as missing.
    nodes: nodes.map((node) => ({ ...node, facts: [] })),
    conf: { text, source: 'The current file. These steps do not change it.', problems: [] },
    missingNodes: null,
    strayNodes: null,
    fileEdit: null,
    keepData: null,
    blockers: [],
    warnings: [],
    notes: [],
    confirmations: [],
    steps: [],
    script: '',
    backupDirectory,
  };
  const plan = withFixes(empty, { findings, news: [], logins }, request, evidence);
  return plan.steps.length === 0 ? null : { ...plan, isPartial: true, notes: [ONLY_URGENT] };
}
