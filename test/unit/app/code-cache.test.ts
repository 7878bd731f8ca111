import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { cacheFileOf, cacheHeaderOf, CODE_CACHE, loadBundle } from '../../../electron/code-cache.ts';

const dist = mkdtempSync(join(tmpdir(), 'ringmaster-code-cache-'));
for (const folder of ['electron', CODE_CACHE]) mkdirSync(join(dist, folder));
after(() => rmSync(dist, { recursive: true }));

/** All these bundles have the same length, which is all that V8 compares. */
function writeBundle(name: string, digit: number): string {
  const file = join(dist, 'electron', name);
  writeFileSync(file, `(function (module, require) { module.exports = require('node:path').basename('/${digit}'); })`);
  return file;
}

/** Saves the code of `compiled` as the cache of `file`. */
function writeCache(file: string, compiled: string): void {
  const code = loadBundle(compiled).script.createCachedData();
  writeFileSync(cacheFileOf(file), Buffer.concat([cacheHeaderOf(readFileSync(compiled)), code]));
}

test('a bundle runs without a cache', () => {
  const { exports, script } = loadBundle(writeBundle('plain.cjs', 1));
  assert.deepEqual([exports, script.cachedDataRejected], ['1', undefined]);
});

test('V8 accepts the cache of the same text', () => {
  const file = writeBundle('cached.cjs', 2);
  writeCache(file, writeBundle('same.cjs', 2));
  const { exports, script } = loadBundle(file);
  assert.deepEqual([exports, script.cachedDataRejected], ['2', false]);
});

test('the cache of another build is ignored', () => {
  const file = writeBundle('rebuilt.cjs', 3);
  writeCache(file, writeBundle('former.cjs', 4));
  assert.equal(loadBundle(file).exports, '3');
});

test('a bundle runs when V8 rejects its cache', () => {
  const file = writeBundle('rejected.cjs', 5);
  writeFileSync(cacheFileOf(file), Buffer.concat([cacheHeaderOf(readFileSync(file)), Buffer.alloc(256, 1)]));
  const { exports, script } = loadBundle(file);
  assert.deepEqual([exports, script.cachedDataRejected], ['5', true]);
});
