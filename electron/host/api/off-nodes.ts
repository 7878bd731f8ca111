/** Nodes that are off on purpose. */

/** The administrator has marked a member as off on purpose. */
export interface OffMark {
  /** Milliseconds since 1970. */
  readonly sinceMs: number;
  /** The config_version that the node is known to have. */
  readonly version: number;
  /** The node is absent, and nothing contradicts the mark. */
  readonly isOff: boolean;
  /** A sentence on why the absent node does not count as off; null otherwise. */
  readonly objection: string | null;
}

/** The command with which an online node wakes another one, or sentences on what is missing for that. */
export type WakePlan =
  | { readonly kind: 'ready'; readonly from: string; readonly command: string }
  | { readonly kind: 'missing'; readonly reason: string };

export interface OffNodeCalls {
  /** Sets or removes the mark of a node. Only this app stores it, and it ends when the node has rejoined. */
  markOff(clusterId: string, nodeId: number, isMarked: boolean): Promise<void>;
  /** Changes nothing. */
  planWake(clusterId: string, nodeId: number): Promise<WakePlan>;
  /** Sends a Wake-on-LAN packet where that is possible, and waits for the node in any case. */
  wakeNode(clusterId: string, nodeId: number): Promise<{ operation: string }>;
}
