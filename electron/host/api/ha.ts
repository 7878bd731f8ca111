/** Types for high availability on the page. */
import type {
  FenceParameter,
  HaRequest,
  HaPlan,
  HaResource,
  HaRule,
  HaRuleRequest,
  HaState,
} from '../../../agent/rpc/api.ts';

export type {
  FenceParameter,
  FencingRequest,
  HaNode,
  HaRequest,
  HaPlan,
  HaResource,
  HaRule,
  HaRuleRequest,
} from '../../../agent/rpc/api.ts';

export interface ShownResource extends HaResource {
  /** A sentence about its state. */
  readonly note?: string;
}

export interface ShownRule extends HaRule {
  /** The rule or group of Proxmox VE, by its name there. */
  readonly origin?: string;
  /** It is for all nodes but those that it lists. */
  readonly isNegative?: true;
  /** Why HA does not apply it. */
  readonly unused?: string;
}

export interface HaView extends HaState {
  readonly resources: readonly ShownResource[];
  readonly rules: readonly ShownRule[];
  /** The software that provides high availability. HA of Proxmox VE is described with the same fields as Pacemaker. */
  readonly by: 'pacemaker' | 'proxmox';
  /** Our agent is on the nodes: guests can be added, and rules made. */
  readonly canChange: boolean;
}

export interface HaCalls {
  /** The resources that HA manages, and their nodes. */
  haState(clusterId: string): Promise<HaView>;
  /** Plans what HA needs for these, and changes nothing. */
  planHa(clusterId: string, request: HaRequest): Promise<HaPlan>;
  /** The parameters that a fence agent describes. Null when it is not installed. */
  fenceParameters(clusterId: string, agent: string): Promise<readonly FenceParameter[] | null>;
  addToHa(clusterId: string, request: HaRequest): Promise<{ operation: string }>;
  removeFromHa(clusterId: string, names: readonly string[]): Promise<{ operation: string }>;
  /** `isWanted`: false removes the rule. Resolves to a sentence. */
  setHaRule(clusterId: string, rule: HaRuleRequest, isWanted: boolean): Promise<string>;
  /** Has HA forget that a resource has failed. `name`: such as vm:100, or its id. Resolves to a sentence. */
  clearHaError(clusterId: string, name: string): Promise<string>;
  /** Pacemaker enters maintenance mode, and Proxmox VE is disarmed: nothing is started, stopped or fenced. */
  pauseHa(clusterId: string, isPaused: boolean): Promise<void>;
  /** Has HA of Proxmox VE recover the frozen guests of a node. `isOff`: the administrator confirms that it is powered off. */
  recoverGuests(clusterId: string, nodeId: number, isOff: true): Promise<{ operation: string }>;
}
