/**
 * A cluster in virtual time whose nodes carry out rollouts: the real followers, parts and records above modelled machines
 * (machine.ts). This file has the network: rings, quorum, and the order of operations on the tree.
 */
import { OPERATION_MS } from '../../../agent/pmxcfs/timeouts.ts';
import type { AnyOperation, Errno } from '../../../agent/core/tree/types.ts';
import { Schedule } from '../../unit/members/members-racing.ts';
import { linksBetween } from './addresses.ts';
import { splitIn } from './joining.ts';
import { Machine, type Ordered } from './machine.ts';
import type { Options } from './options.ts';
import { runPmxcfs } from './pmxcfs.ts';

export interface WatchedOptions extends Options {
  /**
   * Called once, when the first node knows that the change has ended. `text`: the file that the cluster has confirmed.
   */
  readonly ended?: (cluster: RolloutCluster, text: string) => void;
}

export class RolloutCluster {
  readonly schedule: Schedule;
  readonly options: WatchedOptions;
  /** From now on changes count, and the fault may happen. */
  isArmed = false;
  /** A failure that is not one of the faults above is going on. */
  isTroubled = false;
  /** Describes two groups of nodes that had quorum at the same time; null when there were none. */
  split: string | null = null;
  #hasEnded = false;
  readonly nodes: readonly Machine[];
  readonly order: Ordered[] = [];
  readonly runPmxcfs = runPmxcfs;

  constructor(options: WatchedOptions) {
    this.options = options;
    this.schedule = new Schedule(options.seed);
    this.nodes = Array.from({ length: options.nodes ?? 3 }, (_, index) => new Machine(this, index + 1));
    const write = { kind: 'write', target: 'corosync.conf', data: Buffer.from(options.conf), create: true } as const;
    const [first] = this.nodes;
    if (first !== undefined) this.order.push({ operation: write, by: first, done: () => undefined });
    for (const node of this.nodes) if (options.off?.includes(node.id) !== true) node.boot();
  }

  arm(): void {
    this.isArmed = true;
    for (const node of this.nodes) node.changes = 0;
  }

  /** Called when a node has read the end of a rollout, or has noted a file that the others run too. */
  sawEnd(text: string): void {
    if (this.#hasEnded || !this.isArmed) return;
    this.#hasEnded = true;
    this.options.ended?.(this, text);
  }

  /** Nodes that this one's engine is in a ring with, itself among them. */
  ringOf(node: Machine): readonly Machine[] {
    if (!node.isRunning) return [];
    const hears = (one: Machine, other: Machine): boolean =>
      one === other ||
      (one.listed.includes(other.id) &&
        !one.isCut &&
        !other.isCut &&
        one.engine.kind === other.engine.kind &&
        linksBetween(one, other).some(({ connected }) => connected) &&
        !this.options.cutsNetwork?.(one.engine.text));
    return this.nodes.filter((other) => other.isRunning && hears(node, other) && hears(other, node));
  }
  isQuorate(node: Machine): boolean {
    const ring = this.ringOf(node);
    const votes = ring.reduce((sum, { id }) => sum + node.votesOf(id), 0);
    return ring.length !== node.engine.lacking && votes > (node.engine.expected ?? node.votesOf()) / 2;
  }
  /** `pvecm expected` counts for all nodes of the ring. */
  expectVotes(node: Machine, votes: number): void {
    for (const one of this.ringOf(node)) Object.assign(one.engine, { expected: votes, lacking: null });
    this.ringChanged();
  }
  ringChanged(): void {
    this.split ??= splitIn(this);
    for (const node of this.nodes) {
      node.catchUp();
      node.follower?.look();
    }
  }
  /** Puts an operation into the order of the tree, if its node has quorum, and lets all nodes apply it. */
  submit(operation: AnyOperation, by: Machine, done: (errno: Errno | null) => void): void {
    const { schedule } = this;
    schedule.later(1 + schedule.below(5), () => {
      if (!this.isQuorate(by)) return done('EACCES');
      this.order.push({ operation, by, done });
      // A node that loses the ring meanwhile must not wait for ever.
      schedule.later(OPERATION_MS, () => done('EIO'));
      for (const node of this.nodes) schedule.later(1 + schedule.below(5), () => node.catchUp());
    });
  }
}
