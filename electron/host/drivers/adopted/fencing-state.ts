/** What a plan knows of the HA that is active on an adopted cluster. */
import type { ActiveHa } from '../../api.ts';
import type { Disarmed } from './trial/rollback-timer.ts';

export interface Fencing extends ActiveHa {
  /** The way to disarm it; null where this version has none. */
  readonly disarm: Disarmed | null;
}

/** The time that a node has to tell it. */
export const ASK_FENCING_MS = 50_000;
