/**
 * The Totem single-ring protocol (Amir, Moser, Melliar-Smith, Agarwal, Ciarfella 1995) as a state machine:
 * `step(input, now)` returns the effects to carry out, in order. It has no clock, socket or randomness.
 * This file is the membership protocol (gather, commit, recovery, operational); token-holder.ts passes the token.
 */
import { Delivery } from './delivery.ts';
import { nextSequence, sameRing, type NodeId, type RingId } from './ids.ts';
import { JoinSender } from './join-sender.ts';
import { MessageLog, MAX_LOGGED } from './message-log.ts';
import {
  decode,
  type CommitEntry,
  type CommitPacket,
  type JoinPacket,
  type MergePacket,
  type MessagePacket,
  type OldRing,
  type TokenPacket,
} from './packet.ts';
import { Patience } from './patience.ts';
import { planRecovery, type RecoveryPlan } from './recovery.ts';
import { causeOfJoin, type Absence, type RingCause } from './ring-change.ts';
import type { RingConfig, RingEffect, RingInput } from './ring-types.ts';
import { RingContext, type TimerName } from './ring-context.ts';
import { AbsentNodes } from './absent-nodes.ts';
import { predecessorOf, TokenHolder, type Course } from './token-holder.ts';
import { Versions } from './versions.ts';

const RECONFIGURED = { kind: 'reconfigured' } as const;
/**
 * Milliseconds for a last look at the sockets before the token counts as lost. An event loop that was held up may run timers
 * before it reads the packets that came meanwhile, and the token may be among them.
 */
const LAST_LOOK = 20;

/** A ring whose members are agreed and which is not installed yet. */
interface Forming extends Course {
  /** Null until the commit packet has collected the state of every member. */
  readonly plan: RecoveryPlan | null;
  /** Nodes that said goodbye to any of its members. */
  readonly left: readonly NodeId[];
}

export class Ring {
  private readonly context: RingContext;
  private readonly delivery: Delivery;
  private readonly token: TokenHolder;
  private readonly absentNodes = new AbsentNodes();
  private readonly versions: Versions;
  private readonly joins: JoinSender;
  private readonly patience: Patience;
  /** The time at which the last look at the sockets ends. */
  private lastLookEnds = NaN;

  private ring: RingId;
  private members: readonly NodeId[] = [];
  private forming: Forming | null = null;
  /**
   * Nodes that do not get the packets of this one. Though they may be heard, no ring can be formed with them, and each attempt would
   * break the present one.
   */
  private readonly unreachable = new Set<NodeId>();
  /** Nodes that said goodbye since the last view. */
  private left = new Set<NodeId>();

  constructor(config: RingConfig) {
    this.context = new RingContext(config);
    // No real ring has this id (their sequences are multiples of 4): a restarted node shares no history with the
    // members of its last ring, even where it was that ring's representative.
    this.ring = { representative: config.self, sequence: config.sequence + 1 };
    this.joins = new JoinSender(this.context);
    this.patience = new Patience(this.context);
    this.delivery = new Delivery(config.self, (effect) => this.context.effects.push(effect));
    this.token = new TokenHolder(this.context, this.delivery, this.ring);
    this.versions = new Versions(this.context, this.absentNodes);
  }

  /** Bytes that wait for the token, for the caller's back-pressure. */
  get backlog(): number {
    return this.delivery.outbox.bytes;
  }

  /** When `step({kind: 'timer'})` is due, in the unit of `now`; Infinity when nothing is. */
  deadline(): number {
    return this.context.timers.earliest();
  }

  /** `now` in milliseconds, with fractions; never less than the last one. */
  step(input: RingInput, now: number): RingEffect[] {
    const { context } = this;
    context.beginStep(now);
    switch (input.kind) {
      case 'start':
        if (context.phase === 'stopped') this.gather({ kind: 'started' });
        break;
      case 'packet':
        this.receive(input.bytes);
        break;
      case 'timer':
        this.expireDue();
        break;
      case 'multicast':
        this.delivery.outbox.push(input.payload, input.safe);
        if (context.phase === 'operational' && input.isFollowed !== true) this.token.hurry();
        break;
      case 'awaits':
        this.token.awaits(input.members);
        break;
      case 'reachable':
        this.unreachable.delete(input.node);
        this.reachable(input.node);
        break;
      case 'unreachable':
        this.unreachable.add(input.node);
        break;
      case 'datagram':
        context.configure({ ...context.config, datagram: input.bytes, window: input.window });
        break;
      case 'patient':
        context.configure({ ...context.config, patient: input.patient });
        break;
      case 'peers':
        this.reconfigure({ ...context.config, peers: input.peers, timeouts: input.timeouts, version: input.version });
        break;
      case 'quorate':
        this.versions.quorate = input.quorate;
        break;
      case 'leave':
        this.leave();
        break;
    }
    return context.effects;
  }

