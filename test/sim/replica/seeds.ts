/** A test that runs the replicas above the ring with many seeds. No run may break an invariant. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedsInTurn } from '../../turns.ts';
import { forcedWeather } from './forced.ts';
import { replicaPlanOf, replicaWeather } from './replica-storm.ts';
import { rulesInWords, rulesPlanOf } from './rules.ts';

export function replicasHold(nodes: number, seeds: number): void {
  const inTurn = seedsInTurn(`${nodes} nodes`, seeds);
  test(`${nodes} nodes, ${inTurn.length} seeds: no invariant is broken`, () => {
    let acknowledged = 0;
    for (const seed of inTurn) {
      const run = replicaWeather(replicaPlanOf(seed, nodes));
      assert.equal(run.breach, null, `to repeat it: npm run sim -- --replica --nodes ${nodes} --seed ${seed}`);
      acknowledged += run.acknowledged;
    }
    assert.ok(
      acknowledged > 50 * inTurn.length,
      `only ${acknowledged} operations were acknowledged: the storm is too strong`,
    );
  });
}

export function mergesHold(nodes: number, seeds: number): void {
  const inTurn = seedsInTurn(`${nodes} nodes`, seeds);
  test(`${nodes} nodes with a forced quorum, ${inTurn.length} seeds: the right side wins, and only losses are set aside`, () => {
    let tested = 0;
    for (const seed of inTurn) {
      const { breach, outcomes } = forcedWeather(replicaPlanOf(seed, nodes));
      assert.equal(breach, null, `to repeat it: npm run sim -- --forced --nodes ${nodes} --seed ${seed}`);
      for (const count of outcomes.values()) tested += count;
    }
    assert.ok(tested >= inTurn.length, `only ${tested} merges had files that must be kept`);
  });
}

export function rulesHold(nodes: number, seeds: number): void {
  const inTurn = seedsInTurn(`${nodes} nodes`, seeds);
  test(`${nodes} nodes with rules for less than a majority, ${inTurn.length} seeds: who is quorate writes, and nothing is lost`, () => {
    for (const seed of inTurn) {
      const plan = rulesPlanOf(seed, nodes);
      const again = `npm run sim -- --rules --nodes ${nodes} --seed ${seed}: ${rulesInWords(plan)}`;
      assert.equal(replicaWeather(plan).breach, null, again);
    }
  });
}
