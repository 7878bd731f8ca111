/** Tests the calls that stand in for node:fs on storages. test/node/guests/guest-commands.long.test.ts has a dead mount. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { piecesOf } from '../../../agent/guests/disks/read-image.ts';
import * as files from '../../../agent/guests/storages/storage-files.ts';
import { UNWATCHED } from '../../../agent/core/procedure.ts';

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'storage-files-')));
after(() => rmSync(folder, { recursive: true }));

test('a missing file is a "no", and any other failure is an error', async () => {
  const odd = join(folder, '-a "b"\n$c');
  const loop = join(folder, 'loop');
  const link = join(folder, 'link');
  assert.equal(await files.findFile(odd), null);
  assert.deepEqual(await files.namesInFolder(odd), []);
  assert.deepEqual(
    [await files.createNew(odd, 'file', 0o640), await files.createNew(odd, 'file', 0o640)],
    [true, false],
  );
  assert.equal(await files.createNew(odd, 'folder', 0o755), false);
  assert.partialDeepStrictEqual(await files.findFile(odd), { kind: 'file', size: 0, mode: 0o640 });
  assert.deepEqual(await files.namesInFolder(folder), ['-a "b"\n$c']);
  symlinkSync(loop, loop);
  symlinkSync(odd, link);
  await assert.rejects(files.exists(loop), /Too many levels of symbolic links/);
  await assert.rejects(files.firstBytes(join(folder, 'none'), 4), /No such file/);
  assert.deepEqual(await files.realPaths([link, join(folder, 'x/y')]), [odd, join(folder, 'x/y')]);
});

test('a file that NFS has cached as missing is found after a listing of the folder above', () => {
  // These functions play the client: a new folder appears only when its parent is listed, as on the servers of test/servers.
  const client = `stat() { [ "$1" = -f ] && echo "$type" || command stat "$@"; }
    ls() { mkdir -p "$3/images"; touch "$3/images/disk"; }`;
  const look = (type: string, name: string): string =>
    execFileSync(
      'sh',
      ['-c', `${client}\n${files.LOOK}type=$1; look -c seen -- "$2"`, 'sh', type, join(folder, name)],
      {
        encoding: 'utf8',
      },
    );
  assert.deepEqual(
    [look('xfs', 'images/disk'), look('nfs', 'images/disk'), look('nfs', 'images/other')],
    ['', 'seen\n', ''],
  );
});

test('a stream arrives whole, or fails', async () => {
  const path = join(folder, 'archive');
  const data = randomBytes(300_000);
  await files.writeStream(path, Readable.from([data]), UNWATCHED.signal);
  await assert.rejects(files.writeStream(path, Readable.from(['other']), UNWATCHED.signal), /exist/);
  assert.deepEqual([readFileSync(path), await buffer(files.readStream(path))], [data, data]);
  await assert.rejects(buffer(files.readStream(folder)), /Is a directory/);
  const broken = files.readStream(join(folder, 'none'));
  await assert.rejects(files.writeStream(join(folder, 'copy'), broken, UNWATCHED.signal), /No such file/);
});

test('a disk is read from the places of its extents, with zeros behind the end of its file', async () => {
  const path = join(folder, 'disk');
  const data = randomBytes(3_000_000);
  writeFileSync(path, data);
  const extents = [
    { start: 0, length: 2_000_000, offset: 1_000_000, zero: false },
    { start: 2_000_000, length: 2_500_000, zero: true },
    { start: 4_500_000, length: 100, offset: 7, zero: false },
    { start: 4_500_100, length: 100, offset: 2_999_950, zero: false },
  ].map((one) => ({ ...one, data: !one.zero, depth: 0 }));
  const pieces: Buffer[] = [];
  for await (const piece of piecesOf(path, extents, 4_500_200, 65_536)) pieces.push(piece ?? Buffer.alloc(65_536));
  const wanted = [data.subarray(1_000_000), Buffer.alloc(2_500_000), data.subarray(7, 107), data.subarray(-50)];
  const read = Buffer.concat(pieces);
  assert.ok(read.equals(Buffer.concat([...wanted, Buffer.alloc(50)])));
});
