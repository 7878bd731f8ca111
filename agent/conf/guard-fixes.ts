/** Runs each quick fix through the guards of an edit, so that no button leads to a file that an apply would refuse. Pure. */
import { findEngineErrors, findNewError } from './diagnose.ts';
import { applyEdits, withoutVersion } from './edits.ts';
import type { ConfFacts } from './facts.ts';
import { listRefusals } from './refusals/refusals.ts';
import type { Diagnostic } from './rules/report.ts';
import { parse, parseUncached } from './syntax.ts';
import { checkProxmoxTimeouts } from './watchdogs/proxmox-limits.ts';

/** The refusal that the text has beyond the known ones. One without a cause, such as an offline node, holds for every edit. */
function findNewRefusal(text: string, fixed: string, facts: ConfFacts): string | null {
  const { running } = facts;
  if (running === null || withoutVersion(fixed) === withoutVersion(running)) return null;
  const known = new Set(listRefusals(running, text, facts).map(({ rule }) => rule));
  const refusals = listRefusals(running, fixed, facts);
  return refusals.find(({ causes, rule }) => causes.length > 0 && !known.has(rule))?.reason ?? null;
}

function whyNotOffered(text: string, fixed: string, facts: ConfFacts): string | null {
  return (
    findNewError(parse(text), parseUncached(fixed), facts)?.message ??
    // The refusals need a valid file.
    (findEngineErrors(text, facts).length === 0 ? findNewRefusal(text, fixed, facts) : null) ??
    // A file does not tell whether HA is in use.
    (facts.proxmox === true ? checkProxmoxTimeouts({ before: text, after: fixed }).refusal : null)
  );
}

/** In characters, because the editor reviews the text at every keystroke. Fixes beyond it appear once earlier problems are gone. */
const BUDGET = 200_000;

/** A problem whose fix is withheld says why. The fix of an error stays, because its own rule has tested it, and the file needs it. */
export function guardFixes(problems: readonly Diagnostic[], text: string, facts: ConfFacts): Diagnostic[] {
  let budget = BUDGET;
  return problems.map((problem) => {
    const { fix, severity, why } = problem;
    if (fix === null || severity === 'error') return problem;
    if (budget < 0) return { ...problem, fix: null };
    budget -= text.length;
    const harm = whyNotOffered(text, applyEdits(text, fix.edits), facts);
    if (harm === null) return problem;
    return {
      ...problem,
      fix: null,
      why: `${why} No quick fix is offered, because it would cause this: ${harm.replace(/\.?$/, '.')}`,
    };
  });
}
