/** Explains why a ring ended, and why nodes are missing from the next one. */
import type { NodeId } from './ids.ts';
import type { JoinPacket } from './packet.ts';

export type RingCause =
  | { readonly kind: 'started' }
  /** `by`: the member whose token timeout expired first, as far as this node knows. */
  | { readonly kind: 'token-lost'; readonly by: NodeId }
  /** This node itself did not run for at least this long, in milliseconds. */
  | { readonly kind: 'stood-still'; readonly ms: number }
  /** `node` asked to join; its ring made itself known; its engine was started again, or was stopped. */
  | { readonly kind: 'joined' | 'merged' | 'restarted' | 'stopped'; readonly node: NodeId }
  /** `node`, a member, is in a newer ring without this node. */
  | { readonly kind: 'left-behind'; readonly node: NodeId }
  /** `node` had a newer corosync.conf, and this node stayed out of the ring. */
  | { readonly kind: 'outdated'; readonly node: NodeId }
  | { readonly kind: 'reconfigured' };

/** Why a node is not in the ring. */
export type Absence =
  /** It said goodbye. */
  | { readonly kind: 'stopped' }
  /** It is no longer in the nodelist. */
  | { readonly kind: 'removed' }
  /** It has another config_version. */
  | { readonly kind: 'other-version' }
  /** It does not answer. */
  | { readonly kind: 'silent' }
  /** It does not hear this node. */
  | { readonly kind: 'deaf' }
  /** The member `by` does not hear it, though this node does. */
  | { readonly kind: 'unheard'; readonly by: NodeId };

export interface LostNode {
  readonly node: NodeId;
  readonly absence: Absence;
}

/** Why the sender of this join ends the ring of `members`. */
export function causeOfJoin({ sender, proc }: JoinPacket, members: readonly NodeId[]): RingCause {
  if (!members.includes(sender)) return { kind: 'joined', node: sender };
  // A node that has just started knows of itself only; one that lost the token names the members that it had.
  if (proc.length === 1) return { kind: 'restarted', node: sender };
  const newcomer = proc.find((node) => !members.includes(node));
  return newcomer === undefined ? { kind: 'token-lost', by: sender } : { kind: 'joined', node: newcomer };
}
