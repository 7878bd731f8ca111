/** Turns each cause of the verdict into a problem, which has a cause, effects and an action. Pure. */
import { isAbsence, listByHarm } from '../causes.ts';
import {
  findingKey,
  HARMS,
  listCauseSentences,
  withEffects,
  type CheckId,
  type Finding,
  type Port,
  type Quote,
} from '../finding.ts';
import { isDoubleStart } from '../harms.ts';
import { describeNodes } from './alarm.ts';
import { describeHarm, describeLoss } from './effects.ts';
import { verdictTone } from './label.ts';
import { distinct, nameGuests } from './names.ts';
import type { ShownCluster } from './shown.ts';

export interface Problem {
  readonly key: string;
  /** The finding of the cause. Its remedy is the action. */
  readonly finding: Finding;
  /** That finding and its effects, the most harmful first. */
  readonly findings: readonly Finding[];
  /** The checks that it concerns. The first is the one that it harms most. */
  readonly checks: readonly CheckId[];
  /** A problem with the tone `quiet` is only a note. */
  readonly tone: 'bad' | 'warn' | 'quiet';
  /** False if the finding is only a recommendation, or describes something that an administrator has switched off. */
  readonly isFailure: boolean;
  /** The problem in one sentence. */
  readonly brief: string;
  readonly cause: string;
  /** The time at which the first of its nodes has left the cluster, in milliseconds since 1970. */
  readonly sinceMs?: number;
  /** Quotes from the output of the cluster's own tools. */
  readonly quotes: readonly Quote[];
  readonly effects: readonly string[];
  /** The parts that the diagram marks. */
  readonly nodes: readonly string[];
  readonly links: readonly number[];
  readonly ports: readonly Port[];
  readonly workloads: readonly string[];
}

/** Returns true for an effect that would only repeat the cause or the alarm. */
const isRepetition = (effect: Finding): boolean =>
  effect.isFromNode === true || isAbsence(effect) || effect.fault === 'no-quorum' || effect.impact === 'reset';

function listEffects(finding: Finding, worst: Finding, absent: readonly string[], cluster: ShownCluster): string[] {
  const below = withEffects(finding).slice(1);
  const told = below.flatMap((effect) => (isRepetition(effect) ? [] : effect.lead));
  const isLoss = (absent.length > 0 || finding.fault === 'no-quorum') && worst.impact !== 'data';
  const isExplained = (told.length > 0 || isLoss) && worst.impact !== 'data' && worst.impact !== 'reset';
  const harm = isExplained ? null : describeHarm(worst, cluster);
  return distinct([
    ...told,
    ...(harm === null ? [] : [harm]),
    ...(isLoss && worst.impact !== 'reset' ? describeLoss(absent, cluster) : []),
  ]);
}

/** A printed line already has the words that a rule quotes from it. */
function listQuotes(findings: readonly Finding[]): Quote[] {
  const lines = findings.flatMap(({ printed = [] }) => printed);
  const words = findings.flatMap(({ quote }) =>
    quote && !lines.some(({ text }) => text.includes(quote.text)) ? quote : [],
  );
  return [
    ...new Map(words.map((quote) => [quote.text, quote])).values(),
    ...new Map(lines.map((quote) => [`${quote.node} ${quote.text}`, quote])).values(),
  ];
}

function toProblem(finding: Finding, cluster: ShownCluster): Problem {
  const { facts, guests = [], health } = cluster;
  const findings = listByHarm(finding);
  const [worst = finding] = findings;
  const absences = findings.filter(isAbsence);
  const absent = facts.nodes.filter(({ name }) => absences.some(({ nodes }) => nodes.includes(name)));
  const names = absent.map(({ name }) => name);
  const times = absent.flatMap(({ status }) => status.sinceMs ?? []);
  const isOfAbsent = isAbsence(finding) && absent.length > 0;
  // An error that only explains why a node is out can leave the status amber. The panel must then not show it in red.
  const isError = findings.some(({ severity }) => severity === 'error') && verdictTone(health) !== 'warn';
  const workloads = findings.flatMap((found) => found.workloads ?? []);
  return {
    key: `${findingKey(finding)} ${isAbsence(finding) ? '' : finding.message}`,
    finding,
    findings,
    checks: distinct([
      ...(absences.length > 0 && worst.impact === 'redundancy' ? (['quorum'] as const) : []),
      ...findings.flatMap(({ check }) => check ?? []),
    ]),
    tone: isError ? 'bad' : worst.severity === 'info' ? 'quiet' : 'warn',
    isFailure: worst.severity !== 'info' && HARMS.some((harm) => harm === worst.impact),
    brief: nameGuests(isOfAbsent ? describeNodes(absent).join(' ') : (finding.cause ?? finding.lead), guests),
    cause: nameGuests((isOfAbsent ? absences : [finding]).flatMap(listCauseSentences).join(' '), guests),
    ...(times.length > 0 && { sinceMs: Math.min(...times) }),
    quotes: listQuotes(withEffects(finding)),
    effects: listEffects(finding, worst, names, cluster).map((effect) => nameGuests(effect, guests)),
    nodes: distinct([
      ...findings.flatMap(({ nodes }) => nodes),
      ...workloads.flatMap((workload) => (isDoubleStart(workload) ? (workload.nodes ?? []) : [])),
    ]),
    links: distinct(findings.flatMap(({ links = [] }) => links)),
    ports: findings.flatMap(({ ports = [] }) => ports),
    workloads: distinct(workloads.map(({ id }) => id)),
  };
}

/** Returns the problems of the cluster, the most harmful first. */
export const listProblems = (cluster: ShownCluster): Problem[] =>
  cluster.health.causes.map((cause) => toProblem(cause, cluster));
