/** Tests the choice of the way to a node whose host key the cluster does not know. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chosenWay, type Tried } from '../../../electron/host/fleet/other-nodes/find-nodes.ts';
import { parseConfig } from '../../../electron/host/ssh/config-file.ts';
import { resolveTarget } from '../../../electron/host/ssh/user-config.ts';

test('a machine that only this computer sees may be a stranger', () => {
  const entry = { name: '', address: '192.0.2.2', port: 22, user: 'root', identityFile: null };
  const resolved = resolveTarget(entry, parseConfig(''));
  assert.ok(typeof resolved !== 'string');
  const direct: Tried = { entry, resolved, key: { kind: 'unknown', fingerprint: 'a' }, isThroughFirst: false };
  const through = (key: Tried['key']): Tried => ({ ...direct, key, isThroughFirst: true });
  const other = through({ kind: 'unknown', fingerprint: 'b' });
  assert.equal(chosenWay([direct], [through(direct.key)]), direct);
  assert.equal(chosenWay([direct], [other]), other);
  assert.equal(chosenWay([direct], [through({ kind: 'unreachable', reason: 'off' })])?.mayBeStranger, true);
});
