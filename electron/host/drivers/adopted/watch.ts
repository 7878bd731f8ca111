/** The caller of a procedure on an adopted cluster passes this. */
import type { PlacedStep } from '../../operations.ts';

export interface Watch {
  readonly onStep: (step: PlacedStep) => void;
  readonly signal: AbortSignal;
  readonly author: string;
}
