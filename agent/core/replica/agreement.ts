/**
 * How the members of a view agree on one state. Every decision follows from messages in the total order alone, so that
 * all members decide the same at the same position:
 *   1. Every member multicasts a hello. The hellos together give the view a tag that never repeats. (A ring id does not
 *      identify a view: processes join and leave the group within one ring.)
 *   2. With quorum, every member multicasts a summary of its state. choose-leader.ts picks the leader, and the next epoch
 *      is higher than any epoch that a member ever promised.
 *   3. Every member stores its promise to use that epoch, and then multicasts the promise. When all promises are
 *      delivered, the epoch begins and operations are applied. Any two quorate views share a member, and its stored
 *      promise keeps the second view from using the epoch of the first.
 *   4. Meanwhile members that are behind fetch the leader's state, and then apply the operations delivered since. The
 *      others do not wait for them: a write needs acks of members that have it on disk, and a member without the state
 *      acknowledges nothing.
 *
 * A member whose database was restored from a backup, or is missing, says so in its summary. It may have acknowledged
 * writes that no other member has, so its vote cannot prove which writes were committed. Step 3 then waits until the
 * other members have quorum without it, or until all nodes are present and no absent node can know more.
 *
 * When a member loses quorum within the view, the round ends and step 2 begins again.
 */
import type { NodeId, RingId } from '../totem/ids.ts';
import { ByteWriter, sameBytes } from '../totem/bytes.ts';
import type { Hash } from '../tree/codec.ts';
import { chooseLeader } from './choose-leader.ts';
import {
  GENERATION,
  PartAssembler,
  type HelloMessage,
  type PromiseMessage,
  type ProvenanceMessage,
  type RoundId,
  type StateMessage,
} from './messages.ts';
import type { Provenance } from './provenance.ts';
import type { Quorum } from './types.ts';

/** How the next epoch begins. */
export interface EpochPlan {
  readonly leader: NodeId;
  readonly epoch: number;
  /** The leader's summary; all members begin the epoch with this state. */
  readonly state: StateMessage;
  /** Members with another state than the leader. */
  readonly behind: ReadonlySet<NodeId>;
  readonly mayHaveLostWrites: ReadonlySet<NodeId>;
  /** That of the leader's state; null if only members of older releases have this state. */
  readonly provenance: Provenance | null;
  /** The highest choice of any member. */
  readonly choice: number;
  readonly hasOlderMembers: boolean;
  /** A member reports that the administrator has lowered the expected votes. */
  readonly byHand: boolean;
}

const TAG_BYTES = 16;

const isSameState = (left: StateMessage, right: StateMessage): boolean =>
  left.version.epoch === right.version.epoch &&
  left.version.index === right.version.index &&
  left.branch === right.branch &&
  sameBytes(left.digest, right.digest);

/** Chooses the leader and the epoch from the summaries of all members. `provenances` lacks the members of older releases. */
export function planEpoch(
  ring: RingId,
  states: ReadonlyMap<NodeId, StateMessage>,
  provenances: ReadonlyMap<NodeId, ProvenanceMessage>,
): EpochPlan | null {
  const copies = [...states]
    .sort(([left], [right]) => left - right)
    .map(([node, state]) => ({ ...state, node, provenance: provenances.get(node)?.provenance ?? null }));
  const state = chooseLeader(copies)?.leader;
  if (state === undefined) return null;
  const membersWhere = (isTrue: (other: StateMessage) => boolean): ReadonlySet<NodeId> =>
    new Set(copies.filter(isTrue).map(({ node }) => node));
  const inherited = [state, ...copies].find((copy) => copy.provenance !== null && isSameState(copy, state));
  const highest = Math.max(ring.sequence - 1, ...copies.flatMap(({ promised, version }) => [promised, version.epoch]));
  const reported = copies.flatMap(({ provenance }) => provenance ?? []);
  return {
    leader: state.node,
    epoch: highest + 1,
    state,
    behind: membersWhere((other) => !isSameState(other, state)),
    mayHaveLostWrites: membersWhere((other) => other.mayHaveLostWrites),
    provenance: inherited?.provenance ?? null,
    choice: Math.max(0, ...reported.map(({ choice }) => choice)),
    hasOlderMembers: reported.length < copies.length,
    byHand: [...provenances.values()].some(({ byHand }) => byHand),
  };
}

/** This node's knowledge of the agreement in one view. */
export class Agreement {
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  /** Identifies the view; null until all hellos are delivered. */
  tag: string | null = null;
  round = 0;
  /** Null until the summaries of all members are delivered. */
  plan: EpochPlan | null = null;
  /** This node has promised the plan's epoch in this round. */
  promised = false;
  /** All members have promised the plan's epoch: operations are applied. */
  epochBegun = false;
  /** This node has multicast its summary in this round. */
  announced = false;

  private readonly hellos = new Map<NodeId, HelloMessage>();
  private incompatible: readonly NodeId[] = [];
  private readonly states = new Map<NodeId, StateMessage>();
  private readonly provenances = new Map<NodeId, ProvenanceMessage>();
  private readonly promises = new Set<NodeId>();
  private readonly incoming = new Map<NodeId, PartAssembler>();

  constructor(ring: RingId, members: readonly NodeId[]) {
    this.ring = ring;
    this.members = members;
  }

  /** Does a message belong to this view and round? */
  isCurrent(message: RoundId): boolean {
    return message.tag === this.tag && message.round === this.round;
  }

