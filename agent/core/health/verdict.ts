/**
 * The verdict on a cluster, from its six checks. The sidebar, the alarm, the tray, the HA page, the failure tolerance, may-stop and
 * `pvecm status` all derive from it, so that they cannot disagree. Pure.
 */
import { listCauses, putRequestsLast } from './causes.ts';
import { buildChecks, listFindings, type Check } from './checks/answers.ts';
import { rateMembership, type Membership } from './checks/membership.ts';
import { listUnverified } from './checks/unverified.ts';
import type { ReportedFacts } from './cluster/facts.ts';
import { describePlannedState, excusePlannedFaults } from './cluster/planned-faults.ts';
import { withEntry, entryOf, isInHeadline } from './faults/catalogue.ts';
import { HARMS, withEffects, worstFirst, type CheckId, type Finding } from './finding.ts';
import { findReset, isDown, listOutages, type Outage, type Reset } from './harms.ts';
import { describeOperation } from './observation/operation-mark.ts';
import { composeAlarm, describeAlarm, type Alarm } from './presenter/alarm.ts';
import { describeUnprotected, rateStatus } from './presenter/label.ts';

export interface Verdict extends Pick<Membership, 'label' | 'level' | 'survives'> {
  readonly checks: readonly Check[];
  /** The checks that apply to this cluster and have no answer. */
  readonly unverified: readonly CheckId[];
  /** Nothing calls for an alarm. There may be warnings, and HA may lack a spare node because the others are out on purpose. */
  readonly isSound: boolean;
  /** What is wrong, or that nothing is. */
  readonly alarm: Alarm;
  /** The same as one line, without a countdown. */
  readonly headline: string;
  /** All findings that no other one explains, the most harmful first. */
  readonly causes: readonly Finding[];
  readonly outages: readonly Outage[];
  readonly reset: Reset | null;
  /** The errors that the state of the nodes does not explain, the most harmful first. */
  readonly risks: readonly Finding[];
  /** The errors and warnings by which HA may not recover what a failed node ran. */
  readonly haGaps: readonly Finding[];
}

const rankOf = ({ impact }: Finding): number => {
  const rank = HARMS.findIndex((harm) => harm === impact);
  return rank < 0 ? HARMS.length : rank;
};

/** `findings`: those of the assessment, of the nodes, of the last health check and of a change. One that the checks lack is added to them. */
export function verdictOf(facts: ReportedFacts, known: readonly Check[], findings: readonly Finding[]): Verdict {
  const { isLive } = facts.reporter;
  const all = excusePlannedFaults(findings.map(withEntry), facts);
  const checks = buildChecks(
    known.flatMap(({ results }) => results),
    all.filter(({ isFromNode }) => !isFromNode),
  );
  const inChecks = listFindings(checks, 'no', 'unknown', 'off');
  const answered = worstFirst(inChecks).filter(({ severity }) => severity !== 'info');
  const faults = answered.filter((found) => !isInMembership(found, facts)).sort((a, b) => rankOf(a) - rankOf(b));
  const haGaps = faults.filter(({ check }) => check === 'recovery');
  const losesMessages = answered.some(({ id }) => id === 'retransmits');
  const membership = rateMembership(facts, losesMessages, haGaps.length > 0);

  // The old findings of a cluster that does not respond may no longer be true.
  const found = listCauses([...all, ...inChecks].filter(({ id }) => isLive || id === 'no-contact'));
  const causes = facts.isPartial ? putRequestsLast(found) : found;
  const current = causes.flatMap(withEffects);
  const outages = listOutages(current, facts);
  const reset = isLive ? findReset(current, facts) : null;
  const warnings = causes.filter((cause) => withEffects(cause).some(({ severity }) => severity !== 'info'));
  const willReset = reset !== null && !reset.isUncertain;
  const down = outages.filter(isDown).length;
  const unverified = listUnverified(checks, facts);
  const rated = { membership, answered, faults, warnings, down, willReset, unverified };
  const verdict = {
    checks,
    unverified,
    causes,
    outages,
    risks: faults.filter(({ severity }) => severity === 'error'),
    haGaps,
  };
  const planned = describePlannedState(facts, answered, reset);
  if (planned !== null) {
    const calm = { level: 'notice', label: planned.label, isSound: true, survives: membership.survives } as const;
    return { ...verdict, ...calm, reset: null, alarm: [planned.sentence], headline: planned.sentence };
  }
  const { reservation, ...status } = rateStatus(rated);
  const alarm =
    status.isSound || !isLive
      ? [membership.headline, ...(isLive && reservation !== undefined ? [reservation] : [])]
      : composeAlarm({ facts, membership, causes, outages, reset });
  // They are no fault, but the administrator may not know what else a switch has stopped. An outage is more urgent.
  const sideEffects = causes.filter(({ fault }) => fault === 'dependency-off' && outages.length === 0 && !willReset);
  const unprotected = status.isSound ? describeUnprotected(causes) : null;
  const sentences = [
    ...alarm,
    ...sideEffects.slice(0, 2).map(({ lead }) => lead),
    ...(unprotected ? [unprotected] : []),
    // The page shows the progress of its own operations.
    ...(facts.operation === undefined || facts.operation.isOwn ? [] : [describeOperation(facts.operation)]),
  ];
  return {
    ...verdict,
    ...status,
    survives: status.level === 'split-brain' ? 0 : membership.survives,
    alarm: sentences,
    headline: describeAlarm(sentences),
    reset,
  };
}

/** The same cluster with further findings, such as those of a health check. */
export const withFindings = <Cluster extends { readonly facts: ReportedFacts; readonly health: Verdict }>(
  cluster: Cluster,
  more: readonly Finding[],
): Cluster => ({
  ...cluster,
  health: verdictOf(cluster.facts, cluster.health.checks, [...cluster.health.causes, ...more]),
});

/** The membership already weighs a node that is out, and so the faults that only say why it is out. */
function isInMembership(found: Finding, { nodes }: ReportedFacts): boolean {
  const { isLasting = false } = entryOf(found);
  const isOut = (name: string): boolean =>
    nodes.some((node) => node.name === name && (node.state === 'absent' || node.fault === 'files'));
  const isHarmless = rankOf(found) >= HARMS.indexOf('redundancy');
  return isInHeadline(found) || (isHarmless && !isLasting && found.nodes.length > 0 && found.nodes.every(isOut));
}
