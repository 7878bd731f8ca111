/** Tests the open files of programs when a node gets the tree of the others, because it was away or wrote alone. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { applyChange, replaceTree } from '../../../agent/pmxcfs/fuse/mounted-tree.ts';
import { ERRNO, O, OPCODE } from '../../../agent/pmxcfs/fuse/protocol.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import type { Tree } from '../../../agent/core/tree/tree.ts';
import type { Change, Operation } from '../../../agent/core/tree/types.ts';
import { PID, ServedMount } from './served-mount.ts';

const OTHER = PID + 1;

class Mounted extends ServedMount {
  get parts(): Parameters<typeof replaceTree>[1] {
    return { inodes: this.view, handles: this.handles, renames: this.renames, serving: this.serving };
  }
  /** The errors that a program gets when it reads the file's attributes, and when it opens the file. */
  errnosFor(inode: number, pid: number): (number | undefined)[] {
    return [
      this.ask(OPCODE.getattr, inode, new Uint8Array(16), pid)?.errno,
      this.ask(OPCODE.open, inode, new Uint8Array(8), pid)?.errno,
    ];
  }
}

function apply(tree: Tree, operation: Operation): Change {
  const stamp = { inode: tree.nextInode, mtimeS: 1, writer: 2, version: { epoch: 2, index: 1 } };
  const done = applyOperation(tree, operation, stamp);
  assert.ok(done.ok);
  return done.value;
}

/** Replaces `f` as programs do that write a temporary file first. */
function replaceFile(tree: Tree): Change {
  apply(tree, { kind: 'write', target: 'new', data: Buffer.from('new'), create: true });
  return apply(tree, { kind: 'rename', from: 'new', to: 'f', noReplace: false });
}

describe('a file that is open when the node gets the tree of the others', () => {
  test('can be read to its end where they have replaced it, and is not given to other programs', () => {
    const mount = new Mounted();
    const inode = mount.put('f', 'old');
    const handle = mount.open(inode, 0);
    const others = mount.tree.copy();
    replaceFile(others);
    replaceTree(others, mount.parts);
    assert.equal(mount.ask(OPCODE.getattr, inode, new Uint8Array(16))?.errno, 0);
    assert.equal(mount.read(inode, handle), 'old');
    assert.deepEqual(mount.errnosFor(inode, OTHER), [ERRNO.ESTALE, ERRNO.ESTALE]);
  });

  test('does not exist any more where they have removed it', () => {
    const mount = new Mounted();
    const inode = mount.put('f', 'old');
    mount.open(inode, 0);
    const others = mount.tree.copy();
    apply(others, { kind: 'unlink', path: 'f' });
    replaceTree(others, mount.parts);
    assert.equal(mount.ask(OPCODE.getattr, inode, new Uint8Array(16))?.errno, ERRNO.ENOENT);
  });

  test('is there for all programs again where they have not replaced it after all', () => {
    const mount = new Mounted();
    const inode = mount.put('f', 'old');
    mount.open(inode, 0);
    const others = mount.tree.copy();
    const alone = mount.tree.copy();
    const change = replaceFile(alone);
    applyChange(change, false, mount.parts);
    assert.deepEqual(mount.errnosFor(inode, OTHER), [ERRNO.ESTALE, ERRNO.ESTALE]);
    replaceTree(others, mount.parts);
    assert.deepEqual(mount.errnosFor(inode, OTHER), [0, 0]);
  });

  test('does not stand in the way of a new file that gets its inode', () => {
    const mount = new Mounted();
    mount.put('f', 'of all');
    const others = mount.tree.copy();
    // Only this node has replaced the file.
    replaceFile(mount.tree);
    const lost = mount.view.child(1, 'f') ?? 0;
    mount.open(lost, O.writeOnly);
    replaceTree(others, mount.parts);
    applyChange(apply(others, { kind: 'create', path: 'next', exclusive: true }), false, mount.parts);
    assert.equal(mount.view.child(1, 'next'), lost);
    assert.deepEqual(mount.errnosFor(lost, OTHER), [0, 0]);
  });
});
