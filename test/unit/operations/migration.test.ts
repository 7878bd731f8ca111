/** The drills, the rolling run and the shutdown that release 0.5.0 has stored become records of operations. */
import assert from 'node:assert/strict';
import { cpSync, globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkStores, listSavedNotices } from '../../../electron/host/damage-notices.ts';
import { findFormerCluster, type SeenClusters } from '../../../electron/host/operations/former-cluster.ts';
import { OperationStore } from '../../../electron/host/operations/store.ts';
import { settingsIn } from '../../../electron/host/settings-folder.ts';

const STORED = join(import.meta.dirname, '../../fixtures/formats/d9689c5d7/app');

const readStored = (name: string): Record<string, unknown> =>
  JSON.parse(readFileSync(join(STORED, name), 'utf8')) as Record<string, unknown>;

function copySettings() {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-migration-'));
  cpSync(STORED, folder.path, { recursive: true });
  return folder;
}

test('every record keeps its contents, and the former files are gone', () => {
  using folder = copySettings();
  settingsIn(folder.path);
  assert.deepEqual([globSync('*', { cwd: folder.path }), checkStores(folder.path)], [['operations'], []]);
  const { all } = new OperationStore(folder.path);
  const drills = all.filter(({ kind }) => kind === 'drill');
  assert.deepEqual(
    drills.map(({ outcome, state }) => [state, outcome]),
    [
      ['cancelled', 'cancelled'],
      ['running', undefined],
    ],
  );
  for (const { drill, id } of drills) {
    const { hosts: _hosts, process: _process, ...stored } = readStored(`drills/${id}.json`);
    assert.deepEqual(drill, stored);
  }
  assert.deepEqual(
    all.flatMap(({ rolling }) => rolling?.run ?? []),
    [readStored('rolling/run.json')['run']],
  );
  assert.deepEqual(
    all.flatMap(({ shutdown }) => shutdown ?? []),
    readStored('shutdowns.json')['shutdowns'],
  );
});

test('a migration that is repeated does not overwrite what has happened since', () => {
  using folder = copySettings();
  settingsIn(folder.path);
  new OperationStore(folder.path).update('run', (present) => (present ? { ...present, outcome: 'cancelled' } : null));
  cpSync(STORED, folder.path, { recursive: true });
  settingsIn(folder.path);
  assert.equal(new OperationStore(folder.path).get('run')?.outcome, 'cancelled');
});

test('a damaged file loses nothing, and does not cost the others', () => {
  using folder = copySettings();
  writeFileSync(join(folder.path, 'drills/cut.json'), '{"format"');
  writeFileSync(join(folder.path, 'shutdowns.json'), '{"version"');
  settingsIn(folder.path);
  assert.equal(new OperationStore(folder.path).all.length, 3);
  const copies = listSavedNotices(folder.path).map(({ file }) => file.replace(/\.notice$/, ''));
  assert.deepEqual(
    copies.map((copy) => readFileSync(join(folder.path, copy), 'utf8')),
    ['{"version"', '{"format"'],
  );
});

test('a record finds its cluster by a host, a route or a node, and no other cluster of that name', () => {
  using folder = copySettings();
  settingsIn(folder.path);
  const host = (id: string) => ({ entry: { name: id, address: id, port: 22, user: 'root', identityFile: null } });
  const clusterOf = (id: string, name: string, hostId: string, address: string) => ({
    id,
    name,
    members: [{ name: 'pve1', hostId, addresses: [{ link: 0, address }] }],
  });
  const clusters = [
    ...['prod', 'virt', 'db'].map((name) => clusterOf('other', name, 'host-9', '203.0.113.1')),
    clusterOf('by node', 'prod', 'host-9', '192.0.2.11'),
    clusterOf('by host', 'virt', 'host-2', '203.0.113.1'),
    clusterOf('by route', 'db', '198.51.100.2', '203.0.113.1'),
  ];
  const fleet: SeenClusters = { clusters: () => clusters, host };
  const found = new OperationStore(folder.path).all.map(
    (record) => `${record.kind} ${findFormerCluster(fleet, record)}`,
  );
  assert.deepEqual(new Set(found), new Set(['drill by node', 'rolling by host', 'shut-down-cluster by route']));
});
