/**
 * Renames on a real mount whose kernel was not told yet that another node has renamed a file. The test keeps this short
 * moment open as long as it needs.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, mock, test } from 'node:test';
import { promisify } from 'node:util';
import { FuseMount } from '../../../agent/pmxcfs/fuse/fuse-mount.ts';
import { unmountAllOfOurs, whyNoMount } from '../../../agent/pmxcfs/fuse/mountpoint.ts';
import { DeviceWriter } from '../../../agent/pmxcfs/fuse/device.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { Tree, treeOf } from '../../../agent/core/tree/tree.ts';
import type { AnyOperation, Change, Errno, Operation } from '../../../agent/core/tree/types.ts';

/** A real mount on a tree in this test. The kernel is never told to forget what it has cached, as if that message were still on its way. */
class Mount {
  readonly at = mkdtempSync(join(tmpdir(), 'ringmaster-moved-'));
  #tree = new Tree();
  readonly #mount: FuseMount;
  #index = 0;

  constructor() {
    mock.method(DeviceWriter.prototype, 'notify', () => true);
    this.#mount = FuseMount.open(this.at, {
      hostname: 'pve1',
      tree: () => this.#tree,
      virtual: () => null,
      submit: (operation, done) => {
        const change = this.#apply(operation);
        if (typeof change !== 'string') this.#mount.changed(change, true);
        done(typeof change === 'string' ? change : null);
        return () => undefined;
      },
      together: (work) => work(),
      debug: () => undefined,
      warn: assert.fail,
      lost: assert.fail,
    });
    this.#mount.setWritable(true);
  }

  async close(): Promise<void> {
    await this.#mount.close();
    mock.restoreAll();
    unmountAllOfOurs(this.at);
    rmdirSync(this.at);
  }

  /** A change by another node. */
  elsewhere(operation: Operation): void {
    const change = this.#apply(operation);
    assert.ok(typeof change !== 'string', String(change));
    this.#mount.changed(change, false);
  }
  /** A change by another node that this node missed: it gets the whole tree. */
  missed(operation: Operation): void {
    const copy = treeOf(this.#tree.all(), this.#tree.nextInode);
    assert.ok(copy.ok);
    this.#tree = copy.value;
    assert.ok(typeof this.#apply(operation) !== 'string');
    this.#mount.replaced(this.#tree);
  }
  inode(path: string): number | null {
    const found = this.#tree.find(path);
    return found.ok ? found.value.inode : null;
  }

  #apply(operation: AnyOperation): Change | Errno {
    this.#index += 1;
    const stamp = { inode: this.#tree.nextInode, mtimeS: 1, writer: 2, version: { epoch: 1, index: this.#index } };
    const outcome = applyOperation(this.#tree, operation, stamp);
    return outcome.ok ? outcome.value : outcome.error;
  }
}

/**
 * Starts a process that looks up the paths `known`, so that the kernel caches them. `rename` then lets it rename, and
 * returns OK or the errno. It must be a separate process: this one would wait for the mount that it serves itself.
 */
async function renamer(known: readonly string[]): Promise<(from: string, to: string) => Promise<string>> {
  const program = `
    const { renameSync, statSync } = require('node:fs');
    for (const path of ${JSON.stringify(known)}) statSync(path);
    console.log('ready');
    process.stdin.once('data', (line) => {
      const [from, to] = JSON.parse(String(line));
      try { renameSync(from, to); console.log('OK'); } catch ({ code }) { console.log(code); }
      process.exit();
    });`;
  const child = spawn(process.execPath, ['-e', program], { stdio: ['pipe', 'pipe', 'inherit'] });
  child.stdout.setEncoding('utf8');
  const line = (): Promise<string> =>
    new Promise((resolve) => child.stdout.once('data', (text: string) => resolve(text.trim())));
  assert.equal(await line(), 'ready');
  return (from, to) => {
    const said = line();
    child.stdin.write(`${JSON.stringify([from, to])}\n`);
    return said;
  };
}

/** Runs in a separate process. */
const run = async (program: string, ...args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(program, args)).stdout.trim();

const create = (path: string, text = ''): Operation => ({
  kind: 'write',
  target: path,
  data: Buffer.from(text),
  create: true,
});
const mkdir = (path: string): Operation => ({ kind: 'mkdir', path });
const rename = (from: string, to: string): Operation => ({ kind: 'rename', from, to, noReplace: false });

const reason = whyNoMount('');

describe(
  'a rename that another node has done, repeated here before the kernel was told',
  {
    skip: reason ?? false,
  },
  () => {
    let mount: Mount;
    before(() => void (mount = new Mount()));
    after(() => mount.close());

    /**
     * Applies `before`, lets the kernel cache `old` and `known`, then renames on the other node and again on this one.
     */
    async function movedTwice(old: string, to: string, begin: readonly Operation[], known: readonly string[] = []) {
      for (const operation of begin) mount.elsewhere(operation);
      const rename2 = await renamer([old, ...known].map((path) => join(mount.at, path)));
      mount.elsewhere(rename(old, to));
      return rename2(join(mount.at, old), join(mount.at, to));
    }

    test('does not succeed', async () => {
      assert.equal(await movedTwice('a1', 'b1', [create('a1')]), 'ENOENT');
    });

    test('does not succeed where the kernel has another file cached under the new name', async () => {
      assert.equal(await movedTwice('a2', 'b2', [create('a2'), create('b2')], ['b2']), 'ENOENT');
    });

    test('does not succeed between two directories, as guests are moved', async () => {
      const begin = [mkdir('d3'), mkdir('e3'), create('d3/a')];
      assert.equal(await movedTwice('d3/a', 'e3/a', begin), 'ENOENT');
    });

    test('does not succeed for a directory', async () => {
      assert.equal(await movedTwice('a4', 'b4', [mkdir('a4')]), 'ENOENT');
    });

    test('does not succeed where another process has looked up the new name since', async () => {
      mount.elsewhere(create('a5'));
      const again = await renamer([join(mount.at, 'a5')]);
      mount.elsewhere(rename('a5', 'b5'));
      await run('stat', join(mount.at, 'b5'));
      assert.equal(await again(join(mount.at, 'a5'), join(mount.at, 'b5')), 'ENOENT');
    });

    test('does not succeed where the file was renamed twice', async () => {
      mount.elsewhere(create('a6'));
      const again = await renamer([join(mount.at, 'a6')]);
      mount.elsewhere(rename('a6', 'b6'));
      mount.elsewhere(rename('b6', 'c6'));
      assert.equal(await again(join(mount.at, 'a6'), join(mount.at, 'c6')), 'ENOENT');
    });

    test('does not succeed where this node received the whole tree', async () => {
      mount.elsewhere(create('a7'));
      const again = await renamer([join(mount.at, 'a7')]);
      mount.missed(rename('a7', 'b7'));
      assert.equal(await again(join(mount.at, 'a7'), join(mount.at, 'b7')), 'ENOENT');
    });

    test('leaves the renamed file unchanged for all processes', async () => {
      assert.equal(await movedTwice('a8', 'b8', [create('a8', 'text')]), 'ENOENT');
      const path = join(mount.at, 'b8');
      assert.equal(await run('stat', '-c', '%i', path), String(mount.inode('b8')));
      assert.equal(await run('cat', path), 'text');
    });
  },
);

describe('a file that another node has just renamed', { skip: reason ?? false }, () => {
  let mount: Mount;
  before(() => void (mount = new Mount()));
  after(() => mount.close());

  test('can be replaced by a rename', async () => {
    for (const operation of [create('a1', 'old'), create('tmp1', 'new'), rename('a1', 'b1')])
      mount.elsewhere(operation);
    const [from, to] = ['tmp1', 'b1'].map((name) => join(mount.at, name));
    assert.ok(from !== undefined && to !== undefined);
    assert.equal(await (await renamer([from, to]))(from, to), 'OK');
    assert.equal(await run('cat', to), 'new');
    assert.equal(mount.inode('tmp1'), null);
  });

  test('can be renamed again', async () => {
    for (const operation of [create('a2', 'text'), rename('a2', 'b2')]) mount.elsewhere(operation);
    const [from, to] = ['b2', 'c2'].map((name) => join(mount.at, name));
    assert.ok(from !== undefined && to !== undefined);
    assert.equal(await (await renamer([]))(from, to), 'OK');
    assert.equal(await run('cat', to), 'text');
    assert.equal(await run('stat', '-c', '%i', to), String(mount.inode('c2')));
  });
});
