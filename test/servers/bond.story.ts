/**
 * Two nodes have a bond with their address, and VLAN 30 on it. The files that `pvecm bridge` prints give each a bridge. A container has
 * a card on both: one with tag=20 on the bridge of the bond, and one on the bridge of the VLAN. m3 is another machine in both VLANs.
 */
import assert from 'node:assert/strict';
import type { BridgePlan } from '../../agent/changes/bridge/bridge-requests.ts';
import { quote } from '../../agent/core/shell-word.ts';
import { containerScript } from '../../electron/lab/guests/tiny-guests.ts';
import { bootsWell, formCluster, hasVotes, onEach, scene } from './cluster.ts';
import { m1, m2, m3, servers, TEMPLATE, type Server } from './servers.ts';

const NODES = [m1, m2];
const GUEST = ['10.98.20.101', '10.98.30.101'];
const OPEN = 8000;
const CLOSED = 8001;

const interfaces = ({ address, number }: Server): string => `auto lo
iface lo inet loopback

auto bond0
iface bond0 inet static
\taddress ${address}/24
\tgateway 10.98.0.254
\tbond-slaves ens3 ens4
\tbond-mode active-backup
\tbond-primary ens3
\tbond-miimon 100

auto bond0.30
iface bond0.30 inet static
\taddress 10.98.30.${number}/24
`;

/** It answers on both ports with the machine's name. */
const GREETER = `printf '[Socket]\\nListenStream=${OPEN}\\nListenStream=${CLOSED}\\nAccept=yes\\n[Install]\\nWantedBy=sockets.target\\n' > /etc/systemd/system/greet.socket
  printf '[Service]\\nExecStart=uname -n\\nStandardOutput=socket\\n' > /etc/systemd/system/greet@.service
  systemctl -q enable --now greet.socket`;

const CLUSTER_FW = `[OPTIONS]\nenable: 1\n\n[RULES]\nIN ACCEPT -p tcp -dport ${OPEN}\n`;
const GUEST_FW = `${CLUSTER_FW}OUT DROP -p tcp -dport ${CLOSED}\n`;

/** Prints a line for each address and port: the name that answers, or "closed". */
const greetings = (addresses: readonly string[]): string =>
  `for address in ${addresses.join(' ')}; do for port in ${OPEN} ${CLOSED}; do
    timeout 4 bash -c "cat < /dev/tcp/$address/$port" || echo closed; done; done`;

async function carriesTraffic(isFiltered: boolean): Promise<void> {
  const answers = (name: string): RegExp => new RegExp(`^(${name}\n${isFiltered ? 'closed' : name}\n){2}$`);
  await m3.shows(greetings(GUEST), answers('web'));
  await m1.shows(`pct exec 101 -- sh -c ${quote(greetings(['10.98.20.3', '10.98.30.3']))}`, answers('m3'));
  await m3.shows(greetings([m1.address, '10.98.30.1']), answers('m1'));
}

scene('two nodes form a cluster on their bonds', async () => {
  await servers('up', '3');
  // The two cards of a bond are in one network.
  const trunk = `ip link add trunk0 type veth peer name trunk1; for end in 0 1; do ip link set trunk$end master switch$end up; done`;
  await servers('inside', 'sh', '-ec', trunk);
  await m3.run(`for vlan in 20 30; do
    ip link add ens3.$vlan link ens3 up type vlan id $vlan; ip address add 10.98.$vlan.3/24 dev ens3.$vlan; done; ${GREETER}`);
  await m1.run(GREETER);
  await onEach(NODES, async (node) => {
    await node.write('/etc/network/interfaces', interfaces(node));
    await node.reboot();
  });
  await formCluster('bundled', m1, m2);
});

scene('the files that "pvecm bridge" prints make a bridge on the bond, and one on its VLAN', async () => {
  for (const [bridge, card] of Object.entries({ vmbr0: 'bond0', vmbr1: 'bond0.30' })) {
    const { stdout, stderr } = await m1.attempt(`pvecm bridge ${bridge} --card ${card} --json`);
    assert.notEqual(stdout, '', stderr);
    for (const node of NODES) {
      const plan = (JSON.parse(stdout) as BridgePlan).nodes.find((one) => one.node === node.name);
      assert.equal(plan?.state, 'by-hand', stdout);
      for (const { path, text } of plan.files) await node.write(path, text);
    }
  }
  await onEach(NODES, (node) => node.reboot());
  await hasVotes(NODES, 2);
  for (const node of NODES) {
    const addresses = await node.run(`ip -o -4 address show to 10.98.0.0/16 | awk '{ print $2, $4 }' | sort`);
    assert.equal(addresses, `vmbr0 ${node.address}/24\nvmbr1 10.98.30.${node.number}/24\n`);
    assert.equal(await node.run('cd /sys/class/net/bond0/bonding; cat mode slaves'), 'active-backup 1\nens3 ens4\n');
    const boot = await node.run('journalctl -b -o cat');
    assert.match(
      boot,
      /8021q: [^]*Waiting for a max of 30 seconds for bond0\.30/,
      'The bridge waits for a VLAN that nothing makes.',
    );
  }
});

scene('a container has traffic in both VLANs', async () => {
  await m1.run(`pct create 101 ${TEMPLATE} --hostname web --unprivileged 1 --rootfs local:0.4 --onboot 1 --start \\
    --net0 name=eth0,bridge=vmbr0,tag=20,ip=${GUEST[0]}/24,firewall=1 --net1 name=eth1,bridge=vmbr1,ip=${GUEST[1]}/24,firewall=1`);
  await bootsWell(m1);
  await m1.run(`pct exec 101 -- sh -ec ${quote(GREETER)}`);
  await carriesTraffic(false);
});

scene('a tag that would take a VLAN away from the node is refused', async () => {
  await m1.run(`ip link add storage link bond0 up type vlan id 40; ip address add 10.98.40.1/24 dev storage
    ${containerScript('m1', 102, [])}`);
  for (const [tag, refusal] of [
    [30, /tag=30 on vmbr0 would cut off vmbr1, .*Use bridge=vmbr1 without a tag/],
    [40, /tag=40 on vmbr0 would cut off this node's address on storage/],
  ] as const) {
    const { code, stderr } = await m1.attempt(`pct set 102 --net0 name=eth0,bridge=vmbr0,tag=${tag} && pct start 102`);
    assert.match(stderr, refusal);
    assert.notEqual(code, 0);
  }
  await carriesTraffic(false);
});

scene('the firewall closes one port of the container and of its node, and leaves the other open', async () => {
  await m1.write('cluster.fw', CLUSTER_FW);
  await m1.write('101.fw', GUEST_FW);
  await m1.run('pvecm firewall apply cluster.fw 101.fw');
  await m1.run('pvecm firewall confirm');
  await carriesTraffic(true);
});

scene('the same holds after a reboot of the node', async () => {
  await m1.reboot();
  await hasVotes(NODES, 2);
  await carriesTraffic(true);
});

scene('the same holds on the second card of the bond', async () => {
  // A card of these servers never sees its link go down, so the node takes it down.
  await m1.run('ip link set ens3 down');
  await m1.shows('cat /sys/class/net/bond0/bonding/active_slave', /^ens4$/m);
  await hasVotes(NODES, 2);
  await carriesTraffic(true);
});
