/** Writers on all nodes during kills, power cuts, pauses and partitions; then the network heals and all promises must hold. */
import { quorumSettingsOf } from '../../../agent/core/quorum/quorum.ts';
import { rulesOf } from '../../../agent/core/quorum/settings.ts';
import { followsTree } from '../../../agent/core/quorum/succession.ts';
import { CALM, planOf, type Plan } from '../plan.ts';
import type { SimulatedNode } from '../simulated-node.ts';
import { Simulation, type Application } from '../simulation.ts';
import { healingTime } from '../storm.ts';
import { ReplicaNodes, type ReplicaBreach } from './replica-nodes.ts';

export interface ReplicaRun {
  readonly breach: ReplicaBreach | null;
  readonly answers: number;
  readonly acknowledged: number;
}

/**
 * The ring's plan for a seed, with one vote per node and no rule that lowers the quorum: with last_man_standing or
 * two_node, a majority may share no disk with the previous one.
 */
export function replicaPlanOf(seed: number, nodes: number): Plan {
  const plan = planOf(seed, nodes);
  const { incidents } = plan.faults;
  return {
    ...plan,
    quorum: quorumSettingsOf(new Map(plan.nodes.map((id) => [id, 1]))),
    datagram: 1_400,
    window: Math.max(8, plan.window),
    faults: { ...plan.faults, loss: Math.min(plan.faults.loss, 0.02), incidents },
    storm: 1_500 + (seed % 7) * 500,
  };
}

/** A quorate part must confirm a write within this time, counted after it had time to form. Milliseconds. */
const CONFIRMED_MS = 1_000;

/**
 * Runs a seed's storm. `breach` is the first broken invariant of the replicas. `above` may put something between them and the
 * nodes.
 */
export function replicaWeather(
  plan: Plan,
  trace: ((line: string) => void) | null = null,
  above: (simulation: Simulation, replicas: ReplicaNodes) => Application = (_, replicas) => replicas,
): ReplicaRun {
  let nodes: ReplicaNodes | null = null;
  const simulation = new Simulation(plan, trace, (of) => above(of, (nodes = new ReplicaNodes(of))));
  // The constructor of Simulation has called the function above.
  const replicas = nodes as ReplicaNodes | null;
  if (replicas === null) throw new Error('the simulation made no replicas');
  const storm = new ReplicaStorm(simulation, replicas);
  const isWell = (): boolean => replicas.breach === null && simulation.breach === null;
  const run = (until: number): void => {
    while (isWell() && simulation.now < until) simulation.advance(Math.min(until, simulation.now + 50));
  };
  storm.begin();
  run(plan.storm / 2);
  storm.rest();
  run(simulation.now + healingTime(plan) / 2 + 1_000);
  const tried = storm.tryAll();
  run(simulation.now + CONFIRMED_MS);
  if (isWell()) tried();
  storm.goOn();
  run(simulation.now + plan.storm / 2);
  storm.end();
  // A ring that is about to break looks healthy until the token is lost, so it must stay healthy for a while.
  const steady = 2 * plan.timeouts.token;
  const latest = simulation.now + healingTime(plan) + 6_000;
  for (let well = 0; isWell() && simulation.now < latest && well < steady;) {
    run(simulation.now + 100);
    well = replicas.isHealed() ? well + 100 : 0;
  }
  if (simulation.breach !== null)
    throw new Error(`the ring: ${simulation.breach.invariant}: ${simulation.breach.text}`);
  if (replicas.breach === null) replicas.healed();
  return replicas;
}

class ReplicaStorm {
  private readonly simulation: Simulation;
  private readonly replicas: ReplicaNodes;
  private raging = true;
  private resting = false;
  private readonly meetsBriefly: boolean;
  private names = 0;
  private locks = 0;

  constructor(simulation: Simulation, replicas: ReplicaNodes) {
    this.simulation = simulation;
    this.replicas = replicas;
    this.meetsBriefly = followsTree(rulesOf(simulation.plan.quorum));
  }

  begin(): void {
    const { plan, nodes } = this.simulation;
    for (const node of nodes) {
      this.simulation.later(this.around(100), () => this.simulation.start(node));
      this.simulation.later(this.around(300), () => this.call(node));
    }
    this.simulation.later(this.around(plan.faults.incidents), () => this.incident());
  }

  /** Pauses the incidents, and leaves the network divided but without faults. */
  rest(): void {
    const { simulation } = this;
    const { chance, network, plan } = simulation;
    this.resting = true;
    simulation.note('the storm rests');
    this.calm();
    network.partition(new Map(plan.nodes.map((id) => [id, chance.below(2)])));
  }
  goOn(): void {
    this.resting = false;
    this.simulation.network.faults = this.simulation.plan.faults;
  }

  /** Writes on every quorate node. The returned function reports those that were not confirmed. */
  tryAll(): () => void {
    const { simulation, replicas } = this;
    const tried = simulation.nodes
      .filter((node) => node.standing().quorate)
      .map((node) => {
        const name = `tried on node ${node.id}`;
        const operation = { kind: 'write', target: name, data: new Uint8Array(9), create: true } as const;
        return {
          node,
          name,
          ring: node.quorum.ring,
          isAsked: replicas.ask(node, operation, { node: node.id, name, kind: 'file' }),
        };
      });
    return () => {
      for (const { node, name, isAsked, ring } of tried) {
        if (!node.standing().quorate || node.quorum.ring !== ring) continue;
        if (!isAsked || !replicas.confirmed.has(name))
          replicas.report('quorate-writes', `node ${node.id} is quorate, and ${name} is not confirmed`);
      }
    };
  }

