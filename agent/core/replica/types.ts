/** The inputs and effects of the replica's state machine (replica.ts), and what it keeps on stable storage. */
import type { Result } from '../result.ts';
import type { Predecessor } from '../quorum/succession.ts';
import type { NodeId, RingId } from '../totem/ids.ts';
import type { Hash } from '../tree/codec.ts';
import type { AnyOperation, Change, Errno, TreeNode, Version } from '../tree/types.ts';
import type { StoredProvenance, VoteTable } from './provenance.ts';

/** Votes, as the engine's status reports them. */
export interface Quorum {
  /** This part may change the tree. */
  readonly quorate: boolean;
  /** Votes that must have stored a write (quorum/tree-votes.ts). */
  readonly needed: number;
  /** Votes of all nodes of the cluster (QuorumStatus.expectedVotes). */
  readonly expected: number;
  readonly votes: ReadonlyMap<NodeId, number>;
  /** Earlier views that may have written last. Until enough of their members are here, the latest writes may be missing. */
  readonly predecessors?: readonly Predecessor[];
  /** The administrator has lowered the expected votes. choose-leader.ts decides whose files stay when the others return. */
  readonly byHand?: boolean;
  /** Why this part may not change the tree though the engine counts it as quorate. */
  readonly refused?: string | null;
}

/** An epoch that has ended, and the index of its last operation. */
export interface ClosedEpoch {
  readonly epoch: number;
  /** Tells apart epochs that have the same number. */
  readonly branch: string;
  readonly end: number;
}

/** The operations of one node that the state contains, so that none is applied twice. */
export interface SessionRow {
  readonly node: NodeId;
  /** Identifies one run of the node's process (ReplicaConfig.session). */
  readonly session: number;
  /** All operations with smaller counters were answered: the node does not ask about them again. */
  readonly floor: number;
  /** Counters of applied operations from `floor` on, ascending. */
  readonly done: readonly number[];
}

/** Everything that a replica keeps on stable storage. Immutable. */
export interface ReplicaImage {
  readonly nodes: readonly TreeNode[];
  readonly nextInode: number;
  readonly version: Version;
  /** Tells the present epoch from others with the same number; '' before the first epoch. */
  readonly branch: string;
  /** The highest epoch that this node has promised to use; at least the version's epoch. */
  readonly promised: number;
  /** The index after which this epoch was written in local mode, without the other members; null if it was not. */
  readonly localFrom: number | null;
  readonly lineage: readonly ClosedEpoch[];
  readonly sessions: readonly SessionRow[];
  /**
   * The database was restored from a backup, or was missing: writes that this node acknowledged may not be in it. Until
   * the node has the state of the other members, its vote cannot prove which writes were committed. The flag ends when
   * an epoch begins or another state is adopted.
   */
  readonly mayHaveLostWrites?: true;
  /** Missing in a new database, and in one of an older release. */
  readonly provenance?: StoredProvenance;
}

/** A database that was never written to. */
export const FRESH_IMAGE: ReplicaImage = {
  nodes: [],
  nextInode: 2,
  version: { epoch: 0, index: 0 },
  branch: '',
  promised: 0,
  localFrom: null,
  lineage: [],
  sessions: [],
};

/** Compresses a state for its transfer. All members use the same algorithm. */
export interface Compression {
  compress(bytes: Uint8Array): Uint8Array;
  /** Null if the bytes are damaged, or are more than `most` when decompressed. */
  decompress(bytes: Uint8Array, most: number): Uint8Array | null;
}

export interface ReplicaConfig {
  readonly self: NodeId;
  /** `local`: the node belongs to no cluster, and operations apply at once. */
  readonly mode: 'local' | 'cluster';
  /** The start of the process, in milliseconds since 1970. The replica raises it above the sessions of former processes. */
  readonly session: number;
  readonly hash: Hash;
  /** Without it, states are transferred uncompressed. */
  readonly compression?: Compression;
  readonly image: ReplicaImage;
  /** Reads the votes from the tree's corosync.conf; null if it lists no nodes. Without it, the engine's votes count. */
  readonly readVotes?: (conf: Uint8Array) => VoteTable | null;
  /** How long an operation with an unknown outcome waits for a quorate view that knows it. Default 3000 ms. */
  readonly outcomeTimeoutMs?: number;
  /** How long an operation waits until the members of a quorate view agree on a state. Default 30000 ms. */
  readonly agreementTimeoutMs?: number;
  /** Largest piece of a state transfer. Default and maximum: 16 KiB. */
  readonly pieceBytes?: number;
  /** Most bytes of own operations that are multicast and not delivered yet. Default 2 MiB. */
  readonly inFlightBytes?: number;
}

