/** Compares the catalogue of faults with the proofs of their fixes in test/fixes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { loadCoverage } from '../../fixes/coverage.ts';

const ids = CATALOGUE.map(({ id }) => id);
const { detected, fixed, unprovoked } = await loadCoverage();

test('each entry of the catalogue has a proof, or is listed once as untested', (context) => {
  context.diagnostic(
    `${ids.length} entries: ${fixed.length} fixed as shown, ${detected.length} only detected, ${unprovoked.length} unprovoked`,
  );
  const named = [...fixed, ...detected, ...unprovoked.map(({ fault }) => fault)];
  assert.deepEqual(named.toSorted(), ids.toSorted());
});

test('an entry that cannot be provoked says why, and names its source', () => {
  assert.deepEqual(
    unprovoked.filter(({ reason, source }) => !/^\S.{15,}\.$/.test(reason) || source.length < 10),
    [],
  );
});
