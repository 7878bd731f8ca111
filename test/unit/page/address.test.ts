import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fragmentOf, isAddress, linkOf, parseAddress } from '../../../renderer/shared/routing/address.ts';

const file = { screen: 'files', rest: 'nodes/pve 1/a?b#c', cluster: 'lab:prod', query: { operation: 'op1' } } as const;

test('fragment and link name the same thing, with its cluster', () => {
  assert.equal(linkOf(file), 'ringmaster://files/nodes/pve%201/a%3Fb%23c?cluster=lab%3Aprod&operation=op1');
  for (const text of [
    linkOf(file),
    fragmentOf(file),
    `#${linkOf(file)}`,
    `http://127.0.0.1:8000/${fragmentOf(file)}`,
  ]) {
    assert.deepEqual(parseAddress(text), file);
  }
});

test('an address without a cluster, or of an unknown screen, still opens', () => {
  const none = { cluster: null, query: {} };
  assert.deepEqual(parseAddress('#/files/nodes/pve1'), { ...none, screen: 'files', rest: 'nodes/pve1' });
  assert.deepEqual(parseAddress('ringmaster://Hosts/'), { ...none, screen: 'hosts', rest: '' });
  assert.deepEqual(parseAddress('#/nonsense'), { ...none, screen: 'topology', rest: '' });
  assert.deepEqual(parseAddress(''), { ...none, screen: 'topology', rest: '' });
});

test('the addresses of the former pages Events and Log lead to the activity view', () => {
  assert.deepEqual(parseAddress('#/events?cluster=prod&node=pve3&atLeast=warning'), {
    screen: 'timeline',
    rest: 'activity',
    cluster: 'prod',
    query: { node: 'pve3', atLeast: 'warning', show: 'events' },
  });
  assert.deepEqual(parseAddress('ringmaster://Log/?text=ann'), parseAddress('#/timeline/log?text=ann'));
  assert.deepEqual(parseAddress('#/timeline/log?text=ann'), parseAddress('#/timeline/activity?text=ann&show=tasks'));
  assert.deepEqual(parseAddress('#/timeline/events?source=pmxcfs'), parseAddress('#/timeline/activity?show=pmxcfs'));
});

test('a copied address is told from other text', () => {
  assert.ok(isAddress('ringmaster://events') && isAddress('https://box:8000/#/events?node=pve1'));
  assert.ok(!isAddress('events') && !isAddress('https://example.org/'));
});
