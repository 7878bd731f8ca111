/** Translates between the findings of a node and `trouble`, the one sentence that older agents send and that --json prints. */
import type { EngineState } from '../observation/engine-status.ts';
import type { ServiceFacts } from './facts.ts';
import { fault, type NodeFinding } from './fault.ts';

export interface HealthProblem extends Pick<NodeFinding, 'part' | 'sinceMs'> {
  /** The summaries of all findings, without a last full stop. */
  readonly reason: string;
}

export function healthProblemOf(findings: readonly NodeFinding[]): HealthProblem | null {
  const [first] = findings;
  if (first === undefined) return null;
  return { part: first.part, reason: findings.map(({ summary }) => summary).join('. Also, '), sinceMs: first.sinceMs };
}

export interface ReportedState {
  readonly engine: { readonly state: EngineState };
  readonly fileSystem: object | null;
  readonly services: readonly (ServiceFacts & { readonly name: string })[];
  readonly trouble?: HealthProblem | null;
  readonly findings?: readonly NodeFinding[];
}

/** The findings in a report of any release, the outage first. */
export function findingsIn({ engine, fileSystem, findings, services, trouble }: ReportedState): readonly NodeFinding[] {
  const told =
    findings ?? (trouble ? [{ ...fault(trouble.part, 'trouble', trouble.reason), sinceMs: trouble.sinceMs }] : []);
  if (told.some(({ part }) => part === 'engine' || part === 'files')) return told;
  // The first release, and a host without an agent, report no trouble: it follows from the rest of their report.
  if (engine.state.kind === 'down') return [fault('engine', 'failed', engine.state.reason), ...told];
  const pmxcfs = services.find(({ name }) => name === 'pmxcfs');
  if (trouble !== undefined || fileSystem !== null || pmxcfs === undefined) return told;
  if (pmxcfs.state === 'running') return [fault('files', 'silent', 'pmxcfs is running but not responding')];
  return [fault('files', 'failed', pmxcfs.reason ?? 'pmxcfs is not running')];
}
