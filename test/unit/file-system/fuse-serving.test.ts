/** Sends requests as the kernel encodes them to the code that answers them, and checks the replies. */
import assert from 'node:assert/strict';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import * as fc from 'fast-check';
import { initOut } from '../../../agent/pmxcfs/fuse/init.ts';
import { ERRNO, O, OPCODE, SETATTR } from '../../../agent/pmxcfs/fuse/protocol.ts';
import { PendingRequests } from '../../../agent/pmxcfs/fuse/pending-requests.ts';
import { CALLER_MS, INTERRUPTED_CALLER_MS } from '../../../agent/pmxcfs/timeouts.ts';
import { PID, ServedMount } from './served-mount.ts';

describe('write', () => {
  test('keeps a copy of the written bytes only: the buffer is for the next request', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'x');
    mount.write(inode, mount.open(inode, 1), 'abc');
    mount.write(inode, mount.open(inode, 1), 'de', 0, O.append);
    const sizes = mount.operations.map(({ operation }) => 'data' in operation && operation.data.buffer.byteLength);
    assert.deepEqual(sizes, [3, 2]);
    assert.deepEqual(
      mount.operations.map(({ operation }) => operation.kind),
      ['patch', 'append'],
    );
  });
});

describe('fsync', () => {
  const fsync = (mount: ServedMount, opcode: number, node: number, handle: number): number | null => {
    const body = Buffer.alloc(16);
    body.writeBigUInt64LE(BigInt(handle), 0);
    return mount.ask(opcode, node, body)?.errno ?? null;
  };

  test('of a file open for reading, or of a directory, is answered when it has its place in the order', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'x');
    assert.equal(fsync(mount, OPCODE.fsync, inode, mount.open(inode, 0)), null);
    assert.equal(fsync(mount, OPCODE.fsyncdir, 1, 7), null);
    assert.deepEqual(mount.operations, [
      { operation: { kind: 'sync' }, answer: { kind: 'synced' } },
      { operation: { kind: 'sync' }, answer: { kind: 'synced' } },
    ]);
  });

  test('of a file open for writing is answered at once when its buffer is empty', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'x');
    assert.equal(fsync(mount, OPCODE.fsync, inode, mount.open(inode, 1)), 0);
    assert.equal(mount.operations.length, 0);
  });

  test('that fails makes all later writes and syncs of its descriptor fail: the buffer is lost', () => {
    for (const isTimedOut of [true, false]) {
      const mount = new ServedMount();
      const inode = mount.put('f', 'old');
      const handle = mount.open(inode, O.writeOnly);
      assert.equal(mount.cutOff(inode), 0);
      assert.equal(mount.write(inode, handle, 'new'), 0);
      if (!isTimedOut) mount.view.writable = false;
      const errno = fsync(mount, OPCODE.fsync, inode, handle);
      if (isTimedOut) mount.timedOut.add(mount.lastUnique);
      else assert.equal(errno, ERRNO.EACCES);
      mount.view.writable = true;
      const expected = isTimedOut ? ERRNO.EIO : ERRNO.EACCES;
      assert.equal(fsync(mount, OPCODE.fsync, inode, handle), expected);
      assert.equal(mount.write(inode, handle, 'more', 3), expected);
      assert.equal(mount.flush(inode, handle), expected);
      assert.equal(mount.operations.length, isTimedOut ? 1 : 0);
    }
  });
});

test('a removed file whose name is still cached is looked up by its path again', () => {
  const mount = new ServedMount();
  const inode = mount.put('f', 'x');
  mount.apply({ kind: 'unlink', path: 'f' });
  assert.equal(mount.ask(OPCODE.open, inode, Buffer.alloc(8))?.errno, ERRNO.ESTALE);
  assert.equal(mount.ask(OPCODE.getattr, inode, Buffer.alloc(16))?.errno, ERRNO.ESTALE);
});

