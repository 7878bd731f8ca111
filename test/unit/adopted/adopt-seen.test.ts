/** Tests that an operation on an adopted cluster takes nothing for its result that it has not seen. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { nodeNamed } from '../../../agent/core/conf/named-node.ts';
import { knownOrAbsent, known } from '../../../agent/core/health/observation/observation.ts';
import { HA_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { forgetCommand } from '../../../electron/host/drivers/pacemaker/membership/removal-guards.ts';
import { whyStillThere } from '../../../electron/host/drivers/proxmox/pvecm-steps.ts';
import { confOf } from '../ha/sbd-cluster.ts';

void test('a node of Proxmox VE is removed when a member runs the file without it', () => {
  const look = (treeConf: string | null, runs: number) =>
    whyStillThere(
      'pve1',
      { sharedConf: knownOrAbsent(treeConf, 0), runningConf: known({ 'totem.config_version': String(runs) }, 0) },
      'pve3',
    );
  const before = setConfigVersion(confOf(3), 4);
  const after = setConfigVersion(confOf(2), 5);
  for (const unread of [null, '']) assert.match(look(unread, 4) ?? '', /cannot be read on pve1/);
  assert.match(look(before, 4) ?? '', /still lists pve3/);
  assert.match(look(after, 4) ?? '', /is not running the new corosync.conf/);
  assert.equal(look(after, 5), null);
  const nameless = before.replace(/ *name: pve3\n/, '').replace(/ring0_addr: \S+3\n/, 'ring0_addr: pve3\n');
  assert.match(look(nameless, 4) ?? '', /still lists pve3/);
});

void test('a name of digits is never taken for the id of another node', () => {
  assert.equal(forgetCommand(confOf(3), 3), 'crm_node -R pve3 --force');
  for (const name of ['name: 2', 'name: 002', ''])
    assert.equal(forgetCommand(confOf(3).replace('name: pve3', name), 3), 'crm_node -R 3 --force');
  const nodes = ['pve1', 'pve2', '2'].map((name, index) => ({ name, nodeId: index + 1, addresses: [] }));
  assert.deepEqual(nodeNamed(nodes, '2'), { ok: true, value: nodes[2] });
});

void test('the sentence of Pacemaker 2.0 for an empty list is no resource', () => {
  const listed = (tool: string): [number | null, string] => {
    const script = `limited() { ${tool}; }\n${HA_SHELL}\npacemaker_resources`;
    const { status, stdout } = spawnSync('sh', ['-c', script], { encoding: 'utf8' });
    return [status, stdout.trim()];
  };
  // From the source: list_raw in tools/crm_resource.c of 2.0.5.
  assert.deepEqual(listed('echo NO resources configured; return 105'), [0, '']);
  assert.deepEqual(listed('echo ip; echo web'), [0, 'ip\nweb']);
  assert.deepEqual(listed('return 102'), [1, '']);
});
