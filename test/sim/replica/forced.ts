/**
 * Splits a cluster, forces quorum on the smaller side, and lets both sides work, idle or restart. The nodes then meet in random
 * groups and lose power before the cluster heals. A run has two such splits.
 */
import type { SimulatedNode } from '../simulated-node.ts';
import { CALM, type Plan } from '../plan.ts';
import { Simulation } from '../simulation.ts';
import { healingTime } from '../storm.ts';
import { BOOKKEEPING, MergeChecker, type Side } from './merge-checker.ts';
import { ReplicaNodes, type ReplicaBreach } from './replica-nodes.ts';

export interface ForcedRun {
  readonly breach: ReplicaBreach | null;
  readonly outcomes: ReadonlyMap<string, number>;
}

export function forcedWeather(plan: Plan, trace: ((line: string) => void) | null = null): ForcedRun {
  const story = new ForcedStory({ ...plan, faults: CALM }, trace);
  story.begin();
  for (let split = 1; split <= 2 && story.isWell(); split += 1) story.split(split);
  const { breach } = story.simulation;
  if (breach !== null) throw new Error(`the ring: ${breach.invariant}: ${breach.text}`);
  return { breach: story.replicas.breach, outcomes: story.checker.outcomes };
}

type Nodes = readonly SimulatedNode[];

class ForcedStory {
  readonly simulation: Simulation;
  readonly replicas: ReplicaNodes;
  readonly checker = new MergeChecker((invariant, text) => this.replicas.report(invariant, text));
  private names = 0;

  constructor(plan: Plan, trace: ((line: string) => void) | null) {
    const made: ReplicaNodes[] = [];
    this.simulation = new Simulation(plan, trace, (simulation) => {
      const replicas = new ReplicaNodes(simulation, { checkers: [this.checker], isForced: true });
      made.push(replicas);
      return replicas;
    });
    const [replicas] = made;
    if (replicas === undefined) throw new Error('the simulation made no replicas');
    this.replicas = replicas;
  }

  isWell(): boolean {
    return this.replicas.breach === null && this.simulation.breach === null;
  }

  begin(): void {
    const { nodes } = this.simulation;
    this.form(nodes);
    const node = this.any(nodes);
    this.replicas.ask(node, { kind: 'mkdir', path: BOOKKEEPING }, { node: node.id, name: BOOKKEEPING, kind: 'file' });
  }

  split(number: number): void {
    const { chance, network, nodes } = this.simulation;
    this.work(nodes, 'both', true);
    this.run(600);
    const first = chance.below(nodes.length);
    const turned = [...nodes.slice(first), ...nodes.slice(0, first)];
    const size = 1 + chance.below(Math.floor(nodes.length / 2));
    const forced = turned.slice(0, size);
    const others = turned.slice(size);
    const canBeMajority = others.length > forced.length;
    const wereOff = chance.happens(0.4);
    this.simulation.note(`split ${number}: {${forced.map(({ id }) => id).join(' ')}} is forced`);

    network.partition(new Map(nodes.map((node) => [node.id, Number(forced.includes(node))])));
    const hasStrayWrite = chance.happens(0.5);
    if (hasStrayWrite) this.write(this.any(forced), 'forced');
    const hasStrayRecord = chance.happens(0.5);
    if (hasStrayRecord) this.write(this.any(others), null);
    this.checker.unsureNodes = hasStrayRecord && (wereOff || !canBeMajority) ? others.map(({ id }) => id) : [];
    const isInFlight = chance.happens(0.2);
    if (isInFlight) this.write(this.any(others), 'others');
    this.run(chance.below(60));
    if (wereOff) this.off(others);

    for (let visits = 1 + chance.below(2); visits > 0; visits -= 1) {
      this.force(forced);
      this.work(forced, 'forced', chance.happens(0.8));
      if (visits > 1) this.off(chance.happens(0.5) ? forced : [this.any(forced)]);
    }
    const isChanging = chance.happens(0.4);
    for (let visits = canBeMajority ? chance.below(2) + Number(!wereOff || isInFlight) : 0; visits > 0; visits -= 1) {
      this.form(others);
      this.work(others, 'others', isChanging);
      this.checker.mayMajorityHaveChanged ||= isChanging || isInFlight;
      if (visits > 1) this.off(others);
    }
    if (chance.happens(0.25))
      this.choose(canBeMajority && chance.happens(0.3) ? 'others' : 'forced', forced, others, number);
    if (chance.happens(0.3)) this.off(nodes);
    if (canBeMajority && this.checker.chosen === null && chance.happens(0.3)) this.breakMerge(forced, others);
    for (let meetings = chance.below(4); meetings > 0; meetings -= 1) this.meet();

    network.heal();
    this.form(nodes);
    this.until('heal', () => this.replicas.isHealed());
    if (this.isWell()) this.replicas.healed();
  }

