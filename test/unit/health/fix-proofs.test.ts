/** Compares the catalogue of faults with the proofs of their fixes in test/fixes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { listProvedFaults, listUnprovoked } from '../../fixes/coverage.ts';

const ids = CATALOGUE.map(({ id }) => id);
const proved = new Set(await listProvedFaults());
const unprovoked = await listUnprovoked();

test('each proof and each unprovoked entry names a fault of the catalogue', (context) => {
  const named = [...proved, ...unprovoked.map(({ fault }) => fault)];
  const missing = ids.filter((id) => !named.includes(id));
  context.diagnostic(
    `${ids.length} entries: ${proved.size} proved, ${unprovoked.length} unprovoked, ${missing.length} neither`,
  );
  if (missing.length > 0) context.diagnostic(`neither: ${missing.join(' ')}`);
  assert.deepEqual(
    named.filter((id) => !ids.includes(id)),
    [],
  );
  assert.deepEqual(
    named.filter((id, index) => named.indexOf(id) !== index),
    [],
    'listed as unprovoked twice, or also proved',
  );
});

test('an entry that cannot be provoked says why, and names its source', () => {
  assert.deepEqual(
    unprovoked.filter(({ reason, source }) => !/^\S.{15,}\.$/.test(reason) || source.length < 10),
    [],
  );
});
