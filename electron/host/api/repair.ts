/** Types for the repair of a broken cluster. */
import type { FixTarget } from '../../../agent/core/health/finding.ts';
import type { FixOutcome } from '../../../agent/core/health/fix-outcome.ts';
import type { Diagnosis } from '../../../agent/core/repair/diagnosis.ts';
import type { RepairPlan, RepairRequest } from '../../../agent/core/repair/plan-types.ts';

export type * from '../../../agent/core/repair/plan-types.ts';

/** The diagnosis of a cluster that has a fault. It has only the parts that still apply. */
export interface DiagnosisState extends Diagnosis {
  /** A diagnosis of the present faults runs, or is about to. */
  readonly isPending: boolean;
  /** Why the latest one failed; null when it did not. */
  readonly error: string | null;
}

export interface ReviewedRepair extends RepairPlan {
  /** Identifies these steps and confirmations. */
  readonly id: string;
}

export interface RepairApproval {
  /** The id of the plan that the administrator has seen. */
  readonly planId: string;
  /** The ids of its confirmations. */
  readonly confirmed: readonly string[];
}

export interface RepairCalls {
  /** Reads every reachable node over SSH, and needs neither quorum nor Corosync. Changes nothing. */
  planRepair(clusterId: string, request: RepairRequest): Promise<ReviewedRepair>;
  /** Plans again with the same request. The operation fails without a change unless that gives the approved plan. */
  repair(clusterId: string, request: RepairRequest, approval: RepairApproval): Promise<{ operation: string }>;
  /** Reads all facts again, also the slow ones, and tells whether the fix of a finding has worked. Changes nothing. */
  checkAgain(clusterId: string, target: FixTarget): Promise<FixOutcome>;
}
