/** Requests for high availability, and the plan that a person sees before anything is changed. Types only. */
import type { FenceParameter } from '../../core/pacemaker/fencing/agent-parameters.ts';
import type { FenceDeviceRequest } from '../../core/pacemaker/fencing/store-devices.ts';
import type { HaState } from '../../core/pacemaker/ha-state.ts';
import type { Check, PlannedStep } from '../../core/procedure.ts';

export interface HaRequest {
  /** Guests and services: 100, vm:100, ct:101, service:nginx. Several run on one node, and start in this order. */
  readonly names: readonly string[];
  /** How a failed node is fenced; null keeps what the cluster has. */
  readonly fencing: FencingRequest | null;
}

export type FencingRequest =
  /** Each node resets itself when it loses the others (sbd). */
  | {
      readonly kind: 'watchdog';
      /** Seconds after which a node resets itself. Without it, they follow from the timeouts of the cluster. */
      readonly timeoutS?: number;
      /** A node without a watchdog card loads the kernel's softdog. */
      readonly softdog?: boolean;
    }
  | FenceDeviceRequest;

export interface HaPlan {
  /** `warn`: the plan takes care of it, or it is worth knowing. `fail`: a person has to do something first. */
  readonly checks: readonly Check[];
  /** False when a check has failed: nothing can be carried out. */
  readonly isPossible: boolean;
  /** Empty when there is nothing left to do. */
  readonly steps: readonly PlannedStep[];
  /** The ways of fencing that all nodes have. */
  readonly offer?: {
    readonly agents: readonly string[];
    readonly hasWatchdogs: boolean;
    /** Some nodes have no watchdog, and each of them can load softdog. */
    readonly hasSoftdog: boolean;
  };
}

export type HaRuleRequest =
  | { readonly kind: 'together' | 'apart'; readonly names: readonly [string, string] }
  | { readonly kind: 'prefer'; readonly names: readonly [string]; readonly node: string };

/** The calls of the app. */
export interface HaApi {
  haState(): Promise<HaState>;
  /** Plans what HA needs for these, and changes nothing. Rejects when a name is wrong. */
  planHa(request: HaRequest): Promise<HaPlan>;
  /** Null when this node does not have that fence agent. */
  fenceParameters(agent: string): Promise<readonly FenceParameter[] | null>;
  /** Carries out the whole plan. After a failure it can be called again, and goes on with the failed step. */
  addToHa(operation: string, request: { readonly order: HaRequest; readonly author: string }): Promise<void>;
  /** Takes them out of Pacemaker. They go on running, but nothing restarts them any more. */
  removeFromHa(
    operation: string,
    request: { readonly names: readonly string[]; readonly author: string },
  ): Promise<void>;
  /** `isWanted`: false takes the rule back. Resolves to a sentence. */
  setHaRule(request: {
    readonly rule: HaRuleRequest;
    readonly isWanted: boolean;
    readonly author: string;
  }): Promise<string>;
  /**
   * Before and after work on a node: it gives away what it runs, live where possible, and takes part again. Resolves when it is empty, to
   * a sentence.
   */
  standbyHa(request: { readonly node: string; readonly isStandby: boolean; readonly author: string }): Promise<string>;
  /** Has Pacemaker forget the failures of a resource, so that it tries again. Resolves to a sentence. */
  clearHaError(request: { readonly name: string; readonly author: string }): Promise<string>;
  /** In maintenance mode, Pacemaker starts, stops and fences nothing. */
  pauseHa(request: { readonly isPaused: boolean; readonly author: string }): Promise<void>;
}
