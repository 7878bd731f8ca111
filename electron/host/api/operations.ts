/** Types for operations: the changes that the back end runs step by step. */
import type { Step } from '../../../agent/rpc/api.ts';
import type { GuestsRequest } from './guests.ts';

export type OperationKind =
  | 'create'
  | 'join'
  | 'remove-node'
  | 'stand-alone'
  | 'dissolve'
  | 'move-engine'
  | 'restart-engine'
  | 'add-qdevice'
  | 'remove-qdevice'
  | 'live-change'
  | 'create-bridge'
  | 'apply-conf'
  | 'emergency-conf'
  | 'repair'
  | 'apply-firewall'
  | 'test-network'
  | 'drill'
  | 'rolling'
  | 'change-guests'
  | 'change-storage'
  | 'download-image'
  | 'keep-running'
  | 'set-up-fencing'
  | 'wake-node'
  | 'shut-down-cluster'
  | 'finish-change'
  | 'install-agent'
  | 'upgrade-agents'
  | 'uninstall-agent';

export interface OperationView {
  readonly id: string;
  readonly kind: OperationKind;
  readonly title: string;
  /** The person who has started it: `ann@laptop`. */
  readonly author?: string;
  /** The state of its steps. An apply is done when its trial begins, and canceled by a rollback. */
  readonly state: 'running' | 'done' | 'failed' | 'cancelled';
  /** It has no outcome yet: its steps are running, it is on trial, or the nodes carry it on. */
  readonly isOpen?: true;
  /** `refused`: nothing was changed. */
  readonly outcome?: 'done' | 'kept' | 'rolled-back' | 'refused' | 'failed' | 'cancelled' | 'unknown';
  /** Sentences on why a rollback has the outcome `unknown`. */
  readonly doubt?: string;
  /** The message to show when the operation has succeeded. */
  readonly result: string;
  /** The reason of the failure, and what to do next. */
  readonly error: string | null;
  readonly cancellable: boolean;
  /** It did not succeed, and it can safely be started again. */
  readonly canRetry: boolean;
  /** The cluster that it changes; null when there is none. */
  readonly clusterId: string | null;
  /** The hosts that it changes. */
  readonly hostIds: readonly string[];
  /** `where` is the name of the host that the step runs on; `hostId` is missing when that is not a host of the list. */
  readonly steps: readonly (Step & {
    readonly where: string;
    readonly hostId?: string | undefined;
    /** The step waits until HA takes up the request for this guest. */
    readonly queuedGuest?: number;
  })[];
  /** The guests that it changes, and how. */
  readonly guests?: {
    readonly doing: GuestsRequest['kind'];
    readonly vmids: readonly number[];
    /** The host of the guests, when it is in no cluster. */
    readonly hostId?: string;
  };
  /** Its changes are made, and it only waits for their effect. It no longer keeps other operations from starting. */
  readonly isWatching?: true;
  /** Its changes are made, but workloads that should be running are not. The result names them and the next step. */
  readonly isIncomplete?: true;
  readonly startedMs: number;
  readonly endedMs: number | null;
}

export interface OperationCalls {
  cancel(operation: string): Promise<void>;
  /** Restarts a failed or canceled operation. This is allowed only if its `canRetry` is true. */
  retry(operation: string): Promise<{ operation: string }>;
}
