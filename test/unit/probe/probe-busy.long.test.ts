/** Runs the tests of probe-busy.test.ts with hundreds of seeds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accusations, findsFaults } from './probe-busy.ts';

test('200 tests on busy hosts accuse no network', () => {
  for (let seed = 100; seed < 300; seed += 1) assert.deepEqual(accusations(seed), [], `seed ${seed}`);
});

test('busy hosts hide no fault, and the test rarely says that it could not measure', () => {
  const searches = Array.from({ length: 40 }, (_, seed) => findsFaults(seed).map((one) => ({ seed, ...one }))).flat();
  assert.deepEqual(
    searches.filter(({ isFound }) => isFound === false),
    [],
  );
  const unknown = searches.filter(({ isFound }) => isFound === null);
  assert.ok(unknown.length <= searches.length / 10, JSON.stringify(unknown));
});
