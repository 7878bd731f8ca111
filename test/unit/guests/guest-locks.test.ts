/**
 * Tests that the locks of interrupted operations are removed, and that those of running operations and of people stay.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { removeOldLocks, withLock, withoutLock } from '../../../agent/guests/gate/old-locks.ts';
import { publishGuests } from '../../../agent/guests/reports/published-guests.ts';
import { processMark } from '../../../agent/os/process-state.ts';
import { memoryNode } from '../members/memory-node.ts';

void test('a lock is removed when its process is gone', async () => {
  const node = memoryNode('pve1');
  node.running.pmxcfs = true;
  const { log, tree } = node.ports;
  const file = (vmid: number): string => `nodes/pve1/qemu-server/${vmid}.conf`;
  const locked = 'memory: 16\nlock: backup\n';
  for (const vmid of [100, 101, 102]) node.tree?.set(file(vmid), locked);
  const gone = { vmid: 100, word: 'backup', process: '999999999 1' };
  const living = { vmid: 101, word: 'backup', process: processMark(process.pid) ?? '' };
  for (const lock of [gone, { ...gone, vmid: 101 }, living]) await publishGuests(tree, 'pve1', withLock(lock));

  await removeOldLocks({ log, node: 'pve1', tree });
  assert.deepEqual(
    [100, 101, 102].map((vmid) => node.tree?.get(file(vmid))),
    ['memory: 16\n', locked, locked],
  );

  await publishGuests(tree, 'pve1', withoutLock(living));
  assert.match(node.tree?.get('ringmaster/guests/pve1.json') ?? '', /"locks":\[\]/);
});
