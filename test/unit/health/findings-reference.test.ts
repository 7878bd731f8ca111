/** The manual's reference of findings, to which the app and pvecm doctor refer by the id of a fault. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSources } from '../../../agent/cli/manual/manual.ts';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { formatFindings } from '../../../build/findings/reference.ts';
import { listUnprovoked } from '../../fixes/coverage.ts';

const page = readSources().get('findings.md') ?? '';
const ids = CATALOGUE.map(({ id }) => id).sort();

test('the reference has one entry for each fault', () => {
  assert.deepEqual(page.match(/(?<=^### ).*/gm)?.sort(), ids, 'run "npm run manual"');
});

test('the reference is current, and marks exactly the fixes without a proof as untested', async () => {
  const unprovoked = await listUnprovoked();
  assert.ok(page.includes(formatFindings(unprovoked)), 'run "npm run manual"');
  assert.equal(page.match(/The fix is untested/g)?.length, unprovoked.length);
});
