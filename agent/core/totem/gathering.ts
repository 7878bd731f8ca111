/** The gather state: the nodes agree on the members of the next ring by exchanging join packets (Totem, section 5.1). */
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
  /** This node has given up on the sender for this round, or cannot judge its verdicts yet. */
  | 'ignored';

/** A node that is heard and does not agree gets so many more consensus timeouts. */
const MORE_TIMEOUTS = 3;

export const SILENT = { kind: 'silent' } as const;

type Surroundings = Pick<RingContext, 'known' | 'now' | 'timeouts'>;

export class Gathering {
  private readonly self: NodeId;
  private readonly proc = new Set<NodeId>();
  private readonly fail = new Map<NodeId, Absence>();
  private readonly agreed = new Set<NodeId>();
  /** When the last join of each node came in this round. */
  private readonly heard = new Map<NodeId, number>();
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
  /** The join names a configured node that this round has not had yet. */
  meetsNewcomerIn({ proc, sender }: JoinPacket, known: ReadonlySet<NodeId>): boolean {
    return [sender, ...proc].some((node) => known.has(node) && !this.proc.has(node));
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

  /** `members` are those of this node's last ring. A join cannot bring in nodes that are not configured. */
  hear(join: JoinPacket, { known, now, timeouts }: Surroundings, members: readonly NodeId[]): JoinVerdict {
    if (this.fail.has(join.sender)) return 'ignored';
    this.heard.set(join.sender, now);
    this.heardLately.add(join.sender);
    const proc = join.proc.filter((node) => known.has(node) || node === this.self);
    const isSubset = proc.every((node) => this.proc.has(node)) && join.fail.every((node) => this.fail.has(node));
    if (isSubset && proc.length === this.proc.size && join.fail.length === this.fail.size) {
      if (this.agreed.has(join.sender)) return 'repeats';
      this.agreed.add(join.sender);
      return 'agrees';
    }
    const accused = join.fail.filter((node) => members.includes(node) && !this.fail.has(node));
    const alive = accused.filter((node) => now - (this.heard.get(node) ?? -Infinity) < timeouts.consensus);
    // The sender has given up on this node, so the two cannot agree in this round: each goes on without the other. The same holds for
    // a sender that misses several members which this node hears, and for a newcomer that misses one: the members keep their place.
    if (join.fail.includes(this.self) || alive.length >= (members.includes(join.sender) ? 2 : 1)) {
      this.proc.add(join.sender);
      this.fail.set(join.sender, { kind: 'deaf' });
      this.disagree();
      return 'learned';
    }
    // This round has just begun, and the accused have not had the time to be heard. The sender repeats its join.
    if (accused.length > alive.length && now - this.since < timeouts.consensus / 2) return 'ignored';
    if (isSubset && this.proc.has(join.sender)) return 'behind';
    if (this.meetsNewcomerIn(join, known)) this.timeouts = 0;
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
