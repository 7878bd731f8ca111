/** The operations that the bar below the page shows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stepLine } from '../../../renderer/features/operation/steps.ts';
import { recent, type Dated } from '../../../renderer/shared/stores/recent-operations.ts';

const MINUTE = 60_000;
const all = [
  { operation: { state: 'running' }, newsMs: 0 },
  { operation: { state: 'failed' }, newsMs: 1 },
  { operation: { state: 'done' }, newsMs: 2 },
] as const;
const statesAt = (nowMs: number): string[] => recent(all, nowMs).map(({ operation }) => operation.state);

test('a success leaves after a minute, a failure after ten, and running work never', () => {
  assert.deepEqual(statesAt(3), ['running', 'done', 'failed']);
  assert.deepEqual(statesAt(2 * MINUTE), ['failed', 'running']);
  assert.deepEqual(statesAt(11 * MINUTE), ['running']);
});

test('a failure does not return to the bar after a later change of the same file has succeeded', () => {
  const failed = { state: 'failed', kind: 'apply-conf', title: 'Apply version 2', clusterId: 'a' } as const;
  const titlesAfter = (later: Partial<Dated['operation']>, newsMs = 2): unknown[] =>
    recent(
      [
        { operation: failed, newsMs: 1 },
        { operation: { ...failed, state: 'done', title: 'Apply version 3', ...later }, newsMs },
      ],
      2 * MINUTE,
    ).map(({ operation }) => operation.title);
  assert.deepEqual(titlesAfter({}), []);
  assert.deepEqual(titlesAfter({ kind: 'live-change' }), []);
  for (const unrelated of [titlesAfter({ clusterId: 'b' }), titlesAfter({ kind: 'test-network' }), titlesAfter({}, 0)])
    assert.deepEqual(unrelated, ['Apply version 2']);
});

test('the bar repeats neither the title of an operation nor the name of its node', () => {
  const line = (kind: 'download-image' | 'install-agent', title: string, step: string): string =>
    stepLine({ kind, title, steps: [{ state: 'running', title: step, where: 'pve1' }] });
  assert.equal(line('download-image', 'Download debian-13 to data on pve1', 'Download debian.qcow2 to data'), '');
  assert.equal(line('install-agent', 'Install the agent on pve1', 'Install the agent'), '');
  assert.equal(line('install-agent', 'Install the agent on pve1', 'Upload it'), 'Upload it on pve1');
  assert.equal(line('install-agent', 'Install the agent on pve1', 'Start it on pve1'), 'Start it on pve1');
});
