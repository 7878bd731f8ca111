/** The manual's reference of findings, to which the app and pvecm doctor refer by the id of a fault. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSources } from '../../../agent/cli/manual/manual.ts';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { formatFindings } from '../../../build/findings/reference.ts';
import { loadCoverage } from '../../fixes/coverage.ts';

const page = readSources().get('findings.md') ?? '';
const ids = CATALOGUE.map(({ id }) => id).sort();

test('the reference has one entry for each fault', () => {
  assert.deepEqual(page.match(/(?<=^### ).*/gm)?.sort(), ids, 'run "npm run manual"');
});

test('the reference is current, and calls a fix tested only if its advice has run', async () => {
  const coverage = await loadCoverage();
  assert.ok(page.includes(formatFindings(coverage)), 'run "npm run manual"');
  const listWith = (words: string): string[] =>
    page
      .split(/^### /m)
      .slice(1)
      .flatMap((entry) => (entry.includes(words) ? entry.split('\n', 1) : []))
      .sort();
  assert.deepEqual(listWith('Fix tested.'), coverage.fixed.toSorted());
  assert.deepEqual(listWith('**Only detection tested.**'), coverage.detected.toSorted());
  assert.deepEqual(listWith('**Untested.**'), coverage.unprovoked.map(({ fault }) => fault).sort());
});
