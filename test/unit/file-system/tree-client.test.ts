/** The client of the control socket of pmxcfs. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { TreeClient } from '../../../agent/node/tree/tree-client.ts';
import type { FileSystemStatus } from '../../../agent/core/pmxcfs/control.ts';
import { ControlServer } from '../../../agent/pmxcfs/control-server.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';

test('a status event that arrives with an older answer wins', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-link-'));
  const layout = nodeLayout({ RINGMASTER_ROOT: root });
  let synced = false;
  const statusOf = (): FileSystemStatus => ({ synced }) as FileSystemStatus; // nothing else is looked at
  const server = new ControlServer(layout.fileSystemSocket, {
    hostname: 'pve1',
    startTimeS: 0,
    tree: () => new Tree(),
    status: () => {
      const now = statusOf();
      // The answer and the event reach the watcher together.
      setImmediate(() => {
        synced = true;
        server.statusChanged(statusOf());
      });
      return now;
    },
    virtual: () => null,
    submit: () => undefined,
    submitUnchecked: () => undefined,
  });
  await server.listen();
  const link = new TreeClient(layout);
  try {
    const seen: boolean[] = [];
    link.watch({ changed: () => undefined, statusChanged: (status) => seen.push(status.synced) }, () => undefined);
    for (const end = Date.now() + 5_000; !seen.includes(true) && Date.now() < end;) await sleep(10);
    await sleep(50);
    assert.equal(seen.at(-1), true, `it saw ${seen.join(', ')}`);
  } finally {
    link.close();
    server.close();
    rmSync(root, { recursive: true, force: true });
  }
});

test('a conditional change returns false if the contents differ, and a failure has its errno', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-link-'));
  const layout = nodeLayout({ RINGMASTER_ROOT: root });
  const tree = new Tree();
  const server = new ControlServer(layout.fileSystemSocket, {
    hostname: 'pve1',
    startTimeS: 0,
    tree: () => tree,
    status: () => ({ writability: { kind: 'writable' } }) as FileSystemStatus, // nothing else is looked at
    virtual: () => null,
    submit: () => assert.fail('changeIf is not checked'),
    submitUnchecked: (operation, done) => {
      const stamp = { inode: tree.nextInode, mtimeS: 1, writer: 1, version: { epoch: 1, index: 1 } };
      const outcome = applyOperation(tree, operation, stamp);
      done(outcome.ok ? null : outcome.error);
    },
  });
  await server.listen();
  const link = new TreeClient(layout);
  const [nothing, one, two] = [null, 'b25l', 'dHdv'].map((contents) => ({ path: 'file', contents }));
  assert.ok(nothing !== undefined && one !== undefined && two !== undefined);
  try {
    assert.equal(await link.changeIf([nothing], one), true);
    assert.equal(await link.changeIf([nothing], two), false);
    assert.equal(await link.changeIf([one], two), true);
    assert.equal(await link.read('file'), two.contents);
    await assert.rejects(link.changeIf([two], { path: 'no/folder', contents: '' }), /^Error: ENOENT: no\/folder/);
    assert.equal(await link.changeIf([two], nothing), true);
    await assert.rejects(link.read('file'), /^Error: ENOENT/);
  } finally {
    link.close();
    server.close();
    rmSync(root, { recursive: true, force: true });
  }
});
