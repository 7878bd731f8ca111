/** Turns the findings of a cluster into problems: one for each cause, with its effects and its action. Pure. */
import { isCausedBy, withEntry } from '../../agent/core/health/faults/catalogue.ts';
import {
  CHECK_IDS,
  findingKey,
  firstSentence,
  HARMS,
  SEVERITIES,
  withEffects,
  type CheckId,
  type Finding,
} from '../../agent/core/health/finding.ts';
import type { ClusterView, HostView } from '../../electron/host/api.ts';
import { nameGuests } from '../words/guest-facts.ts';
import { describeAbsence, listNames, sentence, verdictTone } from '../words/health-words.ts';
import { describeHarm, describeLoss, type Surroundings } from './effects.ts';
import { listLinksOf } from './lost-links.ts';
import { listPageFindings } from './page-findings.ts';
import { describeUnfenced, findCopies, listWorkloadsOf } from './workload-faults.ts';

export interface Problem {
  readonly key: string;
  /** The finding of the cause. Its remedy is the action. */
  readonly finding: Finding;
  /** That finding and its effects, the most harmful first. */
  readonly findings: readonly Finding[];
  /** The checks that it concerns. The first is the one that it harms most. */
  readonly checks: readonly CheckId[];
  /** `quiet`: a note. */
  readonly tone: 'bad' | 'warn' | 'quiet';
  /** False if the finding is only a recommendation, or describes something that an administrator has switched off. */
  readonly isFailure: boolean;
  /** The first sentence of its finding. */
  readonly brief: string;
  readonly cause: string;
  readonly effects: readonly string[];
  /** The parts that the diagram marks: names of nodes, numbers of links, and ids of workloads. */
  readonly nodes: readonly string[];
  readonly links: readonly number[];
  readonly workloads: readonly string[];
}

const IMPACTS = [...HARMS, 'unknown', 'off', 'advice'];
/** While the state of the cluster is unknown, a service may be down. */
const rankOf = ({ id, impact = 'advice', severity }: Finding): number =>
  (severity === 'info' ? 100 : 0) +
  IMPACTS.indexOf(id === 'state-unknown' ? 'service' : impact) * SEVERITIES.length +
  SEVERITIES.indexOf(severity);
const byHarm = (a: Finding, b: Finding): number => rankOf(a) - rankOf(b);
const distinct = <T>(items: readonly T[]): T[] => [...new Set(items)];
const isAbsence = ({ fault, severity }: Finding): boolean => fault === 'node-absent' && severity !== 'info';

/** The findings that no other one explains. */
function listCauses(cluster: ClusterView, hosts: readonly HostView[]): Finding[] {
  const { checkup, findings, health, members } = cluster;
  const ofPage = listPageFindings(cluster, hosts);
  // The old findings of a cluster that does not respond may no longer be true.
  if (health.level === 'unreachable') return ofPage;
  const all = [
    ...findings,
    ...(checkup.last?.news ?? []).filter((found) => !checkup.isOld || !isCausedBy(found, 'membership')),
    ...health.checks.flatMap(({ results }) => results.flatMap(({ finding }) => finding ?? [])),
    ...members.flatMap((member) => member.findings ?? []),
    ...ofPage,
  ].map(withEntry);
  const explained = new Set(all.flatMap((found) => withEffects(found).slice(1)).map(({ message }) => message));
  // The top of every page names the nodes that are not connected.
  const causes = all.filter(({ id, message }) => id !== 'unseen' && !explained.has(message));
  return [...Map.groupBy(causes, ({ message }) => message).values()].flatMap((same) => same.slice(0, 1));
}

/** Nodes that are out for no known reason are one problem, and a lost quorum is an effect of the nodes that are out. */
function joinAbsences(causes: readonly Finding[], cluster: ClusterView): Finding[] {
  const absences = causes.filter(isAbsence);
  const lost = causes.find(({ fault }) => fault === 'no-quorum');
  const nodes = absences.flatMap((found) => found.nodes);
  const resets = causes.filter((found) => found.fault === 'reset-coming' && nodes.length > 0);
  const rest = causes.filter((found) => !absences.includes(found) && !resets.includes(found));
  const [first] = absences;
  if (first === undefined) {
    const cause = rest.find((found) => withEffects(found).some(isAbsence));
    if (lost === undefined || cause === undefined) return rest;
    const joined = { ...cause, effects: [...(cause.effects ?? []), lost] };
    return rest.flatMap((found) => (found === lost ? [] : found === cause ? joined : found));
  }
  const members = cluster.members.filter(({ name }) => nodes.includes(name));
  const isCutOff = members.every(({ down }) => down?.ssh === true);
  const ofCutOff = { text: 'Check the cables, switches and firewalls between the nodes.' };
  const joined: Finding = {
    ...(resets[0] ?? lost ?? first),
    ...(isCutOff && resets.length === 0 && lost === undefined && !first.isDeferred && { remedy: ofCutOff }),
    ...(isCutOff && lost === undefined && { fix: 'diagnosis' }),
    message: describeAbsence(members) || absences.map(({ message }) => message).join(' '),
    nodes,
    evidence: [...new Map(absences.flatMap(({ evidence }) => evidence).map((line) => [line.text, line])).values()],
    effects: [...resets, ...absences, ...(lost === undefined ? [] : [lost])],
  };
  return [joined, ...rest.filter((found) => found !== lost)];
}

