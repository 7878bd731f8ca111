/**
 * Simulates networks in which some pairs of nodes do not reach each other, with the production code of links, detours, ring and
 * votes. Nodes that are connected in any way, even if only through others, must form one ring, and must keep it as long as the
 * network stays as it is.
 */
import type { NodeId } from '../../../../agent/core/totem/ids.ts';
import { CALM, planOf, type Plan } from '../../plan.ts';
import { Simulation, type Breach } from '../../simulation.ts';
import { healingTime } from '../../storm.ts';

/** Links find out within this time whether they work, and detours are found. Milliseconds. */
const FINDING_PATHS = 1_500;
/** A ring on which the nodes agree must last at least this long. Milliseconds. */
const STEADY = 2_500;

export function brokenPathsPlanOf(seed: number, nodes: number): Plan {
  const plan = planOf(seed, nodes);
  // Damaged packets are left out, because the simulation has no encryption, which alone keeps them away from the links.
  const faults = { ...plan.faults, corruption: 0, loss: Math.min(plan.faults.loss, 0.02), late: 0 };
  return { ...plan, links: 1 + (seed % 2), datagram: 1400, window: Math.max(8, plan.window), patient: false, faults };
}

export function weatherOfPaths(plan: Plan, trace: ((line: string) => void) | null = null): Breach | null {
  const simulation = new Simulation(plan, trace);
  const paths = new BrokenPaths(simulation);
  for (const node of simulation.nodes) simulation.start(node);
  paths.episode();
  simulation.network.heal();
  simulation.note('every path works');
  simulation.advance(simulation.now + FINDING_PATHS);
  simulation.heal(healingTime(plan));
  return simulation.breach;
}

class BrokenPaths {
  private readonly simulation: Simulation;
  private unrest = false;

  constructor(simulation: Simulation) {
    this.simulation = simulation;
  }

  episode(): void {
    const { simulation } = this;
    const { chance, network, plan } = simulation;
    network.faults = plan.faults;
    this.unrest = true;
    this.trouble();
    simulation.advance(simulation.now + chance.below(3_000));
    this.unrest = false;
    network.faults = { ...CALM, delay: plan.faults.delay };
    this.breakPaths();
    for (const node of simulation.nodes) {
      simulation.goOn(node);
      simulation.start(node);
    }
    this.talk();
    const islands = this.islands();
    simulation.note(`the network stays as it is: ${islands.map((island) => `{${island}}`).join(' ')}`);
    // A ring that has just broken looks whole until its token is missed.
    const { consensus, token } = plan.timeouts;
    const latest = simulation.now + FINDING_PATHS + healingTime(plan);
    simulation.advance(simulation.now + FINDING_PATHS + token + 2 * consensus);
    while (simulation.breach === null && simulation.now < latest && !this.isSettled(islands))
      simulation.advance(simulation.now + 100);
    const settled = simulation.log.length;
    simulation.advance(simulation.now + STEADY);
    if (simulation.breach !== null) return;
    if (!this.isSettled(islands)) {
      const rings = simulation.nodes.map(({ id, members, phase }) => `${id} ${phase} {${members.join(' ')}}`);
      const text = `the islands ${islands.join(' | ')} are no rings: ${rings.join(', ')}`;
      return simulation.report('liveness', text);
    }
    const broken = simulation.log.slice(settled).find(({ effect }) => effect.kind === 'view');
    if (broken !== undefined)
      simulation.report(
        'liveness',
        `node ${broken.node} got a new ring at ${broken.at.toFixed(0)}, though nothing changed`,
      );
  }

  /** Breaks and mends paths again and again, and sometimes stops or pauses a node. */
  private trouble(): void {
    const { simulation } = this;
    const { chance, nodes } = simulation;
    if (!this.unrest) return;
    const node = nodes[chance.below(nodes.length)];
    if (node === undefined) return;
    const what = chance.below(10);
    if (what === 0) {
      simulation.kill(node);
      simulation.later(chance.below(2_000), () => simulation.start(node));
    } else if (what === 1) simulation.pause(node, chance.below(1_500));
    else this.breakPaths();
    simulation.later(50 + chance.below(1_500), () => this.trouble());
  }

  /** Chooses at random which paths are broken now. */
  private breakPaths(): void {
    const { simulation } = this;
    const { chance, network, plan } = simulation;
    const links = plan.links ?? 1;
    const share = chance.below(7) / 10;
    const oneWay = chance.happens(0.3) ? 0.15 : 0;
    const cuts: string[] = [];
    network.heal();
    for (const [index, a] of plan.nodes.entries()) {
      for (const b of plan.nodes.slice(index + 1)) {
        if (oneWay > 0 && chance.happens(oneWay)) {
          const [from, to] = chance.happens(0.5) ? [a, b] : [b, a];
          network.cut(from, to);
          cuts.push(`${from}>${to}`);
        }
        for (let link = 0; link < links; link += 1) {
          if (!chance.happens(share)) continue;
          network.cut(a, b, link);
          network.cut(b, a, link);
          cuts.push(`${a}-${b}/${link}`);
        }
      }
    }
    simulation.note(`broken paths: ${cuts.join(' ')}`);
  }

  private talk(): void {
    const { simulation } = this;
    for (const node of simulation.nodes)
      for (let at = 0; at < 4_000; at += 200) simulation.later(at, () => simulation.say(node, 60, false));
  }

  /** The ids of nodes that are connected with each other, in both directions. */
  private islands(): readonly string[] {
    const { network, plan } = this.simulation;
    const links = Array.from({ length: plan.links ?? 1 }, (_, link) => link);
    const isJoined = (a: NodeId, b: NodeId): boolean =>
      links.some((link) => network.reaches(a, b, link) && network.reaches(b, a, link));
    const islands: NodeId[][] = [];
    for (const node of plan.nodes) {
      const near = islands.filter((island) => island.some((other) => isJoined(node, other)));
      for (const island of near) islands.splice(islands.indexOf(island), 1);
      islands.push([...near.flat(), node].sort((a, b) => a - b));
    }
    return islands.map((island) => island.join(' '));
  }

  /**
   * Tells whether the nodes of each island are in one ring. Nodes of other islands may be in it too: a token can go round
   * although each node hears only the one before it.
   */
  private isSettled(islands: readonly string[]): boolean {
    const { nodes } = this.simulation;
    return islands.every((island) => {
      const among = nodes.filter(({ id }) => island.split(' ').includes(String(id)));
      const [ring = ''] = among.map(({ members }) => members.join(' '));
      return among.every((node) => node.isInRing(ring) && node.members.includes(node.id));
    });
  }
}
