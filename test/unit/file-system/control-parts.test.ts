/** Tests the control socket of pmxcfs with a large folder: the answers are right, and nothing else has to wait. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { TreeClient } from '../../../agent/node/tree/tree-client.ts';
import type { FileSystemControl, FileSystemStatus } from '../../../agent/core/pmxcfs/control.ts';
import { ControlServer } from '../../../agent/pmxcfs/control-server.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { connectSocket } from '../../../agent/os/socket-client.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { TreeNode } from '../../../agent/core/tree/types.ts';

const FILES = 30_000;
const FOLDER = 2;

const entry = (inode: number, parent: number, name: string, kind: TreeNode['kind']): TreeNode => ({
  inode,
  parent,
  name,
  kind,
  mtimeS: 7,
  writer: 1,
  version: { epoch: 1, index: 1 },
  data: new Uint8Array(),
});

describe('the control socket', () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-parts-'));
  const layout = nodeLayout({ RINGMASTER_ROOT: root });
  const tree = new Tree();
  tree.put(entry(FOLDER, 1, 'large', 'directory'));
  for (let index = 0; index < FILES; index += 1) tree.put(entry(10 + index, FOLDER, `file-${index}`, 'file'));
  const server = new ControlServer(layout.fileSystemSocket, {
    hostname: 'pve1',
    startTimeS: 0,
    tree: () => tree,
    virtual: () => null,
    status: () => ({ writability: { kind: 'writable' } }) as FileSystemStatus, // nothing else is looked at
    submit: () => undefined,
    submitUnchecked: () => undefined,
  });

  before(() => server.listen());
  after(() => {
    server.close();
    rmSync(root, { recursive: true, force: true });
  });

  test('lists a large folder part by part', async () => {
    const client = new TreeClient(layout);
    try {
      const entries = await client.list('large');
      assert.equal(entries.length, FILES);
      assert.equal(new Set(entries.map(({ name }) => name)).size, FILES);
      await assert.rejects(client.list('absent'), /^Error: ENOENT: absent: /);
    } finally {
      client.close();
    }
  });

  test('gives an older client the whole list at once', async () => {
    const client = await connectSocket<FileSystemControl>(layout.fileSystemSocket);
    try {
      const first = await client.remote.list('large');
      assert.deepEqual(first[1], { name: 'file-1', kind: 'file', size: 0, mtimeMs: 7000, mode: 0o640, writer: 1 });
      assert.equal(first.length, FILES);
    } finally {
      client.close();
    }
  });

  test('goes on with a list while the folder changes: each entry that stays is there once', async () => {
    const client = await connectSocket<FileSystemControl>(layout.fileSystemSocket);
    try {
      const begun = await client.remote.listPart('large');
      const names = begun.entries.map(({ name }) => name);
      tree.remove(10);
      tree.put(entry(FILES + 10, FOLDER, 'file-0', 'file'));
      for (let { next } = begun; next !== null;) {
        const part = await client.remote.listPart('large', next);
        names.push(...part.entries.map(({ name }) => name));
        next = part.next;
      }
      assert.equal(names.length, FILES);
      assert.equal(new Set(names).size, FILES);
      await assert.rejects(client.remote.listPart('large', 99), /^Error: ESTALE/);
    } finally {
      client.close();
    }
  });

  test('tells of very many changes at once as of one', async () => {
    const seen: string[] = [];
    const client = new TreeClient(layout);
    try {
      const isWatching = new Promise<void>((resolve) =>
        client.watch({ changed: (path) => seen.push(path), statusChanged: () => resolve() }, () => undefined),
      );
      await isWatching;
      for (const count of [3, 5_000]) {
        for (let index = 0; index < count; index += 1) server.changed(`large/${index}`);
        await sleep(300);
      }
      assert.deepEqual(seen, ['large/0', 'large/1', 'large/2', '']);
    } finally {
      client.close();
    }
  });
});
