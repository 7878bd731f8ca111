/**
 * Handles the token of the present ring, or of the one being formed: its visits, passing it on and repeating that, and
 * holding it while the ring is idle (Totem, sections 3 and 4).
 */
import { Bundles } from './bundles.ts';
import { slowdownFor } from './crowd.ts';
import type { Delivery } from './delivery.ts';
import { sameRing, type NodeId, type RingId } from './ids.ts';
import { MAX_LOGGED, type MessageLog } from './message-log.ts';
import { encode, headMessage, MESSAGE_OVERHEAD, type CommitPacket, type TokenPacket } from './packet.ts';
import { mayRest, Rotation, type NextBody, type Visitor } from './rotation.ts';
import type { RingContext } from './ring-context.ts';

/**
 * After a message, a node keeps the token for HOLD_PER_PEER milliseconds for each other member, and for at least BRIEF_HOLD.
 *
 * That time must be longer than a write takes. Otherwise the token goes round after each write, wakes every node, and slows the next one.
 * But a longer time has a price: when a packet is lost, the other nodes wait until the token moves on before they can ask again.
 */
const HOLD_PER_PEER = 2;
const BRIEF_HOLD = 4;
/** A node that sends one message after the other passes the token on after so many milliseconds. */
const MAX_STAY = 50;

/** A ring and the log of its messages. */
export interface Course {
  readonly ring: RingId;
  /** In ring order. */
  readonly members: readonly NodeId[];
  readonly log: MessageLog;
}

export class TokenHolder {
  private readonly context: RingContext;
  private readonly delivery: Delivery;
  private course: Course;
  /** `course.members` without this node. */
  private others: readonly NodeId[] = [];
  /** In a large ring a write takes longer, and a rotation costs more: the token stays longer by this factor (crowd.ts). */
  private slowdown = 1;
  private successor: NodeId | null = null;
  private predecessor: NodeId | null = null;
  /** Messages of the old ring that this node resends, and the position of the next; null when not in recovery. */
  private resend: { readonly packets: readonly Uint8Array[]; at: number } | null = null;

  /** The last token or commit packet that was passed on, until there is a sign that it arrived. */
  private passed: { readonly to: NodeId; readonly packet: Uint8Array; readonly seq: number } | null = null;
  private held: TokenPacket | null = null;
  private lastHop = 0;
  /** When the token came here. */
  private cameAt = 0;
  /** The last rotation took so long that a rest of the token here would exhaust the patience of the other nodes. */
  private isLate = false;
  /** Messages in the rotation before the last visit: with few of them the token may be resting. */
  private lastFlow = 0;
  /** This node has kept the token until its time was over, and nobody has had anything to send. */
  private isIdle = false;
  /** Nodes to which this one has sent a wake packet since the token was here. */
  private readonly woken = new Set<NodeId>();
  private rotation = new Rotation();
  private readonly bundles: Bundles;
  /** The present visit uses the token that rests here. */
  private isRested = false;
  private readonly deeds: Pick<Visitor, 'waiting' | 'resend' | 'nextBody' | 'originate'> = {
    waiting: () => this.waiting(),
    resend: (packet) => this.spread(packet, true),
    nextBody: () => this.nextBody(),
    originate: (seq, body) => this.originate(seq, body),
  };

  constructor(context: RingContext, delivery: Delivery, ring: RingId) {
    this.context = context;
    this.delivery = delivery;
    this.bundles = new Bundles(context);
    this.course = { ring, members: [], log: delivery.log };
  }

  // --- a ring's life ---

  /** Starts a ring that is being formed. The commit packet goes round first. */
  follow(course: Course): void {
    const { members } = course;
    const { self } = this.context;
    this.course = course;
    const position = members.indexOf(self);
    // The nodes that follow in the ring come first, because a write waits for their acknowledgement.
    this.others = [...members.slice(position + 1), ...members.slice(0, position)];
    this.slowdown = slowdownFor(this.others.length);
    const next = members[(position + 1) % members.length];
    this.successor = next === undefined || next === self ? null : next;
    this.predecessor = predecessorOf(self, members);
    this.awaits(members);
    this.held = null;
    this.isIdle = false;
    this.lastHop = 0;
    this.lastFlow = 0;
    this.woken.clear();
    this.rotation = new Rotation();
    this.resend = null;
  }

  /** Until the next ring, the messages of this node wait for the answers of these members only. */
  awaits(members: readonly NodeId[]): void {
    this.bundles.divide(this.others, members);
  }

  /** Starts recovery, in which this node resends these packets of the old ring. */
  recover(packets: readonly Uint8Array[]): void {
    this.resend = { packets, at: 0 };
  }

