/** An append to a large file stores only the new bytes, and every reader of the database still gets the whole file. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, test } from 'node:test';
import { FRESH_IMAGE } from '../../../agent/core/replica/types.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { Operation } from '../../../agent/core/tree/types.ts';
import { readDatabase } from '../../../agent/pmxcfs/store/read-database.ts';
import { checkDatabase } from '../../../agent/pmxcfs/store/store-check.ts';
import { Store } from '../../../agent/pmxcfs/store/store.ts';
import { changed, encodeTree, treeBytes } from './mount-store-changes.ts';
import { randomOf } from './replica-group.ts';

const base = mkdtempSync(join(tmpdir(), 'ringmaster-appends-'));
after(() => rmSync(base, { recursive: true, force: true }));
const fresh = (): string => mkdtempSync(join(base, 'store-'));

const LARGE = 20_000;
const write = (target: string, bytes: number): Operation => ({
  kind: 'write',
  target,
  data: new Uint8Array(bytes).fill(1),
  create: true,
});
const append = (target: string, fill: number): Operation => ({
  kind: 'append',
  target,
  data: new Uint8Array(200).fill(fill),
});

/** Opens a new store, writes a file of this size, and appends 200 bytes to it. */
function openAppended(bytes = LARGE): { directory: string; store: Store; tree: Tree } {
  const directory = fresh();
  const store = Store.open(directory);
  const tree = new Tree();
  store.commit(changed(tree, [write('log', bytes)]));
  store.commit(changed(tree, [append('log', 2)], 2));
  return { directory, store, tree };
}

/** Copies the files as a killed process leaves them, and returns the copy of the database. */
function copyAsKilled(directory: string): string {
  const copy = fresh();
  cpSync(directory, copy, { recursive: true });
  return join(copy, 'config.db');
}

/** Reads what an agent of 0.5.0 reads: the format, and the files in the table `entry`. */
function readPlain(file: string): { format: unknown; bytes: unknown } {
  using database = new DatabaseSync(file);
  return {
    format: database.prepare('SELECT format FROM state').get()?.['format'],
    bytes: database.prepare('SELECT sum(length(data)) AS bytes FROM entry').get()?.['bytes'],
  };
}

test('an append of 200 bytes to 400 KB writes less than 20 KB', () => {
  const { directory, store, tree } = openAppended(400_000);
  const logBytes = (): number => statSync(join(directory, 'config.db-wal')).size;
  const before = logBytes();
  store.commit(changed(tree, [append('log', 3)], 3));
  assert.ok(logBytes() - before < 20_000, `${logBytes() - before} bytes`);
  store.close();
});

test('a killed store has format 2, so that an older agent refuses it; a closed one has format 1', () => {
  const { directory, store, tree } = openAppended();
  assert.equal(readPlain(copyAsKilled(directory)).format, 2);
  store.close();
  assert.deepEqual(readPlain(join(directory, 'config.db')), { format: 1, bytes: tree.bytes });
});

test('an append to a small file keeps format 1', () => {
  const { directory, store, tree } = openAppended(3_000);
  assert.deepEqual(readPlain(copyAsKilled(directory)), { format: 1, bytes: tree.bytes });
  store.close();
});

test('a backup has format 1, also with appends during it', async () => {
  const { store, tree } = openAppended();
  const file = join(fresh(), 'backup.db');
  const backup = store.backUp(file);
  store.commit(changed(tree, [append('log', 3)], 3));
  await backup;
  store.close();
  const { format, bytes } = readPlain(file);
  assert.equal(format, 1);
  assert.ok(bytes === tree.bytes || bytes === tree.bytes - 200, String(bytes));
});

test('a file that another state leaves unchanged keeps its appended bytes', () => {
  const { directory, store, tree } = openAppended();
  const rest = { ...FRESH_IMAGE, nextInode: tree.nextInode, version: { epoch: 8, index: 1 } };
  store.commit([{ kind: 'adopt', put: [], removed: [], rest }]);
  assert.deepEqual(readPlain(copyAsKilled(directory)), { format: 1, bytes: tree.bytes });
  store.close();
});

test('appended rows with a gap count as damage', () => {
  const { directory, store, tree } = openAppended();
  store.commit(changed(tree, [append('log', 3)], 3));
  const file = copyAsKilled(directory);
  store.close();
  {
    using database = new DatabaseSync(file);
    database.exec('DELETE FROM appended WHERE rowid = 1');
  }
  assert.match(
    checkDatabase(file).problems.join(),
    /is damaged \(inode \d+ ends at byte 20000, but continues at 20200/,
  );
});

for (const seed of [1, 2, 3])
  test(`appends among other changes are all there after a kill, seed ${seed}`, async () => {
    const below = randomOf(seed);
    const directory = fresh();
    const store = Store.open(directory);
    const tree = new Tree();
    const chooseOperation = (): Operation => {
      const name = `f${below(3)}`;
      if (!tree.find(name).ok) return write(name, below(2) === 0 ? LARGE : 16_000);
      const others: Operation[] = [
        write(name, LARGE + below(100)),
        { kind: 'patch', target: name, offset: below(LARGE), data: new Uint8Array([9]), size: null },
        { kind: 'rename', from: name, to: `f${below(3)}`, noReplace: false },
        { kind: 'unlink', path: name },
        { kind: 'setTime', target: name, mtimeS: below(1000) },
      ];
      return others[below(15 * seed)] ?? append(name, below(256));
    };
    let index = 0;
    for (let commit = 1; commit <= 200; commit += 1) {
      store.commit(Array.from({ length: 1 + below(3) }, () => changed(tree, [chooseOperation()], (index += 1))).flat());
      assert.deepEqual(treeBytes(store.load()), encodeTree(tree), `commit ${commit}`);
      if (commit % 50 !== 0) continue;
      const killed = copyAsKilled(directory);
      assert.deepEqual(treeBytes({ ...FRESH_IMAGE, ...(await readDatabase(killed)) }), encodeTree(tree));
      assert.deepEqual(encodeTree(checkDatabase(killed).holds?.tree ?? new Tree()), encodeTree(tree));
    }
    store.close();
    assert.deepEqual(readPlain(join(directory, 'config.db')), { format: 1, bytes: tree.bytes });
  });
