/** A refusal does not know whether quorum is forced. A node that is started then can replace the data of the running ones. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const PROJECT = join(import.meta.dirname, '../../..');
const SOURCES = [
  'agent/changes',
  'agent/core/changes',
  'agent/metrics',
  'electron/host/calls',
  'electron/host/drivers',
];
const ASKS_FOR_A_START =
  /\b(?:(?:start|power) (?:it|them|(?:the|each)(?: offline)? nodes?|the cluster on \S+)(?: on| first)?, or (?:remove|use)|first start the nodes|bring (?:all|every) nodes? (?:back|online)|bring (?:the \w+ nodes|\$\{.*\}) back(?: first)?\.)/i;

test('no refusal tells the administrator to start an offline node', () => {
  const files = globSync(
    SOURCES.map((folder) => `${folder}/**/*.ts`),
    { cwd: PROJECT },
  );
  assert.ok(files.includes('agent/changes/ha/plan.ts'));
  const found = files.flatMap((file) =>
    readFileSync(join(PROJECT, file), 'utf8')
      .split('\n')
      .flatMap((line, index) => (ASKS_FOR_A_START.test(line) ? `${file}:${index + 1}` : [])),
  );
  assert.deepEqual(found, [], 'End these with SEE_STATUS or SEE_HEALTH instead.');
});
