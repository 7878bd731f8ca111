/** Tests that a restarted pmxcfs gets a new session number, even if its clock was set back and its database lacks its last writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FRESH_IMAGE } from '../../../agent/core/replica/types.ts';
import { formed, has, type Group, type SimNode } from './replica-group.ts';

/** Node 1 writes a file, which only `storing` get on their disks. Then its process dies. */
function crashAfterWrite(group: Group, storing: readonly SimNode[]): void {
  const writer = group.node(1);
  group.submit(writer);
  while (writer.outgoing.length > 0) group.sequence(writer);
  for (const node of storing) {
    while (node.at < (node.ring?.log.length ?? 0)) group.deliver(node);
    group.store(node, Infinity);
  }
  group.kill(writer);
}

function assertWritten(group: Group, path: string): void {
  group.heal();
  assert.deepEqual(group.answers.at(-1), { path, errno: null });
  assert.ok(group.nodes.every((node) => has(node, path)));
  group.checkHealed();
}

/** Starts node 1, and writes before it has the state of the others. */
function writeAtStart(group: Group): string {
  const writer = group.node(1);
  group.start(writer);
  while (writer.at < (writer.ring?.log.length ?? 0)) group.deliver(writer);
  return group.submit(writer);
}

test('the first write after a crash is carried out, although only the other nodes stored the last one', () => {
  const group = formed(3);
  crashAfterWrite(group, group.nodes.slice(1));
  group.settle();
  assertWritten(group, writeAtStart(group));
});

test('so is a write after the node has caught up', () => {
  const group = formed(3);
  crashAfterWrite(group, group.nodes.slice(1));
  group.heal();
  assertWritten(group, group.submit(group.node(1)));
});

test('so is the first write of a node whose database was lost', () => {
  const group = formed(3);
  const writer = group.node(1);
  group.submit(writer);
  group.settle();
  group.kill(writer);
  writer.image = { ...FRESH_IMAGE, mayHaveLostWrites: true };
  group.settle();
  assertWritten(group, writeAtStart(group));
});

test('two processes get different sessions, although the second one meets no node that knows the first', () => {
  const group = formed(3);
  const writer = group.node(1);
  const witness = group.node(2);
  const third = group.node(3);
  crashAfterWrite(group, [witness]);
  group.kill(third);
  group.partition([[writer, third], [witness]], 0);
  for (const node of [writer, third]) group.start(node);
  group.settle();
  const path = group.submit(writer);
  group.settle();
  const [former, present] = [witness, writer].map(({ image }) => image.sessions[0]?.session ?? assert.fail());
  assert.ok((former ?? Infinity) < (present ?? 0));
  assertWritten(group, path);
});