  // --- inputs ---

  private receive(bytes: Uint8Array): void {
    const packet = decode(bytes, this.context.tag);
    if (packet === null || packet.sender === this.context.self || this.context.phase === 'stopped') return;
    if (!this.context.known.has(packet.sender)) return;
    const wantsRing = packet.kind === 'merge' || (packet.kind === 'join' && !packet.leaving);
    if (wantsRing && this.unreachable.has(packet.sender)) return;
    switch (packet.kind) {
      case 'message':
        return this.onMessage(packet, bytes);
      case 'token':
        return this.onToken(packet);
      case 'join':
        return this.onJoin(packet);
      case 'commit':
        return this.onCommit(packet);
      case 'merge':
        return this.onMerge(packet);
      case 'wake':
        if (this.context.phase === 'operational') this.token.wake(packet.ring);
    }
  }

  private expireDue(): void {
    const { timers, now } = this.context;
    // A node that was paused for longer than the token timeout must not send the token that it still holds.
    const tokenDue = timers.at('token');
    if (tokenDue <= now) {
      timers.stop('token');
      if (tokenDue === this.lastLookEnds || this.token.isHere) this.expire('token');
      else {
        timers.stop('retransmit');
        this.context.after('token', LAST_LOOK);
        this.lastLookEnds = timers.at('token');
      }
    }
    this.patience.excuseOwnDelay(LAST_LOOK);
    for (let name = timers.take(now); name !== null; name = timers.take(now)) this.expire(name);
  }

  private expire(name: TimerName): void {
    switch (name) {
      case 'token':
        return this.gather({ kind: 'token-lost', by: this.context.self });
      case 'retransmit':
        return this.token.passAgain();
      case 'hold':
        return this.token.release(true);
      case 'join':
        this.joins.repeat();
        return this.tryCommit();
      case 'consensus':
        return this.consensusExpired();
      case 'merge':
        return this.announce();
      case 'outdated':
        // The nodes with the newer version are gone.
        return this.gather(RECONFIGURED);
    }
  }

  private reachable(node: NodeId): void {
    this.absentNodes.welcome(node);
    if (this.context.phase === 'gather') this.context.send([node], this.joins.packet(false));
    else if (this.context.phase === 'operational' && !this.members.includes(node) && this.isRepresentative()) {
      this.context.send([node], this.mergePacket());
    }
  }

  private reconfigure(config: RingConfig): void {
    const { context } = this;
    const before = context.config.version;
    context.configure(config);
    if (context.phase === 'outdated') {
      if (this.versions.isSatisfied()) this.gather(RECONFIGURED);
      return;
    }
    const removed = this.members.filter((node) => !context.known.has(node));
    if (context.phase === 'gather') {
      // The nodes that have agreed did so under the old configuration.
      if (removed.length > 0 || before !== config.version) this.gather(RECONFIGURED, [], removed);
    } else if (removed.length > 0 && context.phase !== 'stopped') this.gather(RECONFIGURED, [], removed);
    else if (context.phase === 'operational') this.announce();
  }

  private leave(): void {
    const { context } = this;
    if (context.phase === 'stopped') return;
    context.send(context.config.peers, this.joins.packet(true));
    this.token.stop();
    context.timers.clear();
    this.forming = null;
    context.enter('stopped');
  }

  // --- other rings ---

  private isRepresentative(): boolean {
    return this.members[0] === this.context.self;
  }
  private mergePacket(): MergePacket {
    const { self, config } = this.context;
    return { kind: 'merge', sender: self, ring: this.ring, version: config.version };
  }

  /** The nodes of corosync.conf that are not in this ring. Empty on all nodes but the representative, which invites them to merge. */
  private absentPeers(): readonly NodeId[] {
    if (!this.isRepresentative()) return [];
    return this.context.config.peers.filter((node) => !this.members.includes(node));
  }
  private announce(): void {
    if (this.context.phase !== 'operational') return;
    this.context.send(this.absentPeers(), this.mergePacket());
    this.announceLater();
  }
  /** Sets the timer for the next invitation. While no node is absent there is no timer, because it would wake up an idle node. */
  private announceLater(): void {
    if (this.absentPeers().length > 0) this.context.after('merge', this.context.timeouts.merge);
  }

