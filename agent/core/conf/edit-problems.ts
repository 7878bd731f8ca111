/** Puts the findings about an edit together, so that they do not contradict or repeat each other. */
import { consequencesOf } from './consequences/consequences.ts';
import { diagnose, syntaxErrorOf } from './diagnose.ts';
import { reloadFindings } from './effects.ts';
import { withoutVersion } from './edits.ts';
import type { ConfFacts } from './facts.ts';
import { diagnoseMachines } from './machines/diagnose-machines.ts';
import type { Machine } from './machines/machine.ts';
import { refusalErrors } from './refusals/refusals.ts';
import type { Diagnostic, Environment } from './rules/report.ts';

/** An error waits for the next start only when a reload takes the file, and takes that line without harm. */
const besideReload = (found: readonly Diagnostic[], ofReload: readonly Diagnostic[]): Diagnostic[] =>
  found.map((problem) =>
    ofReload.some(({ rule, line }) => rule === 'reload-refused' || line === problem.line)
      ? { ...problem, timeBomb: false }
      : problem,
  );

/** The problems of the text, of its hosts and of its consequences; review.ts adds the rest. A line with an error gets no warning about the effect of applying it. */
export function editProblems(
  text: string,
  facts: ConfFacts & { readonly machines?: readonly Machine[]; readonly environment?: Environment },
): Diagnostic[] {
  const { running, dialect, machines = [] } = facts;
  const ofText = diagnose(text, facts);
  // The editor marks the place of a missing brace, so the line that Corosync would name adds nothing.
  if (syntaxErrorOf(ofText) !== null) return ofText.filter(({ rule }) => rule !== 'section-open-at-end');
  if (running === null) return ofText;
  const all = besideReload(ofText, text === running ? [] : reloadFindings(running, text, dialect));
  const isFree = ({ line }: Diagnostic): boolean =>
    !all.some((problem) => problem.severity === 'error' && problem.line === line);
  // A finding with a fix is kept, because it names the right value.
  all.push(
    ...diagnoseMachines(text, { running, dialect, machines }).filter(
      (problem) => isFree(problem) || problem.fix !== null,
    ),
  );
  // The apply stops at the errors of the text too.
  if (withoutVersion(text) !== withoutVersion(running) && !ofText.some(({ severity }) => severity === 'error'))
    all.push(...refusalErrors(running, text, facts).filter(isFree));
  all.push(...consequencesOf(text, facts).warnings.filter(isFree));
  return all.sort((a, b) => a.line - b.line);
}
