/** The replica's database: keeps what was committed, and refuses a damaged file with a helpful message. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { Store, StoreDamaged } from '../../../agent/pmxcfs/store/store.ts';
import { runJobs } from '../../../agent/pmxcfs/store/store-thread.ts';
import { unknownProvenance } from '../../../agent/core/replica/provenance.ts';
import { FRESH_IMAGE } from '../../../agent/core/replica/types.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import { NEVER, type Operation } from '../../../agent/core/tree/types.ts';
import { changed, encodeTree, treeBytes } from './mount-store-changes.ts';

const base = mkdtempSync(join(tmpdir(), 'ringmaster-store-'));
after(() => rmSync(base, { recursive: true, force: true }));

let directories = 0;
const fresh = (): string => join(base, String((directories += 1)));

const OPERATIONS: Operation[] = [
  { kind: 'mkdir', path: 'nodes' },
  { kind: 'write', target: 'nodes/a', data: new TextEncoder().encode('one'), create: true },
  { kind: 'write', target: 'b\udcff', data: new Uint8Array([0, 255]), create: true },
  { kind: 'unlink', path: 'nodes/a' },
];

describe('the store', () => {
  test('is empty in a new file', () => {
    const store = Store.open(fresh());
    assert.deepEqual(store.load(), FRESH_IMAGE);
    store.close();
  });

  test('has everything that was committed when it is opened again, including names that are not UTF-8', () => {
    const directory = fresh();
    const tree = new Tree();
    const store = Store.open(directory);
    const lineage = [{ epoch: 0, branch: '', end: 0 }];
    const provenance = { ...unknownProvenance({ digest: 2 ** 51, version: NEVER, operations: [] }, 5), epoch: 4 };
    store.commit([
      { kind: 'promise', promised: 4 },
      { kind: 'epoch', version: { epoch: 4, index: 0 }, branch: 'ab', lineage, provenance },
      ...changed(tree, OPERATIONS),
      { kind: 'local', from: 3 },
    ]);
    store.close();
    const again = Store.open(directory);
    const image = again.load();
    assert.deepEqual(treeBytes(image), encodeTree(tree));
    const { version, branch, promised, localFrom, sessions } = image;
    assert.deepEqual(version, { epoch: 4, index: 4 });
    assert.deepEqual(
      { branch, promised, localFrom, lineage: image.lineage },
      { branch: 'ab', promised: 4, localFrom: 3, lineage },
    );
    assert.deepEqual(sessions, [{ node: 1, session: 7, floor: 0, done: [4] }]);
    assert.deepEqual(image.provenance, provenance);
    again.close();
  });

  test('has nothing of the former image after another was adopted; the copy set aside still has it', () => {
    const directory = fresh();
    const tree = new Tree();
    const store = Store.open(directory);
    store.commit(changed(tree, OPERATIONS));
    const copy = store.setAside();
    const other = new Tree();
    changed(other, [{ kind: 'mkdir', path: 'other' }]);
    const { nodes, ...fresh_ } = FRESH_IMAGE;
    assert.deepEqual(nodes, []);
    const rest = { ...fresh_, nextInode: other.nextInode, version: { epoch: 8, index: 1 } };
    const removed = [...tree.all()].map(({ inode }) => inode);
    store.commit([{ kind: 'adopt', put: [...other.all()], removed, rest }]);
    assert.deepEqual(store.load().version, { epoch: 8, index: 1 });
    assert.deepEqual(store.load().sessions, []);
    assert.deepEqual(treeBytes(store.load()), encodeTree(other));
    store.close();
    const kept = fresh();
    Store.open(kept).close();
    writeFileSync(join(kept, 'config.db'), readFileSync(copy));
    const aside = Store.open(kept);
    assert.deepEqual(treeBytes(aside.load()), encodeTree(tree));
    aside.close();
  });

  test('can be read by root only, even if its directory and databases were open to all before', () => {
    const directory = fresh();
    Store.open(directory).close();
    writeFileSync(join(directory, 'config.db.set-aside-2026-01-01T00-00-00-000Z'), '');
    for (const name of readdirSync(directory)) chmodSync(join(directory, name), 0o644);
    chmodSync(directory, 0o755);
    const store = Store.open(directory);
    store.commit(changed(new Tree(), OPERATIONS));
    store.setAside();
    const mode = (path: string): string => (statSync(path).mode & 0o777).toString(8);
    assert.equal(mode(directory), '700');
    const names = readdirSync(directory);
    assert.ok(names.includes('config.db-wal') && names.length >= 4, names.join());
    for (const name of names) assert.equal(mode(join(directory, name)), '600', name);
    store.close();
  });

  test('keeps the newest twenty databases that were set aside and that nobody has reviewed', () => {
    const directory = fresh();
    const store = Store.open(directory);
    const aside = Array.from({ length: 23 }, () => runJobs(store, [{ kind: 'set-aside' }])[0] ?? '');
    store.close();
    const left = readdirSync(directory).filter((name) => name.includes('set-aside'));
    assert.deepEqual(left.map((name) => join(directory, name)).sort(), aside.slice(-20));
  });

  test('refuses a second process', () => {
    const directory = fresh();
    const store = Store.open(directory);
    assert.throws(() => Store.open(directory), /another pmxcfs/);
    store.close();
  });

  test('refuses a file that is no database, says what to do, and leaves it unchanged', () => {
    const directory = fresh();
    Store.open(directory).close();
    const file = join(directory, 'config.db');
    writeFileSync(file, 'no database at all, but long enough to be looked at as one'.repeat(100));
    const refused = (error: unknown): boolean =>
      error instanceof StoreDamaged && /pmxcfs restore --list/.test(error.message);
    assert.throws(() => Store.open(directory), refused);
    assert.match(readFileSync(file, 'utf8'), /^no database/);
  });
});
