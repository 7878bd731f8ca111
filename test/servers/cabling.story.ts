/** The app's command reads real bonds and VLANs, which the kernel of the other tests lacks. The second member of the bond is a veth. */
import assert from 'node:assert/strict';
import { CABLING_SHELL, readCabling } from '../../agent/core/read-host/observation/read-cabling.ts';
import { findCablingFaults } from '../../agent/core/health/faults/cabling.ts';
import { flattenDevices, type Device } from '../../agent/core/health/topology/cabling.ts';
import { quote } from '../../agent/core/shell-word.ts';
import { scene } from './cluster.ts';
import { m1, servers } from './servers.ts';

/** Returns the device of an address on a bridge, on a VLAN, on a bond with these options. `then` runs before it is read. */
async function plant(options: string, then = ':'): Promise<Device> {
  const output = await m1.run(`for name in vmbr0 bond0 eth9; do ip link delete $name 2>/dev/null || :; done
    ip link add eth9 type veth peer name far9; ip link set far9 up
    ip link add bond0 up type bond miimon 100 ${options}
    for member in ens4 eth9; do ip link set $member down; ip link set $member master bond0; done
    ip link add bond0.30 link bond0 up type vlan id 30
    ip link add vmbr0 up type bridge; ip link set bond0.30 master vmbr0; ip address add 10.98.30.1/24 dev vmbr0
    ${then}; sleep 2; sh -c ${quote(CABLING_SHELL)}`);
  return readCabling(output).devices.find(({ name }) => name === 'vmbr0') ?? assert.fail(output);
}

const listFaults = (device: Device): string[] =>
  findCablingFaults([
    {
      nodeId: 1,
      name: 'm1',
      linkCount: 2,
      hasLldp: false,
      qdevice: null,
      links: [{ link: 0, isDynamic: false, device }],
    },
  ]).map(({ id }) => id);

scene('an address is traced through its bridge, its VLAN and its bond', async () => {
  await servers('up', '1');
  const device = await plant('mode active-backup');
  assert.deepEqual(
    flattenDevices(device).map(({ bond, kind, name, vlanId }) =>
      [kind, name, vlanId ?? bond?.activeMember ?? ''].join(' ').trim(),
    ),
    ['bridge vmbr0', 'vlan bond0.30 30', 'bond bond0 ens4', 'nic ens4', 'nic eth9'],
  );
  assert.deepEqual(listFaults(device), []);
});

scene('a balancing mode, slow LACP and a member without a carrier are found', async () => {
  assert.deepEqual(listFaults(await plant('mode balance-rr')), ['bond-mode']);
  assert.deepEqual(listFaults(await plant('mode 802.3ad')), ['bond-lacp-slow']);
  assert.deepEqual(listFaults(await plant('mode 802.3ad lacp_rate fast')), []);
  assert.deepEqual(listFaults(await plant('mode active-backup', 'ip link set far9 down')), ['bond-members']);
});
