/**
 * Many nodes share two processors. A join, a leave, a death or a slow node costs no healthy member its place, and makes at most two new
 * rings.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bundledTimers, model, parse } from '../../../agent/core/conf/index.ts';
import { CALM, planOf } from '../plan.ts';
import type { SimulatedNode } from '../simulated-node.ts';
import { Simulation } from '../simulation.ts';

/** Code that V8 has not optimised yet needs about this much on real nodes (`npm run bench -- nodes`). Milliseconds. */
const MACHINE = { cores: 2, packetMs: 0.1, wakeMs: 0.15 };
/** Each node reads the new corosync.conf during a join, and writes it to its disk. Milliseconds. */
const RELOAD_MS = 40;
/** The slow node needs so many times as long for a packet. It still answers within the token timeout. */
const SLOWNESS = 8;
const MAX_RINGS = 2;
const WATCH_MS = 8_000;

class Crowd {
  readonly simulation: Simulation;
  readonly odd: SimulatedNode;
  healthy: readonly SimulatedNode[];

  constructor(count: number, seed: number) {
    const nodes = Array.from({ length: count }, (_, index) => `node {\nnodeid: ${index + 1}\n}`);
    const timeouts = bundledTimers(model(parse(`nodelist {\n${nodes.join('\n')}\n}\n`)));
    const usual = { datagram: 1400, window: 64, patient: false, links: 1, machine: MACHINE, faults: CALM };
    this.simulation = new Simulation({ ...planOf(seed, count), ...usual, timeouts });
    const odd = this.simulation.nodes[this.simulation.chance.below(count)];
    assert.ok(odd !== undefined);
    this.odd = odd;
    this.healthy = this.simulation.nodes.filter((node) => node !== odd);
    for (const node of this.healthy)
      this.simulation.later(this.simulation.chance.below(3_000), () => this.simulation.start(node));
    this.simulation.advance(15_000);
    assert.ok(this.#areInRing(this.healthy), 'the nodes form no ring');
  }

  /** Lets something happen, and checks the invariant. Returns the number of packets that it caused. */
  survives(what: string, members: readonly SimulatedNode[], happen: () => void, events = 1): number {
    const { log, processors } = this.simulation;
    const logged = log.length;
    const packets = processors?.packets ?? 0;
    happen();
    this.simulation.advance(this.simulation.now + WATCH_MS);
    assert.equal(this.simulation.breach, null);
    for (const { id } of this.healthy) {
      const views = log
        .slice(logged)
        .flatMap(({ node, effect }) => (node === id && effect.kind === 'view' ? [effect] : []));
      const lost = this.healthy.filter((node) => views.some((view) => !view.members.includes(node.id)));
      assert.deepEqual(
        lost.map((node) => node.id),
        [],
        `${what} cost healthy members their place`,
      );
      assert.ok(views.length <= events * MAX_RINGS, `${what} made ${views.length} rings`);
    }
    assert.ok(this.#areInRing(members), `${what} left no whole ring`);
    return (processors?.packets ?? 0) - packets;
  }

  #areInRing(nodes: readonly SimulatedNode[]): boolean {
    const members = nodes.map(({ id }) => id).join(' ');
    return nodes.every((node) => node.isInRing(members));
  }
}

for (const [count, seeds] of [
  [12, 3],
  [18, 2],
  [32, 2],
] as const)
  for (let seed = 1; seed <= seeds; seed += 1)
    test(`${count} nodes on two processors, seed ${seed}`, (context) => {
      const crowd = new Crowd(count, seed);
      const { healthy, odd, simulation } = crowd;
      const { chance, nodes, processors } = simulation;
      const join = (): void => {
        simulation.start(odd);
        for (const { id } of nodes) simulation.later(chance.below(300), () => processors?.work(id, RELOAD_MS));
      };
      const packets = [
        crowd.survives('a join', nodes, join),
        crowd.survives('a slow node', nodes, () => processors?.slowDown(odd.id, SLOWNESS)),
        crowd.survives('the leave of a slow node', healthy, () => simulation.leave(odd)),
        crowd.survives('the join of a slow node', nodes, join),
        crowd.survives('a death', healthy, () => simulation.kill(odd)),
      ];
      context.diagnostic(`packets in ${WATCH_MS / 1000} s: ${packets.join(', ')}`);
    });

for (let seed = 1; seed <= 8; seed += 1)
  test(`two of 16 nodes restart at about the same time, seed ${seed}`, () => {
    const crowd = new Crowd(16, seed);
    const { odd, simulation } = crowd;
    const { chance, nodes } = simulation;
    crowd.survives('a join', nodes, () => simulation.start(odd));
    const second = crowd.healthy[chance.below(crowd.healthy.length)];
    assert.ok(second !== undefined);
    crowd.healthy = crowd.healthy.filter((node) => node !== second);
    const restart = (): void => {
      simulation.leave(odd);
      // The second goodbye comes while the commit packet goes round: some nodes have passed it on, and the others refuse it.
      const end = simulation.now + 1_000;
      while (simulation.now < end && nodes.filter(({ phase }) => phase === 'commit').length < 4)
        simulation.advance(simulation.now + 0.2);
      simulation.leave(second);
      for (const node of [odd, second]) simulation.later(800 + chance.below(400), () => simulation.start(node));
    };
    crowd.survives('two leaves and two joins', nodes, restart, 4);
  });

for (let seed = 1; seed <= 3; seed += 1)
  test(`eight nodes join 24 within three seconds, seed ${seed}`, () => {
    const crowd = new Crowd(32, seed);
    const { odd, simulation } = crowd;
    const { chance, nodes, processors } = simulation;
    const newcomers = [odd, ...crowd.healthy.slice(-7)];
    crowd.healthy = crowd.healthy.slice(0, -7);
    crowd.survives('seven deaths', crowd.healthy, () => newcomers.forEach((node) => simulation.kill(node)));
    crowd.survives('eight joins', nodes, () => {
      for (const node of newcomers) simulation.later(chance.below(3_000), () => simulation.start(node));
      for (const { id } of nodes) simulation.later(chance.below(3_000), () => processors?.work(id, RELOAD_MS));
    });
  });