export type ReplicaInput =
  /** `quorum` must belong to this ring: the engine updates its status before it reports the view. */
  | { readonly kind: 'view'; readonly ring: RingId; readonly members: readonly NodeId[]; readonly quorum: Quorum }
  /** The effect `direct` does not reach these members. That holds until the next such input, or until `disconnected`. */
  | { readonly kind: 'unreached'; readonly members: readonly NodeId[] }
  /**
   * The quorum changed within a view (`pvecm expected`, or votes in the configuration). Only while the engine's ring is
   * the view's ring: the quorum of the next ring arrives with its view.
   */
  | { readonly kind: 'quorum'; readonly quorum: Quorum }
  | {
      readonly kind: 'deliver';
      readonly sender: NodeId;
      readonly payload: Uint8Array;
      /** True for a message that is delivered after the ring has broken. Nodes that go to another ring may never get it. */
      readonly isRemainder: boolean;
    }
  /** A member's message to this node alone, at no place in the total order. */
  | { readonly kind: 'direct'; readonly sender: NodeId; readonly payload: Uint8Array }
  /** The answer carries the same `id`. `mtimeS` is the wall clock in seconds. */
  | { readonly kind: 'submit'; readonly id: number; readonly operation: AnyOperation; readonly mtimeS: number }
  /** The caller was told that the outcome is unknown: the operation is not sent again in another view. */
  | { readonly kind: 'withdraw'; readonly id: number }
  /** The administrator lets this state win the next merge against all states with a lower `choice`. Answered when that is stored. */
  | { readonly kind: 'prefer'; readonly id: number; readonly choice: number }
  /** Checks that all replicas are identical; only the member with the lowest id starts a check. */
  | { readonly kind: 'compare' }
  /** Every `store` effect up to this ticket is on stable storage. */
  | { readonly kind: 'stored'; readonly ticket: number }
  /** The connection to the engine is lost. */
  | { readonly kind: 'disconnected' }
  /** `deadline()` has passed. */
  | { readonly kind: 'timer' };

/** One transaction of the store. */
export type StoreRecord =
  | {
      readonly kind: 'operation';
      readonly version: Version;
      readonly change: Change;
      readonly nextInode: number;
      /** Replaces the row of the same node. */
      readonly session: SessionRow;
    }
  | { readonly kind: 'promise'; readonly promised: number }
  /** Sets `localFrom`. */
  | { readonly kind: 'local'; readonly from: number }
  /** Begins an epoch. Clears `localFrom` and `mayHaveLostWrites`. */
  | {
      readonly kind: 'epoch';
      readonly version: Version;
      readonly branch: string;
      readonly lineage: readonly ClosedEpoch[];
      /** Without it, the stored one stays and no longer applies. */
      readonly provenance?: StoredProvenance;
    }
  | { readonly kind: 'provenance'; readonly provenance: StoredProvenance }
  /** Replaces the stored state by another one: the entries that differ, and everything else. */
  | {
      readonly kind: 'adopt';
      readonly put: readonly TreeNode[];
      /** Inodes. */
      readonly removed: readonly number[];
      readonly rest: Omit<ReplicaImage, 'nodes'>;
    };

export type RecordOf<Kind extends StoreRecord['kind']> = Extract<StoreRecord, { kind: Kind }>;

export type ReplicaWritability =
  | { readonly kind: 'writable' }
  | { readonly kind: 'read-only'; readonly reason: string };

export interface ReplicaStatus {
  readonly writability: ReplicaWritability;
  /**
   * Operations may be submitted, though they may have to wait until the members agree on a state. The mount shows its
   * write bits by this flag, so that a change of view delays writes and does not fail them.
   */
  readonly accepting: boolean;
  readonly synced: boolean;
  /** This node has stored the state with which the epoch began, and so many others that every later quorate view has one of them. */
  readonly kept: boolean;
  readonly version: Version;
}

/** To be carried out in order. The replica does not wait until a `multicast` or a `store` is done. */
export type ReplicaEffect =
  | { readonly kind: 'multicast'; readonly payload: Uint8Array }
  /** To one member, outside of the total order. It may be lost. */
  | { readonly kind: 'direct'; readonly to: NodeId; readonly payload: Uint8Array }
  /** Tickets ascend. Records must reach the disk in this order, and may share a transaction. */
  | {
      readonly kind: 'store';
      readonly ticket: number;
      readonly record: StoreRecord;
      /** A writer waits for this record. Other records may wait a moment, to share a transaction. */
      readonly urgent: boolean;
    }
  /** A writer waits for the records that were handed over before. */
  | { readonly kind: 'flush' }
  /**
   * EACCES: the operation was not carried out (no quorum). EIO: the outcome is unknown. Any other errno is the result of
   * the operation itself, on a state that a majority has stored.
   */
  | { readonly kind: 'answer'; readonly id: number; readonly result: Result<null, Errno> }
  /** The stored state has changes of files that the leader's lacks, and is about to be replaced: keep a copy for the administrator. */
  | {
      readonly kind: 'setAside';
      readonly image: ReplicaImage;
      /** False when no writer can have been told that one of those writes succeeded. */
      readonly hasAcknowledged: boolean;
    }
  | { readonly kind: 'changed'; readonly change: Change; readonly writer: NodeId }
  /** The whole tree was replaced: nothing that was cached is valid. */
  | { readonly kind: 'replaced' }
  /** Writability, accepting, synced or the epoch changed. */
  | { readonly kind: 'status'; readonly status: ReplicaStatus }
  /** Another member has a different state at the same position of the total order. */
  | { readonly kind: 'differs'; readonly node: NodeId; readonly version: Version }
  /** This node cannot continue in this view: leave the group, or end the process. */
  | { readonly kind: 'fault'; readonly reason: string };
