/**
 * The verdict on a cluster, from its six checks. The sidebar, the strip, the tray, the HA page, the failure tolerance, may-stop and
 * `pvecm status` all derive from it, so that they cannot disagree. Pure.
 */
import { counted } from '../counted.ts';
import { buildChecks, listFindings, type Check } from './checks/answers.ts';
import { rateMembership, isWorse, type Membership } from './checks/membership.ts';
import type { ReportedFacts } from './cluster/facts.ts';
import { withEntry, entryOf, isInHeadline } from './faults/catalogue.ts';
import { HARMS, worstFirst, firstSentence, type Finding, type CheckId } from './finding.ts';

export interface Verdict extends Omit<Membership, 'fault'> {
  readonly checks: readonly Check[];
  /** No check has failed, and no fault keeps one from being answered. There may be warnings. */
  readonly isSound: boolean;
  /** The sentence of the headline about nodes that their watchdogs will reset; null when there are none. */
  readonly reset: string | null;
  /** The errors that the state of the nodes does not explain, the most harmful first. */
  readonly risks: readonly Finding[];
  /** The errors and warnings by which HA may not recover what a failed node ran. */
  readonly haGaps: readonly Finding[];
}

const LABELS: Readonly<Record<CheckId, string>> = {
  quorum: 'Membership problem',
  configuration: 'Configuration problem',
  workloads: 'Service down',
  recovery: 'HA is impaired',
  management: 'Nodes cannot manage each other',
  reboot: 'Not safe to reboot',
};

const rankOf = ({ impact }: Finding): number => {
  const rank = HARMS.findIndex((harm) => harm === impact);
  return rank < 0 ? HARMS.length : rank;
};

/** `findings`: those of the assessment, of the last health check and of a change. One that the checks lack is added to them. */
export function verdictOf(cluster: ReportedFacts, known: readonly Check[], findings: readonly Finding[]): Verdict {
  const all = findings.map(withEntry);
  const checks = buildChecks(
    known.flatMap(({ results }) => results),
    all,
  );
  const answered = worstFirst(listFindings(checks, 'no', 'unknown', 'off')).filter(
    ({ severity }) => severity !== 'info',
  );
  const faults = answered.filter((found) => !isInMembership(found, cluster)).sort((a, b) => rankOf(a) - rankOf(b));
  const risks = faults.filter(({ severity }) => severity === 'error');
  const haGaps = faults.filter(({ check }) => check === 'recovery');
  const has = (id: string): Finding[] => answered.filter((found) => found.id === id).slice(0, 1);
  const { fault, ...membership } = rateMembership(cluster, has('retransmits').length > 0, haGaps.length > 0);
  const resets = answered.filter(({ impact }) => impact === 'reset').map(firstSentence);
  const reset = cluster.reporter.isLive ? resets.join(' ') || null : null;
  const verdict = { ...membership, checks, isSound: false, reset, risks, haGaps };
  if (!cluster.reporter.isLive) return verdict;

  const join = (...parts: readonly (string | readonly string[])[]): string => [...new Set(parts.flat())].join(' ');
  const atRisk = faults.filter(({ impact }) => impact === 'data');
  const forced = has('forced-quorum').map(firstSentence);
  if (has('split-brain').length > 0) {
    const headline = join(atRisk.slice(0, 2).map(firstSentence), resets, forced);
    return { ...verdict, level: 'split-brain', label: 'Split brain', survives: 0, headline };
  }
  const down = faults.filter(({ impact }) => impact === 'service').slice(0, 1);
  const leading = [...atRisk.slice(0, 1), ...down];
  const lead = [
    ...atRisk.slice(0, 1).map(firstSentence),
    ...resets,
    ...down.flatMap((found) => describeWithCause(found, checks)),
  ];
  const [unknown] = has('state-unknown');
  if (unknown !== undefined)
    return {
      ...verdict,
      level: 'at-risk',
      label: unknown.summary ?? 'Unknown',
      headline: join(lead, firstSentence(unknown)),
    };

  // An error that another one explains is not counted again.
  const causes = risks.filter((risk) => !risks.some((other) => isBelow(risk, other)));
  // The most harmful faults leave no room for the others, and neither does a lost quorum.
  const others = lead.length > 0 || membership.level === 'read-only' ? [] : describeRisks(causes);
  // A fault of the ring weighs more while nothing would recover from it.
  const haOff = haGaps.filter(({ nodes, severity }) => nodes.length === 0 && severity === 'warning').slice(0, 1);
  const caveats = [...forced, ...haOff.map(firstSentence)];
  const isDown = down.some(({ severity }) => severity === 'error') && atRisk.length === 0 && resets.length === 0;
  if (isWorse(membership.level, 'notice')) {
    const label =
      isDown && membership.level === 'degraded' ? `${LABELS.workloads}. ${membership.label}` : membership.label;
    return { ...verdict, label, headline: join(lead, membership.headline, others, caveats) };
  }
  if (risks.length > 0 || reset !== null) {
    const state = isDown ? LABELS.workloads : 'At risk';
    const more =
      lead.length > 0
        ? describeRisks(
            causes.filter(
              (risk) => !leading.includes(risk) && risk.impact !== 'reset' && !lead.includes(firstSentence(risk)),
            ),
          )
        : others;
    const headline = join(isDown ? [] : 'At risk.', lead, more, fault === undefined ? [] : `${fault}.`);
    return {
      ...verdict,
      level: 'at-risk',
      label: fault === undefined ? state : `${state}. ${membership.label}`,
      headline,
    };
  }
  if (membership.level === 'notice') return { ...verdict, headline: join(lead, membership.headline, caveats) };
  const [doubt] = faults;
  if (doubt !== undefined) {
    const label = doubt.summary ?? LABELS[doubt.check ?? 'recovery'];
    return { ...verdict, level: 'notice', label, headline: join(describeWithCause(doubt, checks)) };
  }
  const warnings = all.filter((found) => found.severity !== 'info' && !isInMembership(found, cluster));
  if (warnings.length === 0) return { ...verdict, isSound: true };
  const label = counted(warnings.length, 'warning');
  return {
    ...verdict,
    isSound: true,
    level: 'notice',
    label,
    headline: membership.headline.replace('.', `, with ${label}.`),
  };
}

/** The membership already weighs a node that is out, and so the faults that only say why it is out. */
function isInMembership(found: Finding, { nodes }: ReportedFacts): boolean {
  const { isLasting = false } = entryOf(found);
  const isOut = (name: string): boolean =>
    nodes.some((node) => node.name === name && (node.state === 'absent' || node.fault === 'files'));
  const isHarmless = rankOf(found) >= HARMS.indexOf('redundancy');
  return isInHeadline(found) || (isHarmless && !isLasting && found.nodes.length > 0 && found.nodes.every(isOut));
}

const isBelow = (found: Finding, { effects = [] }: Finding): boolean =>
  effects.some((effect) => effect.message === found.message || isBelow(found, effect));

function describeWithCause(found: Finding, checks: readonly Check[]): string[] {
  const { cause } = checks.flatMap(({ results }) => results).find(({ finding }) => finding === found) ?? {};
  return [firstSentence(found), ...(cause === undefined ? [] : [cause])];
}

function describeRisks([first, ...others]: readonly Finding[]): string[] {
  if (first === undefined) return [];
  const sentence = firstSentence(first);
  return [
    others.length === 0 ? sentence : `${sentence.replace(/\.$/, '')} (and ${counted(others.length, 'more error')}).`,
  ];
}
