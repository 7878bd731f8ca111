/** Backups, `pmxcfs check` and `pmxcfs restore`. */
import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { backupsDirectory, backupsIn } from '../../../agent/pmxcfs/store/backups.ts';
import { moveAside } from '../../../agent/pmxcfs/store/replaced-databases.ts';
import { BackupFolder } from '../../../agent/pmxcfs/store/make-backup.ts';
import { noteTookPart, replaceMissing, restoreFrom } from '../../../agent/pmxcfs/store/restore.ts';
import { checkDatabase, holderOf } from '../../../agent/pmxcfs/store/store-check.ts';
import { backUp } from '../../../agent/pmxcfs/store/store-thread.ts';
import { Store, StoreDamaged, UNFINISHED_RESTORE } from '../../../agent/pmxcfs/store/store.ts';
import { FRESH_IMAGE, type ReplicaImage } from '../../../agent/core/replica/types.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import { changed } from './mount-store-changes.ts';

const base = mkdtempSync(join(tmpdir(), 'ringmaster-restore-'));
after(() => rmSync(base, { recursive: true, force: true }));
let directories = 0;
const fresh = (): string => join(base, String((directories += 1)));

/** A database with this many files of 3000 bytes. */
function filled(directory: string, files: number): void {
  const store = Store.open(directory);
  const tree = new Tree();
  for (let index = 1; index <= files; index += 1) {
    const data = new Uint8Array(3_000).fill(index);
    store.commit(changed(tree, [{ kind: 'write', target: `f${index}`, data, create: true }], index));
  }
  store.close();
}
const indexOf = (directory: string): number => {
  const store = Store.open(directory);
  const { version } = store.load();
  store.close();
  return version.index;
};
const NEW_YEAR = Date.UTC(2026, 0, 1);
const makeBackup = (store: Store, directory: string, now: Date): Promise<string | null> =>
  new BackupFolder(directory).add(store, now);
const damage = (file: string): void => {
  const bytes = readFileSync(file);
  bytes.fill(0xa5, 4096 + 8, 4096 + 900);
  writeFileSync(file, bytes);
};

describe('backups', () => {
  const write = (store: Store, tree: Tree, name: string, index: number): void =>
    store.commit(changed(tree, [{ kind: 'write', target: name, data: new Uint8Array(9), create: true }], index));

  test('a restart makes one only if a file has changed, and a crash loop removes none of an earlier hour', async () => {
    const directory = fresh();
    const tree = new Tree();
    const restart = async (index: number | null, nowMs: number): Promise<string | null> => {
      const store = Store.open(directory);
      if (index !== null) write(store, tree, `f${index}`, index);
      const made = await makeBackup(store, directory, new Date(nowMs));
      if (made !== null) utimesSync(made, new Date(nowMs), new Date(nowMs));
      store.close();
      return made;
    };
    const hour = 3_600_000;
    const earlier = [
      await restart(1, NEW_YEAR),
      await restart(2, NEW_YEAR + hour),
      await restart(3, NEW_YEAR + 2 * hour),
    ];
    assert.equal(await restart(null, NEW_YEAR + 9 * hour), null);
    for (let index = 4; index < 24; index += 1) assert.ok(await restart(index, NEW_YEAR + 10 * hour + index * 1000));
    const files = backupsIn(directory).map(({ file }) => file);
    assert.deepEqual(files.slice(-3).reverse(), earlier);
    assert.equal(readdirSync(backupsDirectory(directory)).length, 9);
    assert.equal(checkDatabase(files[0] ?? '').holds?.version.index, 23);
  });

  test('none is made if it would leave the database without space', async () => {
    const directory = fresh();
    filled(directory, 3);
    const store = Store.open(directory);
    const made = await backUp(store, new BackupFolder(directory, () => ({ freeBytes: 2 ** 22, totalBytes: 2 ** 30 })));
    store.close();
    assert.match(made.kind === 'failed' ? made.reason : made.kind, /has less than 9 MiB of free space/);
    assert.deepEqual(readdirSync(backupsDirectory(directory)), []);
  });
});

describe('a backup that cannot be made', () => {
  test('is reported, and does not affect the commits before and after it', async () => {
    const directory = fresh();
    filled(directory, 2);
    // A file where the directory of backups should be.
    writeFileSync(backupsDirectory(directory), '');
    const store = Store.open(directory);
    const made = await backUp(store, new BackupFolder(directory));
    store.commit(changed(new Tree(), [{ kind: 'write', target: 'g3', data: new Uint8Array(9), create: true }], 3));
    store.close();
    assert.equal(made.kind, 'failed');
    assert.equal(indexOf(directory), 3);
  });
});