  /**
   * True if this was the last missing hello and all members speak one generation. Only the first hello of a member
   * counts. With an incompatible member the view gets no tag, so that nothing is written in it.
   */
  hello(sender: NodeId, message: HelloMessage, hash: Hash): boolean {
    if (this.tag !== null || !this.members.includes(sender) || this.hellos.has(sender)) return false;
    this.hellos.set(sender, message);
    this.incompatible = this.incompatibleAmong();
    if (this.hellos.size < this.members.length || this.incompatibleMembers().length > 0) return false;
    const out = new ByteWriter();
    for (const [node, { session, count }] of [...this.hellos].sort(([left], [right]) => left - right)) {
      out.u32(node);
      out.integer(session);
      out.integer(count);
    }
    this.tag = hash(out.done()).subarray(0, TAG_BYTES).toHex();
    return true;
  }

  /** The member's agent speaks this protocol generation. */
  understands(member: NodeId, generation: number): boolean {
    return (this.hellos.get(member)?.newest ?? 0) >= generation;
  }

  /** Members whose agents share no protocol generation with this one. */
  incompatibleMembers(): readonly NodeId[] {
    return this.incompatible;
  }
  private incompatibleAmong(): NodeId[] {
    return [...this.hellos]
      .filter(([, { oldest, newest }]) => newest < GENERATION.oldest || oldest > GENERATION.newest)
      .map(([node]) => node)
      .sort((left, right) => left - right);
  }

  provenance(sender: NodeId, message: ProvenanceMessage): void {
    if (this.members.includes(sender) && !this.states.has(sender)) this.provenances.set(sender, message);
  }

  /** The plan if this was the last missing summary, otherwise null. */
  state(sender: NodeId, message: StateMessage): EpochPlan | null {
    if (this.plan !== null || !this.members.includes(sender) || this.states.has(sender)) return null;
    this.states.set(sender, message);
    if (this.states.size < this.members.length) return null;
    this.plan = planEpoch(this.ring, this.states, this.provenances);
    return this.plan;
  }

  /** True if this was the last missing promise: the epoch begins. */
  promise(sender: NodeId, message: PromiseMessage): boolean {
    if (this.epochBegun || this.plan?.epoch !== message.epoch || !this.members.includes(sender)) return false;
    this.promises.add(sender);
    this.epochBegun = this.promises.size === this.members.length;
    return this.epochBegun;
  }

  /** Too few of the members can prove which writes were committed: the epoch must not begin yet. */
  awaitsMoreMembers({ needed, expected, votes }: Quorum): boolean {
    const { plan } = this;
    if (plan === null || this.epochBegun || plan.mayHaveLostWrites.size === 0) return false;
    const votesOf = (nodes: readonly NodeId[]): number => nodes.reduce((sum, node) => sum + (votes.get(node) ?? 0), 0);
    if (this.isEmptyWithAbsentNodes(votes)) return true;
    if (votesOf(this.members) >= expected) return false;
    return votesOf(this.members.filter((node) => !plan.mayHaveLostWrites.has(node))) < needed;
  }

  /** No member has any file. Under a forced quorum, their empty tree would replace the files of the absent nodes. */
  isEmptyWithAbsentNodes(votes: Quorum['votes']): boolean {
    const { epoch, index } = this.plan?.state.version ?? {};
    return epoch === 0 && index === 0 && [...votes.keys()].some((node) => !this.members.includes(node));
  }

  /** Joins the sender's operations that arrive in parts. */
  partsFrom(sender: NodeId): PartAssembler {
    let parts = this.incoming.get(sender);
    if (parts === undefined) this.incoming.set(sender, (parts = new PartAssembler()));
    return parts;
  }

  /** Ends the round: all members send new summaries. */
  reset(): void {
    this.round += 1;
    this.plan = null;
    this.promised = false;
    this.epochBegun = false;
    this.announced = false;
    this.states.clear();
    this.provenances.clear();
    this.promises.clear();
    this.incoming.clear();
  }
}

/** Why nothing can be written, in one sentence for the administrator. */
export function whyReadOnly(view: Agreement, quorum: Quorum, accepting: boolean, self: NodeId): string {
  if (!quorum.quorate) return quorum.refused ?? 'There is no quorum.';
  const incompatible = view.incompatibleMembers();
  if (incompatible.length > 0) {
    const nodes = `${incompatible.length === 1 ? 'node' : 'nodes'} ${incompatible.join(', ')}`;
    return `The agent versions on this node and on ${nodes} are incompatible: install the same version on all nodes.`;
  }
  if (!accepting && !view.awaitsMoreMembers(quorum))
    return 'The cluster has quorum, but pmxcfs is running on too few nodes.';
  const { plan } = view;
  if (plan !== null && view.awaitsMoreMembers(quorum)) {
    const nodes = [...plan.mayHaveLostWrites].sort((left, right) => left - right);
    const who = `${nodes.length === 1 ? 'Node' : 'Nodes'} ${nodes.join(', ')}`;
    if (view.isEmptyWithAbsentNodes(quorum.votes))
      return `${who} may have lost writes, and no online node has the files of /etc/pve. Start the other nodes. If they are lost, stop pmxcfs and restore a backup with "pmxcfs restore FILE".`;
    return `${who} may have lost writes, because the local pmxcfs database is new or was restored from a backup. Writing resumes when all nodes are online, or when enough nodes that were not restored are online.`;
  }
  if (plan?.behind.has(self) === true) return `This node is receiving the state of node ${plan.leader}.`;
  return 'The members are synchronizing their state.';
}