describe('a file that another node has replaced', () => {
  const OTHER = PID + 1;
  const replaced = (): { mount: ServedMount; inode: number; handle: number } => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'old');
    const handle = mount.open(inode, O.readWrite);
    const node = mount.tree.get(inode);
    assert.ok(node !== undefined);
    mount.tree.remove(inode);
    mount.handles.addOrphan(node, 0o640, true);
    return { mount, inode, handle };
  };

  test('can still be read where it is open, and refuses writes, which would be lost', () => {
    const { mount, inode, handle } = replaced();
    assert.equal(mount.read(inode, handle), 'old');
    assert.equal(mount.ask(OPCODE.getattr, inode, new Uint8Array(16))?.errno, 0);
    mount.write(inode, handle, 'new');
    // The file is no longer in the tree.
    assert.deepEqual(
      mount.operations.map(({ operation }) => operation.kind),
      ['patch'],
    );
    assert.equal(mount.read(inode, handle), 'old');
  });

  test('has attributes for a program that got the descriptor from the one that started it', () => {
    const mount = new ServedMount();
    // Any open file will do here, because only the number of its inode is compared.
    const fd = openSync('/proc/version', 'r');
    const inode = fstatSync(fd).ino;
    const node = { ...(mount.tree.get(mount.put('f', 'old')) ?? assert.fail()), name: 'g', inode };
    mount.tree.put(node);
    mount.open(inode, 0);
    mount.tree.remove(inode);
    mount.handles.addOrphan(node, 0o640, true);
    assert.equal(mount.ask(OPCODE.getattr, inode, new Uint8Array(16), process.pid)?.errno, 0);
    closeSync(fd);
    assert.equal(mount.ask(OPCODE.getattr, inode, new Uint8Array(16), process.pid)?.errno, ERRNO.ESTALE);
  });

  test('is not given to other processes: a name that still leads to it is looked up again', () => {
    const { mount, inode } = replaced();
    assert.equal(mount.ask(OPCODE.getattr, inode, new Uint8Array(16), OTHER)?.errno, ERRNO.ESTALE);
    for (const flags of [0, O.writeOnly]) {
      const body = Buffer.alloc(8);
      body.writeUInt32LE(flags, 0);
      assert.equal(mount.ask(OPCODE.open, inode, body, OTHER)?.errno, ERRNO.ESTALE);
    }
  });
});

describe('a file that is replaced each time before a program opens it', () => {
  /** The kernel looks up the path once more after the first ESTALE, and passes the second one on to the program. */
  const lookedUpTwice = (isOpenElsewhere: boolean): { mount: ServedMount; inode: number } => {
    const mount = new ServedMount();
    const replace = (data: string): void => {
      const former = mount.tree.find('f');
      mount.put('f.new', data);
      mount.apply({ kind: 'rename', from: 'f.new', to: 'f', noReplace: false });
      if (former.ok && mount.handles.isOpen(former.value.inode)) mount.handles.addOrphan(former.value, 0o640, true);
    };
    replace('first');
    const first = mount.lookUp('f');
    replace('second');
    assert.equal(mount.ask(OPCODE.open, first, Buffer.alloc(8))?.errno, ERRNO.ESTALE);
    const inode = mount.lookUp('f');
    if (isOpenElsewhere) mount.open(inode, 0, PID + 1);
    replace('third');
    return { mount, inode };
  };

  test('can be read as it was when the name was looked up the second time', () => {
    for (const isOpenElsewhere of [false, true]) {
      const { mount, inode } = lookedUpTwice(isOpenElsewhere);
      const size = mount.ask(OPCODE.getattr, inode, Buffer.alloc(16))?.body.readBigUInt64LE(16 + 8);
      assert.equal(size, 6n);
      const handle = mount.open(inode, 0);
      assert.equal(mount.ask(OPCODE.getattr, inode, Buffer.alloc(16))?.errno, 0);
      assert.equal(mount.read(inode, handle), 'second');
    }
  });

  test('is not opened for writing, nor by a thread that can look the path up again', () => {
    const { mount, inode } = lookedUpTwice(false);
    const body = Buffer.alloc(8);
    assert.equal(mount.ask(OPCODE.open, inode, body, PID + 1)?.errno, ERRNO.ESTALE);
    body.writeUInt32LE(O.writeOnly, 0);
    assert.equal(mount.ask(OPCODE.open, inode, body)?.errno, ERRNO.ESTALE);
  });
});

test('the kernel keeps no size that it gets while a program truncates or writes the file', () => {
  const mount = new ServedMount();
  const inode = mount.put('f', 'old');
  const keptForS = (opcode: number, body: Uint8Array): bigint | undefined =>
    mount.ask(opcode, inode, body)?.body.readBigUInt64LE(0);
  assert.equal(keptForS(OPCODE.getattr, Buffer.alloc(16)), 10n);
  mount.open(inode, O.writeOnly);
  const truncate = Buffer.alloc(88);
  truncate.writeUInt32LE(SETATTR.size, 0);
  assert.equal(keptForS(OPCODE.setattr, truncate), 0n);
  assert.equal(keptForS(OPCODE.getattr, Buffer.alloc(16)), 0n);
});

