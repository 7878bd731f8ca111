/** Merges identical warnings, such as one misspelled key in every node, into a single one whose fix corrects all of them. */
import { listed } from '../named-node.ts';
import type { Diagnostic } from './report.ts';

const MAX_LISTED_LINES = 4;

/** `found` must be in the order of the file. Each error stays on its own line. */
export function mergeRepeats(found: readonly Diagnostic[]): Diagnostic[] {
  const groups = new Map<string | Diagnostic, Diagnostic[]>();
  for (const finding of found) {
    const { rule, severity, message, why, fix } = finding;
    const isLocal = fix?.edits.every(({ line }) => line === finding.line) ?? true;
    const key = severity === 'error' || !isLocal ? finding : [rule, severity, message, why, fix?.title].join('\n');
    groups.getOrInsert(key, []).push(finding);
  }
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (first === undefined || others.length === 0) return first ?? [];
    const edits = [first, ...others].flatMap(({ fix }) => fix?.edits ?? []);
    const message = `${first.message} Also on ${describeLines(others.map(({ line }) => line))}.`;
    return { ...first, message, fix: first.fix && { ...first.fix, edits } };
  });
}

function describeLines(lines: readonly number[]): string {
  if (lines.length > MAX_LISTED_LINES) return `${lines.length} more lines`;
  return `${lines.length === 1 ? 'line' : 'lines'} ${listed(lines.map(String))}`;
}
