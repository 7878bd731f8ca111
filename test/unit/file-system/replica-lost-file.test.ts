import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formed } from './replica-group.ts';

test('a write to a file that was lost with its ring does not reach the file that has its inode now', () => {
  const group = formed(3);
  const one = group.node(1);
  const two = group.node(2);
  const three = group.node(3);
  const onlyOneHears = (): void => {
    while (one.outgoing.length > 0) group.sequence(one);
    while (one.at < (one.ring?.log.length ?? 0)) group.deliver(one);
  };
  const inodeOf = (node: typeof one, path: string): number => {
    const found = node.replica?.tree.find(path);
    assert.ok(found?.ok === true);
    return found.value.inode;
  };
  const lost = group.submit(one);
  onlyOneHears();
  const inode = inodeOf(one, lost);
  group.submitOperation(
    one,
    { kind: 'write', target: inode, data: Buffer.from('for the lost file'), create: false },
    'write',
  );
  onlyOneHears();

  group.partition([[one], [two, three]], 0);
  group.settle();
  const other = group.submit(two, Buffer.from('other'));
  group.settle();
  assert.equal(inodeOf(two, other), inode, 'the next new file gets the inode');

  group.partition([[one, two, three]], 0);
  group.settle();
  assert.deepEqual(group.answers.find(({ path }) => path === 'write')?.errno, 'ESTALE');
  const found = one.replica?.tree.find(other);
  assert.equal(found?.ok === true && Buffer.from(found.value.data).toString(), 'other');
});

test('a write to an inode without a file is refused: the next new file may get that inode', () => {
  const group = formed(3);
  const one = group.node(1);
  const two = group.node(2);
  const next = one.replica?.tree.nextInode ?? 0;
  group.submitOperation(one, { kind: 'write', target: next, data: Buffer.from('lost'), create: false }, 'write');
  const created = group.submit(two, Buffer.from('new'));
  while (two.outgoing.length > 0) group.sequence(two);
  group.settle();
  assert.deepEqual(group.answers.find(({ path }) => path === 'write')?.errno, 'ENOENT');
  const found = one.replica?.tree.find(created);
  assert.equal(found?.ok === true && Buffer.from(found.value.data).toString(), 'new');
});