  private onMerge(packet: MergePacket): void {
    const { context } = this;
    const { sender } = packet;
    if (sameRing(packet.ring, this.ring)) return;
    if (context.phase === 'gather') {
      if (this.joins.gathering.knows(sender) || !this.admits(packet)) return;
      this.joins.gathering.add(sender);
      this.joins.soon();
    } else if (context.phase === 'outdated') this.versions.stillNewer(packet);
    else if (context.phase === 'operational') {
      if (this.members.includes(sender)) {
        if (packet.ring.sequence > this.ring.sequence) this.gather({ kind: 'left-behind', node: sender });
      } else if (this.admitsToRing(packet) && this.absentNodes.worthTrying(sender, context.now))
        this.gather({ kind: 'merged', node: sender }, [sender]);
    }
  }

  /**
   * A packet of another ring: its sender may be alive in a ring of its own. The packet may also be late, or resent by
   * another node. So this node only tells the sender about its ring, and acts on the answer.
   */
  private foreign(sender: NodeId, ring: RingId): void {
    const { context } = this;
    if (sameRing(ring, this.ring) || this.members.includes(sender)) return;
    if (!this.absentNodes.mayAnswer(sender, context.now, context.timeouts.merge)) return;
    if (context.phase === 'operational') context.send([sender], this.mergePacket());
    else if (context.phase === 'gather') context.send([sender], this.joins.packet(false));
  }

  // --- config_version ---

  /** In the gather state: whether the sender's version allows a common ring. */
  private admits(packet: JoinPacket | MergePacket): boolean {
    const verdict = this.versions.judge(packet, () => this.joins.packet(false), this.context.timeouts.join);
    if (verdict === 'step-back') this.stepBack(packet);
    return verdict === 'same';
  }

  /** In the operational state: whether the version of an absent sender allows a new ring with it. */
  private admitsToRing(packet: JoinPacket | MergePacket): boolean {
    const verdict = this.versions.judge(packet, () => this.mergePacket(), this.context.timeouts.merge);
    if (verdict === 'step-back') this.stepBack(packet);
    else if (verdict !== 'same') this.versions.keptOut(packet);
    return verdict === 'same';
  }

  /** Stays out of every ring until the engine has the newer configuration. Sends nothing, so that no node waits for it. */
  private stepBack(packet: JoinPacket | MergePacket): void {
    const { context } = this;
    this.forming = null;
    this.token.stop();
    context.timers.clear();
    context.enter('outdated');
    context.ringEnded({ kind: 'outdated', node: packet.sender });
    this.versions.stepBack(packet);
  }

  // --- gather: agree on the members of the next ring ---

  /** `gone`: members that are known not to come along. */
  private gather(cause: RingCause, more: readonly NodeId[] = [], gone: readonly NodeId[] = []): void {
    const { context } = this;
    context.ringEnded(cause);
    this.patience.gatherBegins(this.members);
    this.forming = null;
    this.token.stop();
    context.timers.stop('merge');
    context.timers.stop('outdated');
    const known = [...this.members, ...more].filter((node) => context.known.has(node));
    context.enter('gather');
    this.joins.begin(known, gone, { kind: cause.kind === 'stopped' ? 'stopped' : 'removed' });
  }

  private onJoin(join: JoinPacket): void {
    const { context } = this;
    if (context.phase === 'outdated') return join.leaving ? undefined : this.versions.stillNewer(join);
    if (join.leaving) return this.onGoodbye(join);
    // The join has waited in the socket, and its round may be long over. A verdict that still holds is repeated.
    if (join.fail.length > 0 && context.hasJustWoken(context.timeouts.consensus / 2)) return;
    if (context.phase !== 'gather') {
      if (!this.breaksRing(join)) return;
      this.gather(causeOfJoin(join, this.members), [join.sender, ...join.proc]);
    }
    if (!this.admits(join)) {
      if (context.phase === 'gather') this.exclude(join.sender, { kind: 'other-version' });
      return;
    }
    const isNewcomer = this.joins.gathering.meetsNewcomerIn(join, context.known);
    const verdict = this.joins.gathering.hear(join, context, this.members);
    if (verdict === 'ignored') return;
    if (verdict === 'learned' && isNewcomer) this.patience.newcomerAppears();
    // Not persisted: the sequence of the ring that is formed next is higher, and is persisted.
    context.sequence = Math.max(context.sequence, join.sequence);
    if (verdict === 'learned') this.joins.changed();
    else if (verdict === 'behind') this.joins.teach(join.sender);
    else if (verdict === 'repeats') this.joins.answer(join.sender);
    this.tryCommit();
  }

