import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newFileSystem } from '../../../electron/simulator/machine/disk.ts';

test('a file that is replaced or removed leaves no inode behind', () => {
  const files = newFileSystem();
  const before = files.statfsSync('/').ffree;
  for (let version = 1; version <= 100; version += 1) {
    files.mkdirSync('/work');
    for (const name of ['draft', 'other']) files.writeFileSync(`/work/${name}`, `${version}`);
    files.renameSync('/work/draft', '/file');
    files.rmSync('/work', { recursive: true });
  }
  assert.ok(before - files.statfsSync('/').ffree <= 1);
  assert.equal(files.readFileSync('/file', 'utf8'), '100');
});
