/** Files whose creators are answered before the tree has them (drafts.ts), by encoded requests; no kernel takes part. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ERRNO, O, OPCODE } from '../../../agent/pmxcfs/fuse/protocol.ts';
import { CHOSEN_INODES } from '../../../agent/core/tree/types.ts';
import { PID, ServedMount } from './served-mount.ts';

const ROOT = 1;
const OTHER = PID + 1;

const named = (name: string, before = 0): Buffer => Buffer.concat([Buffer.alloc(before), Buffer.from(`${name}\0`)]);

/** A mount on which two processes create files in the root: the first waits for the tree, the second has a draft. */
class Competing extends ServedMount {
  readonly inode: number;
  readonly handle: number;

  constructor(flags: number = O.writeOnly) {
    super();
    this.create('first', O.writeOnly, PID);
    const body = this.create('new', flags, OTHER);
    assert.ok(body !== null, 'the second is answered at once');
    // struct fuse_entry_out has 128 bytes, and struct fuse_open_out follows.
    [this.inode, this.handle] = [Number(body.readBigUInt64LE(0)), Number(body.readBigUInt64LE(128))];
  }

  /** Returns the reply's body, or null while there is none. */
  create(name: string, flags: number, pid: number): Buffer | null {
    const body = named(name, 16);
    body.writeUInt32LE(flags, 0);
    return this.ask(OPCODE.create, ROOT, body, pid)?.body ?? null;
  }

  /** The tree makes the draft, or refuses it. */
  settle(errno: 'EACCES' | 'EEXIST' | null = null): void {
    const last = this.operations
      .map(({ operation }) => (operation.kind === 'conditional' ? operation.operation : operation))
      .findLast(({ kind }) => kind === 'createAs');
    assert.ok(last?.kind === 'createAs');
    if (errno === null) this.apply(last);
    const found = this.tree.find(last.path);
    const node = errno === null && found.ok ? found.value : null;
    const hasContents = node !== null && node.data.length > 0;
    this.serving.created({ handle: this.handle, inode: node?.inode ?? null, hasContents, errno });
  }
}

describe('processes that create files in one directory', () => {
  test('do not wait for one another, and each file has the inode that the kernel was told', () => {
    const mount = new Competing();
    mount.settle();
    assert.equal(mount.tree.get(mount.inode)?.name, 'new');
  });

  test('get inodes that lie together, so that a commit writes few pages of the database', () => {
    const mount = new Competing();
    const inodes = Array.from({ length: 200 }, (_, count) =>
      Number(mount.create(`file${count}`, O.writeOnly, OTHER + 1 + count)?.readBigUInt64LE(0)),
    );
    assert.equal(new Set([mount.inode, ...inodes]).size, 201);
    assert.ok(inodes.every((inode) => inode >= CHOSEN_INODES.first && inode < CHOSEN_INODES.end));
    assert.equal(inodes.filter((inode, at) => inode !== (inodes[at - 1] ?? mount.inode) + 1).length, 3);
  });

  test('wait with the first write for the tree, and learn there that it refuses the file', () => {
    for (const [errno, expected] of [
      [null, 0],
      ['EACCES', ERRNO.EACCES],
    ] as const) {
      const mount = new Competing();
      assert.equal(mount.write(mount.inode, mount.handle, 'x'), null, 'no answer yet');
      const before = mount.replies.length;
      mount.settle(errno);
      assert.equal(Math.abs(mount.replies[before]?.readInt32LE(4) ?? -1), expected);
    }
  });

  test('have no effect any more with a request whose caller was told that the outcome is not known', () => {
    const mount = new Competing();
    assert.equal(mount.ask(OPCODE.unlink, ROOT, named('new')), null, 'it waits');
    mount.timedOut.add(mount.lastUnique);
    const before = mount.operations.length;
    mount.settle();
    assert.equal(mount.operations.length, before);
  });

  for (const [what, opcode, body] of [
    ['looks it up', OPCODE.lookup, named('new')],
    ['removes it', OPCODE.unlink, named('new')],
    ['renames it', OPCODE.rename, Buffer.concat([Buffer.from([1, 0, 0, 0, 0, 0, 0, 0]), named('new'), named('b')])],
    ['lists the directory', OPCODE.opendir, Buffer.alloc(8)],
  ] as const)
    test(`have their file in the tree before another process ${what}`, () => {
      const mount = new Competing();
      assert.equal(mount.ask(opcode, ROOT, body), null, 'that process waits');
      const before = mount.replies.length + mount.operations.length;
      mount.settle();
      assert.equal(mount.replies.length + mount.operations.length, before + 1, 'and is then served');
    });

  test('write to the file of another node that was first, and cut it off with O_TRUNC', () => {
    for (const [flags, commits] of [
      [O.writeOnly, []],
      [O.writeOnly | O.truncate, ['write']],
    ] as const) {
      const mount = new Competing(flags);
      const theirs = mount.put('new', 'theirs');
      mount.settle();
      const before = mount.operations.length;
      const descriptor = Buffer.alloc(24);
      descriptor.writeBigUInt64LE(BigInt(mount.handle), 0);
      mount.ask(OPCODE.fsync, mount.inode, descriptor);
      const made = mount.operations.slice(before).map(({ operation }) => operation);
      assert.deepEqual(
        made.map(({ kind }) => kind),
        commits,
      );
      for (const operation of made) assert.equal('target' in operation && operation.target, theirs);
    }
  });

  test('go on writing to the file of another node after a reader has closed it', () => {
    const mount = new Competing();
    const theirs = mount.put('new', 'theirs');
    mount.settle();
    const reader = Buffer.alloc(24);
    reader.writeBigUInt64LE(BigInt(mount.open(theirs, 0)), 0);
    mount.ask(OPCODE.release, theirs, reader);
    assert.equal(mount.write(mount.inode, mount.handle, 'x'), null, 'the tree is asked');
    const { operation } = mount.operations.at(-1) ?? assert.fail();
    assert.equal('target' in operation && operation.target, theirs);
  });

  test('get no draft for what the tree may refuse', () => {
    const mount = new Competing();
    for (const pid of [PID, OTHER]) assert.equal(mount.create('corosync.conf', O.writeOnly, pid), null);
  });

  test('wait for the tree in open(2) with O_EXCL, and only one of two has made the file', () => {
    for (const [isThere, errno] of [
      [false, 0],
      [true, ERRNO.EEXIST],
    ] as const) {
      const mount = new Competing(O.writeOnly | O.exclusive);
      assert.equal(mount.ask(OPCODE.getattr, mount.inode, Buffer.alloc(16), OTHER), null, 'no answer yet');
      if (isThere) mount.put('new', 'theirs');
      const before = mount.replies.length;
      mount.settle(isThere ? 'EEXIST' : null);
      assert.equal(Math.abs(mount.replies[before]?.readInt32LE(4) ?? -1), errno);
      const { operation } = mount.operations.at(-1) ?? assert.fail();
      assert.deepEqual(operation.kind === 'conditional' && operation.conditions, [{ path: 'new', contents: null }]);
    }
  });

  test('with O_EXCL, open(2) fails with EEXIST also when it asks only after the tree has refused the file', () => {
    const mount = new Competing(O.writeOnly | O.exclusive);
    mount.put('new', 'theirs');
    mount.settle('EEXIST');
    assert.equal(mount.ask(OPCODE.getattr, mount.inode, Buffer.alloc(16), OTHER)?.errno, ERRNO.EEXIST);
  });
});

