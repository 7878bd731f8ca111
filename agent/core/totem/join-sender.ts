/** Sends join packets while a ring is gathered, no faster than the nodes can take them. */
import { slowdownFor } from './crowd.ts';
import { Gathering, SILENT } from './gathering.ts';
import type { NodeId } from './ids.ts';
import type { JoinPacket } from './packet.ts';
import type { Absence } from './ring-change.ts';
import type { RingContext } from './ring-context.ts';

/** An overloaded cluster stretches its pauses and its consensus timeout by this factor at most. */
const MAX_BACKOFF = 4;

export class JoinSender {
  private readonly context: RingContext;
  /** The present round, or the last one. */
  gathering: Gathering;
  /** The times at which this node last sent a join to any node, and to all nodes. */
  private sent = -Infinity;
  private sentToAll = -Infinity;
  /** The sets have changed since the last join, so that the next one goes to all. */
  private isNews = false;
  /** Nodes that have agreed, and still lack the join of this node. */
  private readonly asking = new Set<NodeId>();
  private lastReceivers: readonly NodeId[] = [];

  constructor(context: RingContext) {
    this.context = context;
    this.gathering = new Gathering(context.self, [], [], SILENT, 0);
  }

  /** Starts a new round with the nodes `proc`, without those that are `gone`. */
  begin(proc: readonly NodeId[], gone: readonly NodeId[], absence: Absence): void {
    const { context } = this;
    this.gathering = new Gathering(context.self, proc, gone, absence, context.now);
    this.send();
    context.after('consensus', context.timeouts.consensus);
  }

  /** Sends a join to all nodes. */
  send(): void {
    this.isNews = true;
    this.repeat();
  }

  /**
   * Sends the join again, to the nodes that may lack it. While one dead node is waited for, joins from all to all would keep a large
   * cluster so busy that others miss the consensus timeout too.
   */
  repeat(): void {
    const { context, gathering } = this;
    const [representative] = gathering.candidates();
    const to = context.config.peers.filter(
      (node) => this.isNews || node === representative || !gathering.hasAgreed(node) || this.asking.has(node),
    );
    context.send(to, this.packet(false));
    // A large cluster probes its links seldom, so that a broken one may be unknown yet.
    if (!this.isNews && this.slowdown() > 1) context.effects.push({ kind: 'doubt', nodes: gathering.unheard() });
    if (this.isNews) this.sentToAll = context.now;
    this.isNews = false;
    this.asking.clear();
    this.lastReceivers = to;
    this.sent = context.now;
    // A node that does not answer may be overloaded, and all others repeat their joins to it too.
    const { consensus, join } = context.timeouts;
    const waited = Math.min((context.now - gathering.since) * (this.slowdown() - 1), consensus / 3);
    context.after('join', Math.max(join, this.pause(), waited));
  }

  /** The next join goes to this node too, unless the last one did: two nodes would answer each other's answers without end. */
  answer(node: NodeId): void {
    if (!this.lastReceivers.includes(node)) this.asking.add(node);
  }

  /** This node knows less, and gets the next join soon. */
  teach(node: NodeId): void {
    this.asking.add(node);
    this.soon();
  }

  /** Sends a join when the pause after the last one is over: one join answers all that came meanwhile. */
  soon(): void {
    const { context } = this;
    const due = (this.isNews ? this.sentToAll : this.sent) + this.pause();
    if (due <= context.now) this.repeat();
    else context.timers.set('join', due);
  }

  /** Tells the others that the sets have changed, and gives them the whole consensus timeout again. */
  changed(): void {
    this.isNews = true;
    this.soon();
    this.context.after('consensus', this.consensusMs());
  }

  consensusMs(): number {
    return this.context.timeouts.consensus * this.backoff();
  }

  packet(leaving: boolean): JoinPacket {
    const { self, sequence, config } = this.context;
    const proc = this.gathering.procs();
    const fail = this.gathering.fails();
    return { kind: 'join', sender: self, leaving, sequence, version: config.version, proc, fail };
  }

  /** Milliseconds between two joins. Each goes to all nodes: with N nodes there are N² packets in a pause. */
  private pause(): number {
    const { config, timeouts } = this.context;
    const least = Math.max(2, config.peers.length / 2);
    return Math.max(least, Math.min(least * this.slowdown() ** 2, timeouts.consensus / 3)) * this.backoff();
  }
  /** A large cluster that takes longer than half the token timeout to agree is overloaded. It sends less often, and waits longer. */
  private backoff(): number {
    const { now, timeouts } = this.context;
    const most = Math.min(MAX_BACKOFF, this.slowdown());
    return Math.max(1, Math.min(most, (2 * (now - this.gathering.since)) / timeouts.token));
  }
  private slowdown(): number {
    return slowdownFor(this.context.config.peers.length - 1);
  }
}
