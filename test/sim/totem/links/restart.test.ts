/** Nodes that start together find each other at different times, and use detours meanwhile. None of these may stay in the status. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CALM, defaultTimeouts, planOf } from '../../plan.ts';
import { Simulation } from '../../simulation.ts';

test('no detour is reported after a start in which the news of its end was lost', () => {
  let detoured = 0;
  for (let seed = 1; seed <= 24; seed += 1) {
    const usual = { timeouts: defaultTimeouts(3), datagram: 1400, window: 64, patient: false, links: 1 };
    const calm = { ...CALM, delay: 2 };
    const simulation = new Simulation({ ...planOf(seed, 3), ...usual, faults: calm });
    const { network, nodes } = simulation;
    const [one, , three] = nodes.map(({ id }) => id);
    assert.ok(one !== undefined && three !== undefined);
    const listDetours = () => nodes.flatMap(({ mesh }) => mesh?.detours() ?? []);
    // Two nodes need a second more for each other, as while they wait for ARP, and busy nodes drop packets.
    network.cut(one, three);
    network.cut(three, one);
    for (const node of nodes) simulation.start(node);
    simulation.advance(1_000);
    detoured += Number(listDetours().length > 0);
    network.heal();
    network.faults = { ...calm, loss: 0.1 };
    simulation.advance(5_000);
    network.faults = calm;
    simulation.advance(15_000);
    assert.equal(simulation.breach, null);
    assert.deepEqual(listDetours(), [], `seed ${seed}`);
  }
  assert.equal(detoured, 24);
});
