/** An /etc/pve that has lost all its files: the evidence for that, the backup that is offered, and the restore. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { restoreEmptiedTree } from '../../../agent/changes/edit-files/restore-emptied.ts';
import { isHeld } from '../../../agent/guests/firewall/held-files.ts';
import { digestOf } from '../../../agent/guests/firewall/digest.ts';
import { ownTree } from '../../../agent/node/tree/own-tree.ts';
import { makeFoldersAbove, readOrNull, removeAll, toBase64 } from '../../../agent/node/tree/tree-files.ts';
import { treeCalls } from '../../../agent/pmxcfs/control-server.ts';
import type { FileSystemStatus } from '../../../agent/core/pmxcfs/control.ts';
import { EmptiedWatch } from '../../../agent/pmxcfs/emptied-watch.ts';
import { backupsDirectory } from '../../../agent/pmxcfs/store/backups.ts';
import { BackupFolder, type UsefulBackup } from '../../../agent/pmxcfs/store/make-backup.ts';
import { checkDatabase } from '../../../agent/pmxcfs/store/store-check.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { EMPTIED_FILE } from '../../../agent/core/tree/own-files.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { AnyOperation, Errno } from '../../../agent/core/tree/types.ts';

const confOf = (name: string, version = 1): string =>
  `totem {\n  cluster_name: ${name}\n  config_version: ${version}\n}\n`;

/** The real tree and its calls, without replication. */
async function createTree(files: Readonly<Record<string, string>> = {}, mtimeS = 1_000) {
  const tree = new Tree();
  const submit = (operation: AnyOperation, done: (errno: Errno | null) => void): void => {
    const outcome = applyOperation(tree, operation, {
      inode: tree.nextInode,
      mtimeS,
      writer: 1,
      version: { epoch: 1, index: 1 },
    });
    done(outcome.ok ? null : outcome.error);
  };
  const status = () => ({ writability: { kind: 'writable' } }) as FileSystemStatus;
  const calls = treeCalls({
    hostname: 'pve1',
    startTimeS: 0,
    tree: () => tree,
    status,
    virtual: () => null,
    submit,
    submitUnchecked: submit,
  });
  const access = ownTree(() => calls);
  const write = async (path: string, text: string): Promise<void> => {
    await makeFoldersAbove(access, path);
    await access.write(path, toBase64(text));
  };
  for (const [path, text] of Object.entries(files)) await write(path, text);
  return { tree, access, submit, write };
}

function watch(
  { submit, tree }: Awaited<ReturnType<typeof createTree>>,
  { wasMember = true, isSynced = true, backups = [] as UsefulBackup[] } = {},
): EmptiedWatch {
  const ignore = (): void => undefined;
  return new EmptiedWatch({
    wasMember,
    submit,
    tree: () => tree,
    isSynced: () => isSynced,
    listBackups: async () => backups,
    localConf: () => confOf('prod'),
    log: ignore,
    changed: ignore,
  });
}

test('a tree with only the files of the agents is an alarm, which outlasts new files and restarts', async () => {
  const node = await createTree({ 'ringmaster/nodes/1.json': '{}' });
  const first = watch(node);
  assert.notEqual(first.status(), null);
  await node.write('corosync.conf', confOf('prod'));
  first.tick();
  assert.notEqual(watch(node).status(), null);
  await removeAll(node.access, EMPTIED_FILE);
  assert.equal(first.status(), null);
});

test('the alarm outlasts a new file and a restart that come before the next tick', async () => {
  const node = await createTree();
  assert.notEqual(watch(node).status(), null);
  await node.write('notes', 'new');
  assert.notEqual(watch(node).status(), null);
});

test('a new node, a node that waits for the files, and the removal of files are no alarm', async () => {
  assert.equal(watch(await createTree(), { wasMember: false }).status(), null);
  assert.equal(watch(await createTree(), { isSynced: false }).status(), null);
  assert.equal(watch(await createTree({ 'priv/authorized_keys': 'key' })).status(), null);
  const node = await createTree({ 'corosync.conf': confOf('prod'), 'nodes/pve1/lxc/100.conf': 'memory: 64' });
  const running = watch(node);
  await removeAll(node.access, 'nodes');
  assert.equal(running.status(), null);
  await removeAll(node.access, 'corosync.conf');
  assert.notEqual(running.status(), null);
  await node.write('corosync.conf', confOf('prod'));
  running.tick();
  assert.equal(running.status(), null);
});

