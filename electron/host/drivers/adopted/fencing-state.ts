/** What a plan knows of the HA that is active on an adopted cluster. */
import type { ActiveHa } from '../../api.ts';
import type { Disarmed } from './trial/rollback-timer.ts';

export interface Fencing extends ActiveHa {
  /** How it is disarmed; null where this version cannot be. */
  readonly disarm: Disarmed | null;
}

/** The time that a node has to tell it. */
export const ASK_FENCING_MS = 50_000;
