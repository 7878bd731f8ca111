/** The time that Pacemaker may need to stop. */

/** Pacemaker moves or stops all resources of the node first. Its unit allows 30 minutes for that (TimeoutStopSec). */
export const PACEMAKER_STOP_S = 30 * 60 + 30;
