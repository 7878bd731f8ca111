/**
 * Lookups of names that another node has renamed. No kernel takes part here; see
 * ../node/fs-remote-renames.long.test.ts.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Drafts } from '../../../agent/pmxcfs/fuse/drafts.ts';
import { Handles } from '../../../agent/pmxcfs/fuse/handles.ts';
import { RemoteRenames, treeInode } from '../../../agent/pmxcfs/fuse/remote-renames.ts';
import { ERRNO, OPCODE, RequestBuffer } from '../../../agent/pmxcfs/fuse/protocol.ts';
import { mayRename } from '../../../agent/pmxcfs/fuse/callers.ts';
import { Serving } from '../../../agent/pmxcfs/fuse/serving.ts';
import { Inodes } from '../../../agent/pmxcfs/fuse/inodes.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import { ROOT_INODE, type Operation } from '../../../agent/core/tree/types.ts';

const RENAMER = 11;
const READER = 12;
/** The longest time that the kernel caches a name, and a second more. */
const CACHE_MS = 11_000;

/** A file or directory that another node has renamed from `old` to `new`. */
class Mount {
  now = 0;
  readonly tree = new Tree();
  readonly renames = new RemoteRenames(
    () => this.now,
    (pid) => pid === RENAMER,
  );
  readonly operations: Operation[] = [];
  readonly inode: number;
  readonly serving: Serving;
  #reply = Buffer.alloc(0);

