/** Ties problems to the misspelled key or section that causes them. Corosync ignores such a name, and then misses the setting. Pure. */
import { applyEdits } from './edits.ts';
import type { Diagnostic } from './rules/report.ts';

const isMisspelling = ({ fix, rule }: Diagnostic): boolean =>
  fix !== null && (rule === 'unknown-key' || rule === 'unknown-section');

/** A problem is an effect if it ends when all names are corrected. `findProblems` reviews that text. */
export function tieToMisspellings(
  problems: readonly Diagnostic[],
  text: string,
  findProblems: (corrected: string) => readonly Diagnostic[],
): readonly Diagnostic[] {
  const misspellings = problems.filter(isMisspelling);
  if (misspellings.length === 0 || misspellings.length === problems.length) return problems;
  const left = findProblems(
    applyEdits(
      text,
      misspellings.flatMap(({ fix }) => fix?.edits ?? []),
    ),
  );
  return problems.map((problem) => {
    const { line, rule } = problem;
    if (isMisspelling(problem) || left.some((other) => other.rule === rule && other.line === line)) return problem;
    // A section reports a missing key on its first line, so the cause is usually the next one.
    const cause = misspellings.find((found) => found.line >= line) ?? misspellings.at(-1);
    return cause === undefined ? problem : { ...problem, causedBy: cause.message };
  });
}
