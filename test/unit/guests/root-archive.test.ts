/** Tests the archive of a container that runs and writes in the meantime. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { packRoot } from '../../../agent/guests/container/root-archive.ts';

test('a file that grows while it is read does not make the backup fail', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-root-'));
  try {
    // The file is larger than the pipe, so that tar still reads it when its first part arrives.
    writeFileSync(join(root, 'log'), Buffer.alloc(4 * 1024 * 1024, 'x'));
    const request = {
      about: new Map<string, string>(),
      root,
      included: [],
      excluded: [],
      idMap: [],
      excludedPaths: [],
    };
    let bytes = 0;
    for await (const part of packRoot(request, new AbortController().signal)) {
      if (bytes === 0) appendFileSync(join(root, 'log'), 'one more line\n');
      bytes += part.length;
    }
    assert.ok(bytes > 4 * 1024 * 1024);
  } finally {
    rmSync(root, { recursive: true });
  }
});
