/** The thread of the store: rows reach the disk whole, whichever way they are handed over. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { StoreThread, type StoreDone } from '../../../agent/pmxcfs/store/store-thread.ts';
import type { Result } from '../../../agent/core/result.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { Operation } from '../../../agent/core/tree/types.ts';
import { changed, encodeTree, treeBytes } from './mount-store-changes.ts';

const base = mkdtempSync(join(tmpdir(), 'ringmaster-store-thread-'));
after(() => rmSync(base, { recursive: true, force: true }));

const file = (name: string, data: Uint8Array): Operation => ({ kind: 'write', target: name, data, create: true });

test('the thread stores small rows at once, large ones, and those that come after a pause or a message', async () => {
  const directory = join(base, 'thread');
  const tree = new Tree();
  const { store } = await StoreThread.open(directory);
  const write = async (...operations: Operation[]): Promise<void> => {
    const jobs = changed(tree, operations).map((record) => ({ kind: 'record', record }) as const);
    const stored = await new Promise<Result<StoreDone, Error>>((resolve) => store.run(jobs, resolve));
    assert.deepEqual(stored.ok && stored.value.aside, []);
  };
  await write({ kind: 'mkdir', path: 'nodes' });
  for (let count = 0; count < 300; count += 1) await write(file(`nodes/${count % 7}`, Buffer.from(`text ${count}`)));
  await write(file('b\udcff ü', new Uint8Array([0, 255])), { kind: 'unlink', path: 'nodes/3' });
  await write(file('large', new Uint8Array(400_000).fill(7)));
  await write({ kind: 'append', target: 'large', data: Buffer.from('end') });
  await write(file('after the large one', new Uint8Array()));
  await Promise.all([1, 2, 3].map((count) => write(file(`at once ${count}`, Buffer.from('z')))));
  await sleep(150);
  await write(file('after a pause', Buffer.from('x')));
  assert.equal(await store.hasSpace(), true);
  const [, backup] = await Promise.all([write(file('beside a backup', Buffer.from('y'))), store.backUp()]);
  assert.notEqual(backup.kind, 'failed');
  await store.close();
  const again = await StoreThread.open(directory);
  assert.deepEqual(treeBytes(again.image), encodeTree(tree));
  await again.store.close();
});
