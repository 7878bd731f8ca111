/** The result of a check on which the forecast of a Pacemaker cluster depends. */
import type { Remedy } from '../finding.ts';

/** A prerequisite that is missing. Without `isKnown`, it could not be read. */
export interface Lack {
  readonly isKnown: boolean;
  /** A sentence. */
  readonly reason: string;
  readonly remedy?: Remedy;
  /** Only a real start can tell. */
  readonly needsStart?: true;
}
