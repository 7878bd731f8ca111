/** Tests that an operation on an adopted cluster takes nothing for its result that it has not seen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setConfigVersion } from '../../agent/conf/index.ts';
import { whyStillThere } from '../../electron/host/drivers/adopted/proxmox/remove-node.ts';
import { confOf } from './sbd-cluster.ts';

void test('a node of Proxmox VE is removed when a member runs the file without it', () => {
  const look = (treeConf: string | null, runs: number) =>
    whyStillThere('pve1', { treeConf, cmap: new Map([['totem.config_version', String(runs)]]) }, 'pve3');
  const [before, after] = [setConfigVersion(confOf(3), 4), setConfigVersion(confOf(2), 5)];
  for (const unread of [null, '']) assert.match(look(unread, 4) ?? '', /cannot be read on pve1/);
  assert.match(look(before, 4) ?? '', /still lists pve3/);
  assert.match(look(after, 4) ?? '', /does not run the new corosync.conf/);
  assert.equal(look(after, 5), null);
});
