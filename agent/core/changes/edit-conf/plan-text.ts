/** The plan of an apply and its health comparison for a terminal. `pvecm` and `ringmaster` both print them. Pure. */
import type { Consequence } from '../../conf/index.ts';
import type { HealthComparison } from '../../health/baseline/compare.ts';
import { answersAndWarnings } from '../dependents/answer-words.ts';
import type { ApplyPlan } from './plan.ts';

const METHOD: Readonly<Record<ApplyPlan['method'], string>> = {
  reload: 'All nodes reload the file. No restart is required.',
  'rolling-restart': 'The cluster engine restarts on one node at a time. The cluster keeps quorum.',
  'whole-restart':
    'The cluster engine restarts on ALL nodes at once. There is no quorum until the nodes have rejoined.',
};

const EFFECT = {
  none: 'no effect on the running cluster',
  live: 'live',
  'rolling-restart': 'requires a rolling restart',
  'whole-restart': 'requires a restart of all nodes at once',
} as const;

/** One indented line for each: `Votes needed: 2 of 3 -> 4 of 7`. */
export const consequenceLines = (rows: readonly Consequence[]): string[] =>
  rows.map(({ title, before, after, detail, trend }) => {
    const values = before === null || before === after ? after : `${before} -> ${after}`;
    const mark = trend === 'worse' || trend === 'better' ? ` [${trend}]` : '';
    return `  ${title}: ${values}${mark}${detail === null ? '' : `. ${detail}`}`;
  });

export function formatPlan(plan: ApplyPlan): string {
  const { dependents, fromVersion, version, changes, nodes, merged, method } = plan;
  const lines = [
    version === 0 ? 'corosync.conf changes:' : `corosync.conf version ${fromVersion} becomes version ${version}:`,
    ...(changes.length === 0 ? ['  Only comments or the order of lines change.'] : []),
    ...changes.flatMap(({ sentence, effect, advice }, index) => [
      `  ${sentence} [${EFFECT[effect]}]`,
      // Changes with the same advice share it, below the last one.
      ...(advice && changes.findLastIndex((other) => other.advice === advice) === index ? [`    ${advice}`] : []),
    ]),
    // The next line tells of the restart.
    ...(plan.consequences === undefined ? [] : ['Consequences:']),
    ...consequenceLines(plan.consequences?.filter(({ topic }) => topic !== 'restart') ?? []),
    METHOD[method],
    ...(merged ? ['The file has changed since you opened it. Both changes were merged.'] : []),
    ...nodes.map(({ name, effect, drift }) => `  ${name} ${effect}${drift === null ? '' : ` It ${drift}.`}`),
    ...answersAndWarnings(dependents, [plan.quorumLoss ?? [], plan.warnings].flat()),
  ];
  return `${lines.join('\n')}\n`;
}

/** `Link 1: up -> down [worse]` for each row. */
export function formatHealth({ rows }: HealthComparison): string {
  const lines = rows.map(
    ({ after, before, isWorse, label }) => `  ${label}: ${before} -> ${after}${isWorse ? ' [worse]' : ''}\n`,
  );
  return `Health before -> after:\n${lines.join('')}`;
}
