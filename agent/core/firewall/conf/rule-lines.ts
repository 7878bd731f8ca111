/** The lines of a section that are in force, each with the packets that it matches. */
import type { Rule } from './parse.ts';
import { resolveRule, type Match, type Names } from './resolve.ts';

/** Each use of a group repeats its rules, so a small file can ask for more rules than a node has memory for. */
export const MAX_RULES = 100_000;

export interface RuleLine {
  readonly rule: Rule;
  readonly matches: readonly Match[];
}

/** Leaves out lines that are off or have an error. Returns none for a section with too many rules. */
export function linesOf(names: Names, file: Match['file'], rules: readonly Rule[]): RuleLine[] {
  const lines: RuleLine[] = [];
  let count = 0;
  for (const rule of rules.filter(({ isOn }) => isOn)) {
    const found = resolveRule(names, file, rule);
    if (!found.ok) continue;
    count += found.value.length;
    if (count > MAX_RULES) return [];
    lines.push({ rule, matches: found.value });
  }
  return lines;
}
