/** The types of the data in proofs/ and unprovoked/. Each file there exports `PROOFS` or `UNPROVOKED`. */
import type { Finding } from '../../agent/core/health/finding.ts';
import type { RepairRequest } from '../../agent/core/repair/plan-types.ts';
import type { FaultId } from '../../agent/core/health/finding-ids.ts';

/** Shows on a real cluster that the fix of a fault works. `Rig` is whatever its test file passes to the runner. */
export interface Proof<Rig> {
  /** Ids of the catalogue. The app must report each of them, as a finding or as an effect of one. */
  readonly faults: readonly FaultId[];
  provoke(rig: Rig): Promise<void>;
  /** Only for advice in words. It does literally what the text says, with the commands that the text quotes. */
  byHand?(rig: Rig, finding: Finding): Promise<void>;
  /** The line that the administrator types when a printed command asks, such as a password. */
  readonly typed?: string;
  /** The choices in the Repair dialog. With `byHand`, the planner of Repair runs only if this is set. */
  readonly request?: RepairRequest;
  /** Asks the cluster's own tools, once, and throws while the fault exists. The runner also calls it before the fix, where it must throw. */
  verify(rig: Rig): Promise<void>;
  /** Removes what the fix leaves behind. It also runs after a failure. */
  restore?(rig: Rig): Promise<void>;
}

/** An entry of the catalogue that no test cluster can provoke. */
export interface Unprovoked {
  readonly fault: FaultId;
  /** Why it cannot be provoked, as a sentence. */
  readonly reason: string;
  /** The program, version and file that its advice was checked against. */
  readonly source: string;
}
