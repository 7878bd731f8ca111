/** The page and the commands say the same about guests whose node is out or gone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listCheckRows } from '../../../agent/core/health/presenter/check-rows.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import type { ShownCluster } from '../../../agent/core/health/presenter/shown.ts';
import { partition } from '../adopted/recorded-cluster.ts';
import { assess, read, see } from './proxmox-scenes.ts';

const owned = (node: string, type = 'qemu') => ({
  'guest-owners': `"100": { "node": "db1", "type": "qemu" }, "200": { "node": "${node}", "type": "${type}" }`,
});

function describeWorkloads(cluster: ShownCluster): string {
  const row = listCheckRows(cluster, listProblems(cluster), null).find(({ id }) => id === 'workloads');
  return `${row?.state}: ${row?.summary}`;
}

test('a guest in the directory of a former node is named, with the command that moves it', () => {
  for (const [type, id, folder] of [
    ['qemu', 'vm:200', 'qemu-server'],
    ['lxc', 'ct:200', 'lxc'],
  ] as const) {
    const cluster = see(() => owned('old', type));
    const text = `unknown: ${id} is left in /etc/pve/nodes/old, and old is not a node of the cluster.`;
    assert.equal(describeWorkloads(cluster), text);
    const guests = [{ id, name: null, node: 'old', state: 'unknown', isInHa: false }] as const;
    assert.equal(describeWorkloads({ ...cluster, guests }), text);
    assert.deepEqual(
      cluster.findings.flatMap(({ remedy }) => remedy?.steps ?? []).map(({ command }) => command),
      [`mv /etc/pve/nodes/old/${folder}/200.conf /etc/pve/nodes/db1/${folder}/200.conf`],
    );
  }
});

test('a guest of a member is no finding', () => {
  assert.deepEqual(see(() => owned('db3')).findings, []);
});

test('a guest without HA on a node that is down is unknown for a command too', () => {
  const cluster = assess(
    read(() => ({ ...owned('db3'), quorum: partition([1, 2]) })),
    ['db3'],
  );
  assert.equal(describeWorkloads(cluster), 'unknown: Not verified for vm:200.');
});
