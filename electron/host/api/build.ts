/** Types for building a new cluster from a drawn corosync.conf. */
import type { ClusterKind } from '../../../agent/core/conf/build/check-design.ts';
import type { BuildHost } from '../../../agent/core/conf/build/hosts.ts';
import type { FenceDeviceRequest } from '../../../agent/core/pacemaker/fencing/store-devices.ts';
import type { PlanAnswers, ProcedurePlan } from './membership.ts';

export interface BuildRequest extends ClusterKind {
  /** The corosync.conf that the cluster is to run. */
  readonly text: string;
  /** Only Pacemaker can do without. */
  readonly startsAtBoot: boolean;
  /** Only for Pacemaker. It has passwords. */
  readonly fencing?: FenceDeviceRequest | undefined;
  /** The server of the drawn QDevice, if it is a host of the app. Any other is added afterwards, with `addQDevice`. */
  readonly qdeviceHostId?: string | undefined;
}

/** `hostIds` are in the order of the nodelist. */
export interface BuildCalls {
  /** Each host also resolves the host names in `names`. Changes nothing. */
  describeHosts(hostIds: readonly string[], names: readonly string[]): Promise<BuildHost[]>;
  /** After a build that has not finished, the plan has only the remaining steps. Changes nothing. */
  planBuild(hostIds: readonly string[], request: BuildRequest): Promise<ProcedurePlan>;
  /** Plans again, and rejects with the reason if that plan cannot run. */
  buildCluster(
    hostIds: readonly string[],
    request: BuildRequest,
    answers?: PlanAnswers,
  ): Promise<{ operation: string }>;
}
