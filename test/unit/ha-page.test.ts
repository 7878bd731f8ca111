/** Tests high availability on the page: its words, and the rules that can be removed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaRule } from '../../electron/host/api.ts';
import { EMPTY_FORM, fencingOf } from '../../renderer/ha/fencing-form.ts';
import { removalOf, resourceWords, ruleWords, titleOf, worstFirst } from '../../renderer/ha/ha-words.ts';
import { inventedGuest } from '../e2e/invented-guests.ts';
import { inventedResource as resource } from '../e2e/invented-ha.ts';

test('a resource that needs a person comes first, and says why', () => {
  const failures = [{ node: 'pve2', operation: 'start', reason: 'no disk', atMs: null }];
  const all = [
    resource('vm:101', 'pve1', { failures }),
    resource('vm:102', null, { isWanted: false }),
    resource('vm:103', null, { state: 'blocked', failures, onlyOn: ['pve1', 'pve2'] }),
    resource('vm:104', null, { state: 'failed' }),
  ];
  assert.deepEqual(
    worstFirst(all).map((one) => `${one.id}: ${resourceWords(one).label}. ${resourceWords(one).words}`),
    [
      'vm-103: Needs you. start failed on pve2: no disk · can run on pve1, pve2 only',
      'vm-104: Failed. ',
      'vm-101: Running. 1 failure before',
      'vm-102: Off. switched off by a person',
    ],
  );
});

test('guests have their own names, and only rules of ours can be taken back', () => {
  const ip = resource('ocf:heartbeat:IPaddr2', 'pve1', { id: 'ip' });
  const all = [resource('vm:101', 'pve1'), resource('service:nginx', 'pve2'), ip];
  const titles = all.map((one) => titleOf(one, [inventedGuest(101, { name: 'web' })]));
  assert.deepEqual(titles, ['web', 'nginx', 'ip']);
  const rule = (kind: HaRule['kind'], resources: readonly string[], nodes: readonly string[] = []): HaRule => ({
    id: 'r',
    kind,
    resources,
    nodes,
  });
  const nameOf = (id: string): string => titles[all.findIndex((one) => one.id === id)] ?? id;
  const apart = rule('apart', ['vm-101', 'service-nginx']);
  assert.equal(ruleWords(apart, nameOf), 'web and nginx run on different nodes');
  assert.deepEqual(removalOf(apart, all), { kind: 'apart', names: ['vm:101', 'service:nginx'] });
  const prefer = rule('prefer', ['vm-101'], ['pve2']);
  assert.equal(ruleWords(prefer, nameOf), 'web prefers pve2');
  assert.deepEqual(removalOf(prefer, all), { kind: 'prefer', names: ['vm:101'], node: 'pve2' });
  assert.equal(removalOf(rule('together', ['vm-101', 'ip']), all), null);
  assert.equal(ruleWords(rule('only', ['vm-101'], ['pve1']), nameOf), null);
});

test('the fencing is complete, or there is no request', () => {
  const nodes = ['pve1', 'pve2'];
  assert.deepEqual(fencingOf({ ...EMPTY_FORM, way: 'watchdog' }, nodes), { kind: 'watchdog' });
  const ipmi = { way: 'ipmi', user: 'admin', password: ' x', addresses: { pve1: '10.0.0.1 ' } } as const;
  assert.equal(fencingOf(ipmi, nodes), null);
  assert.deepEqual(fencingOf({ ...ipmi, addresses: { pve1: '10.0.0.1 ', pve2: '10.0.0.2' } }, nodes), {
    kind: 'agent',
    agent: 'fence_ipmilan',
    options: { username: 'admin', password: ' x', lanplus: '1' },
    nodeOptions: { pve1: { ip: '10.0.0.1' }, pve2: { ip: '10.0.0.2' } },
  });
});
