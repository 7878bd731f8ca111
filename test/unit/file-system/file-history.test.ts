/** The history of files in /etc/pve: which versions a node keeps, and how they are found again. */
import assert from 'node:assert/strict';
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import {
  HistoryArchive,
  MAX_AGE_MS,
  MAX_BYTES,
  recentVersions,
  versionsOf,
  versionWith,
} from '../../../agent/pmxcfs/history/archive.ts';
import { BURST, HistoryRecorder, REFILL_MS } from '../../../agent/pmxcfs/history/recorder.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { historyRule } from '../../../agent/core/tree/history-rule.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { Operation } from '../../../agent/core/tree/types.ts';
import type { HistoryEntry } from '../../../electron/host/api.ts';
import { mergeHistories } from '../../../electron/host/drivers/agent/file-history.ts';
import { fileStamp } from '../../../agent/os/durable-file.ts';

const home = mkdtempSync(join(tmpdir(), 'ringmaster-history-'));
after(() => rmSync(home, { recursive: true, force: true }));

let folders = 0;
/** A node that applies operations by node 2 and keeps their history. */
class Keeper {
  readonly folder = join(home, String((folders += 1)));
  tree = new Tree();
  nowMs = Date.UTC(2026, 0, 5);
  #index = 0;
  readonly recorder = this.start();

  start(): HistoryRecorder {
    const archive = new HistoryArchive(this.folder);
    return new HistoryRecorder(this.tree, {
      append: (versions, nowMs) => archive.append(versions, nowMs),
      nameOf: (node) => `pve${node}`,
      now: () => this.nowMs,
      warn: (text) => assert.fail(text),
    });
  }
  do(operation: Operation, recorder = this.recorder): void {
    this.nowMs += 60_000;
    this.#index += 1;
    const version = { epoch: 1, index: this.#index };
    const stamp = { inode: this.tree.nextInode, mtimeS: this.nowMs / 1000, writer: 2, version };
    const done = applyOperation(this.tree, operation, stamp);
    assert.ok(done.ok, JSON.stringify(operation));
    recorder.changed(done.value, 2);
  }
  write(path: string, text: string, recorder = this.recorder): void {
    this.do({ kind: 'write', target: path, data: Buffer.from(text), create: true }, recorder);
  }
  /** `end: contents` of each version, the last ended first. */
  async of(path: string): Promise<string[]> {
    const texts = (await versionsOf(this.folder, path)).map(async ({ id, end }) => {
      const { contents } = (await versionWith(this.folder, id)) ?? assert.fail(id);
      return `${end}: ${Buffer.from(contents, 'base64').toString('utf8')}`;
    });
    return Promise.all(texts);
  }
}

describe('the history of a file', () => {
  test('has every former version, also of a removed file, with time and node', async () => {
    const node = new Keeper();
    for (const text of ['one', 'two', 'two', 'three']) node.write('storage.cfg', text);
    node.do({ kind: 'unlink', path: 'storage.cfg' });
    node.write('other', 'x');
    await node.recorder.close();
    assert.deepEqual(await node.of('storage.cfg'), ['removed: three', 'changed: two', 'changed: one']);
    const [last] = await recentVersions(node.folder, 'sto', 1);
    assert.deepEqual([last?.path, last?.writer, last?.endedBy, last?.bytes], ['storage.cfg', 'pve2', 'pve2', 5]);
    assert.equal((last?.endedMs ?? 0) - (last?.writtenMs ?? 0), 60_000);
  });

  test('goes on under a new name, and a file that is written beside it and renamed is a new version', async () => {
    const node = new Keeper();
    node.write('old', 'one');
    node.write('old', 'two');
    node.do({ kind: 'rename', from: 'old', to: 'new', noReplace: false });
    node.write('new.tmp.815', 'three');
    node.do({ kind: 'rename', from: 'new.tmp.815', to: 'new', noReplace: false });
    await node.recorder.close();
    assert.deepEqual(await node.of('new'), ['changed: two', 'renamed: two', 'changed: one']);
  });

  test('survives the end of pmxcfs, also in the middle of a write', async () => {
    const node = new Keeper();
    node.write('a', 'one');
    node.write('a', 'two');
    await node.recorder.close();
    const [file = ''] = readdirSync(node.folder);
    assert.equal(statSync(join(node.folder, file)).mode & 0o777, 0o600);
    appendFileSync(join(node.folder, file), Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3, 1, 2, 3]));
    const next = node.start();
    node.write('a', 'three', next);
    await next.close();
    assert.deepEqual(await node.of('a'), ['changed: two', 'changed: one']);
  });

  test('says that versions may be missing after the node was away', async () => {
    const node = new Keeper();
    node.write('a', 'one');
    node.write('b', 'same');
    const others = new Keeper();
    others.write('a', 'four');
    others.write('b', 'same');
    node.recorder.replaced(others.tree);
    await node.recorder.close();
    assert.deepEqual(await node.of('a'), ['replaced: one']);
    assert.deepEqual(await node.of('b'), []);
  });

