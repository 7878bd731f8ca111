/** Planted miswiring, read by the app's own command: namespaces are the nodes and the switches, and each runs Debian's lldpd. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { before, describe, test } from 'node:test';
import { CABLING_SHELL, readCabling } from '../../../agent/core/read-host/observation/read-cabling.ts';
import { findCablingFaults, type CabledNode } from '../../../agent/core/health/faults/cabling.ts';
import { listNics, type Cabling } from '../../../agent/core/health/topology/cabling.ts';
import { runProgram } from '../../../agent/os/run-program.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { whyNoNamespaces } from '../namespaces.ts';

/** The switch of each NIC. n3 has its cables swapped, n4 has both in one switch, and n5 runs no lldpd. */
const WIRING = { n1: 'a b', n2: 'a b', n3: 'b a', n4: 'a a', n5: 'a b' };

/** It runs in its own process and network namespaces, so all of it ends with the script, and no frame leaves them. */
const SCRIPT = `set -e
mount -t tmpfs none /run
mount -t tmpfs none /mnt
mkdir -p /mnt/etc/corosync
echo '  host: 10.9.9.9' > /mnt/etc/corosync/corosync.conf
boot() {
  unshare --net --mount --uts sh -ec "hostname $1; mount -t sysfs none /sys; mkdir /run/of-$1; touch /run/of-$1/up; exec sleep 300" &
  echo $! > /run/pid-$1
  until [ -e /run/of-$1/up ]; do sleep 0.05; done
}
on() { name=$1; shift; nsenter --net --mount --uts --target "$(cat /run/pid-$name)" "$@"; }
# lldpcli talks to the socket in /run, so each daemon gets a /run of its own.
lldp() { on $1 sh -ec 'mount -t tmpfs none /run
  lldpd -I "$0" && sleep 1 && lldpcli configure lldp tx-interval 1 && lldpcli configure lldp portidsubtype ifname && lldpcli resume' "$2" >/dev/null; }
for switch in a b; do boot tor-$switch; on tor-$switch ip link add br0 up type bridge; done
number=0
${Object.entries(WIRING)
  .map(
    ([node, switches]) => `boot ${node}; number=$((number + 1)); link=0
for switch in ${switches}; do
  ip link add eth$link netns "$(cat /run/pid-${node})" type veth peer name swp$number$link netns "$(cat /run/pid-tor-$switch)"
  on tor-$switch ip link set swp$number$link master br0 up
  on ${node} ip link set eth$link up
  link=$((link + 1))
done
on ${node} sh -ec "ip address add 10.0.0.$number/24 dev eth0; ip link add vmbr1 up type bridge; ip link set eth1 master vmbr1
  ip link add veth100i0 master vmbr1 up type veth peer name guest0; ip address add 10.0.1.$number/24 dev vmbr1"`,
  )
  .join('\n')}
on n1 ip route add default via 10.0.0.254
on n2 ip address change 10.0.0.2/24 dev eth0 valid_lft 600 preferred_lft 600
for switch in a b; do lldp tor-$switch 'swp*'; done
for node in n1 n2 n3 n4; do lldp $node 'eth*'; done
for node in n1 n2 n3 n4; do
  for _ in $(seq 60); do [ "$(on $node lldpcli show neighbors | grep -c SysName)" = 2 ] && break; sleep 0.5; done
done
for node in ${Object.keys(WIRING).join(' ')}; do on $node env RINGMASTER_ROOT=/mnt sh -c ${quote(CABLING_SHELL)}; printf '\\f'; done`;

const skip = whyNoNamespaces || (!existsSync('/usr/sbin/lldpd') && "Debian's package lldpd is not installed");

describe('the cabling of five nodes on two switches', { skip }, () => {
  let all: Cabling[] = [];
  const toNode = (cabling: Cabling, index: number): CabledNode => {
    const deviceOf = (wanted?: string) => cabling.devices.find(({ name }) => name === wanted) ?? assert.fail(wanted);
    const { addresses, hasLldp, qdeviceRoute: route } = cabling;
    return {
      nodeId: index + 1,
      name: `n${index + 1}`,
      linkCount: 2,
      hasLldp,
      links: addresses.map(({ device, isDynamic }, link) => ({ link, isDynamic, device: deviceOf(device) })),
      qdevice: route && { gateway: route.gateway, device: deviceOf(route.device) },
    };
  };

  before(async () => {
    const options = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
    const output = await runProgram('unshare', [...options, 'bash', '-c', SCRIPT], { timeoutMs: 200_000 });
    all = output.split('\f').slice(0, -1).map(readCabling);
  });

  test('each address leads through its bridge to a NIC and a switch port, and not to a guest', () => {
    const listPorts = ({ devices }: Cabling): string[] =>
      devices
        .flatMap(listNics)
        .map(({ name, neighbor, speedMbit }) => `${name} ${speedMbit} ${neighbor?.name} ${neighbor?.port}`);
    assert.deepEqual(listPorts(all[0] ?? assert.fail()), ['eth0 10000 tor-a swp10', 'eth1 10000 tor-b swp11']);
    assert.deepEqual(
      all[0]?.devices.map(({ kind }) => kind),
      ['nic', 'bridge'],
    );
    assert.deepEqual(all[0]?.qdeviceRoute, { device: 'eth0', gateway: '10.0.0.254' });
  });

  test('without a running lldpd the switches are unknown', () => {
    assert.deepEqual(
      all.map(({ hasLldp }) => hasLldp),
      [true, true, true, true, false],
    );
  });

  test('every planted fault is found on its node, and nothing else', () => {
    assert.deepEqual(
      findCablingFaults(all.map(toNode)).map(({ id, nodes }) => `${id} ${nodes.join()}`),
      ['swapped-cables n3', 'shared-switch n4', 'address-dynamic n2', 'qdevice-route n1'],
    );
  });
});