/** The finding of an outage begins with its effect: `app is down: its start has failed.` This returns the rest. */
function findOutageCause({ check, impact, message, subjects = [], summary }: Finding): string | null {
  if (check !== 'workloads' || impact !== 'service') return null;
  if (summary !== undefined && message.startsWith(`${summary}: `)) return message.slice(summary.length + 2);
  const [, down, unfenced, failure, rest = ''] =
    /^([^.]* (?:is|are) (?:down|not promoted))(?: until (.+? (?:is|are)) fenced|, because (.+?))\.( .*)?$/.exec(
      message,
    ) ?? [];
  if (down !== undefined) return (failure === undefined ? `${unfenced} not fenced yet.` : sentence(failure)) + rest;
  return /^[^.]* (?:is|are) down\. (.+)/.exec(message)?.[1]?.replace(/^It\b/, listNames(subjects)) ?? null;
}

/** The alarm names the harm, so the cause leaves that out. */
function describeCause(found: Finding, cluster: ClusterView): string {
  const copies = Object.entries(findCopies(cluster)).filter(([id]) => found.subjects?.includes(id));
  if (found.fault === 'running-twice' && copies.length > 0)
    return copies.map(([id, nodes]) => `${listNames(nodes)} each run a copy of ${id}.`).join(' ');
  if (found.fault === 'frozen-offline') return 'HA does not recover a guest that was frozen when its node left.';
  return (findOutageCause(found) ?? found.message).replace(
    /( failed to stop .*) The stop of \S+ on \S+ failed: /,
    '$1 Reason: ',
  );
}

/** An effect may begin with its cause: `Pacemaker is not running on n1, so HA cannot…` */
function sentenceAfter(cause: string, effect: string): string {
  const lead = cause.replace(/\.$/, ', so ');
  return effect.startsWith(lead) ? sentence(effect.slice(lead.length)) : effect;
}

function toProblem(finding: Finding, cluster: ClusterView, surroundings: Surroundings): Problem {
  const { guests } = surroundings;
  const findings = withEffects(finding).map(withEntry).sort(byHarm);
  const [worst = finding] = findings;
  const absent = distinct(findings.filter(isAbsence).flatMap(({ nodes }) => nodes));
  // A node's own report, its absence, its reset and the lost quorum only repeat the cause or the alarm.
  const told = withEffects(finding)
    .slice(1)
    .filter(
      (found) => !found.isFromNode && !isAbsence(found) && found.fault !== 'no-quorum' && found.impact !== 'reset',
    )
    .map((found) => sentenceAfter(firstSentence(finding), firstSentence(found)));
  const isLoss = (absent.length > 0 || finding.fault === 'no-quorum') && worst.impact !== 'data';
  const isExplained = (told.length > 0 || isLoss) && worst.impact !== 'data' && worst.impact !== 'reset';
  const harm = isExplained ? null : describeHarm(worst, cluster, guests);
  const effects = [
    ...told,
    ...(harm === null ? [] : [harm]),
    ...(isLoss && worst.impact !== 'reset' ? describeLoss(absent, cluster, surroundings) : []),
  ];
  // The verdict weighs an error that only explains why a node is out, and the panel must not contradict it.
  const isTolerated = verdictTone(cluster.health) === 'warn' && finding.id !== 'conf-rejected';
  const unfenced = describeUnfenced(finding, cluster);
  const isError = findings.some(({ severity }) => severity === 'error');
  return {
    key: `${findingKey(finding)} ${finding.fault === 'node-absent' ? '' : finding.message}`,
    finding,
    findings,
    checks: distinct([
      ...(isLoss && worst.impact === 'redundancy' ? (['quorum'] as const) : []),
      ...findings.flatMap(({ check }) => check ?? []),
    ]),
    tone: isError && !isTolerated ? 'bad' : worst.severity === 'info' ? 'quiet' : 'warn',
    isFailure: worst.severity !== 'info' && HARMS.some((known) => known === worst.impact),
    brief: nameGuests(unfenced === null ? firstSentence(finding) : `${unfenced}.`, guests),
    cause: nameGuests(describeCause(finding, cluster), guests),
    effects: distinct(effects).map((effect) => nameGuests(effect, guests)),
    nodes: distinct(
      findings.flatMap(({ evidence, fault, nodes }) =>
        fault === 'running-twice' ? evidence.map(({ node }) => node) : nodes,
      ),
    ),
    links: distinct(findings.flatMap(listLinksOf)),
    workloads: distinct(findings.flatMap((found) => listWorkloadsOf(found, cluster))),
  };
}

/** A fix that runs against a clock comes first, and then the most harmful problem. */
export function listProblems(cluster: ClusterView, surroundings: Surroundings): Problem[] {
  const placeOf = ({ checks: [check = 'quorum'] }: Problem): number => CHECK_IDS.indexOf(check);
  const urgencyOf = ({ finding }: Problem): number => Number(finding.remedy?.averts !== undefined);
  return joinAbsences(listCauses(cluster, surroundings.hosts), cluster)
    .map((found) => toProblem(found, cluster, surroundings))
    .sort(
      (a, b) =>
        urgencyOf(b) - urgencyOf(a) ||
        byHarm(a.findings[0] ?? a.finding, b.findings[0] ?? b.finding) ||
        placeOf(a) - placeOf(b),
    );
}
