/**
 * Tests that a network test does not blame the network when a host is busy. probe-busy.long.test.ts tries hundreds of cases.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accusations, findsFaults } from './probe-busy.ts';

test('pauses, load and small losses are no fault of the network, and hide none', () => {
  for (let seed = 0; seed < 6; seed += 1) assert.deepEqual(accusations(seed), [], `seed ${seed}`);
  const missed = findsFaults(1).filter(({ isFound }) => isFound !== true);
  assert.deepEqual(missed, []);
});