  /** Ends recovery: the ring is installed. */
  settle(): void {
    this.resend = null;
    if (this.others.length > 0) return;
    this.context.timers.stop('token');
    this.sendAlone();
  }

  /** The ring is broken. */
  stop(): void {
    this.bundles.send();
    this.held = null;
    this.passed = null;
    for (const name of ['token', 'retransmit', 'hold'] as const) this.context.timers.stop(name);
  }

  // --- visits ---

  /** The token rests at this node. */
  get isHere(): boolean {
    return this.held !== null;
  }

  /** The representative's first token. */
  create(): void {
    if (this.lastHop !== 0) return;
    const { ring } = this.course;
    const none = { hop: 1, seq: 0, aru: 0, aruSetter: 0, flow: 0, backlog: 0, quiet: 0, missing: [] };
    const token: TokenPacket = { kind: 'token', sender: this.context.self, ring, ...none };
    if (this.take(token)) this.visit(token);
  }

  /**
   * Accepts a token. False for a token of another ring, one that was here before, an impossible one, and one that was sent to
   * another node: if somebody records and replays it, there would be a second token (found by the simulator).
   */
  accept(token: TokenPacket): boolean {
    return token.sender === this.predecessor && this.take(token);
  }

  private take(token: TokenPacket): boolean {
    const { ring, log } = this.course;
    if (!sameRing(token.ring, ring) || token.hop <= this.lastHop) return false;
    if (token.aru > token.seq || token.seq - Math.min(token.aru, log.aru) > MAX_LOGGED) return false;
    this.lastHop = token.hop;
    this.isLate = this.context.now - this.cameAt > this.context.timeouts.token / 2;
    this.cameAt = this.context.now;
    this.woken.clear();
    this.arrived();
    this.context.after('token', this.context.timeouts.token);
    return true;
  }

  visit(token: TokenPacket, rested = false): void {
    this.isRested = rested;
    const { next, stable } = this.rotation.visit(token, this.course.log, this.visitor(), rested);
    this.lastFlow = next.flow;
    if (next.flow > 0) this.isIdle = false;
    if (this.resend === null) {
      this.delivery.settled(stable);
      const { hasSent, rest } = this.rotation;
      const holds = this.isRepresentative() ? rest !== 'none' : rest === 'briefly' && hasSent;
      if (holds && !this.isLate && this.delivery.outbox.size === 0) {
        const { hold } = this.context.timeouts;
        const briefly = Math.max(BRIEF_HOLD, HOLD_PER_PEER * this.others.length);
        this.held = next;
        return this.context.after('hold', rest === 'long' ? hold : Math.min(hold, briefly));
      }
    }
    this.pass(next);
  }

  /** Passes a packet on, and repeats it until there is a sign that it arrived. */
  pass(packet: TokenPacket | CommitPacket): void {
    const to = this.successor;
    if (to === null) return;
    this.bundles.send();
    const bytes = encode(packet, this.context.tag);
    this.passed = { to, packet: bytes, seq: packet.kind === 'token' ? packet.seq : 0 };
    this.context.effects.push({ kind: 'send', to: [to], packet: bytes, again: false });
    this.context.after('retransmit', this.context.timeouts.retransmit + this.expectedRest());
    this.isIdle = false;
  }

  /**
   * In an idle ring the representative keeps the token for a while. So a node that hears nothing must wait that much longer before it
   * takes the token for lost and sends it again.
   *
   * A token that came late does not rest, and may have met a broken link. If each node waited for a rest then, the ring would end before
   * the token has gone round on another link.
   */
  private expectedRest(): number {
    const { hold, token } = this.context.timeouts;
    const willRest = this.isRepresentative() ? this.isIdle : this.rotation.mayRestLong;
    return willRest && !this.isLate ? Math.min(hold, token / 2) : 0;
  }

  passAgain(): void {
    if (this.passed === null) return;
    const { to, packet } = this.passed;
    this.context.effects.push({ kind: 'send', to: [to], packet, again: true });
    this.context.after('retransmit', this.context.timeouts.retransmit);
  }

  /**
   * A message with a higher number than the token had when it was passed on was sent by a later holder: the token has
   * arrived. An older message may have been delayed and proves nothing.
   */
  heard(seq: number): void {
    if (this.passed !== null && seq > this.passed.seq) this.arrived();
  }

  /** Another node has just used the token. On busy nodes a rotation may take longer than the token timeout, and nothing is lost. */
  isAlive(): void {
    this.context.after('token', this.context.timeouts.token);
  }

