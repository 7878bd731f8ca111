/** Defines a test that runs many seeds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedsInTurn } from '../turns.ts';
import { planOf } from './plan.ts';
import { weather } from './storm.ts';

export function seedsHold(nodes: number, seeds: number): void {
  const inTurn = seedsInTurn(`${nodes} nodes`, seeds);
  test(`${nodes} nodes, ${inTurn.length} seeds: no invariant is broken`, () => {
    for (const seed of inTurn) {
      const breach = weather(planOf(seed, nodes));
      assert.equal(breach, null, `again: npm run sim -- --nodes ${nodes} --seed ${seed}`);
    }
  });
}
