/** The promises about a merge after a forced quorum. The checker sees only what callers and the administrator see. */
import type { ReplicaImage } from '../../../agent/core/replica/types.ts';
import type { NodeId } from '../../../agent/core/totem/ids.ts';
import type { Errno } from '../../../agent/core/tree/types.ts';
import type { Asked, Look, ReplicaChecker, Report } from './checkers.ts';

export type Side = 'forced' | 'others';

/** The names of the agents' own records begin like this. */
export const BOOKKEEPING = 'ringmaster';

/** One split, from the healthy cluster before it to the healed one after it. */
export class MergeChecker implements ReplicaChecker {
  /** The other nodes have been asked to change a file, and have formed a majority, which may have carried that out. */
  mayMajorityHaveChanged = false;
  /**
   * These nodes lost power with bookkeeping that the forced side lacks. They cannot prove that their last write changed no file,
   * so they may save a copy needlessly. That loses nothing, and the rules on acknowledged writes apply to them too.
   */
  unsureNodes: readonly NodeId[] = [];
  chosen: Side | null = null;
  /** How often each promise was put to the test. */
  readonly outcomes = new Map<string, number>();
  private readonly report: Report;
  private readonly sides = new Map<string, Side | 'both'>();
  private acknowledged = new Set<string>();
  private unanswered = new Set<string>();
  private asides: {
    readonly node: NodeId;
    readonly names: readonly string[];
    readonly isReported: boolean;
    readonly isOpen: boolean;
  }[] = [];

  constructor(report: Report) {
    this.report = report;
  }

  /** `both`: the file is written while the cluster is whole. */
  asked(name: string, side: Side | 'both'): void {
    this.sides.set(name, side);
    this.unanswered.add(name);
  }

  answered({ name }: Asked, errno: Errno | null): void {
    if (errno === null && this.sides.has(name)) this.acknowledged.add(name);
    if (errno === null || errno === 'EACCES') this.unanswered.delete(name);
  }

  setAside(node: NodeId, { nodes }: ReplicaImage, hasAcknowledged: boolean): void {
    const names = nodes.map(({ name }) => name).filter((name) => this.sides.has(name));
    this.asides.push({
      node,
      names,
      isReported: hasAcknowledged,
      isOpen: names.some((name) => this.unanswered.has(name)),
    });
  }

  healed(all: readonly Look[]): void {
    const isKept = (name: string): boolean => all.every((look) => look.find(name) !== null);
    const writtenBy = (side: Side | 'both'): string[] =>
      [...this.acknowledged].filter((name) => this.sides.get(name) === side);
    const [common] = writtenBy('both').filter((name) => !isKept(name));
    if (common !== undefined) this.report('acknowledged-kept', `${common} was written before the split, and is lost`);
    const winner = this.chosen ?? (this.mayMajorityHaveChanged ? 'others' : 'forced');
    const [lost] = writtenBy(winner).filter((name) => !isKept(name));
    const promise = this.chosen ? 'choice-decides' : winner === 'others' ? 'majority-beats-forced' : 'forced-work-kept';
    if (lost !== undefined) this.report(promise, `${lost} was acknowledged on the side that must win, and is lost`);
    for (const name of this.acknowledged)
      if (!isKept(name) && !this.asides.some(({ isReported, names }) => isReported && names.includes(name)))
        this.report('lost-is-set-aside', `${name} was acknowledged, and no copy has it`);
    // The two exceptions allow only a needless copy, never a loss: the checks above have none for them. A write without an answer
    // may be on one disk only when that copy is replaced, so the node must save it, although the write is sent again later.
    for (const { isOpen, names, node } of this.asides)
      if (!isOpen && !this.unsureNodes.includes(node) && names.every(isKept))
        this.report('only-loss-is-set-aside', `node ${node} set a copy aside, and nothing is lost`);

    if (writtenBy(winner).length > 0) this.outcomes.set(promise, (this.outcomes.get(promise) ?? 0) + 1);
    this.acknowledged = new Set([...this.acknowledged].filter(isKept));
    for (const name of this.acknowledged) this.sides.set(name, 'both');
    [this.asides, this.unanswered, this.mayMajorityHaveChanged, this.chosen] = [[], new Set(), false, null];
  }
}