test('a removed file does not exist for the process that has it open, whatever its name leads to now', () => {
  const mount = new ServedMount();
  const inode = mount.put('f', 'x');
  mount.open(inode, 0, process.pid);
  mount.apply({ kind: 'unlink', path: 'f' });
  assert.equal(mount.ask(OPCODE.getattr, inode, Buffer.alloc(16), process.pid)?.errno, ERRNO.ENOENT);
  assert.equal(mount.ask(OPCODE.getattr, inode, Buffer.alloc(16), process.ppid)?.errno, ERRNO.ESTALE);
});

describe('a reader', () => {
  test('sees one version in one pass, however often the file is written meanwhile', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'first one');
    const handle = mount.open(inode, 0);
    assert.equal(mount.read(inode, handle, 0, 5), 'first');
    mount.put('f', 'and a longer one');
    assert.equal(mount.read(inode, handle, 5, 99), ' one');
    assert.equal(mount.read(inode, handle, 9, 99), '');
    assert.equal(mount.read(inode, mount.open(inode, 0), 4, 2), 'a ');
  });

  test('sees the present version when it reads after the end or from the start again', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'log');
    const handle = mount.open(inode, 0);
    assert.equal(mount.read(inode, handle), 'log');
    assert.equal(mount.read(inode, handle, 3), '');
    mount.put('f', 'log and more');
    assert.equal(mount.read(inode, handle, 3), ' and more');
    mount.put('f', 'other');
    assert.equal(mount.read(inode, handle), 'other');
  });

  test('finishes its pass over a file that was removed meanwhile, and cannot begin another', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'gone');
    const handle = mount.open(inode, 0);
    assert.equal(mount.read(inode, handle, 0, 2), 'go');
    mount.apply({ kind: 'unlink', path: 'f' });
    assert.equal(mount.read(inode, handle, 2), 'ne');
    const body = Buffer.alloc(40);
    body.writeBigUInt64LE(BigInt(handle), 0);
    assert.equal(mount.ask(OPCODE.read, inode, body)?.errno, ERRNO.ENOENT);
  });
});

describe('a file opened with O_TRUNC', () => {
  test('keeps its old contents for all other readers until it is flushed, and is then written as a whole', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'old');
    const handle = mount.open(inode, 1);
    assert.equal(mount.cutOff(inode), 0);
    mount.write(inode, handle, 'ne');
    mount.write(inode, handle, 'w', 2);
    const other = mount.open(inode, 0, PID + 1);
    assert.equal(mount.read(inode, other), 'old');
    assert.equal(mount.read(inode, handle), 'new');
    assert.equal(mount.operations.length, 0);
    assert.equal(mount.flush(inode, handle), null);
    const [only] = mount.operations;
    assert.deepEqual(only?.operation, {
      kind: 'write',
      target: inode,
      data: new Uint8Array(Buffer.from('new')),
      create: false,
    });
  });

  test('is not written when another process closes a descriptor that it inherited', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'old');
    const handle = mount.open(inode, 1);
    mount.cutOff(inode);
    mount.write(inode, handle, 'new');
    assert.equal(mount.flush(inode, handle, 7n), 0);
    assert.equal(mount.operations.length, 0);
  });

  test('is not confused with truncate(2) by another thread or later', () => {
    const mount = new ServedMount();
    const inode = mount.put('f', 'old');
    mount.open(inode, 1);
    assert.equal(mount.cutOff(inode, PID + 1), null);
    assert.equal(mount.operations.length, 1);
    mount.open(inode, 1);
    mount.ask(OPCODE.getattr, inode, Buffer.alloc(16));
    assert.equal(mount.cutOff(inode), null);
    assert.equal(mount.operations.length, 2);
  });
});

