/**
 * Replication within one view: from the agreement on a state (agreement.ts) to operations that are applied when they are
 * delivered, acknowledged when they are on disk, and answered when a majority has them. Nothing of it is valid in
 * another view.
 */
import { err } from '../result.ts';
import { slowdownFor } from '../totem/crowd.ts';
import type { NodeId } from '../totem/ids.ts';
import { sameBytes } from '../totem/bytes.ts';
import { decodeOperation } from '../tree/codec.ts';
import { sameVersion, type Version } from '../tree/types.ts';
import {
  AheadAcks,
  DELAYS,
  HistoryMarks,
  MemberAcks,
  mustAckPromptly,
  OwedAcks,
  OwnAcks,
  WaitingSenders,
  type WhenStored,
} from './acknowledgements.ts';
import { Agreement, whyReadOnly, type EpochPlan } from './agreement.ts';
import {
  DIRECT_ACKS,
  encodeMessage,
  GENERATION,
  type AckMessage,
  type DifferenceMessage,
  type DigestMessage,
  type OperationMessage,
  type Piece,
  type ReplicaMessage,
} from './messages.ts';
import { epochAhead, nextEpoch } from './next-epoch.ts';
import type { NodeState } from './node-state.ts';
import type { ReplicatedState } from './replicated-state.ts';
import { StateReceiver, StateSender } from './state-transfer.ts';
import type { Submissions } from './submissions.ts';
import type { Quorum, ReplicaConfig, ReplicaEffect, ReplicaInput, StoreRecord } from './types.ts';

type ViewInput = Extract<ReplicaInput, { kind: 'view' }>;

/** The state that outlives the view, and the replica's effects. */
export interface ReplicationPort {
  readonly config: ReplicaConfig;
  readonly nodeState: NodeState;
  readonly submissions: Submissions;
  effect(effect: ReplicaEffect): void;
  /** `urgent`: a writer waits for the record; true by default. */
  store(record: StoreRecord, then: WhenStored, urgent?: boolean): void;
  /** Milliseconds of a monotonic clock. */
  now(): number;
  /** The effect `direct` does not reach this member. */
  isUnreached(member: NodeId): boolean;
  /** Until when an operation submitted now waits for the members to agree. */
  agreementDeadline(): number;
}

export class ViewReplication {
  private readonly view: Agreement;
  private readonly port: ReplicationPort;
  private quorum: Quorum;
  /** The members have enough votes. */
  private hasVotes: boolean;
  /** By sender, what `mustAckPromptly` said in this epoch. */
  private readonly prompt = new Map<NodeId, boolean>();
  /** Set if this node leads and other members are behind. */
  private stateSender: StateSender | null = null;
  /** Set while this node is behind. */
  private stateReceiver: StateReceiver | null = null;
  private marks = new HistoryMarks();
  private acks = new MemberAcks();
  private ownAcks = new OwnAcks();
  private waitingSenders = new WaitingSenders();
  /** The acks that this node will send directly, and those that it will multicast. */
  private lateAcks = new OwedAcks();
  private orderedAcks = new OwedAcks();
  private readonly slowdown: number;
  /** From then on no member is told anything outside of the total order: see `tellSenders`. */
  private hasRingEnded = false;
  private aheadAcks = new AheadAcks();
  /** The newest ack of each member that arrived while this node was behind and could not compare histories. */
  private readonly earlyAcks = new Map<NodeId, AckMessage>();
  private keptEpoch = false;
  /** This node's answer to the last comparison of all replicas. */
  private compared: { readonly version: Version; readonly digest: Uint8Array } | null = null;

  constructor({ ring, members, quorum }: ViewInput, port: ReplicationPort) {
    this.view = new Agreement(ring, members);
    this.quorum = quorum;
    this.hasVotes = this.countVotes();
    this.port = port;
    this.slowdown = slowdownFor(members.length - 1);
  }

  /** `count`: how many views this process has seen. */
  sayHello(count: number): void {
    this.multicast({ kind: 'hello', session: this.port.config.session, count, ...GENERATION });
  }

  /**
   * Quorum of the ring is not enough: an engine can run on nodes where pmxcfs does not, and only a majority of replicas
   * knows every write that was answered.
   */
  get quorate(): boolean {
    if (!this.hasVotes) return false;
    if (this.view.epochBegun) return true;
    const { members } = this.view;
    const { predecessors = [] } = this.quorum;
    return predecessors.every((one) => this.votesOf(one.nodes.filter((node) => members.includes(node))) >= one.votes);
  }
  private countVotes(): boolean {
    const votes = this.votesOf(this.view.members);
    return this.quorum.quorate && votes >= this.quorum.needed && votes > 0;
  }
  private votesOf(nodes: readonly NodeId[]): number {
    return nodes.reduce((sum, node) => sum + (this.quorum.votes.get(node) ?? 0), 0);
  }

