/** The answers of the six checks. A check asks the cluster's own tools whether the cluster does its job. */
import type { Facts } from '../cluster/facts.ts';
import { CHECK_IDS, type CheckId, type Finding } from '../finding.ts';

/** The answers are ordered from worst to best. `off` means that an administrator has switched something off, or that the check does not apply. */
const ANSWERS = ['no', 'unknown', 'yes', 'off'] as const;
export type Answer = (typeof ANSWERS)[number];

export interface CheckResult {
  readonly check: CheckId;
  readonly answer: Answer;
  /** The names of nodes, workloads or links. Empty for the whole cluster. */
  readonly subjects: readonly string[];
  /** A sentence, such as the reason why a workload is off, or the node that would take it over. */
  readonly message?: string;
  /** The time of the oldest evidence for a "yes", by the observer's clock. Missing while that is current (evidence-age.ts). */
  readonly measuredMs?: number;
  /** The answer is unknown because nothing monitors the workloads. They were running when HA last looked. */
  readonly isUnmonitored?: true;
  /** The answer is unknown until the workloads are really started on another node. */
  readonly needsStart?: true;
  /** Every result with the answer "no" has a finding. */
  readonly finding?: Finding;
  /** The first sentence of the finding that explains this one. */
  readonly cause?: string;
}

export interface Check {
  readonly id: CheckId;
  /** The worst answer of its results. */
  readonly answer: Answer;
  readonly results: readonly CheckResult[];
}

/** A probe answers "no" by returning the finding of a symptom, in the words of the tool. The catalogue may then find its cause. */
export type Probe = (facts: Facts) => readonly (CheckResult | Finding)[];

/** Returns no result if there are no subjects, so callers need not test for that. */
export const answerFor = (
  check: CheckId,
  answer: Exclude<Answer, 'no'>,
  subjects: readonly string[],
  message?: string,
): CheckResult[] => (subjects.length === 0 ? [] : [{ check, answer, subjects, ...(message && { message }) }]);

function listResults(found: Finding, cause?: Finding): CheckResult[] {
  const { check, effects = [], impact = 'advice', message, nodes, subjects = nodes } = found;
  const below = effects.flatMap((effect) => listResults(effect, found));
  if (check === undefined || impact === 'advice') return below;
  const answer = impact === 'unknown' || impact === 'off' ? impact : 'no';
  return [{ check, answer, subjects, message, finding: found, ...(cause && { cause: cause.lead }) }, ...below];
}

/** Groups the results by check, and adds a result for each new finding. A subject that a finding names no longer counts as passed. */
export function buildChecks(known: readonly CheckResult[], findings: readonly Finding[]): Check[] {
  const isKnown = ({ finding, message }: CheckResult): boolean =>
    known.some((result) => result.finding?.id === finding?.id && result.message === message);
  const all = [...known, ...findings.flatMap((found) => listResults(found)).filter((result) => !isKnown(result))];
  return CHECK_IDS.map((id) => {
    const own = all.filter(({ check }) => check === id);
    const faults = own.filter(({ finding }) => finding !== undefined);
    const named = new Set(faults.flatMap(({ subjects }) => subjects));
    const isOfAll = faults.some(({ subjects }) => subjects.length === 0);
    const rest = own.flatMap((result) => {
      if (result.finding !== undefined || (isOfAll && result.answer === 'yes')) return [];
      const subjects = result.subjects.filter((subject) => !named.has(subject));
      return subjects.length === 0 && result.subjects.length > 0 ? [] : { ...result, subjects };
    });
    const results = [...faults, ...rest].sort((a, b) => ANSWERS.indexOf(a.answer) - ANSWERS.indexOf(b.answer));
    return { id, answer: results[0]?.answer ?? 'unknown', results };
  });
}

/** Returns the findings of the results that have one of these answers. */
export const listFindings = (checks: readonly Check[], ...answers: readonly Answer[]): Finding[] =>
  checks.flatMap(({ results }) =>
    results.flatMap(({ answer, finding }) => (answers.includes(answer) && finding) || []),
  );

/** No further reading brings this answer, so nothing may wait for it. */
export const staysUnknown = ({ isUnmonitored, needsStart }: CheckResult): boolean =>
  isUnmonitored === true || needsStart === true;

export const listUnmonitored = (checks: readonly Check[]): string[] =>
  checks.flatMap(({ results }) => results.flatMap(({ isUnmonitored, subjects }) => (isUnmonitored ? subjects : [])));
