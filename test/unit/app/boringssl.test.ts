/** The cipher and the key exchange that the window adds to BoringSSL give the same results as OpenSSL. */
import assert from 'node:assert/strict';
import { createCipheriv, getDiffieHellman } from 'node:crypto';
import { test } from 'node:test';
import fc from 'fast-check';
import { ChaCha20 } from '../../../electron/boringssl/chacha20.ts';
import { createDiffieHellman, createDiffieHellmanGroup } from '../../../electron/boringssl/diffie-hellman.ts';

const bytes = (minLength: number, maxLength = minLength): fc.Arbitrary<Buffer> =>
  fc.uint8Array({ minLength, maxLength, size: 'max' }).map((one) => Buffer.from(one));

test('ChaCha20 encrypts as OpenSSL does, however the text is cut', () => {
  fc.assert(
    fc.property(bytes(32), fc.nat(1), bytes(12), fc.array(bytes(0, 300)), (key, counter, nonce, pieces) => {
      const iv = Buffer.concat([Buffer.from([counter, 0, 0, 0]), nonce]);
      const ours = new ChaCha20(key, iv);
      const theirs = createCipheriv('chacha20', key, iv);
      for (const piece of pieces) assert.deepEqual(ours.update(piece), theirs.update(piece));
    }),
    { seed: 8439, numRuns: 50 },
  );
});

test('the groups have the primes of OpenSSL', () => {
  for (const name of ['modp14', 'modp15', 'modp16', 'modp17', 'modp18'])
    assert.deepEqual(createDiffieHellmanGroup(name).getPrime(), getDiffieHellman(name).getPrime(), name);
});

test('a key exchange with OpenSSL gives both sides one secret, and each exchange has a new key', () => {
  const ours = createDiffieHellmanGroup('modp14');
  const theirs = getDiffieHellman('modp14');
  const theirKey = theirs.generateKeys();
  const numberOf = (secret: Buffer): bigint => BigInt(`0x${secret.toString('hex')}`);
  assert.equal(numberOf(ours.computeSecret(theirKey)), numberOf(theirs.computeSecret(ours.generateKeys())));
  assert.notDeepEqual(createDiffieHellmanGroup('modp14').generateKeys(), ours.generateKeys());
});

test('a key outside the group, and a small group, give no secret', () => {
  const ours = createDiffieHellmanGroup('modp14');
  const prime = ours.getPrime();
  const last = Buffer.concat([prime.subarray(0, -1), Buffer.from([0xfe])]);
  for (const key of [Buffer.alloc(0), Buffer.from([1]), last, prime])
    assert.throws(() => ours.computeSecret(key), /outside its group/);
  const small = createDiffieHellman(prime.subarray(0, 128), Buffer.from([2]));
  assert.throws(() => small.computeSecret(Buffer.from([5])), /1024 bits is not acceptable/);
});
