/** The colour and the read-only mode of clusters. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { BackendApi } from '../../../electron/host/api.ts';
import { followed, isReadOnly, marksOf, withMark } from '../../../electron/host/cluster-marks.ts';
import { withoutChanges } from '../../../electron/host/calls/guarded-api.ts';

const host = (id: string, clusterId: string | null, report: unknown = {}) => ({ id, clusterId, report });
const PRODUCTION = { colour: 'red', readOnly: true } as const;

describe('the mark of a cluster', () => {
  const marks = withMark([], [host('a', 'prod'), host('b', 'prod'), host('c', 'test')], 'prod', PRODUCTION);

  test('stays with the cluster when it is renamed or gets other nodes, and leaves hosts that leave it', () => {
    const later = [
      host('a', 'production'),
      host('b', 'test'),
      host('c', 'test'),
      host('d', 'production'),
      host('e', null),
    ];
    const next = followed(marks, [host('a', 'production'), host('b', 'production'), host('d', 'production')]);
    assert.deepEqual(next[0]?.hosts, ['a', 'b', 'd']);
    assert.deepEqual(marksOf(next, later), { production: PRODUCTION });
    assert.deepEqual(followed(next, later)[0]?.hosts, ['a', 'd']);
  });

  test('protects a host that has not been reached since the start, and no host that is known to be free', () => {
    assert.ok(isReadOnly(marks, [host('a', null, null), host('b', null, null)], 'a'));
    assert.ok(!isReadOnly(marks, [host('a', null), host('b', 'prod')], 'a'));
    assert.equal(followed(marks, [host('a', null, null), host('b', null, null)]), marks);
  });

  test('protects a host that was added in read-only mode, and then its whole cluster', () => {
    const added = [{ hosts: ['a'], colour: null, readOnly: true }];
    const free = [host('a', null), host('b', null)];
    assert.deepEqual(
      ['a', 'b'].map((id) => isReadOnly(followed(added, free), free, id)),
      [true, false],
    );
    for (const id of ['b', 'prod']) assert.ok(isReadOnly(added, [host('a', 'prod'), host('b', 'prod')], id));
  });

  test('ends when the user takes it away', () => {
    assert.deepEqual(withMark(marks, [host('a', 'prod')], 'prod', { colour: null, readOnly: false }), []);
  });
});

test('read-only mode refuses a change of the cluster or of one of its hosts, and nothing else', async () => {
  const called: string[] = [];
  const api = new Proxy({}, { get: (_, name) => async () => called.push(String(name)) }) as BackendApi;
  const guarded = withoutChanges(api, (id) => (id === 'prod' || id === 'pve1' ? 'It is read-only.' : null));
  await assert.rejects(guarded.dissolve('prod'), /^Error: It is read-only\.$/);
  await assert.rejects(guarded.installAgent('pve1'), /read-only/);
  await assert.rejects(guarded.join('test', ['spare1', 'pve1']), /read-only/);
  await guarded.dissolve('test');
  await guarded.openConf('prod');
  assert.deepEqual(called, ['dissolve', 'openConf']);
});

test('a cluster with Corosync 2 refuses every change, but a trial or an update that is open can still be ended', async () => {
  const called: string[] = [];
  const api = new Proxy({}, { get: (_, name) => async () => called.push(String(name)) }) as BackendApi;
  const guarded = withoutChanges(api, (_id, endsWork) => (endsWork ? null : 'It runs Corosync 2.'));
  await assert.rejects(guarded.setStandby('old', 1, true), /Corosync 2/);
  await assert.rejects(guarded.expectVotes('old1', 1), /Corosync 2/);
  await assert.rejects(guarded.removeNodes('old', [1], false), /Corosync 2/);
  await guarded.revertConf('old');
  assert.deepEqual(called, ['revertConf']);
});
