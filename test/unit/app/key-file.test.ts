/** Key files that OpenSSL writes. e2e/electron/logins logs in with them. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, verify } from 'node:crypto';
import { test } from 'node:test';
import { parseKeyFile } from '../../../electron/host/ssh/key-file.ts';

const reasonOf = (text: string | Buffer, passphrase: string | null = null): string => {
  const parsed = parseKeyFile(Buffer.from(text), passphrase);
  assert.ok(parsed instanceof Error, 'the key was read');
  return parsed.message;
};

for (const [name, hash, { privateKey, publicKey }] of [
  ['Ed25519', null, generateKeyPairSync('ed25519')],
  ['ECDSA', 'sha256', generateKeyPairSync('ec', { namedCurve: 'P-256' })],
] as const) {
  test(`${name} as PKCS #8 signs, and stays locked without its passphrase`, () => {
    const file = privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'öffne' });
    assert.match(reasonOf(file), /needs a passphrase/);
    assert.match(reasonOf(file, 'other'), /passphrase is wrong/);
    const key = parseKeyFile(Buffer.from(file), 'öffne');
    if (key instanceof Error) throw key;
    const text = Buffer.from('text');
    assert.ok(verify(hash, text, publicKey, key.sign(text)));
  });
}

test('a key that cannot be used says why, and asks for no passphrase', () => {
  const other = generateKeyPairSync('x25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
  assert.equal(reasonOf(other), 'SSH does not support the key type x25519');
  assert.doesNotMatch(reasonOf('-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n'), /passphrase/);
  // The first lines of a file of PuTTY 0.75 and later, by appendix C of its manual.
  assert.match(reasonOf('PuTTY-User-Key-File-3: ssh-ed25519\nEncryption: none\n'), /Export OpenSSH key/);
});