  /** The members have quorum and can agree on a state, or have done so. */
  get accepting(): boolean {
    if (!this.quorate) return false;
    if (this.view.epochBegun) return true;
    return !this.view.awaitsMoreMembers(this.quorum) && this.view.incompatibleMembers().length === 0;
  }

  /** This node has the view's state and applies operations. */
  get synced(): boolean {
    return this.view.epochBegun && this.stateReceiver === null;
  }

  /** Whether the tree is kept, as ReplicaStatus explains. */
  get kept(): boolean {
    return this.synced && this.keptEpoch;
  }

  /** One sentence for the administrator. */
  whyReadOnly(): string {
    return whyReadOnly(this.view, this.quorum, this.accepting, this.port.config.self);
  }

  /** A loss of quorum is announced: other members may already rely on this one. */
  setQuorum(quorum: Quorum): void {
    const before = this.quorate;
    this.quorum = quorum;
    this.hasVotes = this.countVotes();
    this.prompt.clear();
    if (this.quorate) {
      this.announce();
      this.promise();
      this.answerStored();
    } else if (before) this.announceAgain();
  }

  /** This node's summary has changed: a new round tells the members. */
  announceAgain(): void {
    const { tag, round, announced } = this.view;
    if (tag !== null && announced) this.multicast({ kind: 'unready', tag, round });
  }

  deliver(sender: NodeId, message: ReplicaMessage): void {
    const { view } = this;
    const { config } = this.port;
    if (message.kind === 'hello') {
      if (view.hello(sender, message, config.hash)) this.announce();
      return;
    }
    if (!view.isCurrent(message)) {
      if (message.kind === 'operation' && message.tag === view.tag) this.requeue(sender, message);
      return;
    }
    switch (message.kind) {
      case 'provenance':
        return view.provenance(sender, message);
      case 'state': {
        const plan = view.state(sender, message);
        return plan === null ? undefined : this.carryOut(plan);
      }
      case 'inventory':
        if (sender === config.self) this.send('inventory', this.stateReceiver?.inventoryDelivered() ?? []);
        return this.send('difference', this.stateSender?.inventory(sender, message) ?? []);
      case 'difference':
        if (sender === config.self) return this.send('difference', this.stateSender?.delivered() ?? []);
        return sender === view.plan?.leader ? this.onDifference(message) : undefined;
      case 'promise':
        return view.promise(sender, message) ? this.beginEpoch() : undefined;
      case 'operation':
        return this.onOperation(sender, message);
      case 'ack':
        return this.onAck(sender, message);
      case 'answered':
        return this.onAnswered(sender, message.floor);
      case 'compare':
        return this.onCompare();
      case 'digest':
        return this.onDigest(sender, message);
      case 'unready':
        view.reset();
        [this.stateSender, this.stateReceiver] = [null, null];
        this.earlyAcks.clear();
        return this.announce();
    }
  }

  /** A member's message outside of the total order. */
  direct(sender: NodeId, message: ReplicaMessage): void {
    if (message.kind !== 'ack' || !this.view.isCurrent(message)) return;
    if (this.synced && message.index > this.port.nodeState.replicated.version.index)
      this.aheadAcks.add(sender, message);
    else this.onAck(sender, message);
  }

  /** The ring has ended: what is delivered from now on may be missing on other members. */
  ringEnded(): void {
    this.hasRingEnded = true;
  }

  /** Direct acks no longer reach these members. The last ones may be lost, so the total order repeats them. */
  pathsLost(members: readonly NodeId[]): void {
    if (!this.synced || !members.some((member) => this.view.members.includes(member))) return;
    this.ownAcks.request(this.port.nodeState.replicated.version.index);
    this.hurry();
  }

  private multicast(message: ReplicaMessage): void {
    this.port.effect({ kind: 'multicast', payload: encodeMessage(message) });
  }

  // --- agreement ---

  /** Multicasts the summary of this node's state, once in every round and only with quorum. */
  private announce(): void {
    const { view } = this;
    if (view.tag === null || view.announced || !this.quorate) return;
    view.announced = true;
    const { provenance, ...summary } = this.port.nodeState.summary();
    const byHand = this.quorum.byHand === true;
    this.multicast({ kind: 'provenance', tag: view.tag, round: view.round, provenance, byHand });
    const promised = byHand ? epochAhead(view.ring, summary.promised) : summary.promised;
    this.multicast({ kind: 'state', tag: view.tag, round: view.round, ...summary, promised });
  }

