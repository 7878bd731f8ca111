import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { HostView, OperationView } from '../../../electron/host/api.ts';
import { remediesOf, shownSteps } from '../../../renderer/features/operation/steps.ts';

type Step = OperationView['steps'][number];
const step = (id: string, state: Step['state'], more: Partial<Step> = {}): Step => ({
  id,
  title: id,
  command: null,
  output: [],
  where: 'pve1',
  hostId: 'h1',
  state,
  ...more,
});
const failed = (steps: readonly Step[]): OperationView => ({
  id: 'op',
  kind: 'join',
  title: 'Join',
  result: '',
  state: 'failed',
  error: 'no',
  cancellable: false,
  canRetry: true,
  clusterId: 'c',
  hostIds: ['h1'],
  steps,
  startedMs: 0,
  endedMs: 1,
});
const host = (id: string, connection: HostView['connection']): HostView =>
  ({ id, connection, host: { name: id } }) as HostView;

describe('an operation in the drawer', () => {
  test('steps that need attention come first, the others are folded by state', () => {
    const warns = { checks: [{ id: 'guests', title: '', detail: '', state: 'warn' as const }] };
    const shown = shownSteps([step('a', 'done'), step('b', 'done', warns), step('c', 'failed'), step('d', 'skipped')]);
    const names = Object.values(shown).map((list: readonly Step[]) => list.map(({ id }) => id).join(' '));
    assert.deepEqual(names, ['c b', 'a', '', '', 'd']);
  });

  test('a failure leads to its cause, and to the host on which it happened', () => {
    const operation = failed([step('write', 'failed', { cause: { code: 'conf', line: 14 } })]);
    const remedies = remediesOf(operation, [host('h1', { kind: 'connected' }), host('h2', { kind: 'connected' })]);
    assert.deepEqual(
      remedies.map(({ to }) => [to.screen, to.rest]),
      [
        ['configuration', '14'],
        ['timeline', 'activity'],
      ],
    );
  });

  test('when the host was lost meanwhile, a failure leads to its connection', () => {
    const lost = host('h1', { kind: 'unreachable', reason: 'no answer', sinceMs: 0 });
    assert.deepEqual(
      remediesOf(failed([step('engine', 'failed')]), [lost]).map(({ to }) => [to.screen, to.rest]),
      [['hosts', 'h1']],
    );
  });
});
