import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isOutdated } from '../../../renderer/features/configuration/build/outdated-build.ts';

const build = { hostIds: ['a', 'b'], startedMs: 10, state: 'done' } as const;
const a = { hostId: 'a', state: 'member' } as const;
const b = { hostId: 'b', state: 'member' } as const;
const cluster = { id: 'new', members: [a, b] };

test('the last screen of a build stays while its QDevice is added, and while other clusters change', () => {
  const changes = [
    { clusterId: 'new', kind: 'add-qdevice', startedMs: 20 },
    { clusterId: 'other', kind: 'join', startedMs: 20 },
    { clusterId: 'new', kind: 'remove-node', startedMs: 5 },
  ] as const;
  assert.equal(isOutdated(build, cluster, changes), false);
});

test('it goes after a change of the members or the removal of the QDevice, and while a node is down', () => {
  for (const kind of ['join', 'remove-node', 'remove-qdevice', 'drill'] as const)
    assert.ok(isOutdated(build, cluster, [{ clusterId: 'new', kind, startedMs: 20 }]), kind);
  assert.ok(isOutdated(build, { id: 'new', members: [a, b, { hostId: null, state: 'member' }] }, []));
  assert.ok(isOutdated(build, { id: 'new', members: [a, { ...b, state: 'absent' }] }, []));
});

test('an unfinished build keeps its screen', () => {
  const members = [a, { ...b, state: 'absent' }] as const;
  const repair = { clusterId: 'new', kind: 'repair', startedMs: 20 } as const;
  assert.equal(isOutdated({ ...build, state: 'failed' }, { id: 'new', members }, [repair]), false);
});
