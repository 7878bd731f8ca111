/** The changes and results that the bar below the page shows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationView, ShutdownView } from '../../../electron/host/api.ts';
import { stepLine } from '../../../renderer/features/operation/steps.ts';
import { awaitsRecovery, listChanges, listShown } from '../../../renderer/shared/stores/notices.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';

const MINUTE = 60_000;

const change = (id: string, more: Partial<OperationView> = {}): OperationView => ({
  id,
  title: id,
  kind: 'apply-conf',
  state: 'done',
  result: '',
  error: null,
  cancellable: false,
  canRetry: false,
  clusterId: 'prod',
  hostIds: [],
  steps: [],
  startedMs: 0,
  endedMs: 10,
  ...more,
});

function shownAt(nowMs: number, changes: readonly OperationView[], closed: readonly string[] = []): string[] {
  const notices = changes
    .filter(({ id }) => !closed.includes(id))
    .map((operation) => ({ operation, newsMs: operation.endedMs ?? operation.startedMs }));
  return listShown(notices, changes, nowMs).map(({ operation }) => operation.id);
}

test('a success leaves after a minute, a failure after ten, an unattended change after a day, and running work never', () => {
  const all = [
    change('running', { state: 'running', endedMs: null }),
    change('drill', { kind: 'drill', endedMs: 1 }),
    change('failed', { state: 'failed', endedMs: 2 }),
    change('done', { endedMs: 3 }),
  ];
  assert.deepEqual(shownAt(4, all), ['running', 'done', 'failed', 'drill']);
  assert.deepEqual(shownAt(2 * MINUTE, all), ['failed', 'drill', 'running']);
  assert.deepEqual(shownAt(11 * MINUTE, all), ['running', 'drill']);
  assert.deepEqual(shownAt(25 * 60 * MINUTE, all), ['running']);
});

test('a newer change of the cluster replaces every result, which does not return when that one is closed', () => {
  const later = change('later', { kind: 'join', startedMs: 20, endedMs: 30 });
  for (const kind of ['apply-conf', 'drill', 'repair', 'rolling', 'shut-down-cluster', 'change-guests'] as const) {
    const all = [change('old', { kind, state: 'failed' }), later];
    assert.deepEqual([shownAt(40, all), shownAt(40, all, ['later'])], [['later'], []], kind);
  }
});

test('a result stays beside work on guests, a network test, another cluster, and a change that began before its end', () => {
  const old = change('old', { kind: 'drill' });
  for (const more of [
    { kind: 'change-guests' },
    { kind: 'test-network' },
    { clusterId: 'b' },
    { startedMs: 5 },
  ] as const)
    assert.deepEqual(shownAt(40, [old, change('later', { startedMs: 20, endedMs: 30, ...more })]), ['later', 'old']);
});

test('a failure on a guest is replaced by the same work only', () => {
  const failed = change('failed', { kind: 'change-guests', title: 'Start web', state: 'failed' });
  const later = (title: string) => change('later', { kind: 'change-guests', title, startedMs: 20, endedMs: 30 });
  assert.deepEqual(shownAt(40, [failed, later('Start web')]), ['later']);
  assert.deepEqual(shownAt(40, [failed, later('Start mail')]), ['later', 'failed']);
});

test('a change on trial is not shown as finished', () => {
  assert.deepEqual(shownAt(20, [change('trial', { isOpen: true })]), []);
});

test('the result of a shutdown is that of the start', () => {
  const operations = [change('a1', { kind: 'shut-down-cluster', result: 'The nodes have taken over.' })];
  const words = { title: 'prod has started.', detail: 'VM 105 has not.', needsAttention: true, answers: [] };
  const view: ShutdownView = {
    id: 'a1',
    cluster: 'prod',
    clusterId: 'prod',
    phase: 'started',
    nodes: [],
    offlineHosts: [],
    isSeenOff: true,
    ...words,
  };
  const [shown] = listChanges({ clusters: [], operations, shutdowns: [view] });
  assert.deepEqual([shown?.result, shown?.isIncomplete], ['prod has started. VM 105 has not.', true]);
});

test('a repair that leaves a fault waits for the recovery, and a failed join does not', () => {
  const awaits = (more: Partial<OperationView>, off: number[], nowMs = MINUTE): boolean => {
    const cluster = inventedSnapshot([{ name: 'prod', nodes: 3, off }]).clusters[0] ?? assert.fail();
    return awaitsRecovery({ operation: change('ended', more), newsMs: 10 }, cluster, nowMs);
  };
  assert.ok(awaits({ kind: 'repair' }, [3]));
  assert.ok(awaits({ kind: 'wake-node', isIncomplete: true }, [3]));
  assert.ok(!awaits({ kind: 'repair' }, []));
  assert.ok(!awaits({ kind: 'repair' }, [3], 1000), 'the health has not caught up with the repair');
  assert.ok(!awaits({ kind: 'join', state: 'failed' }, [3]));
});

test('the bar repeats neither the title of an operation nor the name of its node', () => {
  const line = (kind: 'download-image' | 'install-agent', title: string, step: string): string =>
    stepLine({ kind, title, steps: [{ state: 'running', title: step, where: 'pve1' }] });
  assert.equal(line('download-image', 'Download debian-13 to data on pve1', 'Download debian.qcow2 to data'), '');
  assert.equal(line('install-agent', 'Install the agent on pve1', 'Install the agent'), '');
  assert.equal(line('install-agent', 'Install the agent on pve1', 'Upload it'), 'Upload it on pve1');
  assert.equal(line('install-agent', 'Install the agent on pve1', 'Start it on pve1'), 'Start it on pve1');
});
