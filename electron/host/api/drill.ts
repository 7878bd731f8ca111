/** Types for failure drills on the page. */
import type { Drill, DrillPlan, DrillRequest } from '../../../agent/core/drill/drill.ts';

export interface DrillView {
  /** The open drill, or else the last one. It leaves out the workloads that do not fail over, because the page receives it every second. */
  readonly last: Drill;
  /** The last drill that has tested a failover to its end. */
  readonly failover: { readonly title: string; readonly atMs: number; readonly hasPassed: boolean } | null;
}

export interface DrillConsent {
  /** As the administrator has typed it. */
  readonly clusterName: string;
  /** The workloads of the plan that the administrator has seen (`listAffected`). */
  readonly workloads: readonly string[];
}

export interface DrillCalls {
  /** Runs the health check, and changes nothing. The plan lists the reasons why the drill cannot start. */
  planDrill(clusterId: string, request: DrillRequest): Promise<DrillPlan>;
  /** Plans again, and rejects if that plan is refused or affects other workloads. Resolves to the id of the drill. */
  startDrill(clusterId: string, request: DrillRequest, consent: DrillConsent): Promise<string>;
  /** Removes the block at once. Resolves when the drill has ended. */
  stopDrill(clusterId: string): Promise<void>;
  /** The drills that were started with these settings, the newest first. One without an outcome is open. */
  drills(clusterId: string): Promise<readonly Drill[]>;
  drillReport(clusterId: string, id: string, format: 'html' | 'json'): Promise<string>;
  /** Moves the workloads of `away` back to their node, and starts the guests that the drill has shut down. */
  moveBackAfterDrill(clusterId: string, id: string): Promise<{ operation: string }>;
}
