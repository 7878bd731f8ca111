/** Tests that extendBytes() rarely copies a large file, and never changes an array that it has returned before. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extendBytes, LARGE_FILE_BYTES } from '../../../agent/core/tree/extend-bytes.ts';
import { randomOf } from './replica-group.ts';

test('a thousand appends to a large file copy it only a few times', () => {
  const buffers = new Set<ArrayBufferLike>();
  let bytes: Uint8Array = new Uint8Array(400_000);
  for (let count = 0; count < 1000; count += 1) {
    bytes = extendBytes(bytes, new Uint8Array(200));
    buffers.add(bytes.buffer);
  }
  assert.deepEqual([bytes.length, buffers.size], [600_000, 2]);
});

test('an append to any earlier version, or to a part of one, leaves all others unchanged', () => {
  const below = randomOf(1);
  const first = new Uint8Array(LARGE_FILE_BYTES - 500);
  const versions: { bytes: Uint8Array; expected: Buffer }[] = [{ bytes: first, expected: Buffer.from(first) }];
  for (let count = 0; count < 300; count += 1) {
    const { bytes } = versions.at(below(2) === 0 ? -1 : below(versions.length)) ?? assert.fail();
    const before = bytes.subarray(below(8) === 0 ? 1 : 0);
    const added = new Uint8Array(1 + below(300)).fill(count);
    const expected = Buffer.concat([before, added]);
    versions.push({ bytes: extendBytes(before, added), expected });
  }
  for (const [at, { bytes, expected }] of versions.entries()) assert.ok(expected.equals(bytes), `version ${at}`);
});