  private choose(side: Side, forced: Nodes, others: Nodes, choice: number): void {
    if (side === 'others') this.form(others);
    this.replicas.prefer(this.any(side === 'forced' ? forced : others), choice);
    this.checker.chosen = side;
    this.run(300);
  }

  /** All nodes lose power just after the forced side has begun the common epoch. The others then go on without it. */
  private breakMerge(forced: Nodes, others: Nodes): void {
    const { chance, network, nodes } = this.simulation;
    this.off(nodes);
    network.heal();
    for (const node of nodes) this.simulation.start(node);
    this.until('synchronize', () => forced.some((node) => this.replicas.isSynced(node)), 0.5);
    this.run(chance.below(8));
    this.off(nodes);
    this.form(others);
  }

  /** Random groups meet for a time that may end in the middle of their agreement. */
  private meet(): void {
    const { chance, network, nodes, plan } = this.simulation;
    network.partition(new Map(nodes.map(({ id }) => [id, Number(chance.happens(0.3))])));
    for (const node of nodes) this.simulation.start(node);
    const latest = this.simulation.now + 2 * (plan.timeouts.token + plan.timeouts.consensus);
    const watched = this.any(nodes);
    const { ring } = watched.quorum;
    while (this.isWell() && this.simulation.now < latest && watched.quorum.ring === ring) this.run(2);
    this.run(chance.below(chance.happens(0.7) ? 60 : 600));
    this.write(this.any(nodes), null);
    this.off(nodes.filter(() => chance.happens(0.4)));
  }

  /** `side` is null for bookkeeping. */
  private write(node: SimulatedNode, side: Side | 'both' | null): void {
    this.names += 1;
    const name = side === null ? `${BOOKKEEPING}/record${this.names}` : `f${this.names}`;
    if (side !== null) this.checker.asked(name, side);
    const operation = { kind: 'write', target: name, data: new Uint8Array(20).fill(this.names), create: true } as const;
    this.replicas.ask(node, operation, { node: node.id, name, kind: 'file' });
  }

  private work(nodes: Nodes, side: Side | 'both', changesFiles: boolean): void {
    const { chance } = this.simulation;
    if (changesFiles) this.write(this.any(nodes), side);
    for (let count = chance.below(6); count > 0; count -= 1) {
      this.write(this.any(nodes), changesFiles && chance.happens(0.5) ? side : null);
      this.run(chance.below(10));
    }
    this.run(300);
  }

  private gather(nodes: Nodes): void {
    for (const node of nodes) this.simulation.start(node);
    const ids = nodes.map(({ id }) => id).sort((a, b) => a - b);
    this.until('form a ring', () =>
      nodes.every((node) => node.isInRing(ids.join(' ')) && node.quorum.reports === null),
    );
  }
  private form(nodes: Nodes): void {
    this.gather(nodes);
    this.until('synchronize', () => nodes.every((node) => this.replicas.isKept(node)));
  }
  private force(nodes: Nodes): void {
    this.gather(nodes);
    if (this.isWell()) this.simulation.expectVotes(nodes);
    this.form(nodes);
  }
  private off(nodes: Nodes): void {
    for (const node of nodes) this.simulation.kill(node);
  }

  private run(ms: number): void {
    if (this.isWell()) this.simulation.advance(this.simulation.now + ms);
  }
  private until(what: string, isDone: () => boolean, stepMs = 20): void {
    const latest = this.simulation.now + healingTime(this.simulation.plan) + 6_000;
    while (this.isWell() && this.simulation.now < latest && !isDone()) this.run(stepMs);
    if (!isDone()) this.replicas.report('everybody-answered', `the nodes do not ${what}`);
  }
  private any(nodes: Nodes): SimulatedNode {
    const node = nodes[this.simulation.chance.below(nodes.length)];
    if (node === undefined) throw new RangeError('a side has nodes');
    return node;
  }
}
