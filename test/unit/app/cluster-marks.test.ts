/** The colour and the read-only mode of clusters. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { followed, marksOf, withHostMode, withMark } from '../../../electron/host/cluster-marks.ts';

const host = (id: string, clusterId: string | null, report: unknown = {}) => ({ id, clusterId, report });
const isReadOnly = (marks: Parameters<typeof marksOf>[0], hosts: ReturnType<typeof host>[], id: string): boolean =>
  marksOf(marks, hosts)[hosts.find((own) => own.id === id)?.clusterId ?? id]?.readOnly === true;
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

  test('of a standalone host ends for that host alone, and can be set again', () => {
    const free = [host('a', null), host('b', null)];
    const both = withHostMode(withHostMode([], 'a', true), 'b', true);
    assert.deepEqual(Object.keys(marksOf(both, free)), ['a', 'b']);
    assert.deepEqual(Object.keys(marksOf(withHostMode(both, 'a', false), free)), ['b']);
    assert.deepEqual(withHostMode(marks, 'a', false), [{ ...PRODUCTION, hosts: ['b'] }]);
  });

  test('ends when the user takes it away', () => {
    assert.deepEqual(withMark(marks, [host('a', 'prod')], 'prod', { colour: null, readOnly: false }), []);
  });
});