describe('requests', () => {
  test('that are unsupported or unknown get ENOSYS', () => {
    const mount = new ServedMount();
    for (const opcode of [OPCODE.symlink, OPCODE.getxattr, OPCODE.setxattr, 39, 40, 46, 47, 50, 51, 52, 999])
      assert.equal(mount.ask(opcode, 1, Buffer.alloc(64))?.errno, ERRNO.ENOSYS, String(opcode));
    assert.equal(mount.ask(OPCODE.link, 1, Buffer.alloc(64))?.errno, ERRNO.EPERM);
  });

  test('that expect no reply get none', () => {
    const mount = new ServedMount();
    for (const opcode of [OPCODE.forget, OPCODE.batchForget, OPCODE.interrupt])
      assert.equal(mount.ask(opcode, 1, Buffer.alloc(64)), null, String(opcode));
    assert.deepEqual(mount.interrupted, [0n]);
  });

  test('with any opcode and any bytes never throw and get at most one reply', async () => {
    await fc.assert(
      fc.property(
        fc.array(
          fc.record({
            opcode: fc.oneof(fc.constantFrom(...Object.values(OPCODE)), fc.integer({ min: 0, max: 80 })),
            node: fc.oneof(fc.integer({ min: 0, max: 5 }), fc.constantFrom(2 ** 48, 2 ** 48 + 5)),
            body: fc.uint8Array({ maxLength: 120 }),
          }),
          { maxLength: 20 },
        ),
        (requests) => {
          const mount = new ServedMount();
          mount.put('f', 'x');
          for (const { opcode, node, body } of requests) mount.ask(opcode, node, body);
        },
      ),
    );
  });

  test('for a missing name may be cached, but not for a virtual file that does not exist yet', () => {
    const mount = new ServedMount();
    const absent = mount.ask(OPCODE.lookup, 1, Buffer.from('absent\0'));
    assert.equal(absent?.errno, 0);
    assert.equal(absent?.body.readBigUInt64LE(0), 0n);
    assert.equal(mount.ask(OPCODE.lookup, 1, Buffer.from('.members\0'))?.errno, ERRNO.ENOENT);
  });
});

describe('the features that the kernel offers', () => {
  const offer = (minor: number, low: number, high: number): Buffer => {
    const body = Buffer.alloc(64);
    body.writeUInt32LE(7, 0);
    body.writeUInt32LE(minor, 4);
    body.writeUInt32LE(low >>> 0, 12);
    body.writeUInt32LE(high, 16);
    return body;
  };
  test('are used as far as possible, except O_TRUNC by the kernel itself', () => {
    const out = initOut(offer(45, 0xffffffff, 0xffffffff));
    assert.ok(out !== null);
    assert.deepEqual(out.features, { epochs: true });
    assert.equal(out.bytes.readUInt32LE(12) & (1 << 3), 0);
    assert.equal(out.bytes.readUInt16LE(40), 90);
  });
  test('of an old kernel have no second word of flags', () => {
    const out = initOut(offer(31, 0x3fffffff, 0xffffffff));
    assert.deepEqual(out?.features, { epochs: false });
    assert.equal(out?.bytes.readUInt32LE(32), 0);
  });
  test('are declined with another major version', () => assert.equal(initOut(Buffer.alloc(64)), null));
});

describe('a caller that waits for an operation', () => {
  test('is answered once', () => {
    const requests = new PendingRequests();
    requests.add(8n, 0);
    assert.equal(requests.remove(8n), true);
    assert.equal(requests.remove(8n), false);
    assert.deepEqual(requests.overdue(CALLER_MS), []);
  });
  test('is waited for when the mount closes, unless it came later', async () => {
    const requests = new PendingRequests();
    requests.add(2n, 0);
    const ended = requests.answered(60_000).then(() => 'ended');
    const state = (): Promise<string> => Promise.race([ended, delay(100, 'waits')]);
    requests.add(4n, 0);
    assert.equal(await state(), 'waits');
    requests.remove(2n);
    assert.equal(await state(), 'ended');
  });
  test('gets EIO when it times out, and EINTR a moment after a signal', () => {
    const requests = new PendingRequests();
    const timedOut = (now: number): unknown => requests.overdue(now).map(({ unique, errno }) => [unique, errno]);
    requests.add(2n, 0);
    requests.add(4n, 0);
    requests.interrupt(4n, 5_000);
    assert.deepEqual(timedOut(5_000 + INTERRUPTED_CALLER_MS - 1), []);
    assert.deepEqual(timedOut(5_000 + INTERRUPTED_CALLER_MS), [[4n, 'EINTR']]);
    assert.deepEqual(timedOut(CALLER_MS), [[2n, 'EIO']]);
    assert.deepEqual(timedOut(2 * CALLER_MS), []);
    assert.deepEqual([requests.isTimedOut(2n), requests.isTimedOut(6n)], [true, false]);
  });
});
