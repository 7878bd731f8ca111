/** The cache of an installed agent's compiled code must never run other code than that of its bundle. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { compileBundle } from '../../../agent/cli/code-cache.ts';

describe("the cache of the agent's code", () => {
  let folder = '';
  const bundle = (): string => join(folder, 'commands.js');
  const cache = (): string => join(folder, 'commands.bin');

  /** Returns the result of the bundle, and whether V8 has used the cache. */
  function run(isComplete = false, cacheFolder = folder): [unknown, boolean] {
    const { save, script } = compileBundle(bundle(), cacheFolder);
    const result = (script.runInThisContext() as () => unknown)();
    save(isComplete);
    return [result, script.cachedDataRejected === false];
  }

  function isRewrittenBy(isComplete: boolean): boolean {
    utimesSync(cache(), 0, 0);
    run(isComplete);
    return statSync(cache()).mtimeMs > 0;
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ringmaster-code-'));
    writeFileSync(bundle(), '(function () { return 1; })');
    assert.deepEqual(run(), [1, false]);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  test('is used by the next command, and replaced only by the first one that loads most modules', () => {
    assert.deepEqual(run(), [1, true]);
    assert.deepEqual([false, true, true, false].map(isRewrittenBy), [false, true, false, false]);
  });

  test('is replaced after an edit of the bundle that keeps its length', () => {
    writeFileSync(bundle(), '(function () { return 2; })');
    assert.deepEqual(
      [run(), run()],
      [
        [2, false],
        [2, true],
      ],
    );
  });

  test('is replaced when it is empty, cut off or damaged', () => {
    const bytes = readFileSync(cache());
    for (const broken of [Buffer.alloc(0), bytes.subarray(0, -8), Buffer.from(bytes).fill(0xff, bytes.length - 40)]) {
      writeFileSync(cache(), broken);
      assert.deepEqual(
        [run(), run()],
        [
          [1, false],
          [1, true],
        ],
      );
    }
  });

  test('does not fail a command when it cannot be written', () => {
    assert.deepEqual(run(true, bundle()), [1, false]);
  });
});
