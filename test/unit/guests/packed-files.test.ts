/** An import refuses a file that must be unpacked first. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { packerOf } from '../../../agent/guests/disks/make-disk.ts';

test('a compressed image is recognised by its contents, and a raw or empty one is not', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-packed-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const raw = Buffer.alloc(1024, 0x90);
  for (const [contents, packer] of [
    [gzipSync(raw), 'gzip'],
    [zstdCompressSync(raw), 'zstd'],
    [raw, null],
    ['', null],
  ] as const) {
    writeFileSync(join(folder, 'disk.img'), contents);
    assert.equal(await packerOf(join(folder, 'disk.img')), packer);
  }
});
