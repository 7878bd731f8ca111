/** Finds the checks that passed when a trial began, and fail now. The snapshots cover the first three checks in more detail. */
import { staysUnknown, type Check } from '../checks/answers.ts';
import { isCausedBy } from '../faults/catalogue.ts';
import type { CheckId } from '../finding.ts';
import type { HealthComparison, Loss } from './compare.ts';

const LABELS: Readonly<Partial<Record<CheckId, string>>> = {
  recovery: 'HA recovery',
  management: 'Access between nodes',
  reboot: 'Safe to reboot',
};

/** One workload that cannot be tested must not hide a new fault of the others. */
export const listPassed = (checks: readonly Check[]): CheckId[] =>
  checks.flatMap(({ id, results }) => {
    const used = results.filter(({ answer }) => answer !== 'off');
    return used.length > 0 && used.every((result) => result.answer === 'yes' || staysUnknown(result)) ? id : [];
  });

export function compareChecks(passed: readonly CheckId[], checks: readonly Check[]): HealthComparison {
  const failed = checks.flatMap(({ id, results }) => {
    const label = LABELS[id];
    const found = results.flatMap(({ answer, finding }) => (answer === 'no' && finding) || []);
    // The snapshots report a service that is down.
    const text = [...new Set(found.filter((fault) => !isCausedBy(fault, 'restart')).map(({ lead }) => lead))].join(' ');
    return label === undefined || text === '' || !passed.includes(id) ? [] : { id, label, text };
  });
  return {
    rows: failed.map(({ label }) => ({ label, before: 'yes', after: 'no', isWorse: true })),
    losses: failed.map(({ id, text }): Loss => ({ key: `check:${id}`, text, canOverride: true })),
  };
}
