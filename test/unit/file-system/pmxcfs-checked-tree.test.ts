/** Programs on a node cannot put a corosync.conf into the tree that no node would install. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { whyNotInTree } from '../../../agent/changes/edit-conf/conf-refusal.ts';
import { newConf, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { CheckedTree } from '../../../agent/pmxcfs/checked-tree.ts';
import type { FileSystemStatus } from '../../../agent/core/pmxcfs/control.ts';
import { treeCalls } from '../../../agent/pmxcfs/control-server.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { AnyOperation, Errno, Operation } from '../../../agent/core/tree/types.ts';

const CONF = setConfigVersion(
  newConf({
    clusterName: 'prod',
    transport: 'udpu',
    secauth: 'off',
    nodes: [{ nodeId: 1, name: 'pve1', votes: 1, addresses: [{ link: 0, address: '10.0.0.1' }] }],
  }),
  5,
);
const bytes = (text: string): Uint8Array => Buffer.from(text, 'utf8');

interface Opened {
  readonly tree: Tree;
  readonly reason: () => string;
  /** Returns the outcome. */
  readonly submit: (operation: Operation) => string;
  readonly calls: ReturnType<typeof treeCalls>;
}

/**
 * A tree with CONF and, in the file `new`, another text. `meanwhile` is applied after the first check and before its
 * operation.
 */
function open(text = '', now = (): number => 0, meanwhile: Operation | null = null): Opened {
  const tree = new Tree();
  const apply = (one: AnyOperation): Errno | null => {
    const stamp = { inode: tree.nextInode, mtimeS: 1, writer: 1, version: { epoch: 1, index: 1 } };
    const done = applyOperation(tree, one, stamp);
    return done.ok ? null : done.error;
  };
  apply({ kind: 'write', target: 'corosync.conf', data: bytes(CONF), create: true });
  apply({ kind: 'write', target: 'new', data: bytes(text), create: true });
  let reason = '';
  const checkedTree = new CheckedTree({
    tree: () => tree,
    submit: (one, done) => {
      const first = meanwhile;
      meanwhile = null;
      if (first !== null) apply(first);
      done(apply(one));
      return () => undefined;
    },
    refusesConf: (next, present) => whyNotInTree(next, present, 'totem'),
    confWritten: ({ refusal }) => void (reason = refusal ?? reason),
    now,
  });
  const submit = (operation: Operation): string => {
    let outcome = '';
    checkedTree.submit(operation, (errno) => void (outcome = errno ?? 'ok'));
    return outcome;
  };
  const calls = treeCalls({
    hostname: 'pve1',
    startTimeS: 0,
    tree: () => tree,
    status: () => ({ writability: { kind: 'writable' } }) as FileSystemStatus, // nothing else is read
    virtual: () => null,
    submit: (operation, done) => checkedTree.submit(operation, done),
    submitUnchecked: (operation, done) => done(apply(operation)),
  });
  return { tree, reason: () => reason, submit, calls };
}

const confIn = (tree: Tree): string => {
  const found = tree.find('corosync.conf');
  assert.ok(found.ok);
  return Buffer.from(found.value.data).toString('utf8');
};

function submitOne(
  operation: (inode: number) => Operation,
  text = '',
  meanwhile: Operation | null = null,
): { outcome: string; reason: string; after: string } {
  const { tree, reason, submit } = open(text, () => 0, meanwhile);
  const found = tree.find('corosync.conf');
  assert.ok(found.ok);
  const outcome = submit(operation(found.value.inode));
  return { outcome, reason: reason(), after: confIn(tree) };
}
const move = (): Operation => ({ kind: 'rename', from: 'new', to: 'corosync.conf', noReplace: false });

