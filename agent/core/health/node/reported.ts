/** Sums up the findings of a node as `trouble`, the one sentence that --json prints. */
import type { NodeFinding } from './fault.ts';

export interface HealthProblem extends Pick<NodeFinding, 'part' | 'sinceMs'> {
  /** The summaries of all findings, without a last full stop. */
  readonly reason: string;
}

export function healthProblemOf(findings: readonly NodeFinding[]): HealthProblem | null {
  const [first] = findings;
  if (first === undefined) return null;
  return { part: first.part, reason: findings.map(({ summary }) => summary).join('. Also, '), sinceMs: first.sinceMs };
}
