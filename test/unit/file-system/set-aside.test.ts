/** The changes that a merge discards: which are reported, how they are restored and dismissed, and how long their copies stay. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { examineCopy, readCopy } from '../../../agent/changes/set-aside/examine-copy.ts';
import { releaseAllCopies } from '../../../agent/changes/set-aside/publish-copies.ts';
import { fitFiles, readOpenSummaries, recordFile, RECORDS } from '../../../agent/changes/set-aside/record.ts';
import { restoreSetAside } from '../../../agent/changes/set-aside/restore.ts';
import { setAsideCalls } from '../../../agent/changes/set-aside/review.ts';
import { reportFault } from '../../../agent/core/health/faults/fault.ts';
import { listOpenMerges, describeSetAside, SET_ASIDE } from '../../../agent/core/health/faults/set-aside.ts';
import type { AgentFacts } from '../../../agent/core/health/observation/observation.ts';
import { describeLostFile } from '../../../agent/core/health/set-aside.ts';
import { namesIn, readOrNull, removeAll } from '../../../agent/node/tree/tree-files.ts';
import { setAsideDatabases } from '../../../agent/pmxcfs/store/replaced-databases.ts';
import { LIMITS } from '../../../agent/core/tree/types.ts';
import { MergedCluster } from './merged-cluster.ts';

const base = mkdtempSync(join(tmpdir(), 'ringmaster-set-aside-'));
after(() => rmSync(base, { recursive: true, force: true }));

type Files = Readonly<Record<string, string | null>>;

async function diverged(shared: Files, lost: Files, won: Files = { winner: 'x' }): Promise<MergedCluster> {
  const cluster = new MergedCluster(mkdtempSync(join(base, 'cluster-')));
  await cluster.write(3, shared);
  cluster.split();
  await cluster.write(1, lost);
  await cluster.write(3, won);
  return cluster;
}

async function merged(...files: Parameters<typeof diverged>): Promise<MergedCluster> {
  const cluster = await diverged(...files);
  cluster.merge();
  await cluster.publish();
  return cluster;
}

/** As a node of the winning side sees them. */
const findings = async (cluster: MergedCluster): Promise<string[]> =>
  (await readOpenSummaries(cluster.node(5).tree)).map((summary) => describeSetAside(summary).message);
const newest = async (cluster: MergedCluster) =>
  (await setAsideCalls(cluster.node(5)).setAsideChanges())[0] ?? assert.fail('nothing was set aside');
const listing = async (cluster: MergedCluster): Promise<string[]> =>
  (await newest(cluster)).files.map((file) => `${file.path}: ${describeLostFile(file)}`);
const dismiss = async (cluster: MergedCluster): Promise<void> =>
  setAsideCalls(cluster.node(4)).dismissSetAside((await newest(cluster)).id, 'root@pve4');
const restore = async (cluster: MergedCluster, path: string, to = path, node = 1): Promise<string[]> =>
  restoreSetAside(cluster.node(node), { id: (await newest(cluster)).id, path, to, skipLock: false });
const read = (cluster: MergedCluster, path: string) => readOrNull(cluster.node(5).tree, path);
const copiesOn = (cluster: MergedCluster, id: number): string[] => setAsideDatabases(cluster.node(id).paths.tree);

const VM = 'nodes/pve1/qemu-server/100.conf';
const MOVED_VM = 'nodes/pve3/qemu-server/100.conf';