  private arrived(): void {
    if (this.passed === null) return;
    this.passed = null;
    this.context.timers.stop('retransmit');
  }

  // --- a token that rests ---

  /** Passes on the held token. `isIdle`: its time is over, and no other node has something to send. */
  release(isIdle: boolean): void {
    if (this.held === null) return;
    if (isIdle) this.bundles.paused();
    this.isIdle = isIdle && this.held.flow === 0;
    this.rotation.stir();
    this.visitHeld(this.held);
  }

  /** Uses the held token again. */
  private visitHeld(token: TokenPacket): void {
    this.held = null;
    this.context.timers.stop('hold');
    this.context.after('token', this.context.timeouts.token);
    this.lastHop = token.hop;
    this.visit(token, true);
  }

  /** A node has something to send and thinks that the token rests here. If it does not, it will not rest at its next visit. */
  wake(ring: RingId): void {
    if (!sameRing(ring, this.course.ring)) return;
    this.rotation.stir();
    this.release(false);
  }

  /**
   * This node has something to send: wakes the token if it may be resting. To be called again for each message that arrives while
   * this node waits: the token may rest at its sender.
   */
  hurry(): void {
    if (this.others.length === 0) this.sendAlone();
    else if (this.held !== null) {
      if (this.context.now - this.cameAt > MAX_STAY * this.slowdown) this.rotation.stir();
      this.visitHeld(this.held);
    } else if (mayRest(this.lastFlow)) {
      const asleep = this.restingPlaces().filter((node) => !this.woken.has(node));
      for (const node of asleep) this.woken.add(node);
      this.context.send(asleep, { kind: 'wake', sender: this.context.self, ring: this.course.ring });
    }
  }

  /** The other nodes at which the token may rest: the representative, and the sender of the newest message. */
  private restingPlaces(): NodeId[] {
    const { members, log } = this.course;
    const sender = log.get(log.high)?.sender;
    return this.others.filter((node) => node === members[0] || node === sender);
  }

  private isRepresentative(): boolean {
    return this.course.members[0] === this.context.self;
  }

  // --- messages ---

  private visitor(): Visitor {
    const { window, datagram, patient } = this.context.config;
    const { self } = this.context;
    const members = this.course.members.length;
    const { waiting, resend, nextBody, originate } = this.deeds;
    const recovering = this.resend !== null;
    return { self, members, window, datagram, patient, recovering, waiting, resend, nextBody, originate };
  }

  /** Largest body: a message must still fit into a packet of the next ring when it is resent in recovery. */
  private get room(): number {
    return this.context.config.datagram - 2 * MESSAGE_OVERHEAD;
  }

  private waiting(): number {
    if (this.resend !== null) return this.resend.packets.length - this.resend.at;
    return this.delivery.outbox.bodies(this.room);
  }

  private nextBody(): NextBody | null {
    if (this.resend === null) {
      const filled = this.delivery.outbox.fill(this.room, MESSAGE_OVERHEAD);
      return filled === null ? null : { buffer: filled.buffer, safe: filled.safe, encapsulated: false };
    }
    const old = this.resend.packets[this.resend.at];
    if (old === undefined) return null;
    this.resend.at += 1;
    const buffer = new Uint8Array(MESSAGE_OVERHEAD + old.length);
    buffer.set(old, MESSAGE_OVERHEAD);
    return { buffer, safe: false, encapsulated: true };
  }

  private originate(seq: number, next: NextBody): void {
    const { ring, log } = this.course;
    const { self, tag } = this.context;
    const { buffer: packet, encapsulated, safe } = next;
    headMessage(packet, { sender: self, ring, seq, encapsulated, safe }, tag);
    log.put({ seq, sender: self, encapsulated, safe, body: packet.subarray(MESSAGE_OVERHEAD), packet });
    // The first message after the token has come goes to all: it tells them where the token rests (`restingPlaces`).
    if (!this.isRested || !this.bundles.take(packet)) this.spread(packet, false);
  }

  private spread(packet: Uint8Array, again: boolean): void {
    this.bundles.send();
    if (this.others.length > 0) this.context.effects.push({ kind: 'send', to: this.others, packet, again });
  }

  /** A ring of one needs no token. */
  private sendAlone(): void {
    const { log } = this.course;
    for (let next = this.nextBody(); next !== null; next = this.nextBody()) {
      const seq = log.high + 1;
      this.originate(seq, next);
      this.delivery.settled(seq);
    }
  }
}

/** The member that passes the token and the commit packet to `self`. */
export function predecessorOf(self: NodeId, members: readonly NodeId[]): NodeId | null {
  return members[(members.indexOf(self) + members.length - 1) % members.length] ?? null;
}
