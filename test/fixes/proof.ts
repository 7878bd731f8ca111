/** The types of the data in proofs/ and unprovoked/. Each file there exports `PROOFS` or `UNPROVOKED`. */
import type { Finding } from '../../agent/core/health/finding.ts';
import type { RepairRequest } from '../../agent/core/repair/plan-types.ts';
import type { FaultId } from '../../agent/core/health/finding-ids.ts';

/** Shows on a real cluster that a fault is detected, and that its fix works. `Rig` is whatever its test file passes to the runner. */
export type Proof<Rig> = Provocation<Rig> &
  ({ readonly byHand?: undefined; readonly proves?: undefined } | ByHand<Rig>);

/** The runner itself only runs the steps that the app shows, so a proof without this always proves the fix. */
interface ByHand<Rig> {
  /** Runs before the steps of the finding, if it has any. */
  byHand(rig: Rig, finding: Finding): Promise<void>;
  /**
   * `fix`: the fault ends by the steps, the button, or a command or value that is read from the finding.
   * `detection`: the proof ends the fault in a way of its own, so wrong advice would pass too.
   * `other-case`: it provokes only a side case of the entry, which is therefore listed in unprovoked/.
   */
  readonly proves: 'fix' | 'detection' | 'other-case';
}

interface Provocation<Rig> {
  /** Ids of the catalogue. The app must report each of them, as a finding or as an effect of one. */
  readonly faults: readonly FaultId[];
  provoke(rig: Rig): Promise<void>;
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