describe('a new file, while a majority confirms the writes of this node', () => {
  /** A mount on which a program has just created the file `new` with O_TRUNC, as a shell does for `command > new`. */
  class Writing extends ServedMount {
    readonly inode: number;
    readonly handle: number;

    constructor() {
      super();
      this.isInTouch = true;
      const body = named('new', 16);
      body.writeUInt32LE(O.writeOnly | O.truncate, 0);
      const created = this.ask(OPCODE.create, ROOT, body)?.body;
      assert.ok(created !== undefined, 'the program is answered at once');
      [this.inode, this.handle] = [Number(created.readBigUInt64LE(0)), Number(created.readBigUInt64LE(128))];
    }
    get sent(): string[] {
      return this.operations.map(({ operation }) => operation.kind);
    }
    /** Applies the last operation to the tree, and tells the mount that the file was created. */
    settle(hasContents = false): void {
      const last = this.operations.at(-1)?.operation;
      assert.ok(last !== undefined);
      this.apply(last);
      const found = this.tree.find('new');
      assert.ok(found.ok);
      this.serving.created({
        handle: this.handle,
        inode: found.value.inode,
        hasContents,
        errno: null,
      });
    }
    release(): void {
      const body = Buffer.alloc(24);
      body.writeBigUInt64LE(BigInt(this.handle), 0);
      this.ask(OPCODE.release, this.inode, body);
    }
  }

  test('is one operation, which close(2) waits for', () => {
    const mount = new Writing();
    assert.equal(mount.write(mount.inode, mount.handle, 'one '), 0);
    assert.equal(mount.write(mount.inode, mount.handle, 'two', 4), 0);
    assert.deepEqual(mount.sent, []);
    assert.equal(mount.flush(mount.inode, mount.handle), null, 'no answer yet');
    mount.settle();
    mount.release();
    assert.deepEqual(mount.sent, ['write']);
    assert.equal(Buffer.from(mount.view.data(mount.view.child(ROOT, 'new') ?? 0) ?? []).toString(), 'one two');
  });

  test('is there, and still empty, when another process asks for it before', () => {
    const mount = new Writing();
    mount.write(mount.inode, mount.handle, 'all');
    assert.equal(mount.ask(OPCODE.lookup, ROOT, named('new'), OTHER), null, 'that process waits');
    const before = mount.replies.length;
    mount.settle();
    assert.equal(mount.replies.length, before + 1, 'and is then answered');
    mount.flush(mount.inode, mount.handle);
    assert.deepEqual(mount.sent, ['createAs', 'write']);
  });

  test('is there after a moment, however long the program keeps it open', () => {
    const mount = new Writing();
    mount.serving.createOpenDrafts();
    assert.deepEqual(mount.sent, []);
    mount.now += mount.drafts.patience();
    mount.serving.createOpenDrafts();
    assert.deepEqual(mount.sent, ['createAs']);
  });

  test('is created even if no close(2) counted as the last one', () => {
    const mount = new Writing();
    mount.write(mount.inode, mount.handle, 'all');
    mount.release();
    assert.deepEqual(mount.sent, ['write']);
  });
});