  private carryOut({ behind, leader, state }: EpochPlan): void {
    const { config, nodeState } = this.port;
    const { replicated } = nodeState;
    if (behind.has(config.self)) this.stateReceiver = new StateReceiver(replicated.tree, state.digest, config);
    if (leader === config.self && behind.size > 0) this.stateSender = new StateSender(replicated, behind, config);
    this.promise();
    this.send('inventory', this.stateReceiver?.begin() ?? []);
  }

  /** Stores the promise, and then multicasts it: once in a round, when enough members are present. */
  private promise(): void {
    const { view } = this;
    const { plan, tag, round } = view;
    if (tag === null || plan === null || view.promised) return;
    if (view.awaitsMoreMembers(this.quorum)) return this.port.submissions.refuseQueued();
    view.promised = true;
    const { epoch } = plan;
    this.port.store(this.port.nodeState.promise(epoch), { kind: 'promise', tag, round, epoch });
  }

  private send(kind: 'inventory' | 'difference', pieces: readonly Piece[]): void {
    const { tag, round } = this.view;
    if (tag === null) return;
    for (const piece of pieces) this.multicast({ kind, tag, round, ...piece });
  }

  private onDifference(message: DifferenceMessage): void {
    const { stateReceiver, view } = this;
    const outcome = stateReceiver?.difference(message) ?? null;
    if (stateReceiver === null || outcome === null) return;
    if (outcome.ok) return view.epochBegun ? this.adopt(stateReceiver) : undefined;
    // The state is sent only once in a view. Without it this node can acknowledge nothing.
    const reason = `The state received from node ${view.plan?.leader ?? 0} is damaged: ${outcome.error}.`;
    this.port.effect({ kind: 'fault', reason });
  }

  /** All members have promised: the epoch begins at this position of the total order on every member. */
  private beginEpoch(): void {
    this.marks = new HistoryMarks();
    if (this.stateReceiver !== null) return this.adopt(this.stateReceiver);
    this.epochBegun(this.port.nodeState.beginEpoch(nextEpoch(this.view, this.quorum)));
  }

  /** Replaces this node's state when the epoch has begun and the leader's state is complete, whichever comes last. */
  private adopt({ state, buffered }: StateReceiver): void {
    if (state === null) return;
    const { record, lost, hasAcknowledged } = this.port.nodeState.adopt(
      state,
      nextEpoch(this.view, this.quorum),
      (replicated) => {
        for (const { sender, message } of buffered) this.apply(replicated, sender, message);
      },
    );
    if (lost !== null) this.port.effect({ kind: 'setAside', image: lost, hasAcknowledged });
    this.stateReceiver = null;
    this.epochBegun(record);
    this.port.effect({ kind: 'replaced' });
  }

  /** From here on this node has the view's state. */
  private epochBegun(record: StoreRecord): void {
    const { nodeState, submissions } = this.port;
    const { tag, round } = this.view;
    const { replicated } = nodeState;
    this.acks = new MemberAcks();
    this.prompt.clear();
    this.keptEpoch = false;
    this.ownAcks = new OwnAcks();
    this.aheadAcks = new AheadAcks();
    this.waitingSenders = new WaitingSenders();
    this.lateAcks = new OwedAcks();
    this.orderedAcks = new OwedAcks();
    // Operations that were applied before the view are answered when a majority has stored this state.
    this.ownAcks.request(replicated.version.index);
    this.port.store(record, { kind: 'ack', version: replicated.version });
    if (tag !== null) submissions.epochBegun({ tag, round }, replicated);
    for (const [sender, ack] of this.earlyAcks) this.onAck(sender, ack);
    this.earlyAcks.clear();
  }

  // --- operations ---

  /** Sends queued operations of this node if it is in sync. */
  sendQueued(): void {
    const { tag, round } = this.view;
    if (this.synced && tag !== null) this.port.submissions.sendQueued({ tag, round });
  }

