import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { joinSmall } from '../../../agent/engine/bundled/udp/link-sockets.ts';

const packet = fc
  .integer({ min: 1, max: 1500 })
  .chain((length) => fc.uint8Array({ minLength: length, maxLength: length }));

describe('small packets for one node', () => {
  test('are joined: a message and the token after it are one datagram', () => {
    const message = Uint8Array.of(1, 2);
    const token = Uint8Array.of(3);
    assert.deepEqual(
      joinSmall([message, token]).map((each) => [...each]),
      [[1, 2, 3]],
    );
  });
  test('keep their bytes and their order, and joined datagrams fit any network', async () => {
    await fc.assert(
      fc.property(fc.array(packet, { maxLength: 12 }), (packets) => {
        const joined = joinSmall(packets);
        assert.deepEqual(Buffer.concat(joined), Buffer.concat(packets));
        for (const each of joined) assert.ok(each.length <= 1200 || packets.some((one) => one === each));
      }),
    );
  });
  test('are not joined when they are large, so that the kernel can send equal ones in one call', () => {
    const large = [1, 2, 3].map((value) => new Uint8Array(1400).fill(value));
    assert.deepEqual(joinSmall(large), large);
  });
});