  private exclude(node: NodeId, absence: Absence): void {
    if (!this.joins.gathering.exclude(node, absence)) return;
    this.joins.changed();
    this.tryCommit();
  }

  /** The ring that is being formed, or the installed one. */
  private standing(): Pick<Course, 'ring' | 'members'> {
    return this.forming ?? { ring: this.ring, members: this.members };
  }

  /** Whether a join means that the present ring, or the one being formed, must give way to a new one. */
  private breaksRing(join: JoinPacket): boolean {
    const { members, ring } = this.standing();
    if (members.includes(join.sender)) {
      // The join was sent before this ring was formed, and came late.
      if (join.sequence < ring.sequence) return false;
    } else {
      // Finish the ring that is being formed first: its members will hear the newcomer's next join.
      if (this.forming !== null || !this.admitsToRing(join)) return false;
    }
    // The sender has given up on some members in its round. An answer would break this ring and spread that verdict
    // in it. Once the sender has its own ring, the two merge.
    return !join.fail.some((node) => members.includes(node));
  }

  private onGoodbye(join: JoinPacket): void {
    const { members } = this.standing();
    // The sender may not know of the ring that is being formed. The commit packet would wait for it until the token timeout.
    if (join.sequence < this.ring.sequence) return;
    if (this.members.includes(join.sender)) this.left.add(join.sender);
    if (this.context.phase === 'gather') this.exclude(join.sender, { kind: 'stopped' });
    else if (members.includes(join.sender)) this.gather({ kind: 'stopped', node: join.sender }, [], [join.sender]);
  }

  private consensusExpired(): void {
    const { context } = this;
    const { gathering } = this.joins;
    if (context.phase !== 'gather') return;
    const consensusMs = this.joins.consensusMs();
    if (!gathering.consensus()) gathering.giveUp(this.patience.spared());
    else if (gathering.candidates()[0] !== context.self) {
      // All agree, but no commit packet came: the representative may be dead, so ask everyone again.
      gathering.disagree();
      this.patience.commitIsLate(gathering.candidates(), consensusMs);
    }
    this.joins.send();
    context.after('consensus', this.patience.nextVerdictMs(consensusMs));
    this.tryCommit(true);
  }

  /** The lowest id of the agreed set forms the ring. A node forms one alone only after the consensus timeout. */
  private tryCommit(waited = false): void {
    const { context } = this;
    const { gathering } = this.joins;
    if (context.phase !== 'gather') return;
    const members = gathering.candidates();
    if (members[0] !== context.self || !gathering.consensus()) return;
    if (members.length === 1 && !waited && context.known.size > 1) return;
    // Some nodes are missing: wait one join interval for nodes that start a little later.
    const early = context.now < gathering.since + context.timeouts.join;
    if (early && !waited && members.length < context.known.size) return;
    const sequence = nextSequence(context.sequence, context.config.sequence);
    const ring: RingId = { representative: context.self, sequence };
    const entries = members.map((node): CommitEntry => ({ node, old: node === context.self ? this.oldRing() : null }));
    this.form(ring, members);
    if (members.length > 1) return this.token.pass({ kind: 'commit', sender: context.self, ring, entries });
    this.recover(entries);
    this.install();
  }

  // --- commit: the commit packet goes round twice and collects the state of every member ---

  private oldRing(): OldRing {
    const { aru, high } = this.delivery.log;
    return { ring: this.ring, aru, high, stable: this.delivery.stable, left: [...this.left] };
  }

  /** The ring's sequence is persisted before any packet is sent on the ring. */
  private form(ring: RingId, members: readonly NodeId[]): void {
    const { context } = this;
    context.sequence = ring.sequence;
    context.effects.push({ kind: 'persist', sequence: ring.sequence });
    this.forming = { ring, members, log: new MessageLog(), plan: null, left: [] };
    this.token.follow(this.forming);
    context.timers.stop('join');
    context.timers.stop('consensus');
    context.after('token', context.timeouts.token);
    context.enter('commit');
  }

