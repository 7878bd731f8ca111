/** The order of the host key algorithms decides which of its keys a server presents. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseAlgorithms } from '../../../electron/host/ssh/algorithms.ts';
import { resolvedTarget } from '../../../electron/host/ssh/target.ts';

function listHostKeyAlgorithms(setting: string, knownTypes: readonly string[] = []): unknown {
  const entered = { address: 'pve1', port: 22, user: 'root', identityFile: null };
  const target = resolvedTarget(entered, new Map([['hostkeyalgorithms', [setting]]]), 'root');
  assert.ok(typeof target !== 'string');
  const algorithms = chooseAlgorithms(target, knownTypes);
  assert.ok(typeof algorithms !== 'string');
  return algorithms.serverHostKey;
}

test('host key algorithms are offered in the order of HostKeyAlgorithms, the types in known_hosts first', () => {
  const setting = 'rsa-sha2-256,ecdsa-sha2-nistp256,ssh-ed25519';
  assert.deepEqual(listHostKeyAlgorithms(setting), setting.split(','));
  assert.deepEqual(listHostKeyAlgorithms(setting, ['ssh-ed25519']), [
    'ssh-ed25519',
    'rsa-sha2-256',
    'ecdsa-sha2-nistp256',
  ]);
});