describe('the finding', () => {
  test('is one for both losing nodes, and names their changes but not those of the winning side', async () => {
    const cluster = await merged(
      { both: '0', edited: '0', deleted: '0', 'won-edit': '0', 'won-delete': '0', same: '0' },
      { both: 'lost', edited: 'lost', deleted: null, 'dir/new': 'lost', same: '1' },
      { both: 'won', 'won-edit': 'won', 'won-delete': null, 'won-new': 'won', same: '1' },
    );
    assert.deepEqual(await findings(cluster), [
      'Changes to /etc/pve on pve1 and pve2 were set aside when the cluster merged: both, deleted, dir/new and edited.',
    ]);
    assert.deepEqual(await listing(cluster), [
      'both: differs',
      'deleted: deletion not applied',
      'dir/new: missing',
      'edited: differs',
    ]);
  });

  test('is not raised for records of the agents, locks and temporary files', async () => {
    const own = [
      'ringmaster/tasks/1',
      'priv/ringmaster/set-aside/x',
      'priv/lock/a/b',
      'user.cfg.tmp.12',
      'nodes/pve1/lrm_status',
    ];
    const lost = { ...Object.fromEntries(own.map((path) => [path, 'x'])), [VM]: 'lock: backup\nmemory: 16\n' };
    const cluster = await merged({ [VM]: 'memory: 16\n' }, lost);
    assert.deepEqual(await findings(cluster), []);
    assert.match(cluster.logged.join(), /^no files were lost/);
  });

  test('is not raised for a write that was never acknowledged', async () => {
    const cluster = new MergedCluster(mkdtempSync(join(base, 'cluster-')));
    const { group } = cluster;
    group.submit(group.node(1));
    group.sequence(group.node(1));
    group.deliver(group.node(1));
    group.partition([group.nodes.slice(0, 1), group.nodes.slice(1)], 0);
    group.settle();
    group.tick(3000);
    assert.equal(group.answers.at(-1)?.errno, 'EIO');
    const [file = ''] = cluster.merge();
    const publisher = cluster.publisher(1);
    publisher.noteSetAside(file, group.node(1).hasSetAsideAcknowledged);
    await publisher.publish();
    assert.deepEqual([existsSync(file), await findings(cluster)], [true, []]);

    const other = await diverged({}, { note: 'lost' });
    other.merge();
    assert.deepEqual(
      [1, 2].map((id) => other.group.node(id).hasSetAsideAcknowledged),
      [true, true],
    );
  });

  test('comes back when another merge discards its record', async () => {
    const cluster = await merged({}, { note: 'lost' });
    await removeAll(cluster.node(3).tree, RECORDS);
    await cluster.publish([2]);
    assert.match((await findings(cluster)).join(), /on pve2 were set aside.*: note\.$/);
  });

  test('stays dismissed after restarts, and for a node that returns later with the same changes', async () => {
    const cluster = await diverged({}, { note: 'lost' });
    cluster.merge([1, 3, 4, 5]);
    await cluster.publish([1]);
    await dismiss(cluster);
    cluster.merge();
    await cluster.publish();
    assert.deepEqual(await findings(cluster), []);
    const { copies, dismissed } = await newest(cluster);
    assert.deepEqual([copies.map(({ file }) => existsSync(file)), dismissed?.by], [[true, true], 'root@pve4']);
    await restore(cluster, 'note');
    assert.equal(await read(cluster, 'note'), 'lost');
  });

  test('opens again when a node returns later with further changes, whose contents then count', async () => {
    const cluster = await diverged({}, { note: 'first' });
    const { group } = cluster;
    const lagging = group.node(1).image;
    await cluster.write(2, { note: 'second' });
    const [early = ''] = cluster.merge([1, 3, 4, 5]);
    rmSync(early);
    cluster.save(1, lagging);
    await cluster.publish([1]);
    await dismiss(cluster);
    cluster.merge();
    await cluster.publish([2, 1]);
    assert.equal((await findings(cluster)).length, 1);
    await assert.rejects(restore(cluster, 'note'), /stored on pve1 and pve2, and could not be read/);
    await restore(cluster, 'note', 'note', 2);
    assert.equal(await read(cluster, 'note'), 'second');
  });

  test('follows the writable nodes, because an isolated one may have missed the dismissal', async () => {
    const open = await readOpenSummaries((await merged({}, { note: 'lost' })).node(5).tree);
    const count = (...agents: Partial<AgentFacts>[]): number => listOpenMerges(agents).length;
    const writable = { fileSystem: { synced: true, writability: { kind: 'writable' } } } as const;
    const isolated = { fileSystem: { synced: false, writability: { kind: 'read-only', reason: '' } } } as const;
    assert.equal(count({ ...writable, setAside: open }, { ...writable, setAside: open }), 1);
    assert.equal(count({ ...isolated, setAside: open }, { ...writable, setAside: [] }), 0);
    // An older agent reports nothing, which is no dismissal.
    assert.equal(count({ ...isolated, setAside: open }, writable), 1);
  });

  test('leaves the record of a newer agent alone', async () => {
    const cluster = await merged({}, { note: 'lost' });
    const path = recordFile((await newest(cluster)).id);
    await cluster.write(3, { [path]: '{"format":2}' });
    await cluster.publish();
    assert.equal(await read(cluster, path), '{"format":2}');
  });

  test('has a record that fits into a file, however many files were lost', () => {
    const file = { kind: 'written', digest: 'f'.repeat(64), writtenMs: 0 } as const;
    const all = Array.from({ length: 20_000 }, (_, at) => ({
      ...file,
      path: `ä/${at}`,
      version: [1, at] as [number, number],
    }));
    const { files, omitted } = fitFiles(all);
    assert.ok(files.length > 1000 && Buffer.byteLength(JSON.stringify(files)) < LIMITS.file);
    assert.equal(files.length + omitted, all.length);
  });
});

