/** Tests briefBytes and BriefMap, which keep the short-lived data of a write away from V8's slow paths. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { briefBytes, briefCopy } from '../../../agent/core/totem/brief-bytes.ts';
import { BriefMap } from '../../../agent/core/totem/brief-map.ts';

test('brief bytes begin as zeros, and later ones do not change them', () => {
  const all = Array.from({ length: 600 }, (_, number) => {
    const bytes = briefBytes((number * 37) % 3_000);
    assert.ok(bytes.every((byte) => byte === 0));
    return bytes.fill(1 + (number % 255));
  });
  all.forEach((bytes, number) => {
    assert.deepEqual(bytes, new Uint8Array((number * 37) % 3_000).fill(1 + (number % 255)));
  });
});

test('a brief copy does not follow its source', () => {
  const source = Uint8Array.of(1, 2, 3);
  const copy = briefCopy(source);
  source.fill(0);
  assert.deepEqual([...copy], [1, 2, 3]);
});

test('a brief map does what a Map does, also after it was empty', () => {
  const brief = new BriefMap<number, number>();
  const plain = new Map<number, number>();
  for (let step = 0; step < 2_000; step += 1) {
    const hash = Math.imul(step, 0x9e3779b1) >>> 16;
    const key = hash % 3;
    if (hash % 7 < 3) for (const map of [brief, plain]) map.set(key, step);
    else assert.equal(brief.delete(key), plain.delete(key));
    assert.deepEqual([[...brief.all], brief.size, brief.get(key)], [[...plain], plain.size, plain.get(key)]);
  }
});

test('a loop over a brief map may delete each entry that it meets', () => {
  const brief = new BriefMap<number, string>();
  for (const key of [1, 2, 3]) brief.set(key, 'value');
  const met: number[] = [];
  for (const key of brief.all.keys()) if (brief.delete(key)) met.push(key);
  assert.deepEqual([met, brief.size], [[1, 2, 3], 0]);
});
