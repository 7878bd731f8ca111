/** The cipher that the window adds to BoringSSL. */
import assert from 'node:assert/strict';
import { createCipheriv as ofOpenSsl } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { createCipheriv } from '../../../electron/ssh-crypto.ts';

const bytes = (minLength: number, maxLength = minLength): fc.Arbitrary<Buffer> =>
  fc.uint8Array({ minLength, maxLength, size: 'max' }).map((one) => Buffer.from(one));

test('ChaCha20 encrypts as OpenSSL does, and uses no key stream twice', async () => {
  await fc.assert(
    fc.property(bytes(32), fc.nat(1), bytes(12), bytes(0, 300), (key, counter, nonce, text) => {
      const iv = Buffer.concat([Buffer.from([counter, 0, 0, 0]), nonce]);
      const ours = createCipheriv('chacha20', key, iv);
      assert.deepEqual(ours.update(text), ofOpenSsl('chacha20', key, iv).update(text));
      assert.throws(() => ours.update(text), /same key stream/);
    }),
    { seed: 8439, numRuns: 50 },
  );
});
