/** Words the findings of a node. Their summary is one clause, which the log and `pvecm status` print. */
import { toSentence } from '../../typography.ts';
import { finding, type Details, type Finding, type Severity, type Remedy, type FixStep } from '../finding.ts';
import type { NodeFindingId } from '../finding-ids.ts';

/** A remedy whose steps all run on the node that reports it. */
export interface LocalFix extends Pick<Remedy, 'confirmation' | 'isManual' | 'text'> {
  readonly steps: readonly Omit<FixStep, 'node'>[];
}

export interface NodeFinding extends Finding<NodeFindingId> {
  /** Replaces `remedy` in the assessment. That text still has the commands, for the log. */
  readonly localFix?: LocalFix;
  /** The cause and, after a colon, the step that helps. */
  readonly summary: string;
  /** The two parts of the summary. `step` is '' when nothing helps. */
  readonly clauses: { readonly cause: string; readonly step: string };
  /**
   * `engine`: it does not run, or does not answer. `ring`: it runs, and does not meet a majority. `files`: only /etc/pve is not
   * served. `machine`: the node takes part, but its name, an address or a disk is not as it needs them.
   */
  readonly part: 'engine' | 'ring' | 'files' | 'machine';
  /** Milliseconds since 1970, by the node's clock; null when unknown. */
  readonly sinceMs: number | null;
}

/** `cause` and `step` are clauses without a full stop. */
export function fault(
  part: NodeFinding['part'],
  id: NodeFindingId,
  cause: string,
  step: string | null = null,
  { localFix, ...details }: Pick<Details, 'evidence'> & Pick<NodeFinding, 'localFix'> = {},
): NodeFinding {
  const severity: Severity = part === 'machine' ? 'warning' : 'error';
  const remedy = step === null ? null : toSentence(step);
  return {
    ...finding<NodeFindingId>(id, severity, toSentence(cause), { ...details, remedy }),
    summary: step === null ? cause : `${cause}: ${step}`,
    clauses: { cause, step: step ?? '' },
    part,
    sinceMs: null,
    ...(localFix && { localFix }),
  };
}
