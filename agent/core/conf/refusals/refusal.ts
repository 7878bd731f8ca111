/** The types that the rules for refusing an edit share. */
import type { Change, Edit } from '../difference.ts';
import type { ConfFacts } from '../facts.ts';
import type { Objection } from '../objection.ts';

export interface Refusal extends Objection {
  /** Stable name of the rule. */
  readonly rule: string;
  readonly topic?: 'stall';
  /** The changes that may cause it. */
  readonly causes: readonly Change[];
}

export interface Proposal extends Edit {
  readonly facts: Omit<ConfFacts, 'running'>;
  /** Engines restart with this change, and forget the votes that "pvecm expected" has set. */
  readonly restarts: boolean;
  /** Nodes that the file adds and that start as soon as it runs: they count as present. */
  readonly joining: readonly number[];
  /** Other files that the cluster has had. Their names may return. */
  readonly earlier: readonly string[];
}

export type RefusalRule = (proposal: Proposal) => Refusal | null;

/** The old file comes without the state of its cluster. A cluster is assumed to run it, unless it is known to be a design. */
export const isOfRunningFile = ({ isDesign, ring }: Proposal['facts']): boolean =>
  ring === undefined && isDesign !== true;
