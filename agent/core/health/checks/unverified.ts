/** Decides what a check without an answer means. The status and the rows of the panel both ask here. Pure. */
import type { ReportedFacts } from '../cluster/facts.ts';
import type { CheckId } from '../finding.ts';
import type { Check } from './answers.ts';

/** A check without results has nothing to test, unless a node has guests or a finding says that facts are missing. */
export function isUnused(
  { id, results }: Check,
  checks: readonly Check[],
  { nodes }: Pick<ReportedFacts, 'nodes'>,
): boolean {
  const hasGuests = id === 'workloads' && nodes.some(({ guests }) => guests);
  const lacksFacts = checks.some((check) => check.results.some(({ finding }) => finding?.impact === 'unknown'));
  return results.length === 0 && !hasGuests && !lacksFacts;
}

/** A simulated machine has no units, SSH logins or processes to read, so its checks do not count as unverified. */
export const listUnverified = (checks: readonly Check[], facts: ReportedFacts): CheckId[] =>
  facts.isSimulated === true
    ? []
    : checks.flatMap((check) => (check.answer === 'unknown' && !isUnused(check, checks, facts) ? check.id : []));