  constructor(kind: 'file' | 'directory' = 'file') {
    const handles = new Handles();
    const drafts = new Drafts(() => this.now);
    const view = new Inodes(this.tree, {
      hostname: 'pve1',
      virtual: () => null,
      orphan: () => undefined,
      draft: (inode) => drafts.get(inode),
    });
    view.writable = true;
    const out = {
      reply: (bytes: Uint8Array) => (this.#reply = Buffer.from(bytes)),
      submit: (_unique: bigint, operation: Operation) => void this.operations.push(operation),
      isTimedOut: () => false,
      waits: () => undefined,
      goesOn: () => true,
      isInTouch: () => false,
      forgetAttributes: () => undefined,
      interrupt: () => undefined,
      debug: () => undefined,
    };
    this.serving = new Serving(view, { handles, drafts, renames: this.renames }, out, () => undefined);
    this.apply(kind === 'file' ? { kind: 'create', path: 'old', exclusive: true } : { kind: 'mkdir', path: 'old' });
    this.apply({ kind: 'rename', from: 'old', to: 'new', noReplace: false });
    const found = this.tree.find('new');
    assert.ok(found.ok);
    this.inode = found.value.inode;
    this.renames.note(this.inode);
  }

  apply(operation: Operation): void {
    const stamp = { inode: this.tree.nextInode, mtimeS: 1, writer: 2, version: { epoch: 1, index: 1 } };
    assert.ok(applyOperation(this.tree, operation, stamp).ok);
  }
  wait(milliseconds: number): void {
    this.now += milliseconds;
    this.renames.requested();
  }
  ask(opcode: number, node: number, body: Uint8Array, pid: number): { errno: number; body: Buffer } {
    const bytes = Buffer.alloc(40 + body.length);
    bytes.writeUInt32LE(bytes.length, 0);
    bytes.writeUInt32LE(opcode, 4);
    bytes.writeBigUInt64LE(2n, 8);
    bytes.writeBigUInt64LE(BigInt(node), 16);
    bytes.writeUInt32LE(pid, 32);
    bytes.set(body, 40);
    this.serving.serve(new RequestBuffer(bytes).decode());
    return { errno: Math.abs(this.#reply.readInt32LE(4)), body: this.#reply.subarray(16) };
  }
  /**
   * Looks up `new`. Returns the inode for the kernel, the number that stat(2) shows, and how long the name may be
   * cached.
   */
  leads(pid: number): { node: number; shown: number; validS: number } {
    const { errno, body } = this.ask(OPCODE.lookup, ROOT_INODE, Buffer.from('new\0'), pid);
    assert.equal(errno, 0);
    const [node, validS, shown] = [0, 16, 40].map((at) => Number(body.readBigUInt64LE(at)));
    assert.ok(node !== undefined && validS !== undefined && shown !== undefined);
    return { node, shown, validS };
  }
  isSecond(pid: number): boolean {
    return this.leads(pid).node !== this.inode;
  }
}

describe('the new name of a file that another node has renamed', () => {
  test('leads a process in a rename to an alias inode, which stat(2) does not show and which is not cached', () => {
    const mount = new Mount();
    const { node, shown, validS } = mount.leads(RENAMER);
    assert.notEqual(node, mount.inode);
    assert.equal(shown, mount.inode);
    assert.equal(validS, 0);
  });

  test('leads all other processes to the real inode', () => {
    const mount = new Mount();
    assert.equal(mount.leads(READER).node, mount.inode);
  });

  test('leads to the same alias again: the kernel may ask twice for one rename', () => {
    const mount = new Mount();
    assert.deepEqual(mount.leads(RENAMER), mount.leads(RENAMER));
  });

  test('leads to the alias as long as the kernel may have the old name cached', () => {
    const mount = new Mount();
    for (let passed = 0; passed < CACHE_MS; passed += 500) mount.wait(500);
    assert.equal(mount.isSecond(RENAMER), true);
    mount.wait(1);
    assert.equal(mount.isSecond(RENAMER), false);
  });

  test('leads to the alias after a pause too: the requests may be old', () => {
    const mount = new Mount();
    mount.wait(10 * CACHE_MS);
    assert.equal(mount.isSecond(RENAMER), true);
    mount.wait(1_000);
    assert.equal(mount.isSecond(RENAMER), true);
    mount.wait(1);
    assert.equal(mount.isSecond(RENAMER), false);
  });

  test('leads to another alias after each rename: a process may look up the old name before it and the new name after it', () => {
    const mount = new Mount();
    const seen = [mount.inode];
    for (let moves = 0; moves < 5; moves += 1) {
      seen.push(mount.leads(RENAMER).node);
      mount.wait(moves === 2 ? CACHE_MS + 500 : 5);
      mount.renames.note(mount.inode);
    }
    assert.equal(new Set(seen).size, 6);
    for (const node of seen) assert.equal(treeInode(node), mount.inode);
  });

  test('leads to an alias again when the file is renamed again', () => {
    const mount = new Mount();
    mount.wait(1_000);
    mount.renames.note(mount.inode);
    for (let passed = 0; passed < CACHE_MS; passed += 500) mount.wait(500);
    assert.equal(mount.isSecond(RENAMER), true);
  });

  test('leads to the real inode where nothing was renamed', () => {
    const mount = new Mount();
    mount.apply({ kind: 'rename', from: 'new', to: 'other', noReplace: false });
    mount.apply({ kind: 'create', path: 'new', exclusive: true });
    assert.equal(mount.leads(RENAMER).node, mount.leads(READER).node);
  });
});

describe('the alias inode', () => {
  test('is the same file for getattr and open', () => {
    const mount = new Mount();
    const { node } = mount.leads(RENAMER);
    const { errno, body } = mount.ask(OPCODE.getattr, node, Buffer.alloc(16), READER);
    assert.equal(errno, 0);
    assert.equal(Number(body.readBigUInt64LE(16)), mount.inode);
    assert.equal(mount.ask(OPCODE.open, node, Buffer.alloc(8), READER).errno, 0);
  });

  test('is gone with the file', () => {
    const mount = new Mount();
    const { node } = mount.leads(RENAMER);
    mount.apply({ kind: 'unlink', path: 'new' });
    assert.equal(mount.ask(OPCODE.getattr, node, Buffer.alloc(16), READER).errno, ERRNO.ESTALE);
  });

  test('of a directory is the same directory for both names of a rename', () => {
    const mount = new Mount('directory');
    const { node } = mount.leads(RENAMER);
    mount.apply({ kind: 'create', path: 'new/a', exclusive: true });
    const head = Buffer.alloc(8);
    head.writeBigUInt64LE(BigInt(node), 0);
    mount.ask(OPCODE.rename, node, Buffer.concat([head, Buffer.from('a\0b\0')]), RENAMER);
    assert.deepEqual(mount.operations, [{ kind: 'rename', from: 'new/a', to: 'new/b', noReplace: false }]);
  });
});

describe('a caller', () => {
  test('that waits in another call cannot be in a rename', async (context) => {
    const child = spawn('cat', [], { stdio: 'pipe' });
    context.after(() => child.kill());
    const { pid } = child;
    assert.ok(pid !== undefined);
    child.stdin.write('begun');
    await once(child.stdout, 'data');
    while (!readFileSync(`/proc/${pid}/stat`, 'latin1').includes(' (cat) S ')) await sleep(5);
    assert.equal(mayRename(pid), false);
  });

  test('that /proc does not show may be in a rename', () => {
    assert.equal(mayRename(0), true);
    assert.equal(mayRename(2 ** 30), true);
  });
});