describe('a copy that nobody has examined, such as one of an older release', () => {
  test('reports only its own changes, although the cluster has gone on', async () => {
    const cluster = await diverged({ later: '0', gone: '0' }, { note: 'lost', repeated: 'x' });
    cluster.merge();
    cluster.reform([1, 2, 3, 4, 5], 5);
    await cluster.write(3, { later: '1', gone: null, repeated: 'x', added: 'x' });
    await cluster.publish();
    assert.deepEqual(await listing(cluster), ['note: missing']);
  });

  // The replicas and the store of release ca6ff8d6 wrote both databases. In that release a forced quorum beat the majority.
  test('is read as that release wrote it', async () => {
    const folder = join(import.meta.dirname, '../../fixtures/formats/set-aside-ca6ff8d6');
    const present = await readCopy(join(folder, 'merged.db'));
    const self = { nodeId: 2, name: 'pve2' };
    const record = await examineCopy({ file: join(folder, 'lost.db'), self, present: () => present, isFresh: false });
    assert.deepEqual([record?.files.map(({ path }) => path), record?.isCertain], [['majority', 'user.cfg'], true]);
  });

  test('is reported as uncertain when the cluster no longer remembers the fork', async () => {
    const cluster = await diverged({ later: '0', anchor: '0' }, { note: 'lost' }, { later: '1' });
    cluster.reform([3, 4, 5], 260);
    cluster.merge();
    await cluster.publish();
    assert.match(
      (await findings(cluster)).join(),
      /^Changes to \/etc\/pve on pve1 and pve2 may have been lost .*: note\.$/,
    );
  });

  test('is not reported to another cluster', async () => {
    const conf = (name: string): Files => ({ 'corosync.conf': `totem {\n  cluster_name: ${name}\n}\n` });
    const former = await diverged(conf('former'), { note: 'lost' });
    const cluster = new MergedCluster(mkdtempSync(join(base, 'cluster-')));
    await cluster.write(3, conf('present'));
    // The simulation gives every group the same branch names.
    const { lineage, ...image } = former.group.node(1).image;
    cluster.save(1, { ...image, branch: 'aa', lineage: lineage.map((epoch) => ({ ...epoch, branch: 'aa' })) });
    await cluster.publish([1]);
    assert.deepEqual(await findings(cluster), []);

    former.merge();
    await releaseAllCopies({ treeState: former.node(1).paths.tree });
    await former.publish([1]);
    assert.deepEqual(await findings(former), []);
  });

  test('is logged when it is damaged, and does not hold up the others', async () => {
    const cluster = await diverged({}, { note: 'lost' });
    writeFileSync(join(cluster.node(1).paths.tree, 'config.db.set-aside-2020-01-01T00-00-00-000Z'), 'no database');
    cluster.merge();
    await cluster.publish([1]);
    assert.match(cluster.logged[0] ?? '', /2020-01-01.* may hold lost changes, but cannot be read/);
    assert.equal((await findings(cluster)).length, 1);
  });
});

