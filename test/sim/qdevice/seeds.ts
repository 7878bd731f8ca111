/** A test that runs clusters with a QDevice with many seeds. No run may break an invariant of the ring or of the replicas. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedsInTurn } from '../../turns.ts';
import { qdevicePlanOf, qdeviceWeather } from './halves.ts';

export function halvesHold(nodes: number, seeds: number): void {
  const inTurn = seedsInTurn(`${nodes} nodes`, seeds);
  test(`${nodes} nodes and a QDevice, ${inTurn.length} seeds: one half goes on, and no acknowledged write is lost`, () => {
    let halves = 0;
    // A landing's few seeds may all miss a split into halves, so the others follow until enough have had one.
    const others = Array.from({ length: seeds }, (_, index) => index + 1).filter((seed) => !inTurn.includes(seed));
    for (const seed of [...inTurn, ...others]) {
      if (others.includes(seed) && halves > inTurn.length / 3) break;
      const run = qdeviceWeather(qdevicePlanOf(seed, nodes));
      assert.equal(run.breach, null, `to repeat it: npm run sim -- --qdevice --nodes ${nodes} --seed ${seed}`);
      halves += run.halves;
    }
    assert.ok(halves > inTurn.length / 3, `a half went on only ${halves} times: the storm does not test the QDevice`);
  });
}
