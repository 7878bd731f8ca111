/** Groups the problems that have one cause, so that a list explains each cause once. Marks in the text still use every problem. Pure. */
import { listed } from './named-node.ts';
import type { Diagnostic, Fix } from './rules/report.ts';

type Problem = Pick<Diagnostic, 'rule' | 'severity' | 'line' | 'message' | 'why' | 'topic' | 'causedBy'> & {
  readonly fix?: Fix | null;
};

export interface ProblemGroup<T extends Problem> {
  /** The misspelling that causes the others, or else the most severe problem. Its `why` explains the group. */
  readonly lead: T;
  /** That of the most severe problem. */
  readonly severity: T['severity'];
  /** The other problems that have something else to say. */
  readonly others: readonly T[];
  /** The lines on which the statement of `lead` holds. */
  readonly lines: readonly number[];
  readonly fix: Fix | null;
  readonly members: readonly T[];
}

/** These rules all report the time until a new membership forms. */
const isAboutStall = ({ rule, topic }: Problem): boolean =>
  rule === 'proxmox-recovery-time' || rule === 'worse-outage' || topic === 'stall';

/** Several rules report these causes, each in its own words. */
function findKnownCause(problem: Problem): string | null {
  const { rule, topic } = problem;
  if (isAboutStall(problem) || rule === 'timer-very-long') return 'token';
  if (['crypto-needs-knet', 'links-need-knet', 'transport-not-knet'].includes(rule)) return 'transport';
  if (['worse-security', 'no-crypto', 'encryption-differs'].includes(rule)) return 'encryption';
  return topic === 'nodeid' || rule === 'member-renumbered' || rule === 'nodeid-missing' ? 'nodeid' : null;
}

function shareFix({ fix: a }: Problem, { fix: b }: Problem): boolean {
  if (!a || a.title !== b?.title) return false;
  const edits = new Set(a.edits.map((edit) => JSON.stringify(edit)));
  return b.edits.some((edit) => edits.has(JSON.stringify(edit)));
}

/** These warnings only explain an error on their line, or follow from it. */
const ECHOES = /^(?:quotes|trailing-comment|reload-refused|two-node-count|expected-votes|worse-.*)$/;

const echoes = (error: Problem, other: Problem): boolean =>
  error.severity === 'error' && error.line === other.line && ECHOES.test(other.rule);

function haveOneCause(a: Problem, b: Problem): boolean {
  if ((a.causedBy ?? b.causedBy) !== undefined) return (a.causedBy ?? a.message) === (b.causedBy ?? b.message);
  if (a.rule === b.rule && a.severity === b.severity && a.why === b.why) return a.fix?.title === b.fix?.title;
  if (echoes(a, b) || echoes(b, a)) return true;
  return shareFix(a, b) || (findKnownCause(a) !== null && findKnownCause(a) === findKnownCause(b));
}

/** Repeats of one fix that change only their own lines are made together. Any other fix may change the remaining problems. */
function mergeFixes(members: readonly Problem[]): Fix | null {
  // The other problems of such a line may exist only because its comment is read as part of the value.
  const first = members.find(({ fix, rule }) => fix && rule === 'trailing-comment') ?? members.find(({ fix }) => fix);
  if (!first?.fix) return null;
  const repeats = new Map(
    members.flatMap((member) => (member.message === first.message ? [[member.line, member.fix]] : [])),
  );
  const areLocal = [...repeats].every(([line, fix]) => fix?.edits.every((edit) => edit.line === line));
  return areLocal ? { ...first.fix, edits: [...repeats.values()].flatMap((fix) => fix?.edits ?? []) } : first.fix;
}

const SEVERITIES = ['error', 'warning', 'info'];

/** The groups keep the order of `problems`. */
export function groupProblems<T extends Problem>(problems: readonly T[]): ProblemGroup<T>[] {
  const groups: [T, ...T[]][] = [];
  for (const problem of problems) {
    const group = groups.find(([first]) => haveOneCause(first, problem));
    if (group === undefined) groups.push([problem]);
    else group.push(problem);
  }
  return groups.map((members) => {
    const rank = ({ severity }: T): number => SEVERITIES.indexOf(severity);
    const worst = members.reduce((found, member) => (rank(member) < rank(found) ? member : found));
    const lead = members.find(({ message }) => members.some(({ causedBy }) => causedBy === message)) ?? worst;
    const repeats = members.filter(({ message }) => message === lead.message);
    const isNew = (member: T): boolean => !repeats.includes(member) && !(isAboutStall(member) && isAboutStall(lead));
    const lines = [...new Set(repeats.map(({ line }) => line))];
    const fix = mergeFixes([lead, ...members]);
    return { lead, severity: worst.severity, others: members.filter(isNew), lines, fix, members };
  });
}

const MAX_LISTED = 3;

/** `Lines 14, 19 and 24` */
export function formatLines(lines: readonly number[]): string {
  if (lines.length > MAX_LISTED + 1)
    return `Lines ${lines.slice(0, MAX_LISTED).join(', ')} and ${lines.length - MAX_LISTED} more`;
  return `${lines.length === 1 ? 'Line' : 'Lines'} ${listed(lines.map(String))}`;
}

/** The statements of a group with their lines, for plain text. */
export function formatGroup({ lead, lines, others }: ProblemGroup<Problem>): string {
  const rest = others.slice(MAX_LISTED).map(({ line }) => line);
  return [
    `${formatLines(lines)}: ${lead.message}`,
    ...others
      .slice(0, MAX_LISTED)
      .map(({ line, message }) => (line === lead.line ? message : `Line ${line}: ${message}`)),
    ...(rest.length === 0 ? [] : [`${formatLines(rest)}: the same cause.`]),
  ].join(' ');
}
