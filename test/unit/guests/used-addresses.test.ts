/** Tests the check of a fixed address that `qm set`, `pct set` and a new guest pass. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { checkAddresses } from '../../../agent/guests/options/used-addresses.ts';
import { publishGuests, runningSince, withGuest } from '../../../agent/guests/reports/published-guests.ts';
import { memoryNode } from '../members/memory-node.ts';

test('an address that another guest has on the same network gets a warning, which says whether that guest runs', async () => {
  const { ports, tree } = memoryNode('pve1');
  tree?.set('nodes/pve2/lxc/101.conf', 'net0: name=eth0,bridge=vmbr0,ip=192.0.2.40/24,ip6=2001:db8::1/64\n');
  const machine = (address: string, card = 'bridge=vmbr0') =>
    readGuest(`net1: virtio,${card}\nipconfig1: ${address}\n`);
  const check = (conf = machine('ip=192.0.2.40/24'), before: typeof conf | null = null): Promise<string[]> =>
    checkAddresses(ports.tree, { conf, kind: 'vm', vmid: 100 }, before);
  assert.deepEqual(await check(), [
    'ipconfig1: CT 101 has the address 192.0.2.40 on the same network, so do not run both guests at the same time',
  ]);
  await publishGuests(ports.tree, 'pve2', withGuest(101, runningSince(1, null)));
  assert.match((await check()).join(), /CT 101 has the address 192\.0\.2\.40 on the same network, and is running/);
  assert.match((await check(machine('ip6=2001:DB8:0::1/64'))).join(), /and is running/);
  for (const card of ['bridge=vmbr1', 'bridge=vmbr0,tag=20', 'bridge=vmbr0,link_down=1'])
    assert.deepEqual(await check(machine('ip=192.0.2.40/24', card)), []);
  assert.deepEqual(await check(machine('ip=dhcp')), []);
  assert.deepEqual(await check(machine('ip=192.0.2.40/25'), machine('ip=192.0.2.40/24')), [], 'it has it already');
});
