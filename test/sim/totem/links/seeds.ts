/** Defines a test that runs many seeds with broken paths. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedsInTurn } from '../../../turns.ts';
import { brokenPathsPlanOf, weatherOfPaths } from './broken-paths.ts';

export function pathsHold(nodes: number, seeds: number): void {
  const inTurn = seedsInTurn(`${nodes} nodes`, seeds);
  test(`${nodes} nodes, ${inTurn.length} seeds with broken paths: connected nodes keep a common ring`, () => {
    for (const seed of inTurn) {
      const breach = weatherOfPaths(brokenPathsPlanOf(seed, nodes));
      assert.equal(breach, null, `again: npm run sim -- --paths --nodes ${nodes} --seed ${seed}`);
    }
  });
}
