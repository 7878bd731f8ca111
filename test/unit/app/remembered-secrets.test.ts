/** Secrets that are remembered with the help of the system's keychain, which is played here. */
import assert from 'node:assert/strict';
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Keychain, RememberedSecrets } from '../../../electron/host/ssh/remembered-secrets.ts';

const directory = mkdtempSync(join(tmpdir(), 'ringmaster-secrets-'));
after(() => rmSync(directory, { recursive: true, force: true }));

const [key, start] = [randomBytes(32), randomBytes(16)];
const keychain: Keychain = {
  available: async () => true,
  encrypt: async (text) => createCipheriv('aes-256-ctr', key, start).update(text, 'utf8'),
  decrypt: async (sealed) => createDecipheriv('aes-256-ctr', key, start).update(sealed).toString('utf8'),
};
const opened = async (given: Keychain | null): Promise<RememberedSecrets> => {
  const secrets = new RememberedSecrets(directory, given, () => undefined);
  await new Promise((resolve) => setImmediate(resolve));
  return secrets;
};
const sudo = { kind: 'sudo', target: 'admin@10.0.0.5' } as const;
const login = { kind: 'password', target: 'admin@10.0.0.5' } as const;

test('a remembered secret is there after a restart, and only the keychain can read it', async () => {
  const first = await opened(keychain);
  first.keep('a', sudo, await first.seal('geheim'));
  first.keep('a', login, await first.seal('other'));
  assert.ok(!readFileSync(join(directory, 'secrets.json'), 'utf8').includes('geheim'));
  const second = await opened(keychain);
  assert.deepEqual(await second.of('a'), [
    { question: sudo, value: 'geheim' },
    { question: login, value: 'other' },
  ]);
  assert.deepEqual(await second.of('b'), []);
  second.forget('a', sudo);
  assert.deepEqual(await (await opened(keychain)).of('a'), [{ question: login, value: 'other' }]);
});

test('two apps with the same settings keep the secrets of each other', async () => {
  const [one, other] = [await opened(keychain), await opened(keychain)];
  one.keep('c', sudo, await one.seal('first'));
  other.keep('d', sudo, await other.seal('second'));
  const later = await opened(keychain);
  assert.deepEqual(
    [await later.of('c'), await later.of('d')],
    [[{ question: sudo, value: 'first' }], [{ question: sudo, value: 'second' }]],
  );
});

test('without a real keychain nothing is stored', async () => {
  for (const absent of [null, { ...keychain, available: async () => false }]) {
    const secrets = await opened(absent);
    assert.ok(!secrets.isAvailable);
    await assert.rejects(secrets.seal('x'), /not available/);
  }
});
