/** A test that runs clusters with a witness with many seeds. No run may break an invariant of the ring or of the replicas. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedsInTurn } from '../../turns.ts';
import { witnessPlanOf, witnessWeather } from './halves.ts';

export function halvesHold(nodes: number, seeds: number): void {
  const inTurn = seedsInTurn(`${nodes} nodes`, seeds);
  test(`${nodes} nodes and a witness, ${inTurn.length} seeds: one half goes on, and no acknowledged write is lost`, () => {
    let halves = 0;
    for (const seed of inTurn) {
      const run = witnessWeather(witnessPlanOf(seed, nodes));
      assert.equal(run.breach, null, `to repeat it: npm run sim -- --witness --nodes ${nodes} --seed ${seed}`);
      halves += run.halves;
    }
    assert.ok(halves > inTurn.length / 3, `a half went on only ${halves} times: the storm does not test the witness`);
  });
}