  private onCommit(commit: CommitPacket): void {
    const { self, phase } = this.context;
    const members = commit.entries.map((entry) => entry.node);
    if (commit.sender !== predecessorOf(self, members)) return;
    const complete = commit.entries.every((entry) => entry.old !== null);
    if (commit.entries.some(({ old }) => old !== null && Math.abs(old.high - old.aru) > MAX_LOGGED)) return;
    if (phase === 'gather') {
      const agreed = this.joins.gathering.candidates();
      const same = agreed.length === members.length && agreed.every((node, index) => node === members[index]);
      if (!same || commit.ring.sequence <= this.context.sequence || complete) return;
      this.form(commit.ring, members);
      const entries = commit.entries.map((entry) => (entry.node === self ? { ...entry, old: this.oldRing() } : entry));
      return this.token.pass({ ...commit, sender: self, entries });
    }
    if (this.forming === null || !sameRing(commit.ring, this.forming.ring) || !complete) return;
    if (phase === 'commit') {
      this.recover(commit.entries);
      this.context.after('token', this.context.timeouts.token);
      this.token.pass({ ...commit, sender: self });
    } else if (phase === 'recovery' && this.forming.members[0] === self) this.token.create();
  }

  // --- recovery: members that come from the same ring exchange its missing messages ---

  private recover(entries: readonly CommitEntry[]): void {
    const { forming, context } = this;
    if (forming === null) return;
    const plan = planRecovery(context.self, this.ring, this.delivery.log, entries, context.tag);
    const left = new Set(entries.flatMap((entry) => entry.old?.left ?? []));
    for (const back of forming.members) left.delete(back);
    this.forming = { ...forming, plan, left: [...left].sort((a, b) => a - b) };
    this.delivery.log.high = plan.high;
    this.token.recover(plan.resend);
    context.enter('recovery');
  }

  /** Delivers the old ring's messages, the transitional configuration and its messages, then the new ring. */
  private install(): void {
    const { forming, context } = this;
    if (forming === null || forming.plan === null) return;
    if (this.members.length > 0) this.delivery.end(this.ring, forming.plan.transitional, forming.plan.stable);
    this.delivery.begin(forming.log);
    const { gathering } = this.joins;
    const lost = gathering.lost(this.members, forming.left);
    for (const node of gathering.procs()) {
      if (forming.members.includes(node)) this.absentNodes.welcome(node);
      else if (!this.members.includes(node)) this.absentNodes.failed(node, context.now, context.timeouts.token);
    }
    this.ring = forming.ring;
    this.members = forming.members;
    this.forming = null;
    this.left.clear();
    this.versions.quorate = false;
    context.enter('operational');
    const { ring, members } = this;
    const cause = context.takeCause();
    context.effects.push({ kind: 'view', regular: true, ring, members, left: forming.left, cause, lost });
    this.announceLater();
    this.delivery.deliver();
    this.token.settle();
  }

  // --- messages and the token ---

  private onMessage(packet: MessagePacket, bytes: Uint8Array): void {
    const { phase } = this.context;
    const { seq, sender, encapsulated, safe, body, ring } = packet;
    if (this.forming !== null && sameRing(ring, this.forming.ring)) {
      const isNew = this.forming.log.put({ seq, sender, encapsulated, safe, body, packet: bytes });
      if (!isNew) return;
      this.token.heard(seq);
      if (encapsulated) this.takeOld(body);
      return;
    }
    if (this.members.length === 0 || !sameRing(ring, this.ring)) return this.foreign(sender, ring);
    // In recovery it is settled which messages of the old ring are delivered: only the resent ones count.
    if (phase === 'recovery') return;
    const isNewest = seq > this.delivery.log.high;
    if (!this.delivery.log.put({ seq, sender, encapsulated, safe, body, packet: bytes })) return;
    if (phase !== 'operational') return;
    this.token.heard(seq);
    if (isNewest) this.token.isAlive();
    this.delivery.deliver();
    if (this.delivery.outbox.size > 0) this.token.hurry();
  }

  /** A message of the old ring, resent by another of its members on the new one. */
  private takeOld(bytes: Uint8Array): void {
    const old = decode(bytes, this.context.tag);
    if (old?.kind !== 'message' || !sameRing(old.ring, this.ring)) return;
    const { seq, sender, encapsulated, safe, body } = old;
    this.delivery.log.put({ seq, sender, encapsulated, safe, body, packet: bytes });
  }

  private onToken(token: TokenPacket): void {
    const { phase } = this.context;
    if (phase !== 'recovery' && phase !== 'operational') return;
    if (!this.token.accept(token)) {
      if (phase === 'operational') this.foreign(token.sender, token.ring);
      return;
    }
    if (this.forming !== null && token.quiet >= this.forming.members.length) this.install();
    this.token.visit(token);
  }
}
