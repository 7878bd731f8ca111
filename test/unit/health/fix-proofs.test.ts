/** Compares the catalogue of faults with the proofs of their fixes in test/fixes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { listProvedFaults, listUnprovoked } from '../../fixes/coverage.ts';

const ids = CATALOGUE.map(({ id }) => id);
const proved = new Set(await listProvedFaults());
const unprovoked = await listUnprovoked();

test('each entry of the catalogue has a proof, or is listed once as untested', (context) => {
  context.diagnostic(`${ids.length} entries: ${proved.size} proved, ${unprovoked.length} unprovoked`);
  const named = [...proved, ...unprovoked.map(({ fault }) => fault)];
  assert.deepEqual(named.toSorted(), ids.toSorted());
});

test('an entry that cannot be provoked says why, and names its source', () => {
  assert.deepEqual(
    unprovoked.filter(({ reason, source }) => !/^\S.{15,}\.$/.test(reason) || source.length < 10),
    [],
  );
});
