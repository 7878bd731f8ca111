/** Decides which nodes keep their place in the gather state although the consensus timeout is over, and for how long. */
import { slowdownFor } from './crowd.ts';
import type { NodeId } from './ids.ts';
import type { RingContext } from './ring-context.ts';

export class Patience {
  private readonly context: RingContext;
  private nodes: readonly NodeId[] = [];
  private until = 0;
  /** The consensus timer was last put off to this time. */
  private putOffTo = NaN;

  constructor(context: RingContext) {
    this.context = context;
  }

  /** The nodes that must not be given up now. */
  spared(): readonly NodeId[] {
    return this.context.now < this.until ? this.nodes : [];
  }

  /** Milliseconds until the next verdict: the consensus timeout, or less when the patience ends sooner. */
  nextVerdictMs(consensusMs: number): number {
    const left = this.until - this.context.now;
    return left > 0 ? Math.min(left, consensusMs) : consensusMs;
  }

  /**
   * Call this before the token stops. A member loses its place after the token timeout and the consensus timeout, also when a join or a
   * leave has ended the ring.
   */
  gatherBegins(members: readonly NodeId[]): void {
    const { config, now, phase, timeouts, timers } = this.context;
    if (phase !== 'operational' || members.length < 2) return this.newcomerAppears();
    const tokenEnds = timers.at('token') === Infinity ? now : timers.at('token');
    this.spare(this.isLarge() ? config.peers : members, tokenEnds + timeouts.consensus);
  }

  /** In a large cluster every node gets two more token timeouts, because meeting a newcomer keeps all of them busy. */
  newcomerAppears(): void {
    const { config, now, timeouts } = this.context;
    if (this.isLarge()) this.spare(config.peers, now + 2 * timeouts.token);
  }

  /** The commit packet may be stuck at a slow node. The nodes before that one answer no join until their token timeout ends. */
  commitIsLate(candidates: readonly NodeId[], consensusMs: number): void {
    this.spare(candidates, this.context.now + this.context.timeouts.token + consensusMs);
  }

  /** A node that was held up puts off its verdict once: joins may wait in its socket, and the others have waited for its own. */
  excuseOwnDelay(beyondMs: number): void {
    const { now, timeouts, timers } = this.context;
    const late = now - timers.at('consensus');
    if (late <= beyondMs || timers.at('consensus') === this.putOffTo) return;
    this.putOffTo = now + Math.min(late, timeouts.consensus);
    timers.set('consensus', this.putOffTo);
  }

  private spare(nodes: readonly NodeId[], until: number): void {
    this.nodes = nodes;
    this.until = until;
  }

  private isLarge(): boolean {
    return slowdownFor(this.context.config.peers.length - 1) > 1;
  }
}
