/** Runs the six checks, and lets the catalogue explain those that fail. Pure. */
import type { Facts, ChangeEffect } from '../cluster/facts.ts';
import { markAverting } from '../faults/avert-reset.ts';
import { CHANGING } from '../faults/changes.ts';
import { reportFault } from '../faults/fault.ts';
import { addFencingStories } from '../faults/fencing-story.ts';
import { excuseOffNodes } from '../cluster/off-nodes.ts';
import { excusePlannedFaults } from '../cluster/planned-faults.ts';
import { isExpected } from '../cluster/running-changes.ts';
import { ownFindings } from '../faults/reported-by-nodes.ts';
import { withEntry, findFaults, CATALOGUE, entryOf, isInHeadline } from '../faults/catalogue.ts';
import { worstFirst, type Finding } from '../finding.ts';
import { probeReboot } from './reboot.ts';
import { probeManagement } from './management.ts';
import { probeProxmoxHa } from './proxmox-ha.ts';
import { probePacemaker } from './pacemaker.ts';
import { probePacemakerBoot } from './pacemaker-boot.ts';
import { probePcsd } from './pcsd.ts';
import { probeDoubleStarts } from './double-starts.ts';
import { probeConfiguration } from './configuration.ts';
import { deferAdvice } from './defer-advice.ts';
import { withEvidenceAges } from './evidence-age.ts';
import { joinAbsences } from './absent-nodes.ts';
import { keepShownFindings, leaveChecksOpen } from './partial-claims.ts';
import { withPrintedTrouble } from './printed-trouble.ts';
import { probeQuorum } from './quorum.ts';
import { answerFor, buildChecks, type Probe, type Check, type CheckResult } from './answers.ts';

const PROBES: readonly Probe[] = [
  probeQuorum,
  probeConfiguration,
  probeDoubleStarts,
  probePacemaker,
  probeProxmoxHa,
  probeManagement,
  probePcsd,
  probeReboot,
  probePacemakerBoot,
];

interface CheckedCluster {
  readonly checks: readonly Check[];
  /** The findings with their effects, the worst first. A finding that a node reports about itself is only in the checks. */
  readonly findings: readonly Finding[];
  /** Includes the findings that the nodes report, and those that the headline already states. */
  readonly allFindings: readonly Finding[];
}

export function runChecks(facts: Facts): CheckedCluster {
  const probed = facts.cluster.reporter.isLive ? PROBES.flatMap((probe) => probe(facts)) : [];
  const answers = probed.flatMap((result) => ('answer' in result ? answerForOffNodes(result, facts) : []));
  const symptoms = probed.filter((result) => 'severity' in result).map(withEntry);
  const ofNodes = facts.hosts.flatMap(ownFindings);
  const found = withoutExpected(excuseOffNodes([...symptoms, ...findFaults(facts)], facts), facts).sort(
    (a, b) => CATALOGUE.indexOf(entryOf(a)) - CATALOGUE.indexOf(entryOf(b)),
  );
  const { contest, isPartial = false } = facts.cluster;
  const all = isPartial
    ? keepShownFindings([...found, ...ofNodes], facts)
    : excusePlannedFaults([...found, ...ofNodes], facts.cluster);
  const causes = addFencingStories(joinAbsences(nestEffects(all), facts), facts).map((cause) =>
    deferAdvice(markAverting(cause, facts), contest),
  );
  const explained = isPartial ? withPrintedTrouble(causes, facts) : causes;
  const isListed = (candidate: Finding): boolean =>
    !candidate.isFromNode && (!isInHeadline(candidate) || candidate.effects !== undefined);
  return {
    checks: buildChecks(isPartial ? leaveChecksOpen(answers) : withEvidenceAges(answers, facts), explained),
    findings: worstFirst(explained.filter(isListed)),
    allFindings: explained,
  };
}

/** A check does not apply to a node that is off on purpose, so that node leaves no answer unknown. */
function answerForOffNodes(result: CheckResult, { cluster }: Facts): CheckResult[] {
  const { answer, check, message, subjects } = result;
  const off = subjects.filter((subject) => cluster.nodes.some(({ isOff, name }) => isOff && name === subject));
  if (answer !== 'unknown' || off.length === 0) return [result];
  const others = subjects.filter((subject) => !off.includes(subject));
  return [
    ...answerFor(check, 'unknown', others, message),
    ...answerFor(check, 'off', off, 'The node is off on purpose.'),
  ];
}

/** Leaves out the findings that the running changes explain. A service that is down on purpose still keeps the cluster from being healthy. */
function withoutExpected(findings: readonly Finding[], facts: Facts): Finding[] {
  const causesOf = (found: Finding): readonly ChangeEffect[] => {
    const { during = [] } = entryOf(found);
    return during === 'never' ? [] : during;
  };
  const expected = findings.filter((found) => isExpected(found, causesOf(found), facts));
  const rest = findings.filter((found) => !expected.includes(found));
  const [outage] = worstFirst(expected.filter((found) => causesOf(found).includes('restart')));
  if (outage === undefined) return rest;
  const title = facts.changes.find((change) => change.title !== null)?.title ?? null;
  const message = `A change is in progress${title === null ? '' : ` (${title})`}: ${outage.lead}`;
  return [...rest, reportFault(CHANGING, { message, summary: 'Changing' })];
}

function canExplain(cause: Finding, effect: Finding): boolean {
  const { explains = [], id } = entryOf(cause);
  if (cause.isFromNode) return cause.check === 'quorum' && entryOf(effect).id === 'node-absent';
  // The node's own report and the rule of the same entry describe one fault, so the rule's finding explains the report.
  if (effect.isFromNode && effect.fault === id) return !isInHeadline(cause);
  if (cause.remedy?.averts === 'reset' && effect.fault === 'reset-coming') return true;
  return explains.includes(entryOf(effect).id);
}

/** A cause without nodes and subjects is about the whole cluster. */
function isCauseOf(cause: Finding, effect: Finding): boolean {
  const { nodes, subjects } = cause;
  if (subjects !== undefined && effect.subjects?.some((subject) => subjects.includes(subject)) === false) return false;
  if (nodes.length === 0 || (subjects !== undefined && effect.subjects !== undefined && effect.nodes.length === 0))
    return true;
  return effect.nodes.some((name) => nodes.includes(name));
}

/** Moves each finding below its first cause. */
function nestEffects(findings: readonly Finding[]): Finding[] {
  // Hundreds of resources can each have a finding, and few kinds of finding explain others.
  const kinds = Map.groupBy(findings, (found) => `${entryOf(found).id} ${found.fault} ${found.isFromNode}`);
  const causes = new Map(
    [...kinds.values()].flatMap((same) => {
      const able = findings.filter((cause) => same.slice(0, 1).some((effect) => canExplain(cause, effect)));
      return same.map((effect) => [effect, able.find((cause) => isCauseOf(cause, effect))] as const);
    }),
  );
  const byCause = Map.groupBy(findings, (found) => causes.get(found));
  const below = (cause: Finding | undefined): Finding[] =>
    (byCause.get(cause) ?? []).map((found) => {
      const effects = [...(found.effects ?? []), ...below(found)];
      return effects.length === 0 ? found : { ...found, effects };
    });
  return below(undefined);
}

/** Returns the findings of the nodes and of the cluster, the worst first. */
export const allFindings = (facts: Facts): Finding[] =>
  worstFirst([
    ...facts.hosts.flatMap(ownFindings).map((found) => deferAdvice(found, facts.cluster.contest)),
    ...runChecks(facts).findings,
  ]);