  test('many changes that come while a replaced tree is compared are followed after it', async () => {
    const node = new Keeper();
    const others = new Keeper();
    node.write('a', 'ours');
    others.write('a', 'theirs');
    // The comparison of so many files takes several turns.
    for (let file = 0; file < 1_200; file += 1) others.write(`f${file}`, '');
    node.recorder.replaced(others.tree);
    const closing = node.recorder.close();
    for (let change = 0; change < 18; change += 1) {
      node.nowMs += 1_000;
      others.write('a', `${change}`, node.recorder);
    }
    await closing;
    await others.recorder.close();
    const versions = await node.of('a');
    assert.equal(versions.length, 19);
    assert.deepEqual(versions.slice(-3), ['changed: 0', 'changed: theirs', 'replaced: ours']);
  });

  test('leaves out versions of a file that changes all the time, and counts them', async () => {
    const node = new Keeper();
    for (let change = 0; change <= BURST + 5; change += 1) node.write('busy', String(change));
    node.nowMs += REFILL_MS;
    node.write('busy', 'last');
    await node.recorder.close();
    const versions = await versionsOf(node.folder, 'busy');
    assert.equal(versions.length, BURST + 1);
    assert.equal(versions[0]?.leftOut, 5);
  });
});

describe('the archive', () => {
  const DAY_MS = 86_400_000;
  const now = Date.UTC(2026, 5, 1);

  /** Makes a folder with a file for each age and size. Returns it, and the paths in the order given. */
  function archiveOf(files: readonly (readonly [ageMs: number, bytes: number])[]): [string, string[]] {
    const folder = mkdtempSync(join(home, 'limits-'));
    const paths = files.map(([ageMs, bytes]) => {
      const file = join(folder, `${fileStamp(new Date(now - ageMs))}.gz`);
      writeFileSync(file, '');
      truncateSync(file, bytes);
      utimesSync(file, new Date(now), new Date(now - ageMs));
      return file;
    });
    return [folder, paths];
  }

  /** A new pmxcfs writes a version at this time. Returns its file. */
  async function appendAt(folder: string, nowMs: number): Promise<string> {
    const before = readdirSync(folder);
    await new HistoryArchive(folder).append([], nowMs);
    const file = join(folder, readdirSync(folder).find((name) => !before.includes(name)) ?? assert.fail('no file'));
    utimesSync(file, new Date(nowMs), new Date(nowMs));
    return file;
  }

  test('deletes the oldest versions to make room', async () => {
    const [folder, paths] = archiveOf([
      [4000, 1000],
      [3000, MAX_BYTES / 2],
      [2000, MAX_BYTES / 4],
      [1000, MAX_BYTES / 4],
    ]);
    await appendAt(folder, now);
    assert.deepEqual(paths.map(existsSync), [false, false, true, true]);
  });

  test('keeps no version for longer than 400 days', async () => {
    const ages = [MAX_AGE_MS + 1000, ...Array.from({ length: 10 }, (_, index) => MAX_AGE_MS - index * 40 * DAY_MS)];
    const [folder, paths] = archiveOf(ages.map((ageMs) => [ageMs, 10]));
    await appendAt(folder, now);
    assert.deepEqual(paths.filter(existsSync), paths.slice(1));
  });

  test('deletes nothing because the clock jumps ahead and back', async () => {
    const [folder, paths] = archiveOf([[DAY_MS, 10]]);
    for (const nowMs of [now + 2 * MAX_AGE_MS, now + 2 * MAX_AGE_MS + 1, now, now + 1])
      paths.push(await appendAt(folder, nowMs));
    assert.deepEqual(paths.filter(existsSync), paths);
  });

  test('makes room with the oldest versions also after the clock was set back', async () => {
    const [folder, paths] = archiveOf([[1000, MAX_BYTES / 2]]);
    const later = await appendAt(folder, now - 10 * DAY_MS);
    truncateSync(later, MAX_BYTES / 2);
    await appendAt(folder, now - 9 * DAY_MS);
    assert.deepEqual([...paths, later].map(existsSync), [false, true]);
  });
});

test('the app fills the gap of a node that was away with what the others have kept', () => {
  const version = { path: 'a', bytes: 3, writtenMs: 1000, writer: 'pve1', renamedTo: null, leftOut: 0, lines: null };
  const seen = { ...version, end: 'changed', endedBy: 'pve2' } as const;
  const away: HistoryEntry = { ...version, id: '1', end: 'replaced', endedMs: 9000, endedBy: null };
  const others: HistoryEntry[] = [
    { ...seen, id: '2', endedMs: 5000 },
    { ...seen, id: '1', endedMs: 3000 },
  ];
  const merged = mergeHistories([
    { rule: 'kept', versions: [away] },
    { rule: 'kept', versions: others },
  ]);
  assert.deepEqual(merged.versions, others);
});

test('secrets, locks, status and temporary files have no history', () => {
  const rules = {
    secret: ['priv/authkey.key', 'priv/lock/x', 'nodes/pve1/priv/ssl.key', 'nodes/pve1/pve-ssl.key', 'authkey.pub'],
    applies: ['corosync.conf', 'corosync.conf.bak'],
    volatile: ['nodes/pve1/lrm_status', 'ha/manager_status', 'storage.cfg.tmp.4711', 'ringmaster/rollout'],
    kept: ['storage.cfg', 'nodes/pve1/qemu-server/100.conf', 'private', 'corosync.cfg'],
  } as const;
  for (const [rule, paths] of Object.entries(rules))
    for (const path of paths) assert.equal(historyRule(path), rule, path);
});