  end(): void {
    this.raging = false;
    this.simulation.note('the storm is over');
    this.calm();
  }

  private calm(): void {
    const { simulation } = this;
    simulation.network.heal();
    simulation.network.faults = CALM;
    for (const node of simulation.nodes) {
      node.dyingAfter = null;
      node.dyingIn = null;
      if (simulation.now < node.pausedUntil) {
        node.pausedUntil = simulation.now;
        simulation.pause(node, 0);
      }
      simulation.start(node);
    }
  }

  private call(node: SimulatedNode): void {
    if (!this.raging) return;
    const { chance } = this.simulation;
    for (let count = 1 + chance.below(4); count > 0; count -= 1) this.ask(node);
    // Write seldom during the pause: with as many writes as in the storm, comparing the trees would take most of the run.
    this.simulation.later(this.around(this.resting ? 500 : 25), () => this.call(node));
  }

  private ask(node: SimulatedNode): void {
    const { chance } = this.simulation;
    if (chance.happens(0.15)) {
      // All nodes want the same lock at about the same time.
      if (chance.happens(0.3)) this.locks += 1;
      const name = `lock${this.locks}`;
      this.replicas.ask(node, { kind: 'mkdir', path: name }, { node: node.id, name, kind: 'exclusive' });
      return;
    }
    this.names += 1;
    if (chance.happens(0.15)) return this.replace(node);
    const name = `f${this.names}`;
    const data = new Uint8Array(chance.happens(0.02) ? 20_000 : chance.below(60)).fill(this.names);
    const operation = { kind: 'write', target: name, data, create: true } as const;
    this.replicas.ask(node, operation, { node: node.id, name, kind: 'file' });
  }

  /** Reads the file that all nodes change, and replaces the contents that it read. */
  private replace(node: SimulatedNode): void {
    const path = 'shared';
    const contents = this.replicas.read(node, 'shared');
    const data = Buffer.from(`contents ${this.names}`);
    this.replicas.ask(
      node,
      {
        kind: 'conditional',
        conditions: [{ path, contents }],
        operation: { kind: 'write', target: path, data, create: true },
      },
      { node: node.id, name: path, kind: 'successor', base: contents === null ? '' : Buffer.from(contents).toString() },
    );
  }

  private incident(): void {
    if (!this.raging) return;
    if (!this.resting) {
      if (this.meetsBriefly && this.simulation.chance.happens(0.3)) this.meet();
      else this.strike(this.any());
      if (this.replicas.isBesideCorosync) this.switchFirewall(this.any());
    }
    this.simulation.later(this.around(this.simulation.plan.faults.incidents), () => this.incident());
  }

  /** Blocks the direct acks to a node, or lets them through again. The end of the storm leaves that as it is. */
  private switchFirewall({ id }: SimulatedNode): void {
    const { firewalled } = this.replicas;
    if (!firewalled.delete(id)) firewalled.add(id);
  }

  /** Lets all nodes form a ring, and breaks it before or soon after the nodes that were away have the tree. */
  private meet(): void {
    const { chance, network, plan } = this.simulation;
    network.heal();
    this.simulation.note('the nodes meet for a moment');
    this.simulation.later(40 + this.around(60), () => {
      if (this.raging && !this.resting) network.partition(new Map(plan.nodes.map((id) => [id, chance.below(2)])));
    });
  }

  private strike(node: SimulatedNode): void {
    const { simulation } = this;
    const { chance, network, plan } = simulation;
    switch (chance.below(9)) {
      case 0:
      case 1:
        network.partition(new Map(plan.nodes.map((id) => [id, chance.below(2)])));
        return simulation.note('the network falls apart');
      case 2:
      case 3:
        network.heal();
        return simulation.note('the network is whole');
      case 4:
        simulation.kill(node);
        return this.startAgain(node);
      case 5:
        simulation.killAmid(node, chance.below(8));
        return this.startAgain(node);
      case 6:
        return simulation.pause(node, this.around(plan.timeouts.token * (chance.happens(0.5) ? 0.5 : 2)));
      case 7: {
        const other = this.any();
        if (other !== node) network.cut(node.id, other.id);
        return;
      }
      default:
        simulation.note('the power of all nodes fails');
        for (const each of simulation.nodes) {
          simulation.kill(each);
          this.startAgain(each);
        }
    }
  }

  private startAgain(node: SimulatedNode): void {
    this.simulation.later(this.around(700), () => this.simulation.start(node));
  }

  private any(): SimulatedNode {
    const { chance, nodes } = this.simulation;
    const node = nodes[chance.below(nodes.length)];
    if (node === undefined) throw new RangeError('a simulation has nodes');
    return node;
  }

  /** A random time with this mean, at least 0.1 ms. */
  private around(mean: number): number {
    return 0.1 + this.simulation.chance.below(Math.max(1, Math.round(mean * 20))) / 10;
  }
}
