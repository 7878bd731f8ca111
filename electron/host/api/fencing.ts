/** Types for the power fencing of Pacemaker clusters without our agent. */
import type { FenceParameter } from '../../../agent/core/pacemaker/fencing/agent-parameters.ts';
import type { FenceDeviceRequest } from '../../../agent/core/pacemaker/fencing/store-devices.ts';
import type { PlanAnswers, ProcedurePlan } from './membership.ts';

export type { FenceDeviceRequest };

/** Native commands that set up sbd. Words in capitals are placeholders. */
export interface SbdRecipe {
  readonly title: string;
  readonly commands: readonly string[];
}

export interface FencingNeeds {
  /** The nodes that respond. */
  readonly hostIds: readonly string[];
  /** The names of the nodes for which the form asks for a device. */
  readonly nodes: readonly string[];
  /** The other nodes keep the devices that another tool has created. */
  readonly kept: readonly { readonly node: string; readonly devices: readonly string[] }[];
  readonly sbd: readonly SbdRecipe[];
}

export interface FencingCalls {
  /** The fence agents that any of these hosts has. They need not be in a cluster. */
  hostFenceAgents(hostIds: readonly string[]): Promise<readonly string[]>;
  /** The parameters that a fence agent describes. Null when none of these hosts has it. */
  hostFenceParameters(hostIds: readonly string[], agent: string): Promise<readonly FenceParameter[] | null>;
  fencingNeeds(clusterId: string): Promise<FencingNeeds>;
  /** Tests the devices if their agent is installed, and changes nothing. `request` is null when every node keeps its device. */
  planFencing(clusterId: string, request: FenceDeviceRequest | null): Promise<ProcedurePlan>;
  setUpFencing(
    clusterId: string,
    request: FenceDeviceRequest | null,
    answers?: PlanAnswers,
  ): Promise<{ operation: string }>;
}
