/** Secrets that are remembered with the help of the system's keychain, which is played here. */
import assert from 'node:assert/strict';
import { createCipheriv, createDecipheriv, pbkdf2Sync, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { systemKeychain } from '../../../electron/desktop.ts';
import { type Keychain, RememberedSecrets } from '../../../electron/host/ssh/remembered-secrets.ts';

const directory = mkdtempSync(join(tmpdir(), 'ringmaster-secrets-'));
after(() => rmSync(directory, { recursive: true, force: true }));

const key = randomBytes(32);
const start = randomBytes(16);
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
  const one = await opened(keychain);
  const other = await opened(keychain);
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

test('a host that is removed in the browser leaves no secret of the window behind', async () => {
  const window = await opened(keychain);
  window.keep('e', sudo, await window.seal('x'));
  const browser = await opened(null);
  browser.forget('e', sudo);
  assert.ok((await opened(keychain)).has('e'));
  browser.forget('e');
  assert.ok(!(await opened(keychain)).has('e'));
});

/** Electron's safeStorage as its source and Chromium's posix_key_provider.cc have it: without a keyring it takes the key v10. */
function safeStorage(tag: 'v10' | 'v11'): Parameters<typeof systemKeychain>[0] {
  const keyOf = (name: string): Buffer => pbkdf2Sync(name === 'v10' ? 'peanuts' : key, 'saltysalt', 1, 16, 'sha1');
  const spaces = Buffer.alloc(16, ' ');
  return {
    isAsyncEncryptionAvailable: async () => true,
    encryptStringAsync: async (text) => {
      const cipher = createCipheriv('aes-128-cbc', keyOf(tag), spaces);
      return Buffer.concat([Buffer.from(tag), cipher.update(text), cipher.final()]);
    },
    decryptStringAsync: async (sealed) => {
      const cipher = createDecipheriv('aes-128-cbc', keyOf(sealed.toString('latin1', 0, 3)), spaces);
      return { result: `${cipher.update(sealed.subarray(3))}${cipher.final()}`, shouldReEncrypt: false };
    },
  };
}

test('the key that Electron falls back to on Linux is no keychain', async () => {
  const fallback = systemKeychain(safeStorage('v10'), 'linux');
  assert.equal(await fallback.available(), false);
  await assert.rejects(fallback.encrypt('x'), /not available/);
  assert.equal(await systemKeychain(safeStorage('v11'), 'linux').available(), true);
  // There the same tag stands for the key in the keychain.
  assert.equal(await systemKeychain(safeStorage('v10'), 'darwin').available(), true);
});

for (const [tag, outcome, later] of [
  ['v11', /keychain protects them now/, [{ question: login, value: 'old' }]],
  ['v10', /removed from the file/, []],
] as const) {
  test(`a password under the fallback key leaves the disk and serves this start, when Electron now takes ${tag}`, async () => {
    const exposed = (await safeStorage('v10').encryptStringAsync('old')).toString('base64');
    (await opened(keychain)).keep(tag, login, exposed);
    const system = systemKeychain(safeStorage(tag), 'linux');
    const told = Promise.withResolvers<string | null>();
    const secrets = new RememberedSecrets(directory, system, told.resolve);
    assert.match((await told.promise) ?? '', outcome);
    assert.ok(!readFileSync(join(directory, 'secrets.json'), 'utf8').includes(exposed));
    assert.deepEqual(await secrets.of(tag), [{ question: login, value: 'old' }]);
    assert.deepEqual(await (await opened(system)).of(tag), later);
    assert.ok(secrets.has('c'));
  });
}
