/** Packets that are encrypted with OpenSSL's functions, and with node:crypto: nodes of both kinds understand each other. */
import assert from 'node:assert/strict';
import { createSecretKey } from 'node:crypto';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { cryptoKey } from '../../../agent/engine/bundled/cipher.ts';
import { gcmKey } from '../../../agent/engine/bundled/gcm.ts';
import { TAG_BYTES } from '../../../agent/core/totem/security/cluster-key.ts';

const bytes = (length: number): fc.Arbitrary<Uint8Array> => fc.uint8Array({ minLength: length, maxLength: length });

describe('a packet that one of them has sealed', () => {
  for (const [algorithm, keyBytes] of [
    ['aes-128-gcm', 16],
    ['aes-192-gcm', 24],
    ['aes-256-gcm', 32],
  ] as const)
    test(`is the same as that of the other, and is opened by both (${algorithm})`, async () => {
      await fc.assert(
        fc.property(
          bytes(keyBytes),
          bytes(12),
          fc.uint8Array({ maxLength: 3000 }),
          fc.integer({ min: 1, max: 60 }),
          (key: Uint8Array, nonce: Uint8Array, plain: Uint8Array, head: number) => {
            const ours = gcmKey(algorithm, key) ?? assert.fail('OpenSSL cannot be called');
            const theirs = cryptoKey(algorithm, createSecretKey(key));
            const [one, other] = [0, 0].map(() => new Uint8Array(head + plain.length + TAG_BYTES).fill(head));
            assert.ok(one && other);
            ours.seal(nonce, one, head, plain);
            theirs.seal(nonce, other, head, plain);
            assert.deepEqual(one, other);
            for (const each of [ours, theirs])
              assert.deepEqual(Buffer.from(each.open(nonce, one, head) ?? assert.fail()), Buffer.from(plain));
            one[one.length - 1] = (one.at(-1) ?? 0) ^ 1;
            for (const each of [ours, theirs]) assert.equal(each.open(nonce, one, head), null);
          },
        ),
      );
    });
});
