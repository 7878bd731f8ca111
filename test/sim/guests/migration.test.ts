/**
 * Tests that a guest that migrates between nodes never runs twice, never loses its disk, and never leaves an old disk behind.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seeded } from '../../../electron/simulator/chance.ts';
import { GuestWorld } from './world.ts';

const SEEDS = 1_000;
const STEPS = 300;
/** Seconds for the rules to end every migration after all faults are over: a silent target alone takes a minute. */
const HEALED = 200;

function run(seed: number, hands: boolean): GuestWorld {
  const world = new GuestWorld(seeded(seed), hands);
  const { chance, hosts } = world;
  const hold = (breach: string | null): void =>
    assert.equal(breach, null, `seed ${seed}: ${breach ?? ''}\n${world.trace.slice(-30).join('\n')}`);
  for (let step = 0; step < STEPS; step += 1) {
    const from = world.host(world.owner);
    const to = hosts[chance.below(hosts.length)];
    if (to !== undefined && to !== from && chance.happens(0.05)) world.begin(from, to);
    world.step(true);
    hold(world.breach());
  }
  world.heal();
  for (let step = 0; step < HEALED; step += 1) {
    world.step(false);
    hold(world.breach());
  }
  if (!hands) hold(world.unfinished());
  return world;
}

for (const hands of [false, true]) {
  test(`a migrating guest runs at most once, with its newest data${hands ? ', when people move its file too' : ''}`, () => {
    let arrivals = 0;
    for (let seed = 1; seed <= SEEDS; seed += 1) arrivals += run(seed, hands).arrivals;
    assert.ok(arrivals > SEEDS / 4, `only ${arrivals} migrations ended at their target`);
  });
}
