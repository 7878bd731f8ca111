/** Encoding and decoding the probes of the links. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { decodeProbe, encodeProbe, isProbe, MIN_ASK_SIZE, type Probe } from '../../../agent/core/totem/links/probe.ts';
import { LinkNetwork } from './totem-links-network.ts';

const id = fc.integer({ min: 0, max: 0xffffffff });
const sentAt = fc.double({ min: 0, max: 1e12, noNaN: true });
const probe: fc.Arbitrary<Probe> = fc.oneof(
  fc.record({
    kind: fc.constantFrom('ask' as const, 'cast' as const),
    id,
    sentAt,
    bytes: fc.integer({ min: MIN_ASK_SIZE, max: 9_000 }),
  }),
  fc.record({ kind: fc.constantFrom('answer' as const, 'cast-answer' as const), id, sentAt, bytes: id }),
);

describe('probes', () => {
  test('every probe is decoded as it was encoded', async () => {
    await fc.assert(
      fc.property(probe, (sent) => {
        const bytes = encodeProbe(sent);
        assert.equal(isProbe(bytes), true);
        assert.deepEqual(decodeProbe(bytes), { ...sent });
      }),
    );
  });

  test('an answer is small, also to a padded probe', () => {
    assert.equal(encodeProbe({ kind: 'answer', id: 1, sentAt: 2, bytes: 65_507 }).length, 17);
  });

  test('random bytes never throw', async () => {
    const network = new LinkNetwork();
    network.start(1);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), fc.integer({ min: 0, max: 9 }), (bytes, link) => {
        decodeProbe(bytes);
        const effects = network.of(1).receive(link, nodeId(2), bytes, 1);
        assert.ok(effects.every((effect) => effect.kind === 'send'));
        assert.equal(network.state(1, 0, 2), 'untested');
      }),
      { numRuns: 5_000 },
    );
  });

  test('a truncated probe is refused, or is a smaller ask', async () => {
    await fc.assert(
      fc.property(probe, fc.nat(), (sent, cut) => {
        const bytes = encodeProbe(sent);
        const part = decodeProbe(bytes.subarray(0, cut % bytes.length));
        assert.ok(part === null || (part.kind === sent.kind && part.bytes < sent.bytes));
      }),
    );
  });

  test('a payload of the ring is no probe', () => {
    assert.equal(isProbe(Uint8Array.of(0, 1, 2)), false);
    assert.equal(isProbe(new Uint8Array()), false);
  });
});

test('a node that is awake anyway may probe a single link in the last fifth of the interval, and not before', () => {
  const network = new LinkNetwork({ links: 1 });
  network.start();
  network.run(20_000);
  const links = network.of(1);
  const asks = (now: number): number => links.timer(now).filter(({ kind }) => kind === 'send').length;
  network.run(links.deadline() - network.now + 10);
  const due = links.deadline();
  assert.equal(Math.round(due - links.earlyFrom()), 200);
  assert.deepEqual([asks(due - 210), asks(due - 190)], [0, 1]);
  assert.ok(links.earlyFrom() > due - 190);
});
