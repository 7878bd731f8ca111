/**
 * A program that opens a file, asks for its size and reads so many bytes gets one whole version, whatever happens in
 * between.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { Handles, type Handle } from '../../../agent/pmxcfs/fuse/handles.ts';
import type { Attributes } from '../../../agent/pmxcfs/fuse/protocol.ts';
import { ReaderVersions } from '../../../agent/pmxcfs/fuse/reader-versions.ts';

/** Process ids that no process has, so that each counts as a process of its own. */
const NOBODY = 2 ** 30;

/** The answer to a LOOKUP that the kernel has not processed yet. `size`: null where it may not be cached. */
interface LookupReply {
  readonly inode: number;
  readonly size: number | null;
  readonly requestedAt: number;
}

/**
 * One file name, our part, and the kernel, which caches the size of each inode until it is told to forget it. As in Linux, a
 * size that was requested before the last invalidation of its inode is not cached; but the kernel cannot invalidate an inode
 * that it does not know yet (fuse_reverse_inval_inode, fuse_change_attributes).
 */
class Mount {
  now = 0;
  readonly readers = new ReaderVersions(() => this.now);
  readonly #handles = new Handles();
  /** The file that the name leads to: a rename puts another one there. */
  file = 1;
  readonly #contents = new Map<number, Uint8Array>([[1, new Uint8Array(100)]]);
  /** By inode that the kernel knows: the size, null when it will ask, and when it was last invalidated. */
  readonly #kernel = new Map<number, { size: number | null; invalidatedAt: number }>();
  #kernelTime = 0;

  get cachedSize(): number | null {
    return this.#kernel.get(this.file)?.size ?? null;
  }

  write(length: number): void {
    this.readers.changed(this.file);
    this.#contents.set(this.file, new Uint8Array(length));
    for (const inode of this.#kernel.keys()) this.#invalidate(inode);
  }
  /** Another node renames another file to the name. */
  replace(length: number): void {
    this.file += 1;
    this.write(length);
  }

  lookUp(pid: number): LookupReply {
    const requestedAt = this.#kernelTime;
    const { size, uncached } = this.#attributes(this.file, pid);
    return { inode: this.file, size: uncached ? null : size, requestedAt };
  }
  /**
   * `reply`: null where the kernel has cached the name. Returns null where the file was replaced since the lookup
   * (ESTALE): the kernel then looks the name up again.
   */
  open(pid: number, reply: LookupReply | null = null): Handle | null {
    const inode = reply?.inode ?? this.file;
    this.#cache(reply ?? { inode, size: this.cachedSize, requestedAt: this.#kernelTime });
    if (inode !== this.file) return null;
    const handle = this.#handles.get(
      this.#handles.open(inode, { writes: false, pid, buffers: false, truncates: false }),
    );
    assert.ok(handle);
    if (this.readers.mayHaveOldSize(inode)) this.#invalidate(inode);
    this.readers.opened(handle, this.#data(inode));
    return handle;
  }
  stat(pid: number, inode = this.file): number {
    const cached = this.#kernel.get(inode)?.size ?? null;
    if (cached !== null) return cached;
    const requestedAt = this.#kernelTime;
    const { size, uncached } = this.#attributes(inode, pid);
    this.#cache({ inode, size: uncached ? null : size, requestedAt });
    return size;
  }
  read(handle: Handle, end = Infinity): Uint8Array {
    const { inode } = handle;
    return this.readers.firstRead(handle, this.#data(inode), end);
  }

  #data(inode: number): Uint8Array {
    return this.#contents.get(inode) ?? assert.fail();
  }
  #attributes(inode: number, pid: number): Attributes {
    const data = this.#data(inode);
    const plain = { ino: inode, size: data.length, mtimeS: 0, mode: 0, links: 1, gid: 0, uncached: false };
    return this.readers.attributesFor(pid, plain, () => data);
  }
  #cache({ inode, size, requestedAt }: LookupReply): void {
    const known = this.#kernel.get(inode);
    if (known === undefined) this.#kernel.set(inode, { size, invalidatedAt: 0 });
    else if (known.invalidatedAt <= requestedAt) known.size = size;
  }
  #invalidate(inode: number): void {
    this.#kernelTime += 1;
    this.#kernel.set(inode, { size: null, invalidatedAt: this.#kernelTime });
  }
}

const opened = (mount: Mount, pid: number): Handle => mount.open(pid) ?? assert.fail('it was replaced');

describe('a file that is rewritten or replaced while it is read', () => {
  test('is never cut off at the size of another version', async () => {
    const length = fc.integer({ min: 1, max: 300 });
    const who = fc.integer({ min: 0, max: 3 });
    const step = fc.oneof(
      fc.record({ kind: fc.constantFrom('write' as const, 'replace' as const), length }),
      // Another part of the reader's program calls fsync.
      fc.record({ kind: fc.constant('sync' as const), who }),
      { weight: 4, arbitrary: fc.record({ kind: fc.constant('reader' as const), who }) },
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const mount = new Mount();
        /** Each looks the name up, opens the file, asks for the size and reads, one at a time; the last only looks. */
        const readers = Array.from({ length: 3 }, (_, who) => ({
          pid: NOBODY + who,
          reply: null as LookupReply | null,
          handle: null as Handle | null,
          size: -1,
        }));
        for (const each of steps) {
          if ('length' in each) mount[each.kind](each.length);
          else if (each.kind === 'sync') mount.readers.barrier(NOBODY + each.who);
          else {
            const reader = readers[each.who];
            if (reader === undefined) mount.stat(NOBODY + 9);
            else if (reader.handle !== null && reader.size >= 0) {
              const { length: present } = mount.read(reader.handle, reader.size);
              assert.ok(present <= reader.size, `${reader.size} of ${present} bytes are read`);
              [reader.handle, reader.size] = [null, -1];
            } else if (reader.handle !== null) reader.size = mount.stat(reader.pid, reader.handle.inode);
            else if (reader.reply === null) reader.reply = mount.lookUp(reader.pid);
            else [reader.handle, reader.reply] = [mount.open(reader.pid, reader.reply), null];
          }
        }
      }),
      { numRuns: 5_000 },
    );
  });

  test('is shown as it was to a reader that asks for that size, and as it is to one that asks for more', () => {
    const mount = new Mount();
    const knows = opened(mount, NOBODY);
    const asks = opened(mount, NOBODY + 1);
    mount.write(140);
    assert.equal(mount.read(knows, 100).length, 100);
    assert.equal(mount.read(asks, 4096).length, 140);
    assert.equal(mount.read(knows, 100).length, 140, 'the second time');
  });

  test('has one size, which the kernel does not cache while a reader has another version open', () => {
    const mount = new Mount();
    const handle = opened(mount, NOBODY);
    mount.write(40);
    assert.equal(mount.stat(NOBODY + 1), 40);
    assert.equal(mount.cachedSize, null);
    assert.equal(mount.stat(NOBODY), 40);
    assert.equal(mount.cachedSize, 40);
    mount.write(200);
    assert.equal(mount.read(handle, 40).length, 40);
  });

  test('is shown as it is to a reader that waits long, or that has called fsync', () => {
    const mount = new Mount();
    const late = opened(mount, NOBODY);
    const before = opened(mount, NOBODY);
    mount.write(140);
    mount.readers.barrier(NOBODY);
    assert.equal(mount.read(before, 120).length, 140);
    const early = opened(mount, NOBODY);
    mount.write(240);
    mount.now = 600_001;
    for (const handle of [late, early]) assert.equal(mount.read(handle, 140).length, 240);
  });
});
