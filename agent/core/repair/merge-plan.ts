/** The decision on whose data is kept, for every kind of cluster. */
import type { Member } from './roster.ts';
import type { DataChoice, Findings, RepairCause } from './plan-types.ts';

export interface Merge extends Findings {
  /** The node whose data is kept; null when nothing merges. It starts before the others. */
  readonly keeper: Member | null;
  /** The repair raises the kept copy's write counter, admin_epoch or choice number to this value. Null when that copy wins the merge anyway. */
  readonly raiseTo: number | null;
  readonly choice: DataChoice | null;
  /** For our agent: what happens if the nodes meet without a repair. */
  readonly pending?: RepairCause;
}
