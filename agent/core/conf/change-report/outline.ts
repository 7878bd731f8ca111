/** Arranges a change report in sections, so that every output format has the same content. */
import { counted } from '../../counted.ts';
import type { Effect } from '../effects.ts';
import { HIDDEN_KEY } from '../inline-key.ts';
import { formatGroup, groupProblems } from '../problem-groups.ts';
import { formatStep } from '../watchdogs/failure-timeline.ts';
import type { ChangeReport } from './change-report.ts';
import type { Diagram } from './diagram.ts';

type Tone = 'good' | 'warn' | 'bad' | 'quiet';

export interface Item {
  readonly text: string;
  readonly detail?: string | null;
  readonly tag?: { readonly text: string; readonly tone: Tone } | null;
}

export type Section = { readonly title: string } & (
  | { readonly kind: 'list'; readonly items: readonly Item[] }
  | { readonly kind: 'diagram'; readonly diagram: Diagram }
  | { readonly kind: 'diff' | 'file'; readonly lines: readonly string[] }
);

export interface Outline {
  readonly title: string;
  readonly summary: string;
  readonly sections: readonly Section[];
}

const EFFECT_TAGS: Readonly<Record<Effect, { readonly text: string; readonly tone: Tone }>> = {
  live: { text: 'applies live', tone: 'quiet' },
  'rolling-restart': { text: 'rolling restart', tone: 'warn' },
  'whole-restart': { text: 'restart of all nodes', tone: 'bad' },
  none: { text: 'no effect', tone: 'quiet' },
};

const OBSTACLE_TAGS = {
  refused: { text: 'refused', tone: 'bad' },
  doubtful: { text: 'may be refused', tone: 'warn' },
} as const;

export const tagOfChange = ({ effect, obstacle }: Pick<ChangeReport['changes'][number], 'effect' | 'obstacle'>) =>
  obstacle === undefined ? EFFECT_TAGS[effect] : OBSTACLE_TAGS[obstacle];

const SEVERITY_TONES = { error: 'bad', warning: 'warn', info: 'quiet' } as const;

function summarize({ findings, fromVersion, method, names, version }: ChangeReport): string {
  const errors = findings.filter(({ severity }) => severity === 'error').length;
  const describe = (name: string, number: number | null): string =>
    number === null ? name : `${name} (config_version ${number})`;
  return [
    `From ${describe(names[0], fromVersion)} to ${describe(names[1], version)}.`,
    ...(errors === 0 ? [] : [`The new file has ${counted(errors, 'error')}. Do not apply it.`]),
    ...(method === null ? ['Only the text was compared, because one of the files cannot be parsed.'] : []),
  ].join(' ');
}

function listChanges({ changes, diff, findings, method }: ChangeReport): Item[] {
  if (method === null) return [];
  if (changes.length === 0)
    return [{ text: diff.length === 0 ? 'The files are identical.' : 'No settings are changed.' }];
  const isNew = (advice: string | null, index: number): boolean =>
    changes.findIndex((change) => change.advice === advice) === index &&
    !findings.some((finding) => finding.advice === advice);
  return changes.map((change, index) => ({
    text: change.sentence,
    detail: isNew(change.advice, index) ? change.advice : null,
    tag: tagOfChange(change),
  }));
}

const listConsequences = ({ consequences }: ChangeReport): Item[] =>
  consequences
    .filter(({ topic }) => topic !== 'restart')
    .map(({ after, before, detail, title, trend }) => ({
      text: `${title}: ${before === null || before === after ? after : `${before} → ${after}`}`,
      detail,
      tag: trend === 'worse' ? { text: trend, tone: 'bad' } : trend === 'better' ? { text: trend, tone: 'good' } : null,
    }));

function listTimeline({ timeline }: ChangeReport): Item[] {
  if (timeline === null) return [];
  const { basis, steps, watchdog } = timeline;
  const items = steps.map((step): Item => {
    const { after, before } = formatStep(step, timeline);
    return { text: `${step.title}: ${before === null ? '' : `${before} → `}${after}` };
  });
  if (watchdog !== null)
    items.push({ text: watchdog.text, tag: watchdog.isAtRisk ? { text: 'no safe margin', tone: 'bad' } : null });
  return [...items, { text: basis.join(' ') }];
}

const listProblems = ({ findings, warnings }: ChangeReport): Item[] => [
  ...groupProblems(findings).map((group) => ({
    text: formatGroup(group),
    detail: group.lead.why,
    tag: { text: group.lead.severity, tone: SEVERITY_TONES[group.lead.severity] },
  })),
  ...warnings.map((text): Item => ({ text, tag: { text: 'warning', tone: 'warn' } })),
];

const listAdvice = ({ advice }: ChangeReport): Item[] =>
  advice.map(({ isSinglePointOfFailure, message, remedy, why }) => ({
    text: message,
    detail: `${why} ${remedy}`,
    tag: isSinglePointOfFailure ? { text: 'single point of failure', tone: 'warn' } : null,
  }));

export function outlineReport(report: ChangeReport): Outline {
  const { clusterName, diagram, diff, names, previous, restarts, rollback } = report;
  const list = (title: string, items: readonly Item[]): Section[] =>
    items.length === 0 ? [] : [{ title, kind: 'list', items }];
  const plain = (texts: readonly string[]): Item[] => (diff.length === 0 ? [] : texts.map((text) => ({ text })));
  const keyNote = previous.some((line) => line.includes(HIDDEN_KEY))
    ? ['This report hides the cluster key. Restore the file from a backup, not from this report.']
    : [];
  const files: Section[] = [
    { title: 'Diff', kind: 'diff', lines: [`--- ${names[0]}`, `+++ ${names[1]}`, ...diff] },
    { title: 'Previous file', kind: 'file', lines: previous },
  ];
  return {
    title: `corosync.conf change${clusterName === null ? '' : ` for cluster ${clusterName}`}`,
    summary: summarize(report),
    sections: [
      ...list('Changes', listChanges(report)),
      ...list('Restarts', plain(restarts)),
      ...list('Consequences', listConsequences(report)),
      ...list('After a node failure', listTimeline(report)),
      ...list('Problems', listProblems(report)),
      ...list('Design advice', listAdvice(report)),
      ...(diagram === null || diagram.nodes.length === 0
        ? []
        : [{ title: 'Diagram', kind: 'diagram', diagram } as const]),
      ...list('Rollback', plain([...rollback, ...keyNote])),
      ...(diff.length === 0 ? [] : files),
    ],
  };
}
