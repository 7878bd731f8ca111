/** The health snapshot of a Proxmox VE cluster, when the app is not connected to every member and must ask pvesh for the guests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { takeSnapshot } from '../../../electron/host/drivers/adopted/trial/health.ts';
import { conf, facts, partition, proxmox } from './recorded-cluster.ts';

test('the last report of an offline node, which pvesh repeats for five minutes, is no running guest', async () => {
  const listed = [1, 2, 3].map((id) => ({ vmid: 100 + id, type: 'qemu', node: `db${id}`, status: 'running' }));
  const exec = () => Promise.resolve({ code: 0, stderr: '', stdout: JSON.stringify(listed) });
  const node = {
    name: 'db1',
    nodeId: 1,
    facts: facts('db1', { ...proxmox(), quorum: partition([1, 2]) }),
    link: { ssh: { exec } },
    host: { shell: () => Promise.resolve('') },
  };
  const { workloads } = await takeSnapshot([{ ...node, observation: node.facts.observation }], {
    depth: 'glance',
    before: conf,
    after: conf,
    expected: null,
  });
  assert.deepEqual(
    workloads?.map(({ id }) => id),
    ['101', '102'],
  );
});
