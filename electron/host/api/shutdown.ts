/** The shutdown of a whole cluster, and its start. */
import type { Instruction } from '../../../agent/core/health/presenter/remedy-lines.ts';
import type { HostAddress } from './hosts.ts';
import type { ProcedurePlan } from './membership.ts';

export interface ShutdownRequest {
  /** A guest that has not shut down after so many seconds is powered off. With null the nodes wait, and the app asks. */
  readonly killAfterS: number | null;
}

/**
 * `cancel` starts the guests again. `force` powers off the guests that are overdue. `skip-nodes` and `skip-storage` end a wait of the
 * start. `join-nodes` starts the cluster services on nodes that took no part, and `force-quorum` goes on without nodes that are off.
 * `dismiss` only removes the record of this app, when the nodes are on and their jobs are not running.
 */
export type ShutdownAnswer =
  | 'cancel'
  | 'force'
  | 'skip-nodes'
  | 'skip-storage'
  | 'join-nodes'
  | 'force-quorum'
  | 'dismiss';

export interface ShutdownView {
  readonly id: string;
  /** The name of the cluster. */
  readonly cluster: string;
  /** Null when no node has reported since this app started. */
  readonly clusterId: string | null;
  /** `off`: no node responds. `undoing`: the nodes start the guests again without a reboot. `halted`: somebody has stopped a node's job. */
  readonly phase: 'stopping' | 'undoing' | 'off' | 'starting' | 'started' | 'undone' | 'halted';
  /** One sentence. */
  readonly title: string;
  /** Sentences on what the nodes wait for, or what has failed. */
  readonly detail: string;
  /** It replaces `detail` in a terminal, where each failure and each command has its own line. */
  readonly instructions?: readonly Instruction[];
  /** The administrator has to decide something, or a step has failed. */
  readonly needsAttention: boolean;
  /** The answers that apply now, with the texts of their buttons. */
  readonly answers: readonly {
    readonly kind: ShutdownAnswer;
    readonly text: string;
    /** A statement that the administrator must confirm first, and the nodes that it is about. */
    readonly confirmation?: string;
    readonly nodes?: readonly string[];
  }[];
  /** The nodes were seen to power off. Otherwise `off` may only mean that this computer has lost its connection. */
  readonly isSeenOff: boolean;
  /** Of the nodes that were offline at the shutdown. */
  readonly offlineHosts: readonly HostAddress[];
  /** `activity`: the last line of the node's log; null while the node does not respond. */
  readonly nodes: readonly { readonly name: string; readonly host: HostAddress; readonly activity: string | null }[];
}

export interface ShutdownCalls {
  /** Changes nothing. */
  planShutdown(clusterId: string, request: ShutdownRequest): Promise<ProcedurePlan>;
  /** Plans again, and rejects if a check fails. The operation ends when the nodes have taken over. */
  shutDownCluster(clusterId: string, request: ShutdownRequest): Promise<{ operation: string }>;
  /** Asks the nodes now. The snapshot has only those shutdowns whose hosts are in the list. */
  shutdowns(): Promise<ShutdownView[]>;
  /** Sends Wake-on-LAN packets where that is possible. The nodes do the rest when they boot. */
  startCluster(shutdownId: string): Promise<void>;
  answerShutdown(shutdownId: string, answer: ShutdownAnswer): Promise<void>;
}
