/** The high availability that is active on an adopted cluster. node-scripts/ha.sh disarms it for a trial. */
import type { ActiveHa } from '../../api.ts';

/** High availability that was disarmed for the trial, and the value of maintenance-mode before ('' for none). */
export type Disarmed = { readonly by: 'proxmox' } | { readonly by: 'pacemaker'; readonly before: string };

/** A plan knows this of the HA that is active on an adopted cluster. */
export interface Fencing extends ActiveHa {
  /** The way to disarm it; null where this version has none. */
  readonly disarm: Disarmed | null;
}

/** The time that a node has to tell it. */
export const ASK_FENCING_MS = 50_000;
