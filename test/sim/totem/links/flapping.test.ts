/** Tests a path between two nodes that fails and returns many times: all nodes must stay members. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CALM, defaultTimeouts, planOf } from '../../plan.ts';
import { Simulation } from '../../simulation.ts';

const FORMED = 3_000;
const FLAPS_UNTIL = 15_000;
const END = 18_000;

for (const [nodes, links] of [
  [3, 1],
  [5, 2],
] as const) {
  test(`${nodes} nodes on ${links} links: a path that flaps costs no view`, () => {
    for (let seed = 1; seed <= 8; seed += 1) {
      const usual = { timeouts: defaultTimeouts(nodes), datagram: 1400, window: 64, patient: false };
      const simulation = new Simulation({ ...planOf(seed, nodes), ...usual, links, faults: { ...CALM, delay: 2 } });
      const { chance, network } = simulation;
      for (const node of simulation.nodes) simulation.start(node);
      simulation.advance(FORMED);
      const formed = simulation.log.length;
      const [, two, three] = simulation.nodes.map(({ id }) => id);
      assert.ok(two !== undefined && three !== undefined);
      const pause = [100, 300, 800, 2_500][seed % 4] ?? 100;
      const flap = (isCut: boolean): void => {
        network.heal();
        if (simulation.now > FLAPS_UNTIL) return;
        if (isCut) network.cut(two, three);
        if (isCut && seed % 3 !== 0) network.cut(three, two);
        simulation.later(1 + chance.below(2 * pause), () => flap(!isCut));
      };
      flap(true);
      for (const node of simulation.nodes)
        for (let at = 0; at < END - FORMED; at += 200) simulation.later(at, () => simulation.say(node, 60, false));
      simulation.advance(END);
      assert.equal(simulation.breach, null);
      const views = simulation.log.slice(formed).filter(({ effect }) => effect.kind === 'view');
      assert.deepEqual(views, [], `seed ${seed}`);
    }
  });
}
