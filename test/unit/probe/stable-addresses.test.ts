/** Floating, secondary, temporary and /32 addresses are not offered for a link. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { offer } from '../../../agent/core/changes/join/new-node.ts';
import { listStableAddresses } from '../../../agent/core/conf/stable-addresses.ts';
import { addressesOf } from '../../../agent/core/health/observation/host-state.ts';
import { observe } from '../adopted/recorded-cluster.ts';

/** Written by hand in the format of `ip -o addr show`, without the lifetimes. */
const IP_OUTPUT = `2: eth0    inet 10.0.0.1/24 brd 10.0.0.255 scope global eth0\\
2: eth0    inet 10.0.0.50/24 scope global secondary eth0:web\\
2: eth0    inet 10.0.0.60/32 scope global eth0\\
2: eth0    inet6 fd00::abcd/64 scope global temporary dynamic \\
2: eth0    inet6 fd00::80/64 scope global nodad \\
2: eth0    inet6 fd00::1/64 scope global \\
3: eth1    inet 10.1.0.80/24 scope global eth1\\
4: eth2    inet 10.2.0.1/24 scope global eth2\\
`;

/** Written by hand after the schema of Pacemaker. */
const CIB = `<cib><configuration><resources>
  <primitive id="unset" class="ocf" provider="heartbeat" type="IPaddr2"/>
  <primitive id="fence" class="stonith" type="fence_virsh">
    <instance_attributes id="f"><nvpair id="f-ip" name="ip" value="10.2.0.1"/></instance_attributes>
  </primitive>
  <group id="web">
    <primitive id="vip" class="ocf" type="IPaddr2" provider="heartbeat">
      <instance_attributes id="v">
        <nvpair id="v-mask" name="cidr_netmask" value="24"/>
        <nvpair id="v-ip" name="ip" value="10.1.0.80"/>
      </instance_attributes>
    </primitive>
    <primitive id="vip6" class="ocf" provider="heartbeat" type="IPv6addr">
      <instance_attributes id="w"><nvpair name="ipv6addr" value="FD00:0::80" id="w-ip"/></instance_attributes>
    </primitive>
  </group>
</resources></configuration></cib>`;

describe('the addresses for a link', () => {
  const readHost = (cib?: string) =>
    addressesOf(observe({ addresses: IP_OUTPUT, ...(cib !== undefined && { cib }) }).observation);
  const list = (entries: readonly { address: string }[]): string[] => entries.map(({ address }) => address);

  test('exclude those of Pacemaker, but not the address of a fence device', () => {
    assert.equal(readHost(CIB).length, 8);
    assert.deepEqual(list(listStableAddresses(readHost(CIB))), ['10.0.0.1', 'fd00::1', '10.2.0.1']);
  });

  test('are read on a host without a CIB', () => {
    assert.deepEqual(list(listStableAddresses(readHost())), [
      '10.0.0.1',
      'fd00::80',
      'fd00::1',
      '10.1.0.80',
      '10.2.0.1',
    ]);
  });

  test('exclude a secondary address in a report without flags', () => {
    const report = [
      ['eth0', '10.0.0.1'],
      ['eth0:1', '10.0.0.50'],
      ['eth1', '10.0.0.2'],
    ] as const;
    const addresses = report.map(([name, address]) => ({ interface: name, address, prefix: 24 }));
    assert.deepEqual(list(listStableAddresses(addresses)), ['10.0.0.1', '10.0.0.2']);
  });

  test('of a joining host exclude the floating address by which it is reached', () => {
    assert.deepEqual(list(offer('10.0.0.50', readHost(CIB))), ['10.0.0.1', 'fd00::1', '10.2.0.1']);
  });

  test('of a joining host keep the /32 address of a cloud server', () => {
    const cloud = { address: '192.0.2.7', prefix: 32 };
    assert.deepEqual(list(offer(null, [cloud])), ['192.0.2.7']);
    assert.deepEqual(list(offer('192.0.2.7', [{ address: '172.17.0.1', prefix: 16 }, cloud])), [
      '192.0.2.7',
      '172.17.0.1',
    ]);
  });
});