describe('a corosync.conf that replaces the present one', () => {
  test('is accepted with a higher version', () => {
    const text = setConfigVersion(CONF, 6);
    assert.deepEqual(submitOne(move, text), { outcome: 'ok', reason: '', after: text });
  });
  test('is accepted with the same contents', () => assert.equal(submitOne(move, CONF).outcome, 'ok'));
  test('is refused with a lower version; the reason names both', () => {
    const { outcome, reason } = submitOne(move, setConfigVersion(CONF, 4));
    assert.equal(outcome, 'EPERM');
    assert.match(reason, /config_version 4 is lower than the current one \(5\)/);
  });
  test('is refused with the same version and other contents; the reason says what to do', () => {
    const { outcome, reason } = submitOne(move, `${CONF}# more\n`);
    assert.equal(outcome, 'EPERM');
    assert.match(reason, /raise config_version to 6/);
  });
  test('is refused when it is invalid, however it is written; the reason names the line', () => {
    const broken = setConfigVersion(CONF, 6).replace(/^\}$/m, '');
    const writes: ((inode: number) => Operation)[] = [
      move,
      (target) => ({ kind: 'write', target, data: bytes(broken), create: false }),
      (target) => ({ kind: 'append', target, data: bytes('totem {\n') }),
      (target) => ({ kind: 'patch', target, offset: 0, data: bytes('x'), size: 1 }),
    ];
    for (const write of writes) {
      const { outcome, reason } = submitOne(write, broken);
      assert.equal(outcome, 'EPERM');
      assert.match(reason, /^line \d+: /);
    }
  });
  test('is checked again when another node has written one at the same moment', () => {
    const theirs = `${setConfigVersion(CONF, 6)}# theirs\n`;
    const write: Operation = { kind: 'write', target: 'corosync.conf', data: bytes(theirs), create: true };
    const { outcome, reason, after } = submitOne(move, setConfigVersion(CONF, 6), write);
    assert.equal(outcome, 'EPERM');
    assert.match(reason, /raise config_version to 7/);
    assert.equal(after, theirs);
    assert.equal(submitOne(move, setConfigVersion(CONF, 7), write).outcome, 'ok');
  });
  test('is checked through the control socket too, except by changeIf', async () => {
    const { calls, reason, tree } = open();
    const base64 = (text: string): string => Buffer.from(text).toString('base64');
    const older = setConfigVersion(CONF, 4);
    await assert.rejects(calls.write('corosync.conf', base64(older)), /^Error: EPERM: corosync.conf/);
    assert.match(reason(), /config_version 4 is lower/);
    await calls.write('new', base64(older));
    await assert.rejects(calls.rename('new', 'corosync.conf'), /^Error: EPERM/);
    assert.equal(confIn(tree), CONF);
    const present = { path: 'corosync.conf', contents: base64(CONF) };
    assert.equal(await calls.changeIf([present], { path: 'corosync.conf', contents: base64(older) }), true);
    assert.equal(confIn(tree), older);
  });
  test('and other files are not overwritten or removed when they are not what the caller has seen', async () => {
    const { tree, calls } = open('seen');
    const base64 = (text: string): string => Buffer.from(text).toString('base64');
    const seen = { contents: base64('seen') };
    await calls.write('new', base64('mine'), seen);
    await assert.rejects(calls.write('new', base64('yours'), seen), /^Error: ESTALE/);
    await assert.rejects(calls.write('new', base64('yours'), { contents: null }), /^Error: ESTALE/);
    await assert.rejects(calls.remove('new', seen), /^Error: ESTALE/);
    await assert.rejects(calls.rename('new', 'corosync.conf', true), /^Error: E/);
    assert.equal(calls.read('new'), base64('mine'));
    const next = setConfigVersion(CONF, 6);
    await assert.rejects(calls.write('corosync.conf', base64(next), seen), /^Error: ESTALE/);
    await assert.rejects(calls.write('corosync.conf', base64('x'), { contents: base64(CONF) }), /^Error: EPERM/);
    await calls.write('corosync.conf', base64(next), { contents: base64(CONF) });
    assert.equal(confIn(tree), next);
  });

  test('is the only file that is checked', () => {
    assert.equal(submitOne(() => ({ kind: 'rename', from: 'new', to: 'other', noReplace: false }), 'x').outcome, 'ok');
    assert.equal(submitOne(() => ({ kind: 'append', target: 'new', data: bytes('x') })).outcome, 'ok');
  });

  describe('by mv(1) from another file system, which removes it, creates an empty file and writes to that', () => {
    const replace = (text: string, waitMs: number): { outcome: string; contents: string } => {
      let now = 0;
      const { tree, submit } = open('', () => now);
      assert.equal(submit({ kind: 'unlink', path: 'corosync.conf' }), 'ok');
      now += waitMs;
      assert.equal(submit({ kind: 'create', path: 'corosync.conf', exclusive: true }), 'ok');
      const outcome = submit({ kind: 'write', target: 'corosync.conf', data: bytes(text), create: false });
      return { outcome, contents: confIn(tree) };
    };

    test('is accepted if it may replace the removed one', () => {
      const next = setConfigVersion(CONF, 6);
      assert.deepEqual(replace(next, 5), { outcome: 'ok', contents: next });
    });
    test('is refused otherwise, and the former contents are restored', () => {
      for (const bad of ['totem {', setConfigVersion(CONF, 4)])
        assert.deepEqual(replace(bad, 5), { outcome: 'EPERM', contents: CONF });
    });
    test('does not restore a file that was removed long before', () => {
      assert.deepEqual(replace('totem {', 60_000), { outcome: 'EPERM', contents: '' });
    });
  });
});