describe('a backup of a full tree', () => {
  test('delays no commit for long, and is whole', async () => {
    const directory = fresh();
    const store = Store.open(directory);
    const tree = new Tree();
    const mebibyte = new Uint8Array(1024 * 1024).fill(7);
    for (let index = 1; index <= 120; index += 1)
      store.commit(changed(tree, [{ kind: 'write', target: `f${index}`, data: mebibyte, create: true }], index));
    mkdirSync(backupsDirectory(directory));
    writeFileSync(join(backupsDirectory(directory), 'config-2026-01-01T00-00-00-000Z.db.unfinished'), 'left');
    const asked = performance.now();
    const making = makeBackup(store, directory, new Date());
    let isMade = false;
    const end = (): void => void (isMade = true);
    void making.then(end, end);
    const waits: number[] = [];
    for (let index = 121; !isMade; index += 1) {
      const begun = performance.now();
      store.commit(changed(tree, [{ kind: 'write', target: 'small', data: new Uint8Array(9), create: true }], index));
      waits.push(performance.now() - begun);
      await sleep(2);
    }
    const file = await making;
    store.close();
    // Measured: 0.45 s for 127 MiB, the longest commit 60 to 90 ms; a copy in one go holds all up for 0.3 s.
    const longest = Math.max(...waits);
    const took = performance.now() - asked;
    assert.ok(waits.length > 5, `only ${waits.length} commits went on while it was made`);
    assert.ok(longest < took / 2, `a commit waited ${longest.toFixed(0)} ms of ${took.toFixed(0)} ms`);
    assert.ok(typeof file === 'string');
    assert.deepEqual(readdirSync(backupsDirectory(directory)), [basename(file)]);
    const { holds, problems } = checkDatabase(file);
    assert.deepEqual(problems, []);
    assert.equal(holds?.bytes, 120 * mebibyte.length + 9);
  });
});

describe('check', () => {
  test('reports the size of a whole database and leaves it and its log unchanged', () => {
    const directory = fresh();
    filled(directory, 5);
    const file = join(directory, 'config.db');
    const before = readFileSync(file);
    const { holds, problems } = checkDatabase(file);
    const { tree, ...size } = holds ?? assert.fail('the database was not read');
    assert.deepEqual([problems, size], [[], { entries: 5, bytes: 15_000, version: { epoch: 4, index: 5 } }]);
    assert.ok(tree.find('f1').ok);
    assert.deepEqual(readFileSync(file), before);
    assert.deepEqual(readdirSync(directory), ['config.db']);
  });

  test('reports damage and leaves the damaged file unchanged', () => {
    const directory = fresh();
    filled(directory, 5);
    const file = join(directory, 'config.db');
    damage(file);
    const before = readFileSync(file);
    assert.ok(checkDatabase(file).problems.length > 0);
    assert.deepEqual(readFileSync(file), before);
    assert.throws(
      () => Store.open(directory).load(),
      (error) => error instanceof StoreDamaged && /pmxcfs check.*pmxcfs restore/s.test(error.message),
    );
  });

  test('finds the process that uses the file', () => {
    const directory = fresh();
    const store = Store.open(directory);
    assert.equal(holderOf(join(directory, 'config.db')), process.pid);
    store.close();
    assert.equal(holderOf(join(directory, 'config.db')), null);
  });
});

describe('restore', () => {
  test('replaces the database, even a damaged one, and keeps it', async () => {
    const directory = fresh();
    filled(directory, 5);
    const store = Store.open(directory);
    const backup = await makeBackup(store, directory, new Date());
    store.close();
    assert.ok(backup !== null);
    damage(join(directory, 'config.db'));
    const broken = readFileSync(join(directory, 'config.db'));
    const aside = restoreFrom(backup, directory);
    assert.ok(aside !== null);
    assert.deepEqual(readFileSync(aside), broken);
    assert.equal(indexOf(directory), 5);
    assert.ok(existsSync(backup));
  });

  test('that was interrupted does not count as a new node', () => {
    const directory = fresh();
    filled(directory, 2);
    moveAside(directory, 'before-restore');
    writeFileSync(join(directory, UNFINISHED_RESTORE), 'half of it');
    assert.throws(() => Store.open(directory), /was interrupted/);
  });
});

describe('what a node may have forgotten', () => {
  const imageOf = (directory: string): ReplicaImage => {
    const store = Store.open(directory);
    const image = store.load();
    store.close();
    return image;
  };

  test('a restored or emptied database says so, through restarts, until it has the state of an epoch', () => {
    for (const record of [
      { kind: 'epoch', version: { epoch: 9, index: 0 }, branch: 'ab', lineage: [] },
      { kind: 'adopt', put: [], removed: [], rest: { ...FRESH_IMAGE, version: { epoch: 9, index: 4 } } },
    ] as const) {
      const kept = fresh();
      const directory = fresh();
      filled(kept, 2);
      filled(directory, 5);
      restoreFrom(join(kept, 'config.db'), directory);
      assert.equal(imageOf(directory).mayHaveLostWrites, true);
      assert.equal(imageOf(directory).version.index, 2);
      const store = Store.open(directory);
      store.commit([{ kind: 'promise', promised: 9 }]);
      assert.equal(store.load().mayHaveLostWrites, true, 'a promise is no state');
      store.commit([record]);
      store.close();
      assert.equal(imageOf(directory).mayHaveLostWrites, undefined);
      restoreFrom(null, directory);
      assert.deepEqual(imageOf(directory), { ...FRESH_IMAGE, mayHaveLostWrites: true });
    }
  });

  test('a missing database is not confused with that of a new node', () => {
    const home = fresh();
    const directory = fresh();
    assert.equal(replaceMissing(home, directory), false);
    assert.ok(!existsSync(directory), 'a new node');
    noteTookPart(home);
    filled(directory, 2);
    assert.equal(replaceMissing(home, directory), false);
    rmSync(directory, { recursive: true });
    assert.equal(replaceMissing(home, directory), true);
    assert.equal(imageOf(directory).mayHaveLostWrites, true);
    assert.equal(replaceMissing(home, directory), false, 'once');
  });
});
