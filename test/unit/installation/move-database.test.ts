/** Moving the database of an earlier agent from the directory of Proxmox VE to our own. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, describe, test } from 'node:test';
import { Store, StoreHeld } from '../../../agent/pmxcfs/store/store.ts';
import { takeOverDatabase, unusedDatabase } from '../../../agent/migrations/move-database.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import { changed } from '../file-system/mount-store-changes.ts';

const base = mkdtempSync(join(tmpdir(), 'ringmaster-take-over-'));
after(() => rmSync(base, { recursive: true, force: true }));
let hosts = 0;

function places(): { from: string; to: string } {
  const host = join(base, String((hosts += 1)));
  mkdirSync(join(host, 'ringmaster'), { recursive: true });
  return { from: join(host, 'pve-cluster'), to: join(host, 'ringmaster/tree') };
}
const write = (name: string, tree = new Tree()) =>
  changed(tree, [{ kind: 'write', target: name, data: new Uint8Array(100), create: true }], 1);

/**
 * The database of an agent that did not mark its databases yet, after a power cut: the newest file is only in the log.
 */
function earlierDatabase(directory: string): void {
  const work = `${directory}.work`;
  Store.open(work).close();
  const plain = new DatabaseSync(join(work, 'config.db'));
  plain.exec('PRAGMA application_id = 0; PRAGMA journal_mode = DELETE');
  plain.close();
  const database = new DatabaseSync(join(work, 'config.db'));
  database.exec(`PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0;
    INSERT INTO session VALUES (7, 1, 1, '[]')`);
  cpSync(work, directory, { recursive: true });
  database.close();
  mkdirSync(join(directory, 'backup'));
  cpSync(join(work, 'config.db'), join(directory, 'backup/config-2026-01-01T00-00-00-000Z.db'));
  rmSync(work, { recursive: true });
}
const contents = (directory: string): Map<string, string> =>
  new Map(
    readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name), 'hex')]),
  );

describe('the database of an earlier agent', () => {
  test('moves with its log and its backups, and leaves nothing behind', () => {
    const { from, to } = places();
    earlierDatabase(from);
    const before = contents(from);
    assert.ok((before.get('config.db-wal')?.length ?? 0) > 0);
    assert.equal(takeOverDatabase(from, to), true);
    assert.deepEqual(contents(to), before);
    assert.equal(existsSync(from), false);
    Store.open(to).close();
    const database = new DatabaseSync(join(to, 'config.db'));
    assert.equal(database.prepare('SELECT node FROM session').get()?.['node'], 7);
    database.close();
  });

  test('moves once: a database that is created there later stays', () => {
    const { from, to } = places();
    earlierDatabase(from);
    takeOverDatabase(from, to);
    assert.equal(unusedDatabase({ formerTreeState: from, treeState: to }), null);
    earlierDatabase(from);
    assert.equal(takeOverDatabase(from, to), false);
    assert.equal(unusedDatabase({ formerTreeState: from, treeState: to }), join(from, 'config.db'));
    assert.ok(existsSync(join(from, 'config.db')));
  });

  test('an interrupted move is finished', () => {
    const { from, to } = places();
    earlierDatabase(from);
    cpSync(from, to, { recursive: true });
    writeFileSync(join(to, 'taken-over.unfinished'), '');
    const before = contents(from);
    takeOverDatabase(from, to);
    assert.equal(existsSync(from), false);
    assert.deepEqual(contents(to), before);
  });

  test('stays while a pmxcfs uses it', () => {
    const { from, to } = places();
    const store = Store.open(from);
    store.commit(write('kept'));
    // holderOf finds the lock of this process.
    assert.throws(() => takeOverDatabase(from, to), StoreHeld);
    store.close();
  });
});

test('a database of Proxmox VE is neither moved nor opened, even if an earlier agent wrote to it', () => {
  for (const tables of [['tree'], ['tree', 'entry', 'state']]) {
    const { from, to } = places();
    mkdirSync(from);
    const database = new DatabaseSync(join(from, 'config.db'));
    for (const name of tables) database.exec(`CREATE TABLE ${name} (inode INTEGER PRIMARY KEY)`);
    database.close();
    const before = contents(from);
    assert.equal(takeOverDatabase(from, to), false);
    assert.throws(() => Store.open(from), /belongs to another program/);
    assert.deepEqual(contents(from), before);
  }
});
