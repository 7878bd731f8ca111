/** Limits how often configured nodes outside the ring are answered, invited and reported. */
import type { NodeId } from './ids.ts';

/** Longest pause, in token timeouts, before a node that did not join is invited again. */
const MAX_WAIT = 8;
/** Milliseconds between two reports that a node is kept out. */
const REPORT_INTERVAL = 30_000;

interface Tried {
  readonly until: number;
  readonly wait: number;
}

export class AbsentNodes {
  private readonly tried = new Map<NodeId, Tried>();
  private readonly answered = new Map<NodeId, number>();
  private readonly reported = new Map<NodeId, { readonly at: number; readonly version: number }>();

  /**
   * Whether to form a new ring for this node. A node that does not hear this one (a one-way cut) keeps announcing itself,
   * and each attempt costs all members a new ring. So the pause grows with each failed attempt.
   */
  worthTrying(node: NodeId, now: number): boolean {
    return (this.tried.get(node)?.until ?? -Infinity) <= now;
  }
  /** A ring was formed without it, though it was invited. `token` is the token timeout in milliseconds. */
  failed(node: NodeId, now: number, token: number): void {
    const before = this.tried.get(node)?.wait ?? 0;
    const wait = Math.min(Math.max(1, before * 2), MAX_WAIT);
    this.tried.set(node, { wait, until: now + wait * token });
  }
  /** It has joined or become reachable: forgets the failed attempts. */
  welcome(node: NodeId): void {
    this.tried.delete(node);
  }

  /** At most one answer per `interval` milliseconds. */
  mayAnswer(node: NodeId, now: number, interval: number): boolean {
    if ((this.answered.get(node) ?? -Infinity) + interval > now) return false;
    this.answered.set(node, now);
    return true;
  }

  mayReport(node: NodeId, version: number, now: number): boolean {
    const last = this.reported.get(node);
    if (last !== undefined && last.version === version && last.at + REPORT_INTERVAL > now) return false;
    this.reported.set(node, { at: now, version });
    return true;
  }
}
