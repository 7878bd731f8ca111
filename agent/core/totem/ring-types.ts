/** The configuration, inputs and effects of the ring's state machine. */
import type { NodeId, RingId } from './ids.ts';
import type { Multicast } from './packing.ts';
import type { LostNode, RingCause } from './ring-change.ts';

/** Milliseconds. */
export interface RingTimeouts {
  /** The ring counts as broken when the token does not come for so long. */
  readonly token: number;
  /** The token is sent again when there is no sign for so long that the next node has it. */
  readonly retransmit: number;
  /** How long an idle ring's representative keeps the token. */
  readonly hold: number;
  /** Interval of join packets in the gather state. */
  readonly join: number;
  /** How long the gather state waits for agreement before it gives up on silent nodes. */
  readonly consensus: number;
  /** Interval at which a ring announces itself to absent nodes. */
  readonly merge: number;
}

export interface RingConfig {
  readonly self: NodeId;
  readonly clusterName: string;
  /** Every configured node, this one too. */
  readonly peers: readonly NodeId[];
  readonly timeouts: RingTimeouts;
  /** Largest packet in bytes. Only a commit packet of more than 40 nodes can be larger. */
  readonly datagram: number;
  /** Most messages of all nodes in one rotation of the token. */
  readonly window: number;
  /**
   * The highest ring sequence of this node, from stable storage; `sequenceWithoutDisk` where there is none, so that no
   * ring id repeats.
   */
  readonly sequence: number;
  /** Packets of one sender can overtake each other (links used in turn), so a gap counts as a loss only if it persists. */
  readonly patient: boolean;
  /** config_version of the configuration that this node runs. */
  readonly version: number;
}

export type RingInput =
  | { readonly kind: 'start' }
  | { readonly kind: 'packet'; readonly bytes: Uint8Array }
  | { readonly kind: 'timer' }
  /** `isFollowed`: another one comes at once, and the ring sends them together. */
  | ({ readonly kind: 'multicast'; readonly isFollowed?: boolean } & Multicast)
  /** Until the next ring, the answers of only these members are waited for. The others may get messages in bundles (bundles.ts). */
  | { readonly kind: 'awaits'; readonly members: readonly NodeId[] }
  /** Called when packets begin to reach `node`, and when they cease to. */
  | { readonly kind: 'reachable' | 'unreachable'; readonly node: NodeId }
  /** Changes the size of the largest packet, in bytes, and the number of messages in one rotation of the token. */
  | { readonly kind: 'datagram'; readonly bytes: number; readonly window: number }
  /** Changes whether packets of one sender can overtake each other. */
  | { readonly kind: 'patient'; readonly patient: boolean }
  /** This node has a new configuration. */
  | {
      readonly kind: 'peers';
      readonly peers: readonly NodeId[];
      readonly timeouts: RingTimeouts;
      readonly version: number;
    }
  /** Whether the last regular view has quorum. Must follow each one. */
  | { readonly kind: 'quorate'; readonly quorate: boolean }
  | { readonly kind: 'leave' };

export interface RingView {
  /** False for a transitional configuration. */
  readonly regular: boolean;
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  /** Nodes that said goodbye since the last regular view: the same for all its members. Empty in a transitional one. */
  readonly left: readonly NodeId[];
  /** Why the ring before this one ended, as this node saw it; null in a transitional one. */
  readonly cause: RingCause | null;
  /** Members of the last regular view that are missing now. Empty in a transitional one. */
  readonly lost: readonly LostNode[];
}

export type RingEffect =
  /** These nodes do not answer: the links to them are to be probed now. */
  | { readonly kind: 'doubt'; readonly nodes: readonly NodeId[] }
  /** `again`: it was sent before and may be lost, so other links are worth a try. */
  | { readonly kind: 'send'; readonly to: readonly NodeId[]; readonly packet: Uint8Array; readonly again: boolean }
  /** Must be on stable storage before the next effects are carried out. */
  | { readonly kind: 'persist'; readonly sequence: number }
  | { readonly kind: 'deliver'; readonly sender: NodeId; readonly payload: Uint8Array }
  /**
   * Just before a regular view: own payloads that the old ring did not deliver, in order. The caller multicasts them on the
   * new ring.
   */
  | { readonly kind: 'returned'; readonly payloads: readonly Multicast[] }
  | ({ readonly kind: 'view' } & RingView)
  | { readonly kind: 'phase'; readonly phase: RingPhase }
  /**
   * `peer` has a newer configuration, so this node is in no ring until a `peers` input brings that version, or until no
   * node with it is heard any more. Repeated while it lasts.
   */
  | { readonly kind: 'outdated'; readonly peer: NodeId; readonly version: number }
  /** `peer` is kept out of the ring because of its version. Repeated every half minute. */
  | { readonly kind: 'kept-out'; readonly peer: NodeId; readonly version: number };

export type RingPhase = 'stopped' | 'gather' | 'commit' | 'recovery' | 'operational' | 'outdated';