  private onOperation(sender: NodeId, message: OperationMessage): void {
    if (!this.view.epochBegun) return this.requeue(sender, message);
    if (this.stateReceiver !== null) {
      if (this.stateReceiver.buffer(sender, message)) return;
      const reason = 'The cluster is writing faster than this node can synchronize, so pmxcfs is restarting.';
      return this.port.effect({ kind: 'fault', reason });
    }
    const { config, nodeState, submissions } = this.port;
    const { replicated } = nodeState;
    const done = this.apply(replicated, sender, message);
    if (done === null) return;
    const { version } = replicated;
    const isPrompt = this.mustAckPromptly(sender);
    this.oweAck(sender, message, version.index, isPrompt);
    if (done.ok) {
      this.port.store(done.value, { kind: 'ack', version }, isPrompt || sender === config.self);
      this.port.effect({ kind: 'changed', change: done.value.change, writer: sender });
    }
    const submission = submissions.find(sender, message);
    if (submission !== undefined) submissions.delivered(submission, done.ok ? null : done.error, version);
    if (!done.ok && (isPrompt || submission !== undefined)) {
      // The error follows from the present state, so the sender waits until a majority has stored that state.
      this.hurry();
      this.answerStored();
    }
    for (const [member, ack] of this.aheadAcks.take(version.index)) this.onAck(member, ack);
    if (submission !== undefined) this.sendQueued();
  }

  /** Null if parts of the operation are missing, or the state already contains it. */
  private apply(
    replicated: ReplicatedState,
    node: NodeId,
    message: OperationMessage,
  ): ReturnType<ReplicatedState['apply']> | null {
    const whole = this.view.partsFrom(node).add(message);
    if (whole === null) return null;
    const operation = decodeOperation(whole);
    // Cannot happen: the sender has checked it, and all members speak one generation.
    if (!operation.ok) return err('EINVAL');
    const { session, counter, floor, mtimeS } = message;
    if (replicated.contains(node, session, counter)) return null;
    const done = replicated.apply({ node, session, counter, floor, mtimeS, operation: operation.value });
    if (done.ok) this.marks.applied(replicated.version.index, node, session, counter);
    return done;
  }

  /** The operation was delivered between two rounds: no member applies it, and its sender sends it again. */
  private requeue(sender: NodeId, message: OperationMessage): void {
    const { submissions } = this.port;
    const submission = submissions.find(sender, message);
    if (submission?.progress.kind !== 'sent') return;
    submissions.notApplied(submission, this.port.agreementDeadline());
    if (!this.quorate) submissions.answer(submission, 'EACCES');
  }

  // --- comparison of the replicas ---

  /** The member with the lowest id asks all members for their digests. */
  compare(): void {
    const { members, tag, round } = this.view;
    const isLowest = members.every((member) => member >= this.port.config.self);
    if (this.synced && tag !== null && isLowest) this.multicast({ kind: 'compare', tag, round });
  }

  private onCompare(): void {
    const { tag, round } = this.view;
    if (!this.synced || tag === null) return;
    const { replicated } = this.port.nodeState;
    this.compared = { version: replicated.version, digest: replicated.digest(this.port.config.hash) };
    this.multicast({ kind: 'digest', tag, round, ...this.compared });
  }

  private onDigest(sender: NodeId, { digest, version }: DigestMessage): void {
    const { compared } = this;
    if (!this.synced || compared === null || !sameVersion(compared.version, version)) return;
    if (!sameBytes(compared.digest, digest)) this.port.effect({ kind: 'differs', node: sender, version });
  }

  // --- acknowledgements ---

  /** Records are on stable storage: does what waited for them, in order. */
  stored(all: readonly WhenStored[]): void {
    for (const then of all) {
      if (then.kind === 'promise' && this.view.isCurrent(then)) this.multicast(then);
      if (then.kind === 'ack' && then.version.epoch === this.port.nodeState.replicated.version.epoch)
        this.ownAcks.stored(then.version.index);
    }
    this.marks.stored(this.ownAcks.storedIndex);
    this.tellSenders();
    this.acknowledge();
    this.answerStored();
  }

  private oweAck(sender: NodeId, { counter, floor }: OperationMessage, index: number, isPrompt: boolean): void {
    const now = this.port.now();
    this.onAnswered(sender, floor);
    if (this.reachesDirectly(sender)) {
      if (isPrompt) this.waitingSenders.add(sender, index);
      this.lateAcks.add(sender, counter, now, DELAYS.late * this.slowdown);
      this.orderedAcks.add(sender, counter, now, DELAYS.repeat * this.slowdown);
      return;
    }
    if (isPrompt) this.ownAcks.request(index);
    if (sender === this.port.config.self) this.orderedAcks.add(sender, counter, now, DELAYS.own * this.slowdown);
    else if (!isPrompt) this.orderedAcks.add(sender, counter, now, DELAYS.standIn);
  }

  private onAnswered(sender: NodeId, floor: number): void {
    // This node's own ack stays due: the history of the others is confirmed by it.
    if (sender === this.port.config.self) return;
    this.lateAcks.answered(sender, floor, this.port.now());
    this.orderedAcks.answered(sender, floor, this.port.now());
  }

