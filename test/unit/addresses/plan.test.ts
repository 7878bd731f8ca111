import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readNodeNetwork } from '../../../agent/core/changes/addresses/node-network.ts';
import { planAddressChange } from '../../../agent/core/changes/addresses/plan-address-change.ts';
import { planStoring } from '../../../agent/core/changes/addresses/store-address.ts';
import { findEngineErrors, model, parse } from '../../../agent/core/conf/index.ts';
import { addLink, confOf, fileLine, inventCluster, moveNode, moveSubnet, mustPlan } from './invented-nodes.ts';

const linksIn = (text: string): string[] =>
  model(parse(text))
    .nodelist[1]?.addresses.map(({ address, link }) => `${link}=${address}`)
    .sort() ?? [];

test('a link moves over a temporary one, and every file is valid', () => {
  const { files, link, spare } = mustPlan(inventCluster(), moveNode());
  assert.deepEqual([link, spare], [0, 1]);
  assert.deepEqual([files[1], files[2], files[3], files.final].map(linksIn), [
    ['0=10.0.0.2', '1=10.0.0.102'],
    ['1=10.0.0.102'],
    ['0=10.0.0.102', '1=10.0.0.102'],
    ['0=10.0.0.102'],
  ]);
  for (const text of Object.values(files)) assert.deepEqual(findEngineErrors(text, { dialect: 'corosync3' }), []);
  assert.equal(files.final, confOf().replace('10.0.0.2', '10.0.0.102').replace('version: 7', 'version: 12'));
});

test('/etc/hosts and pmxcfs follow only the address that they have', () => {
  const { nodes } = mustPlan(inventCluster(), moveNode());
  assert.deepEqual(
    nodes.map(({ changesNodeAddress }) => changesNodeAddress),
    [false, true, false],
  );
  assert.deepEqual(
    nodes.map(({ hosts }) => hosts),
    [null, '127.0.0.1 localhost\n10.0.0.102 pve2.example.com pve2\n10.0.0.20 nas\n', null],
  );
  const unused = mustPlan(inventCluster(), moveNode('10.0.1.102', '10.0.1.2'));
  assert.deepEqual([unused.link, unused.nodes[1]?.hosts, unused.nodes[1]?.changesNodeAddress], [null, null, false]);
});

test('a name in corosync.conf is replaced by the new address', () => {
  const { files } = mustPlan(inventCluster([], confOf().replaceAll(/10\.0\.0\.(\d)/g, 'pve$1')), moveNode());
  assert.deepEqual(linksIn(files[1]), ['0=pve2', '1=10.0.0.102']);
  assert.match(files[1], /ring1_addr: 10\.0\.0\.3/);
  assert.deepEqual(linksIn(files.final), ['0=10.0.0.102']);
});

test('a new subnet takes the gateway along, and a new link the free interface', () => {
  const [moved, added] = [moveSubnet(), addLink()].map(
    (request) => mustPlan(inventCluster(), request).nodes[0]?.move?.storing,
  );
  assert.ok(moved?.kind === 'edit' && added?.kind === 'edit');
  assert.match(moved.text, /\taddress 10\.9\.0\.1\/16\n\tgateway 10\.9\.0\.254\n/);
  assert.match(added.text, /\nauto eno3\niface eno3 inet static\n\taddress 10\.5\.0\.1\/24\n/);
});

