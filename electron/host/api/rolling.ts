/** Types for a rolling update or reboot on the page. */
import type { RollingPlan, RollingRequest } from '../../../agent/core/rolling/plan.ts';
import type { Resumption, Run } from '../../../agent/core/rolling/run.ts';

export interface RollingView {
  /** The run lists only the guests of the current node, and its trips only at its end. That keeps it small, because the page receives it every second. */
  readonly run: Run;
  /** Why the app cannot lead it now; null when it can, and when the nodes lead it. */
  readonly trouble: string | null;
  /** The cluster has trouble that is too new for an alarm, because each reboot makes the ring and /etc/pve start anew. */
  readonly isSettling?: boolean;
}

export interface RollingCalls {
  /** Changes nothing. Rejects while another run is open. */
  planRolling(clusterId: string, request: RollingRequest): Promise<RollingPlan>;
  /** Plans anew, and resolves to that plan. The run has begun if the plan is possible. */
  beginRolling(clusterId: string, request: RollingRequest): Promise<RollingPlan>;
  resumeRolling(clusterId: string, asked: Resumption): Promise<void>;
  abortRolling(clusterId: string): Promise<void>;
  /** Starts a daemon of Ceph, or repeats a replication, that the pause or the result names by this key. Resolves to a sentence. */
  repairAfterRolling(clusterId: string, key: string): Promise<string>;
}