  private mustAckPromptly(sender: NodeId): boolean {
    const known = this.prompt.get(sender);
    if (known !== undefined) return known;
    const must = this.isAwaited(this.port.config.self, sender);
    this.prompt.set(sender, must);
    return must;
  }

  /** The members that acknowledge this node's operations at once. */
  awaitedMembers(): NodeId[] {
    return this.view.members.filter((member) => this.isAwaited(member, this.port.config.self));
  }

  private isAwaited(member: NodeId, sender: NodeId): boolean {
    const { members, plan } = this.view;
    return mustAckPromptly(member, sender, { members, behind: plan?.behind ?? new Set(), quorum: this.quorum });
  }

  /** When `timer` is due, in the unit of `now`; Infinity for never. */
  deadline(): number {
    return this.synced ? Math.min(this.orderedAcks.due, this.lateAcks.due) : Infinity;
  }
  timer(): void {
    const { tag, round } = this.view;
    if (!this.synced || tag === null) return;
    const now = this.port.now();
    const late = this.lateAcks.take(now);
    const ordered = this.orderedAcks.take(now);
    if (late.length + ordered.length === 0) return;
    const { index } = this.port.nodeState.replicated.version;
    for (const sender of late) this.waitingSenders.add(sender, index);
    if (ordered.length > 0) this.ownAcks.request(index);
    this.hurry();
    if (ordered.includes(this.port.config.self))
      this.multicast({ kind: 'answered', tag, round, floor: this.port.submissions.floor() });
  }

  /** Sends the requested acks as soon as the disk has their records. */
  private hurry(): void {
    if (this.ownAcks.storedIndex < this.port.nodeState.replicated.version.index) this.port.effect({ kind: 'flush' });
    this.acknowledge();
    this.tellSenders();
  }

  private acknowledge(): void {
    const index = this.synced ? this.ownAcks.next() : null;
    const ack = index === null ? null : this.ackOf(index);
    if (ack !== null) this.multicast(ack);
  }

  private ackOf(index: number): AckMessage | null {
    const { tag, round } = this.view;
    const { epoch } = this.port.nodeState.replicated.version;
    return tag === null ? null : { kind: 'ack', tag, round, epoch, index, mark: this.marks.markAt(index) };
  }

  private reachesDirectly(member: NodeId): boolean {
    if (this.hasRingEnded || member === this.port.config.self) return false;
    return !this.port.isUnreached(member) && this.view.understands(member, DIRECT_ACKS);
  }

  /**
   * Tells the members that wait for this node's disk. They may answer their callers now, so that this node's history must
   * prevail from here on (`confirmed` in replica.ts). It is certain, because everything in it was delivered before the ring ended.
   */
  private tellSenders(): void {
    if (!this.synced) return;
    const index = this.ownAcks.storedIndex;
    const senders = this.waitingSenders.stored(index);
    const ack = senders.length === 0 || this.hasRingEnded ? null : this.ackOf(index);
    if (ack === null) return;
    this.port.nodeState.confirm(index);
    const payload = encodeMessage(ack);
    for (const to of senders) this.port.effect({ kind: 'direct', to, payload });
  }

  private onAck(sender: NodeId, message: AckMessage): void {
    if (!this.view.epochBegun || message.epoch !== this.view.plan?.epoch) return;
    if (this.stateReceiver !== null) return void this.earlyAcks.set(sender, message);
    // After a gap the ack may be about another history than this node's: then it proves nothing here.
    if (this.marks.confirms(message.index, message.mark)) this.acks.note(sender, message.index);
    if (sender === this.port.config.self) {
      this.ownAcks.delivered();
      this.acknowledge();
    }
    this.answerStored();
  }

  /** Answers the operations that a majority has stored. */
  private answerStored(): void {
    if (!this.synced) return;
    const { nodeState, submissions } = this.port;
    // This node's own disk counts only up to where another member has the same history.
    const own = Math.min(this.ownAcks.storedIndex, this.marks.confirmed);
    this.acks.note(this.port.config.self, own);
    nodeState.confirm(own);
    const index = this.acks.majorityIndex(this.view.members, this.quorum);
    if (!this.keptEpoch && index >= 0 && this.ownAcks.storedIndex >= 0) {
      this.keptEpoch = true;
      const record = nodeState.dropForks();
      if (record !== null) this.port.store(record, { kind: 'nothing' });
    }
    submissions.majorityStored({ epoch: nodeState.replicated.version.epoch, index });
  }
}
