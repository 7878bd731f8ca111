/**
 * Keeps nodes with different config_versions apart. A majority has the newest confirmed version, so every quorate ring has a
 * member with it. Therefore a node with an older version leaves its ring and is updated, but a quorate ring never does.
 */
import type { JoinPacket, MergePacket, Packet } from './packet.ts';
import type { RingContext } from './ring-context.ts';
import type { AbsentNodes } from './absent-nodes.ts';

type Said = Pick<JoinPacket | MergePacket, 'sender' | 'version'>;

/** `lower`: the sender's version is older. `step-back`: this node's is older, and it must leave its ring. */
type VersionVerdict = 'same' | 'lower' | 'step-back' | 'kept-out';

/** Token timeouts after which the older nodes go on, if no node with the newer version is heard. */
const PATIENCE = 10;

export class Versions {
  private readonly context: RingContext;
  private readonly absentNodes: AbsentNodes;
  /** Whether the last regular view has quorum; false while that is unknown. */
  quorate = false;
  private wanted = 0;

  constructor(context: RingContext, absentNodes: AbsentNodes) {
    this.context = context;
    this.absentNodes = absentNodes;
  }

  /**
   * Compares the version of a node that wants a common ring. A node with a lower version gets `answer`, at most once per
   * `interval` milliseconds, and learns from it. While a ring is gathered the quorum of the last one counts: otherwise one
   * lost token would make a quorate cluster give way to a single newcomer.
   */
  judge({ sender, version }: Said, answer: () => Packet, interval: number): VersionVerdict {
    const { context } = this;
    const own = context.config.version;
    if (version === own) return 'same';
    const verdict = version < own ? 'lower' : this.quorate ? 'kept-out' : 'step-back';
    if (verdict === 'lower' && this.absentNodes.mayAnswer(sender, context.now, interval))
      context.send([sender], answer());
    return verdict;
  }

  /** Reports, at a limited rate, that the sender is kept out of the ring. */
  keptOut({ sender: peer, version }: Said): void {
    if (!this.absentNodes.mayReport(peer, version, this.context.now)) return;
    this.context.effects.push({ kind: 'kept-out', peer, version });
  }

  stepBack({ sender: peer, version }: Said): void {
    this.wanted = version;
    this.context.after('outdated', PATIENCE * this.context.timeouts.token);
    this.absentNodes.mayAnswer(peer, this.context.now, 0);
    this.context.effects.push({ kind: 'outdated', peer, version });
  }

  /** A node with a newer version is still there: stay out of the ring. */
  stillNewer({ sender: peer, version }: Said): void {
    const { context } = this;
    if (version <= context.config.version) return;
    context.after('outdated', PATIENCE * context.timeouts.token);
    if (version <= this.wanted && !this.absentNodes.mayAnswer(peer, context.now, context.timeouts.token)) return;
    this.wanted = Math.max(this.wanted, version);
    context.effects.push({ kind: 'outdated', peer, version });
  }

  /** Whether this node has the configuration that it waited for. */
  isSatisfied(): boolean {
    return this.context.config.version >= this.wanted;
  }
}
