/** Runs each quick fix through the guards of an edit, so that no button leads to a file that an apply would refuse. Pure. */
import { withFullStop } from '../typography.ts';
import { findEngineErrors, findNewError } from './diagnose.ts';
import { applyEdits, withoutVersion } from './edits.ts';
import type { ConfFacts } from './facts.ts';
import { objectionText } from './objection.ts';
import { listRefusals } from './refusals/refusals.ts';
import type { Diagnostic } from './rules/report.ts';
import { parse, parseUncached } from './syntax.ts';
import { checkProxmoxTimeouts } from './watchdogs/proxmox-limits.ts';

/** Returns a function that tells the refusal which a fixed text has beyond those of `text`. */
function prepareRefusals(text: string, facts: ConfFacts): (fixed: string) => string | null {
  const { running } = facts;
  // The refusals need a valid file.
  if (running === null || findEngineErrors(text, facts).length > 0) return () => null;
  const known = new Set(listRefusals(running, text, facts).map(({ rule }) => rule));
  return (fixed) => {
    const refusals = withoutVersion(fixed) === withoutVersion(running) ? [] : listRefusals(running, fixed, facts);
    // A refusal without a cause, such as an offline node, holds for every edit.
    const fresh = refusals.find(({ causes, rule }) => causes.length > 0 && !known.has(rule));
    return fresh === undefined ? null : objectionText(fresh);
  };
}

/** Returns a function that takes a harmful fix out of a problem or a piece of advice, and says why. */
export function createFixGuard(text: string, facts: ConfFacts) {
  let findRefusal: ReturnType<typeof prepareRefusals> | undefined;
  const findHarm = (fixed: string): string | null =>
    findNewError(parse(text), parseUncached(fixed), facts)?.message ??
    (findRefusal ??= prepareRefusals(text, facts))(fixed) ??
    // A file does not tell whether HA is in use.
    (facts.proxmox === true ? checkProxmoxTimeouts({ before: text, after: fixed }).refusal : null);
  return <Found extends Pick<Diagnostic, 'fix' | 'why'>>(found: Found): Found => {
    const harm = found.fix && findHarm(applyEdits(text, found.fix.edits));
    if (harm === null) return found;
    const why = `${found.why} No quick fix is offered, because it would cause this: ${withFullStop(harm)}`;
    return { ...found, fix: null, why };
  };
}

/** In characters, because the editor reviews the text at every keystroke. It still reviews the result of a fix beyond this. */
const BUDGET = 40_000;

/** The fix of an error stays, because its own rule has tested it, and the file needs it. */
export function guardProblems(
  problems: readonly Diagnostic[],
  text: string,
  guard: ReturnType<typeof createFixGuard>,
): Diagnostic[] {
  let budget = BUDGET;
  return problems.map((problem) => {
    if (problem.fix === null || problem.severity === 'error' || budget < 0) return problem;
    budget -= text.length;
    return guard(problem);
  });
}
