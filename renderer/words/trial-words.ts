/** Tells the course of a trial of corosync.conf in words. Pure. */
import type { ClusterView } from '../../electron/host/api.ts';

/**
 * A corosync.conf is on trial or is being rolled back. That explains whatever is wrong with the ring, and the nodes mend it by
 * themselves, so the page offers no other advice and no emergency.
 */
export const isOnTrial = ({ reportedBy, trial }: Pick<ClusterView, 'reportedBy' | 'trial'>): boolean =>
  trial !== undefined && trial.phase !== 'stalled' && reportedBy !== null;
