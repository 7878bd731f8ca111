/** Selects the fencing levels that apply to a node. Pure. */
import type { Constraints } from '../observation/pacemaker-facts.ts';

/** The devices of each fencing level of a node. Levels for its name win over those for a pattern. */
export function listLevels(levels: Constraints['fencingLevels'], name: string): (readonly string[])[] {
  const named = levels.filter(({ target }) => target === name);
  const applying = named.length > 0 ? named : levels.filter(({ pattern }) => matches(pattern, name));
  return applying.map(({ devices }) => devices);
}

/** A POSIX pattern that JavaScript cannot read counts as a match, which can only keep the node in standby. */
function matches(pattern: string, name: string): boolean {
  if (pattern === '') return false;
  try {
    return pattern.includes('[[:') || new RegExp(pattern).test(name);
  } catch {
    return true;
  }
}