test('the offered backup is the newest one of this cluster', async () => {
  const backups = [null, confOf('former'), confOf('prod'), confOf('prod')].map((conf, index): UsefulBackup => ({
    conf,
    file: `${index}.db`,
    bytes: 1,
    madeMs: 0,
    files: 4,
    fingerprint: '',
    version: { epoch: 1, index },
  }));
  const emptied = watch(await createTree(), { backups });
  emptied.tick();
  await new Promise(setImmediate);
  assert.equal(emptied.status()?.backup?.file, '2.db');
});

test('a restore keeps what is newer than the backup, and leaves out what was true only then', async () => {
  const rules = '[OPTIONS]\nenable: 1\n';
  const backup = await createTree({
    'corosync.conf': confOf('prod', 1),
    'storage.cfg': 'old',
    'datacenter.cfg': 'restored',
    'priv/authorized_keys': 'removed node\n',
    'nodes/pve1/qemu-server/100.conf': 'migrated since',
    'nodes/pve1/qemu-server/102.conf': 'its ID was used again',
    'firewall/100.fw': rules,
    'firewall/held/100': digestOf([1_000_000, toBase64(rules)]),
    'ringmaster/rollout.json': 'an open change',
    'ringmaster/lock.json': 'a lock',
  });
  assert.ok(await isHeld(backup.access, 100));
  const { access } = await createTree(
    {
      [EMPTIED_FILE]: '{}',
      'storage.cfg': 'new',
      'nodes/pve3/lxc/102.conf': 'new',
      'ringmaster/running-guests/pve2/qemu-server/100.conf': 'as started',
      'ringmaster/running-guests/pve2/lxc/101.conf': 'created since',
    },
    2_000,
  );
  const current = { conf: confOf('prod', 7), keys: new Map([['priv/authorized_keys', 'joined node']]) };
  const { kept } = await restoreEmptiedTree(access, backup.tree, current);
  assert.deepEqual(kept, ['storage.cfg', 'nodes/pve1/qemu-server/102.conf']);
  const expected = {
    'corosync.conf': current.conf,
    'storage.cfg': 'new',
    'datacenter.cfg': 'restored',
    'priv/authorized_keys': 'joined node\n',
    'nodes/pve2/qemu-server/100.conf': 'migrated since',
    'nodes/pve1/qemu-server/100.conf': null,
    'nodes/pve2/lxc/101.conf': 'created since',
    'ringmaster/rollout.json': null,
    'ringmaster/lock.json': null,
    [EMPTIED_FILE]: null,
  };
  for (const [path, text] of Object.entries(expected)) assert.equal(await readOrNull(access, path), text, path);
  assert.ok(await isHeld(access, 100));
});

test('a backup of an earlier release is offered and restored, and a damaged one is passed over', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-backups-'));
  t.after(() => rmSync(directory, { recursive: true }));
  mkdirSync(backupsDirectory(directory));
  const [older, newer] = ['01', '02'].map((day) =>
    join(backupsDirectory(directory), `config-2026-01-${day}T00-00-00-000Z.db`),
  );
  assert.ok(older !== undefined && newer !== undefined);
  copyFileSync(join(import.meta.dirname, '../../fixtures/formats/node/var/lib/ringmaster/tree/config.db'), older);
  writeFileSync(newer, readFileSync(older).fill(0xa5, 4096, 8192));
  const offered = await new BackupFolder(directory).listUseful();
  assert.deepEqual(
    offered.map(({ file }) => file),
    [older],
  );
  const { tree } = checkDatabase(older).holds ?? assert.fail();
  const { access } = await createTree();
  const { kept, written } = await restoreEmptiedTree(access, tree, { conf: confOf('prod'), keys: new Map() });
  assert.deepEqual(kept, []);
  const files = [...tree.all()].filter(
    ({ inode, kind }) => kind === 'file' && !/^(ringmaster\/|corosync\.conf$)/.test(tree.pathOf(inode) ?? ''),
  );
  assert.ok(files.length > 0 && written >= files.length);
  for (const { data, inode } of files)
    assert.equal(await access.read(tree.pathOf(inode) ?? ''), Buffer.from(data).toString('base64'));
});
