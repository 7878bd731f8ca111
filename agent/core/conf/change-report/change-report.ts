/** Collects the facts of a change of corosync.conf for a change ticket. The app's export and `pvecm conf diff A B` both show these. */
import { visibleLine, visibleText } from '../../visible-text.ts';
import type { Advice } from '../advice/advice.ts';
import type { Consequence } from '../consequences/consequences.ts';
import { diagnose } from '../diagnose.ts';
import { configVersionOf } from '../edits.ts';
import { isSilent, methodOfChange, type Effect, type Method } from '../effects.ts';
import { createKeyFilter } from '../inline-key.ts';
import { model } from '../model.ts';
import { findFatalError, reviewChange, type ReviewedChange, type ReviewFacts } from '../review.ts';
import type { Diagnostic } from '../rules/report.ts';
import { parse } from '../syntax.ts';
import type { FailureTimeline } from '../watchdogs/failure-timeline.ts';
import { buildDiagram, type Diagram } from './diagram.ts';
import { describeRestarts, describeRollback } from './procedure.ts';
import { unifiedDiff } from './unified-diff.ts';

/** The part of a plan that only the nodes can tell. */
interface LivePlan {
  readonly method: Method;
  readonly nodes: readonly { readonly name: string; readonly effect: string }[];
  /** Without those that repeat a finding of the review, which the report makes itself. */
  readonly warnings: readonly string[];
  readonly confirmWithinS: number;
}

export interface ProposedChange {
  readonly before: string;
  readonly after: string;
  readonly names: readonly [before: string, after: string];
  readonly facts: Omit<ReviewFacts, 'running'>;
  readonly live?: LivePlan | undefined;
}

export type ReportedAdvice = Omit<Advice, 'actions' | 'fix'>;

/** Leaves out what only the editor can use. */
export const toReportedAdvice = ({ actions: _actions, fix: _fix, ...advice }: Advice): ReportedAdvice => advice;

export type ReportedFinding = Pick<Diagnostic, 'rule' | 'severity' | 'line' | 'message' | 'why' | 'advice'>;

export const toReportedFinding = ({ advice, line, message, rule, severity, why }: Diagnostic): ReportedFinding => ({
  rule,
  severity,
  line,
  message,
  why,
  ...(advice !== undefined && { advice }),
});

export interface ChangeReport {
  readonly clusterName: string | null;
  readonly names: readonly [before: string, after: string];
  readonly fromVersion: number | null;
  readonly version: number | null;
  /** Null when one of the files cannot be parsed. Then there are no changes, consequences or diagram either. */
  readonly method: Method | null;
  readonly changes: readonly {
    readonly sentence: string;
    readonly effect: Effect;
    readonly silent: boolean;
    readonly advice: string | null;
    readonly obstacle?: ReviewedChange['obstacle'];
  }[];
  readonly consequences: readonly Consequence[];
  readonly timeline: FailureTimeline | null;
  readonly findings: readonly ReportedFinding[];
  /** Warnings of the preflight on the nodes. */
  readonly warnings: readonly string[];
  readonly advice: readonly ReportedAdvice[];
  readonly restarts: readonly string[];
  readonly rollback: readonly string[];
  readonly diagram: Diagram | null;
  readonly diff: readonly string[];
  /** The lines of the file that a rollback restores. */
  readonly previous: readonly string[];
}

const isComparable = (text: string, { dialect }: ProposedChange['facts']): boolean =>
  findFatalError(diagnose(text, { dialect })) === null;

/** The sentence on the restarts covers the nodes if they all do the same. */
const listExceptions = (nodes: LivePlan['nodes']): string[] =>
  new Set(nodes.map(({ effect }) => effect)).size > 1 ? nodes.map(({ effect, name }) => `${name} ${effect}`) : [];

function mapStrings<T>(data: T, change: (text: string) => string): T {
  return JSON.parse(JSON.stringify(data), (_key, value: unknown) =>
    typeof value === 'string' ? change(value) : value,
  ) as T;
}

/** No string of the result has a key or a control character. Only the lines of the files keep their tabs. */
export function buildChangeReport({ after, before, facts: known, live, names }: ProposedChange): ChangeReport {
  const canCompare = isComparable(before, known) && isComparable(after, known);
  const facts = { ...known, running: canCompare ? before : null };
  const fromVersion = configVersionOf(before);
  const version = configVersionOf(after);
  const method = canCompare ? (live?.method ?? methodOfChange(before, after, facts)) : null;
  const { advice, changes, consequences, problems: findings, timeline } = reviewChange(after, facts);
  const rollback = { fromVersion, toVersion: version, confirmWithinS: live?.confirmWithinS ?? null };
  const hideKeys = createKeyFilter(before, after);
  const showLine = (line: string): string => visibleText(hideKeys(line));
  const summary = {
    clusterName: model(parse(after)).totem.clusterName ?? model(parse(before)).totem.clusterName,
    names,
    fromVersion,
    version,
    method,
    changes: (changes ?? []).map((change) => ({
      sentence: change.sentence,
      effect: change.effect,
      silent: isSilent(change),
      advice: change.advice,
      ...(change.obstacle !== undefined && { obstacle: change.obstacle }),
    })),
    consequences: canCompare ? consequences : [],
    timeline: canCompare ? timeline : null,
    findings: findings.map(toReportedFinding),
    warnings: live?.warnings ?? [],
    advice: advice.map(toReportedAdvice),
    restarts: method === null ? [] : [describeRestarts(method, facts), ...listExceptions(live?.nodes ?? [])],
    rollback: canCompare ? describeRollback({ ...rollback, method: methodOfChange(after, before, facts) }, facts) : [],
    diagram: canCompare ? buildDiagram(parse(before), parse(after)) : null,
  };
  return {
    ...mapStrings(summary, (text) => visibleLine(hideKeys(text))),
    diff: unifiedDiff(before, after, showLine),
    previous: before.trimEnd().split(/\r?\n/).map(showLine),
  };
}
