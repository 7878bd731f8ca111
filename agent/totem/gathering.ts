/** The gather state: the nodes agree on the members of the next ring by exchanging join packets (Totem, section 5.1). */
import { slowdownFor } from './crowd.ts';
import type { NodeId } from './ids.ts';
import type { JoinPacket } from './packet.ts';
import type { RingContext } from './ring-context.ts';
import type { Absence, LostNode } from './ring-change.ts';

type JoinVerdict =
  /** The sender has the same sets. */
  | 'agrees'
  /** The sender has said so before. It may lack the join of this node. */
  | 'repeats'
  /** The sender knows less than this node, and learns from its next join. */
  | 'behind'
  /** This node has learned something and must send its join again. */
  | 'learned'
  /** This node has given up on the sender for this round. */
  | 'ignored';

/** A node that is heard and does not agree gets so many more consensus timeouts. */
const MORE_TIMEOUTS = 3;

const SILENT = { kind: 'silent' } as const;

class Gathering {
  private readonly self: NodeId;
  private readonly proc = new Set<NodeId>();
  private readonly fail = new Map<NodeId, Absence>();
  private readonly agreed = new Set<NodeId>();
  /** Nodes whose joins came in this round. */
  private readonly heard = new Set<NodeId>();
  /** Nodes whose joins came since the last consensus timeout. */
  private readonly heardLately = new Set<NodeId>();
  private timeouts = 0;
  /** When it began, in milliseconds. */
  readonly since: number;

  /** `gone` are known not to come along, because of `absence`. */
  constructor(self: NodeId, proc: readonly NodeId[], gone: readonly NodeId[], absence: Absence, since: number) {
    this.self = self;
    this.since = since;
    this.proc.add(self);
    for (const node of proc) this.proc.add(node);
    for (const node of gone) this.fail.set(node, absence);
    this.fail.delete(self);
    this.agreed.add(self);
  }

  procs(): NodeId[] {
    return sorted(this.proc);
  }
  fails(): NodeId[] {
    return sorted(this.fail.keys());
  }
  /** The members of the next ring as this node sees it. */
  candidates(): NodeId[] {
    return this.procs().filter((node) => !this.fail.has(node));
  }
  /** The nodes of `before` that are not in the next ring, and why. `left` said goodbye. */
  lost(before: readonly NodeId[], left: readonly NodeId[]): LostNode[] {
    return before
      .filter((node) => !this.proc.has(node) || this.fail.has(node))
      .map((node) => {
        const absence = left.includes(node) ? ({ kind: 'stopped' } as const) : this.fail.get(node);
        return { node, absence: absence ?? { kind: 'removed' } };
      });
  }
  knows(node: NodeId): boolean {
    return this.proc.has(node);
  }

  add(node: NodeId): void {
    this.proc.add(node);
    this.disagree();
  }

  /** Gives up on a node for this round. False when that changes nothing. */
  exclude(node: NodeId, absence: Absence): boolean {
    if (!this.proc.has(node) || this.fail.has(node)) return false;
    this.fail.set(node, absence);
    this.disagree();
    return true;
  }

  /** `known` are the configured nodes: a join cannot bring in others. `members` are those of this node's last ring. */
  hear(join: JoinPacket, known: ReadonlySet<NodeId>, members: readonly NodeId[]): JoinVerdict {
    if (this.fail.has(join.sender)) return 'ignored';
    this.heard.add(join.sender);
    this.heardLately.add(join.sender);
    const proc = join.proc.filter((node) => known.has(node) || node === this.self);
    const isSubset = proc.every((node) => this.proc.has(node)) && join.fail.every((node) => this.fail.has(node));
    if (isSubset && proc.length === this.proc.size && join.fail.length === this.fail.size) {
      if (this.agreed.has(join.sender)) return 'repeats';
      this.agreed.add(join.sender);
      return 'agrees';
    }
    const isHealthyMember = (node: NodeId): boolean =>
      members.includes(node) && this.heard.has(node) && !this.fail.has(node);
    if (join.fail.includes(this.self) || (!members.includes(join.sender) && join.fail.some(isHealthyMember))) {
      // The sender has given up on this node, so the two cannot agree in this round: each goes on without the other. A node from
      // outside that does not hear a member stays outside in the same way, and the member keeps its place.
      this.proc.add(join.sender);
      this.fail.set(join.sender, { kind: 'deaf' });
      this.disagree();
      return 'learned';
    }
    if (isSubset && this.proc.has(join.sender)) return 'behind';
    this.proc.add(join.sender);
    for (const node of proc) this.proc.add(node);
    for (const node of join.fail) {
      if (!this.fail.has(node))
        this.fail.set(node, this.heard.has(node) ? { kind: 'unheard', by: join.sender } : SILENT);
    }
    this.disagree();
    return 'learned';
  }

  consensus(): boolean {
    return this.candidates().every((node) => this.agreed.has(node));
  }

  /** The candidates that have sent no join in this round. */
  unheard(): NodeId[] {
    return this.candidates().filter((node) => node !== this.self && !this.heard.has(node));
  }
  hasAgreed(node: NodeId): boolean {
    return this.agreed.has(node);
  }

  /**
   * After the consensus timeout: gives up on the nodes that have not agreed, except `spared`. A node that keeps sending joins gets more
   * time: it is alive, and one of the two is only behind with reading. Every other node would take over the verdict.
   */
  giveUp(spared: readonly NodeId[]): void {
    this.timeouts += 1;
    const isBehind = (node: NodeId): boolean => this.timeouts <= MORE_TIMEOUTS && this.heardLately.has(node);
    const late = this.candidates().filter(
      (node) => !this.agreed.has(node) && !spared.includes(node) && !isBehind(node),
    );
    this.heardLately.clear();
    for (const node of late) this.fail.set(node, SILENT);
    if (late.length > 0) this.disagree();
  }

  /** Asks every node to agree again. */
  disagree(): void {
    this.agreed.clear();
    this.agreed.add(this.self);
  }
}

const sorted = (nodes: Iterable<NodeId>): NodeId[] => [...nodes].sort((a, b) => a - b);

/** Sends join packets while a ring is gathered, no faster than the nodes can take them. */
export class JoinSender {
  private readonly context: RingContext;
  /** The present round, or the last one. */
  gathering: Gathering;
  private sent = -Infinity;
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
    const due = this.sent + this.pause();
    if (due <= context.now) this.repeat();
    else context.timers.set('join', due);
  }

  /** Tells the others that the sets have changed, and gives them the whole consensus timeout again. */
  changed(): void {
    this.isNews = true;
    this.soon();
    this.context.after('consensus', this.context.timeouts.consensus);
  }

  packet(leaving: boolean): JoinPacket {
    const { self, sequence, config } = this.context;
    const [proc, fail] = [this.gathering.procs(), this.gathering.fails()];
    return { kind: 'join', sender: self, leaving, sequence, version: config.version, proc, fail };
  }

  /** Milliseconds between two joins. Each goes to all nodes: with N nodes there are N² packets in a pause. */
  private pause(): number {
    const { config, timeouts } = this.context;
    const least = Math.max(2, config.peers.length / 2);
    return Math.max(least, Math.min(least * this.slowdown() ** 2, timeouts.consensus / 3));
  }
  private slowdown(): number {
    return slowdownFor(this.context.config.peers.length - 1);
  }
}
