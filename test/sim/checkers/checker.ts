/** The events that a checker of an invariant receives. It sees what the nodes' applications see. */
import type { NodeId, RingId } from '../../../agent/core/totem/ids.ts';
import type { Message } from '../messages.ts';

export type Invariant =
  | 'agreement-and-order'
  | 'virtual-synchrony'
  | 'delivery'
  | 'safe-delivery'
  | 'views'
  | 'quorum-unique'
  | 'liveness';

export interface View {
  readonly regular: boolean;
  readonly ring: RingId;
  readonly members: readonly NodeId[];
}

export interface Standing {
  readonly node: NodeId;
  /** It has quorum, and its ring is operational. */
  readonly quorate: boolean;
  /** Members of its last regular view; empty before the first. */
  readonly members: readonly NodeId[];
}

export interface Checker {
  readonly invariant: Invariant;
  started?(node: NodeId): void;
  /** It was killed or has left, and delivers nothing more. */
  stopped?(node: NodeId): void;
  said?(message: Message, payload: Uint8Array): void;
  delivered?(node: NodeId, from: NodeId, message: Message, payload: Uint8Array): void;
  view?(node: NodeId, view: View): void;
  /** The standing of one node may have changed. `all` are those of the running nodes. */
  standing?(changed: Standing, all: readonly Standing[]): void;
  /** The faults are over, and a ring had enough time to heal. `running` should be in one ring. */
  /** Whether `healed` would find no breach now. */
  isHealed?(running: readonly NodeId[]): boolean;
  healed?(running: readonly NodeId[]): void;
}

export type Report = (invariant: Invariant, text: string) => void;

export const showRing = (ring: RingId): string => `${ring.representative}.${ring.sequence.toString(16)}`;