test('a request that cannot work is refused with the reason', () => {
  const eight = confOf(['10.0.0', ...[1, 2, 3, 4, 5, 6, 7].map((link) => `10.7.${link}`)]);
  const cases = [
    [inventCluster(), moveNode('10.0.0.3'), /pve3 already has 10.0.0.3/],
    [inventCluster(), moveNode('10.0.0.254'), /is the gateway/],
    [inventCluster(), moveNode('10.0.0.255'), /not a host address/],
    [inventCluster(), moveNode('10.0.0.010'), /not valid/],
    [inventCluster(), moveNode('10.0.0.9; reboot'), /not valid/],
    [inventCluster(), moveNode('fd00::2/64'), /Only IPv4/],
    [inventCluster(), moveNode('10.0.0.9', '10.0.0.77'), /does not have/],
    [inventCluster(), moveNode('10.3.0.2/24', '10.0.1.2'), /different subnet than pve1 and pve3/],
    [inventCluster(), moveSubnet(null), /Enter the gateway/],
    [inventCluster(), moveSubnet('10.0.0.254'), /Enter the gateway/],
    [inventCluster(), addLink('eno1'), /no free interface eno1/],
    [inventCluster(), addLink('eno3', '10.0.1'), /already has/],
    [
      inventCluster(['address 4: eno3 inet 10.4.0.2 peer 10.4.0.1/32 scope global']),
      moveNode('10.4.0.9', '10.4.0.2'),
      /point-to-point/,
    ],
    [
      inventCluster(['address 4: eno3 inet 10.0.1.2/24 scope global']),
      moveNode('10.0.1.9', '10.0.1.2'),
      /on eno2 and eno3/,
    ],
    [inventCluster(['taken']), moveNode(), /Another host responds/],
    [inventCluster(['staged']), moveNode(), /interfaces\.new/],
    [inventCluster(['trial']), moveNode(), /earlier change has not ended on pve2/],
    [inventCluster(['missing flock']), moveNode(), /missing flock/],
    [inventCluster(['route 10.8.0.0/24 via 10.0.0.9 dev vmbr0']), moveSubnet(), /route "10.8.0.0\/24 via/],
    [
      inventCluster(['address 4: eno3 inet 10.4.0.2/24 scope global dynamic eno3']),
      moveNode('10.4.0.9', '10.4.0.2'),
      /DHCP/,
    ],
    [inventCluster([fileLine('hosts', '/etc/hosts', '127.0.0.1 localhost\n')]), moveNode(), /through DNS/],
    [inventCluster([], confOf().replace('name: pve3', '')), moveNode(), /needs a name/],
    [inventCluster([], eight), moveNode(), /All links are in use/],
    [inventCluster([], confOf().replace('  version: 2', '  transport: udpu\n  version: 2')), moveNode(), /knet/],
  ] as const;
  for (const [cluster, request, reason] of cases) {
    const planned = planAddressChange(cluster, request);
    assert.match(planned.ok ? 'accepted' : planned.error, reason);
  }
});

test('other programs get exact commands', () => {
  const commandsFor = (...extra: string[]) => {
    const storing = mustPlan(inventCluster(extra), moveSubnet()).nodes[1]?.move?.storing;
    return storing?.kind === 'manual' ? storing.commands : assert.fail();
  };
  assert.deepEqual(
    commandsFor(
      'networkmanager vmbr0 1f0e',
      'file 10.0.0.2 /etc/NetworkManager/system-connections/Wired 1.nmconnection',
    ),
    [
      'nmcli connection modify 1f0e -ipv4.addresses 10.0.0.2/24 +ipv4.addresses 10.9.0.2/16 ipv4.gateway 10.9.0.254',
      'nmcli device reapply vmbr0',
    ],
  );
  assert.deepEqual(
    commandsFor('networkd vmbr0 /run/systemd/network/10-netplan-vmbr0.network', 'file 10.0.0.2 /etc/netplan/00.yaml'),
    [
      String.raw`sed -i 's#\b10\.0\.0\.2/24\b#10.9.0.2/16#; /[Gg]ateway\|via/s#\b10\.0\.0\.254\b#10.9.0.254#' /etc/netplan/00.yaml`,
      'netplan apply',
    ],
  );
});

test('our agent moves the link itself, also without knet', () => {
  const conf = confOf().replace('  version: 2', '  transport: udpu\n  version: 2');
  const { isNewLink, link, spare } = mustPlan(inventCluster([], conf, 'agent'), moveNode());
  assert.deepEqual([link, isNewLink, spare], [0, false, null]);
});

test('all hooks with the old address are named at once, and the plan reminds of them once they are commented out', () => {
  const hooks = [5001, 5002, 5003].map(
    (port) => `post-up iptables -A INPUT -d 10.0.0.2 -p tcp --dport ${port} -j DROP`,
  );
  const planWith = (prefix: string) => {
    const text = `iface vmbr3 inet manual\n# 10.0.0.2 is the host\n${hooks.map((hook) => `${prefix}${hook}\n`).join('')}`;
    return planAddressChange(
      inventCluster([fileLine('interfaces', '/etc/network/interfaces.d/nat', text)]),
      moveNode(),
    );
  };
  const refused = planWith('\t');
  assert.match(refused.ok ? '' : refused.error, /lines 3, 4 and 5 of \S+nat also use 10\.0\.0\.2\. .* 5001 /);
  const planned = planWith('#\t');
  const reminder = planned.ok ? planned.value.uses.find(({ id }) => id === 'disabled-lines') : undefined;
  assert.match(reminder?.detail ?? '', /lines 3, 4 and 5 of \S+nat on pve2/);
  assert.ok(mustPlan(inventCluster(), moveNode()).uses.every(({ id }) => id !== 'disabled-lines'));
});

test('the refusals of all nodes come at once', () => {
  const cluster = inventCluster();
  const nodes = cluster.nodes.map((node) => ({ ...node, network: { ...node.network, hasStagedChanges: true } }));
  const planned = planAddressChange({ ...cluster, nodes }, moveSubnet());
  assert.match(planned.ok ? '' : planned.error, /pve1 has pending.* pve2 has pending.* pve3 has pending/);
});

test('the refusal of a hook of SDN says that the file is generated', () => {
  const text = 'iface vnet1\n\tpost-up iptables -t nat -A POSTROUTING -j SNAT --to-source 10.0.0.2\n';
  const cluster = inventCluster([fileLine('interfaces', '/etc/network/interfaces.d/sdn', text)]);
  const planned = planAddressChange(cluster, moveNode());
  assert.match(planned.ok ? '' : planned.error, /line 2 .* SDN generates/);
});

test('Add link leaves the file of SDN alone', () => {
  const sdn = fileLine(
    'interfaces',
    '/etc/network/interfaces.d/sdn',
    'auto guests\niface guests\n\tbridge_ports none\n',
  );
  const nic = 'link 7: guests: <BROADCAST,MULTICAST,UP> mtu 1500 \\    link/ether 02:00:00:00:00:07';
  const { network } = inventCluster([sdn, nic]).nodes[1] ?? assert.fail();
  const planned = planStoring(network, {
    device: 'guests',
    from: null,
    to: { address: '10.5.0.2', prefix: 24 },
    gateway: null,
  });
  assert.match(planned.ok ? 'accepted' : planned.error, /^SDN generates \/etc\/network\/interfaces\.d\/sdn/);
});

// The netplan commands were checked with netplan 0.106 of Debian 12: "netplan set --root-dir", and then its generator.
test('the commands for a new link fit the kind of its interface', () => {
  const commandFor = (link: string, ...facts: string[]): string => {
    const network = readNodeNetwork(
      [
        `link 3: ${link}: <BROADCAST,MULTICAST,UP> mtu 1500 link/ether 02:00:00:00:00:01`,
        'networkd eno1 /run/systemd/network/10-netplan-eno1.network',
        ...facts,
      ].join('\n'),
    );
    const device = link.replace(/@.*/, '');
    const planned = planStoring(network, {
      device,
      from: null,
      to: { address: '10.5.0.2', prefix: 24 },
      gateway: null,
    });
    return planned.ok ? ((planned.value.kind === 'manual' ? planned.value.commands[0] : '') ?? '') : planned.error;
  };
  const defined = (device: string, id = device): string =>
    `networkd ${device} /run/systemd/network/10-netplan-${id}.network`;
  const netplan = (key: string): string => `netplan set '${key}.addresses=[10.5.0.2/24]'`;
  assert.equal(commandFor('eno1.20@eno1', 'kind eno1.20 vlan', defined('eno1.20')), netplan('vlans.eno1\\.20'));
  assert.equal(commandFor('bond0', 'kind bond0 bond', defined('bond0')), netplan('bonds.bond0'));
  assert.equal(commandFor('br0', 'kind br0 bridge', defined('br0')), netplan('bridges.br0'));
  assert.equal(commandFor('eno2', defined('eno2', 'lan')), netplan('ethernets.lan'));
  assert.equal(commandFor('eth1@if9'), netplan('ethernets.eth1'));
  assert.match(commandFor('bond0', 'kind bond0 bond'), /netplan does not define the bond bond0/);
  assert.match(commandFor('mv0@eno1', defined('mv0')), /does not know how netplan defines mv0/);
  assert.match(commandFor('eno2', defined('eno2', 'eno1')), /also configures eno1/);
  assert.match(commandFor('bond0', 'kind bond0 bond', 'networkmanager bond0 1f0e'), /^nmcli connection modify 1f0e /);
  assert.match(commandFor('bond0', 'kind bond0 bond', 'networkmanager bond0 '), /no active profile/);
  assert.match(commandFor('eno2', 'networkmanager eno2 '), /^nmcli connection add type ethernet ifname eno2 /);
});

test('a link whose names also have IPv6 addresses uses those, unless ip_version prefers IPv4', () => {
  const names = confOf().replaceAll(/10\.0\.0\.(\d)/g, 'pve$1');
  const linkOf = (conf: string) => mustPlan(inventCluster(['resolved pve2 fd00::2 10.0.0.2'], conf), moveNode()).link;
  assert.deepEqual(
    [linkOf(names), linkOf(names.replace('  version: 2', '  ip_version: ipv4-6\n  version: 2'))],
    [null, 0],
  );
});