describe('the limit of five copies', () => {
  async function addHarmlessCopies(cluster: MergedCluster, count: number): Promise<void> {
    for (let made = 0; made < count; made += 1) {
      cluster.save(1, cluster.group.node(1).image);
      await cluster.publish([1]);
    }
  }

  test('spares a copy until it is dismissed, and the record ends with the last copy', async () => {
    const cluster = await merged({}, { note: 'lost' });
    const [first = '', second = ''] = [...copiesOn(cluster, 1), ...copiesOn(cluster, 2)];
    await addHarmlessCopies(cluster, 7);
    assert.deepEqual([existsSync(first), copiesOn(cluster, 1).length], [true, 6]);
    await dismiss(cluster);
    await cluster.publish();
    assert.equal(existsSync(first), true);
    await addHarmlessCopies(cluster, 1);
    assert.deepEqual([existsSync(first), copiesOn(cluster, 1).length], [false, 5]);
    rmSync(second);
    await cluster.publish();
    assert.deepEqual(await namesIn(cluster.node(5).tree, RECORDS), []);
  });

  test('keeps the finding, and says so, when the copies are deleted before a review', async () => {
    const cluster = await merged({}, { note: 'lost' });
    for (const file of [...copiesOn(cluster, 1), ...copiesOn(cluster, 2)]) rmSync(file);
    await cluster.publish();
    assert.match(cluster.logged.at(-1) ?? '', /was deleted before its changes were reviewed/);
    const [summary = assert.fail('no finding')] = await readOpenSummaries(cluster.node(5).tree);
    assert.match(reportFault(SET_ASIDE, describeSetAside(summary)).remedy?.text ?? '', /can no longer be restored/);
    await assert.rejects(restore(cluster, 'note'), /can no longer be restored/);
  });
});

describe('restoring', () => {
  test('brings back a file with its folders, a secret, binary contents and an empty folder', async () => {
    const cluster = await diverged({}, { 'a/b/note': 'lost', 'priv/token.cfg': 'secret' });
    await cluster.node(1).tree.write('blob', 'AP8A');
    await cluster.node(1).tree.makeDirectory('empty');
    cluster.merge();
    await cluster.publish();
    for (const path of ['a/b/note', 'blob', 'empty', 'priv/token.cfg']) await restore(cluster, path);
    assert.deepEqual(
      await listing(cluster),
      ['a/b/note', 'blob', 'empty', 'priv/token.cfg'].map((path) => `${path}: same as current`),
    );
    assert.equal(await cluster.node(5).tree.read('blob'), 'AP8A');
    assert.equal((await findings(cluster)).length, 1);
  });

  test('writes a guest that has moved only where it is now, on request, and without its old lock', async () => {
    const cluster = await merged(
      { [VM]: 'memory: 16\n' },
      { [VM]: 'lock: backup\nmemory: 32\n' },
      { [VM]: null, [MOVED_VM]: 'lock: migrate\nmemory: 16\n' },
    );
    assert.deepEqual(await listing(cluster), [`${VM}: VMID 100 is now on pve3`]);
    await assert.rejects(restore(cluster, VM), new RegExp(`nothing was changed.*--to ${MOVED_VM}`));
    await assert.rejects(restore(cluster, VM, 'nodes/pve3/lxc/101.conf'), /A VM and a container/);
    await assert.rejects(restore(cluster, VM, MOVED_VM), /VM 100 is locked \(migrate\)/);
    await cluster.write(3, { [MOVED_VM]: 'memory: 16\n' });
    await restore(cluster, VM, MOVED_VM);
    assert.deepEqual([await read(cluster, VM), await read(cluster, MOVED_VM)], [null, 'memory: 32\n']);
  });

  test('refuses corosync.conf, a deletion, a path that is in use and a file that was not lost', async () => {
    const cluster = await merged(
      { 'corosync.conf': 'old', [VM]: 'memory: 16\n' },
      { 'corosync.conf': 'lost', [VM]: null, taken: 'lost' },
      { 'taken/file': 'won', winner: 'x' },
    );
    await assert.rejects(restore(cluster, 'corosync.conf'), /must be applied.*pvecm conf apply/);
    await assert.rejects(restore(cluster, 'taken', 'corosync.conf'), /must be applied/);
    await assert.rejects(restore(cluster, VM), /destroyed or migrated before the merge/);
    await assert.rejects(restore(cluster, 'taken'), /is in the way of taken/);
    await assert.rejects(restore(cluster, 'winner'), /is not among the set-aside changes/);
    assert.deepEqual([await read(cluster, 'corosync.conf'), await read(cluster, VM)], ['old', 'memory: 16\n']);
  });
});
