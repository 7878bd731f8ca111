/** From the files and reports of our agent to the guests that the result of an operation expects to be running. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestRunner } from '../../../agent/guests/guest-runner.ts';
import { GuestReporter } from '../../../agent/guests/reports/report-guests.ts';
import { listBootStarts } from '../../../electron/host/drivers/agent/list-guests.ts';
import { memoryNode } from '../members/memory-node.ts';

test('a guest with onboot is expected while it waits, has failed or is unknown, but not after a stop', async () => {
  const { ports, tree } = memoryNode('pve1');
  const failed = { state: 'failed', sinceMs: 1, detail: 'no disk' };
  const report = {
    format: 1,
    epoch: 1,
    guests: { 102: failed, 104: failed },
    starting: [101],
  };
  for (const [path, text] of Object.entries({
    'nodes/pve1/qemu-server/101.conf': 'onboot: 1\n',
    'nodes/pve1/qemu-server/102.conf': 'onboot: 1\n',
    'nodes/pve1/qemu-server/103.conf': 'onboot: 1\n',
    'nodes/pve1/qemu-server/104.conf': 'name: manual\n',
    'nodes/pve2/lxc/105.conf': 'onboot: 1\n',
    'nodes/pve2/lxc/106.conf': 'hostname: manual\n',
    'ringmaster/guests/pve1.json': JSON.stringify(report),
  }))
    tree?.set(path, text);
  const idle: Pick<GuestRunner, 'list' | 'startedFile' | 'usage' | 'whyNot'> = {
    startedFile: async () => null,
    whyNot: () => null,
    list: async () => [],
    usage: async () => [],
  };
  const reporter = new GuestReporter({
    node: 'pve1',
    tree: ports.tree,
    runners: { vm: idle, container: idle },
    clock: ports.clock,
    present: () => new Set(['pve1']),
  });
  assert.deepEqual(listBootStarts(await reporter.guests([])), [
    { id: 'vm:101', node: 'pve1', bootStart: 'starting' },
    { id: 'vm:102', node: 'pve1', bootStart: 'over', failure: 'no disk' },
    { id: 'vm:103', node: 'pve1' },
    { id: 'vm:104', node: 'pve1', failure: 'no disk' },
    { id: 'ct:105', node: 'pve2', bootStart: 'over' },
    { id: 'ct:106', node: 'pve2' },
  ]);
});
