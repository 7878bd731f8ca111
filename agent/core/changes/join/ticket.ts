/** The data that a member sends to a joining node. */
import type { EngineKind } from '../../conf/engines.ts';

export interface WatchdogTerms {
  /** stonith-watchdog-timeout, negative when it is not known. Absent without watchdog fencing. */
  readonly watchdogWaitS?: number;
}

/** A member makes this for a new node, which needs it to join. */
export interface JoinTicket extends WatchdogTerms {
  readonly clusterName: string;
  readonly engine: EngineKind;
  readonly nodeId: number;
  readonly conf: string;
  /** /etc/corosync/authkey in base64, or null while the cluster has none. Secret. */
  readonly authkey: string | null;
  /** The ids of the members that are in the ring. */
  readonly inRing?: readonly number[];
  /** The new node is to enter HA after its join. */
  readonly hasHa?: true;
  /** The nodes that join with it. Their tickets differ by the node id only. */
  readonly more?: readonly { readonly name: string; readonly nodeId: number }[];
  /** The node is listed already, and has lost its cluster files. */
  readonly rejoin?: {
    /** The VMIDs of the cluster's guests. */
    readonly vmids: readonly number[];
    /** Other nodes must return too before /etc/pve is writable. */
    readonly awaitsOthers: boolean;
  };
}
