/** The outputs are written after those of iproute2 6.1, nftables 1.0.6 and iptables 1.8.9. repair-network.long.test.ts has the real ones. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { cmapOf } from '../../../agent/core/conf/cmap.ts';
import { rosterOf } from '../../../agent/core/repair/roster.ts';
import { diagnoseNetwork } from '../../../agent/core/repair/network/diagnose.ts';
import { findIptablesDrop } from '../../../agent/core/health/link-causes/iptables.ts';
import { findNftDrops } from '../../../agent/core/health/link-causes/nftables.ts';
import type { Packet } from '../../../agent/core/health/link-causes/packet-filter.ts';
import type { RepairPlan } from '../../../agent/core/repair/plan-types.ts';
import { listNetworkQuestions, readNetwork } from '../../../agent/core/read-host/full-check/network-questions.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { HostState } from './simulated-host.ts';

const ADDRESSES = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];
const nic = (id: number, flags = 'UP,LOWER_UP', mtu = 1500): string =>
  `2: eth0: <BROADCAST,${flags}> mtu ${mtu} qdisc fq_codel state UP\\    link/ether 02:00:00:00:00:0${id} brd ff:ff:ff:ff:ff:ff`;
const routes = (route: string, match: string): string =>
  ADDRESSES.map((address) => `${address}|${route.replace('%', address)}|${match}`).join('\n');
const DROP_ALL = '*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp -m udp --dport 5405 -j DROP\nCOMMIT';

type Outputs = Readonly<Record<string, string>>;

/** n3 is cut off. */
function planWith(own: Outputs, others: Outputs = {}, change: Partial<HostState> = {}): RepairPlan {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.node(2).network = 1;
  const evidence = cluster.evidence(({ hostname, ring }) => {
    const id = Number(hostname.slice(1));
    const outputs = {
      nics: nic(id),
      routes: routes('% dev eth0 uid 0', '192.0.2.0/24 dev eth0 proto kernel'),
      sockets: `UNCONN 0 0 192.0.2.${id}:5405 0.0.0.0:* users:(("corosync",pid=9,fd=27))`,
      ...(id === 3 ? own : others),
    };
    const answers = Object.entries(outputs).map(
      ([name, text]) => [`network-${name}`, { kind: 'said', code: 0, text }] as const,
    );
    const keys = [`runtime.members.${id}.status`, `runtime.members.${id}.ip`] as const;
    const cmap = new Map(ring?.cmap).set(keys[0], 'joined').set(keys[1], `r(0) ip(192.0.2.${id})`);
    return {
      network: readNetwork(new Map(answers), ADDRESSES),
      ring: ring && { ...ring, cmap },
      ...(id === 3 && change),
    };
  });
  return cluster.plan({}, evidence);
}

const summarize = ({ causes }: RepairPlan): string[] =>
  causes.flatMap(({ commands = [], title }) => [
    title,
    ...commands.map(({ command, where }) => `${where}: ${command}`),
  ]);

test('the first check that fails is named with its node and its command, and the app changes nothing', () => {
  const cases: [Outputs, Outputs, string[]][] = [
    [{ nics: nic(3, 'MULTICAST'), iptables: DROP_ALL }, {}, ['The interface eth0 is down', 'ip link set eth0 up']],
    [
      {
        nics: `${nic(3)}\n3: eno1: <NO-CARRIER,UP> mtu 1500 master eth0\n4: tap100i0: <UP,LOWER_UP> mtu 1500 master eth0`,
      },
      {},
      ['There is no carrier on eno1'],
    ],
    [
      { routes: routes('RTNETLINK answers: Network is unreachable', '') },
      {},
      ['There is no route to 192.0.2.0/24', 'ip route replace 192.0.2.0/24 dev eth0 src 192.0.2.3'],
    ],
    [
      {
        routes: routes('% dev vpn0 table 52 uid 0', '192.0.2.0/24 dev vpn0 table 52'),
        rules: '0:\tfrom all lookup local\n5270:\tfrom all lookup 52',
      },
      {},
      ['A policy rule sends the cluster traffic through vpn0', 'ip rule add priority 5269 to 192.0.2.0/24 lookup main'],
    ],
    [
      {},
      { neighbors: '192.0.2.3 dev eth0 lladdr 02:00:00:00:00:99 REACHABLE' },
      ['The address 192.0.2.3 is in use twice'],
    ],
    [{}, { neighbors: '192.0.2.3 dev eth0 FAILED' }, ['No ARP or neighbor reply comes from eth0']],
    [
      { iptables: DROP_ALL },
      {},
      [
        'The firewall drops incoming packets to UDP port 5405',
        'iptables -I INPUT -p udp -s 192.0.2.0/24 --dport 5405 -j ACCEPT',
      ],
    ],
    [{ sockets: '' }, {}, ['Corosync is not listening on 192.0.2.3, UDP port 5405', 'systemctl restart corosync']],
    [{ nics: nic(3, 'UP,LOWER_UP', 9000) }, {}, ['The MTU of eth0 differs', 'ip link set eth0 mtu 1500']],
  ];
  for (const [own, others, [title, command]] of cases) {
    const plan = planWith(own, others);
    assert.deepEqual(summarize(plan), [`Link 0: ${title} on n3`, ...(command === undefined ? [] : [`n3: ${command}`])]);
    assert.deepEqual(plan.steps, []);
  }
});

test('a bridge or bond that leads to no NIC is not taken for a cable fault', () => {
  const device = (name: string, flags: string, rest = ''): string =>
    `9: ${name}: <${flags}> mtu 1500 ${rest} state UP\\    link/ether 02:00:00:00:01:00`;
  const empty = nic(3, 'NO-CARRIER,UP');
  const renamed = device('enp5s0', 'BROADCAST');
  const guest = device('tap100i0', 'UP,LOWER_UP', 'master eth0');
  const bond = device('bond0', 'NO-CARRIER,UP', 'master eth0');
  const vlan = empty.replace('eth0:', 'eth0@vmbr0:');
  const cases: [nics: string[], stacks: string, title: string][] = [
    [[empty, renamed], 'F eth0 enp4s0', 'The port enp4s0 of eth0 does not exist'],
    [[nic(3), guest, renamed], 'F eth0 enp4s0', 'The port enp4s0 of eth0 does not exist'],
    [[empty, renamed], 'F eth0 enp4s0.20', 'The port enp4s0 of eth0 does not exist'],
    [[empty, bond], 'F eth0 bond0\nF bond0 eno1 eno2', 'The ports eno1 and eno2 of bond0 do not exist'],
    [[empty], 'F eth0 bond0\nF bond0 eno1 eno2', 'The ports eno1 and eno2 of eth0 do not exist'],
    [[vlan, device('vmbr0', 'NO-CARRIER,UP')], 'F vmbr0 enp4s0', 'The port enp4s0 of vmbr0 does not exist'],
    [[empty, `${renamed}\\    altname enp4s0`], 'F eth0 enp4s0', 'enp4s0 is not attached to eth0'],
    [[empty], 'F eth0 regex en.*\n- eth0', 'No NIC is attached to eth0'],
    [[empty], '- eth0', 'No NIC is attached to eth0'],
    // These keep their own causes: ifdown of the bridge and of its port, and a cable that is pulled.
    [[nic(3, 'MULTICAST')], 'F eth0 enp4s0', 'The interface eth0 is down'],
    [[empty, device('eno1', 'BROADCAST', 'master eth0')], 'F eth0 eno1', 'The interface eno1 is down'],
    [[empty, device('eno1', 'NO-CARRIER,UP', 'master eth0')], 'F eth0 eno1', 'There is no carrier on eno1'],
    [[empty], '', 'There is no carrier on eth0'],
  ];
  for (const [nics, stacks, title] of cases)
    assert.equal(summarize(planWith({ nics: nics.join('\n'), stacks }))[0], `Link 0: ${title} on n3`);
});

test('the missing port is read from /etc/network/interfaces, and the NIC that is not in use is named', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-network-'));
  t.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'network'));
  const text =
    'iface eth0 inet static\n\t#bridge-ports eno1\n\tbridge-ports enp4s0 # uplink\niface vmbr1 inet manual\n\tbridge_ports none\n';
  writeFileSync(join(root, 'network/interfaces'), text);
  const { command } = listNetworkQuestions([]).find(({ name }) => name === 'network-stacks') ?? assert.fail();
  const printed = execFileSync('sh', ['-c', command.replace(/ \/(etc|sys)\//g, ` ${root}/`)], { encoding: 'utf8' });
  const nics = `${nic(3, 'NO-CARRIER,UP')}\n${nic(4, 'MULTICAST').replace('eth0', 'enp5s0')}`;
  const [cause] = planWith({ nics, stacks: printed.replaceAll(root, '/etc') }).causes;
  assert.deepEqual(cause?.details, [
    'n3: /etc/network/interfaces needs enp4s0 for eth0, but "ip link" lists no such interface. Not in use: enp5s0.',
  ]);
  assert.doesNotMatch(cause.advice ?? assert.fail(), /cable/);
});

test('Corosync is not expected to listen on an address that reloads have taken out of its nodelist', () => {
  const { conf: text } = new SimulatedCluster('pacemaker', 3);
  const cmap = new Map(cmapOf(text))
    .set('runtime.members.3.status', 'joined')
    .set('runtime.members.3.ip', 'r(0) ip(192.0.2.3)')
    .set('nodelist.node.2.ring0_addr', '198.51.100.3');
  const plan = planWith(
    { sockets: '' },
    {},
    {
      ring: {
        text,
        nodeId: 3,
        expectedVotes: 3,
        cmap,
        members: [3],
        connectedLinks: [],
        isQuorate: false,
        totalVotes: 1,
      },
    },
  );
  assert.doesNotMatch(summarize(plan).join(), /not listening/);
  assert.ok(plan.steps.length > 0);
});

test('an address that the network configuration still has is assigned again, and corosync.conf keeps it', () => {
  const addresses = [{ interface: 'eth1', address: '198.51.100.3', prefix: 24 }];
  const plan = planWith({ configured: '/etc/network/interfaces eth0 192.0.2.3/24' }, {}, { addresses });
  assert.deepEqual(summarize(plan), [
    'Link 0: The address 192.0.2.3 is missing on n3',
    'n3: ip address add 192.0.2.3/24 dev eth0',
  ]);
  assert.match(plan.conf.text, /192\.0\.2\.3/);
});

test('the NIC and the prefix of a missing address are read from each kind of network configuration', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-network-'));
  t.after(() => rmSync(root, { recursive: true }));
  const { command } = listNetworkQuestions([]).find(({ name }) => name === 'network-configured') ?? assert.fail();
  const addresses = [{ interface: 'eth1', address: '198.51.100.3', prefix: 24 }];
  const diagnose = (file: string, text: string): string => {
    const path = join(root, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    const configured = execFileSync('sh', ['-c', command.replaceAll(' /etc/', ` ${root}/`)], { encoding: 'utf8' });
    rmSync(path);
    const [cause] = planWith({ configured }, {}, { addresses }).causes;
    return cause?.commands?.[0]?.command ?? cause?.advice?.replace(root, '') ?? '';
  };
  const netplan = (device: string): string =>
    `network:\n  ethernets:\n    eth9:\n      nameservers:\n        addresses: [192.0.2.3]\n\n    ${device}\n  version: 2\n`;
  for (const [file, text] of [
    [
      'sysconfig/network-scripts/ifcfg-ring',
      'PREFIX=16\nIPADDR=10.0.0.3\nIPADDR1="192.0.2.3"\nPREFIX1=28\nDEVICE=eth0\n',
    ],
    ['sysconfig/network-scripts/ifcfg-eth0', 'NETMASK=255.255.255.240\nIPADDR=192.0.2.3\n'],
    ['sysconfig/network/ifcfg-eth0', "IPADDR_a='192.0.2.3'\nPREFIXLEN_a='28'\n"],
    [
      'network/interfaces',
      'iface eth0 inet static\n\taddress 192.0.2.3\n\tnetmask 255.255.255.240\niface eth1 inet static\n\tnetmask 8\n',
    ],
    ['systemd/network/ring.network', '[Match]\nName=eth0\n[Network]\nAddress=192.0.2.3/28\n'],
    [
      'NetworkManager/system-connections/ring',
      '[connection]\ninterface-name=eth0\n[ipv4]\naddress1=192.0.2.3/28,192.0.2.14\n',
    ],
    ['netplan/ring.yaml', netplan('eth0:\n      addresses: [10.0.0.3/8, "192.0.2.3/28"]')],
    [
      'netplan/ring.yaml',
      netplan(
        'ring:\n      addresses:\n      - 192.0.2.3/28\n      match:\n        driver: ixgbe\n      set-name: eth0',
      ),
    ],
  ] as const)
    assert.equal(diagnose(file, text), 'ip address add 192.0.2.3/28 dev eth0', text);
  const unnamed = netplan('ring:\n      match:\n        driver: ixgbe\n      addresses: [192.0.2.3/28]');
  assert.match(diagnose('netplan/ring.yaml', unnamed), /^Apply \/netplan\/ring.yaml again/);
  assert.match(diagnose('sysconfig/network/ifcfg-eth0', 'IPADDR=192.0.2.3\n'), /^Apply /);
});

test('the MAC addresses of Azure, proxy ARP and InfiniBand are not taken for a duplicate address', () => {
  const seen = (mac: string, addresses = ['192.0.2.3']): Outputs => ({
    neighbors: addresses.map((address) => `${address} dev eth0 lladdr ${mac} REACHABLE`).join('\n'),
  });
  const port = 'fe:80:00:00:00:00:00:00:00:02:c9:03:00:0f:5b:31';
  const infiniband = { nics: nic(3).replace(/link\/ether \S+/, `link/infiniband 80:00:02:08:${port}`) };
  for (const [own, others] of [
    [{}, seen('12:34:56:78:9a:bc')],
    [{}, seen('02:00:00:00:00:99', ADDRESSES)],
    [infiniband, seen(`00:00:02:09:${port}`)],
  ] as const) {
    assert.match(summarize(planWith({ ...own, iptables: DROP_ALL }, others))[0] ?? '', /The firewall drops/);
    assert.equal(planWith(own, others).causes[0]?.kind, 'unknown');
  }
  assert.match(
    summarize(planWith(infiniband, seen(`80:00:02:08:${port.replace(/31$/, '99')}`))).join(),
    /in use twice/,
  );
});

test('the firewall of Proxmox VE gets a rule in its own configuration, because it discards all others', () => {
  const place = { family: 'inet', table: 'proxmox-firewall' };
  const nftables = JSON.stringify({
    nftables: [{ chain: { ...place, name: 'input', hook: 'input', policy: 'drop' } }],
  });
  const iptables =
    '*filter\n:INPUT ACCEPT [0:0]\n:PVEFW-HOST-IN - [0:0]\n-A INPUT -j PVEFW-HOST-IN\n-A PVEFW-HOST-IN -j DROP\nCOMMIT';
  const add = (node: string): string =>
    `pvesh create /nodes/${node}/firewall/rules --type in --source 192.0.2.0/24 --proto udp --dport 5405 --action ACCEPT --enable 1`;
  assert.deepEqual(summarize(planWith({ nftables })).slice(1), [
    `n3: (trap 'systemctl start proxmox-firewall' EXIT; systemctl stop proxmox-firewall && timeout 120 sh -c 'until ${add('n3')}; do sleep 3; done')`,
  ]);
  assert.deepEqual(summarize(planWith({}, { iptables })).slice(1), [`n1: ${add('n1')}`, `n2: ${add('n2')}`]);
});

test('a split without a failed check stays unknown, and says what was checked', () => {
  const [cause] = planWith({}).causes;
  assert.deepEqual([cause?.kind, cause?.commands], ['unknown', undefined]);
  assert.match(cause?.details.join() ?? '', /These checks found nothing: bridge and bond ports, carrier/);
});

test('the second ring of the bundled engine is diagnosed on its own port while the first one works', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const text = cluster.conf
    .replace(/ring0_addr: 192\.0\.2\.(\d)/g, '$&\n    ring1_addr: 198.51.100.$1')
    .replace('secauth: on', '$&\n  rrp_mode: passive\n  transport: udpu');
  const evidence = cluster.evidence(({ addresses, hostname }) => {
    const id = Number(hostname.slice(1));
    const outputs = { nics: nic(id), ...(id === 3 && { iptables: DROP_ALL }) };
    const answers = Object.entries(outputs).map(
      ([name, output]) => [`network-${name}`, { kind: 'said', code: 0, text: output }] as const,
    );
    const second = { address: `198.51.100.${id}`, interface: 'eth0', prefix: 24 };
    return { addresses: [...addresses, second], network: readNetwork(new Map(answers), []) };
  });
  assert.deepEqual(
    diagnoseNetwork(text, rosterOf(text, evidence.hosts).members).causes.map(({ title }) => title),
    ['Link 1: The firewall drops incoming packets to UDP port 5405 on n3'],
  );
});

test('a clone that has taken the address of a node with the bundled engine is named', () => {
  const cluster = new SimulatedCluster('agent', 3);
  cluster.node(2).network = 1;
  const evidence = cluster.evidence(({ hostname, ring }) => {
    const id = Number(hostname.slice(1));
    const neighbors = id === 3 ? '' : '192.0.2.3 dev eth0 lladdr 02:00:00:00:00:99 REACHABLE';
    const answers = Object.entries({ nics: nic(id), neighbors }).map(
      ([name, text]) => [`network-${name}`, { kind: 'said', code: 0, text }] as const,
    );
    return { ring: ring && { ...ring, cmap: null }, network: readNetwork(new Map(answers), []) };
  });
  assert.deepEqual(summarize(cluster.plan({}, evidence)), ['Link 0: The address 192.0.2.3 is in use twice on n3']);
});

test('a clone that has replaced a node in the ring is named when both are hosts of the app', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const planBeside = (change: (first: HostState) => Partial<HostState>): RepairPlan => {
    const withSecond = (hosts: HostState[]): HostState[] => [
      ...hosts,
      ...hosts.slice(0, 1).map((first) => ({ ...first, id: 'second', ...change(first) })),
    ];
    return cluster.plan({}, cluster.evidence(undefined, withSecond));
  };
  const plan = planBeside(({ addresses, ring }) => ({
    addresses: [{ interface: 'eth1', address: '198.51.100.1', prefix: 24 }, ...addresses],
    ring: ring && { ...ring, members: [1], isQuorate: false, totalVotes: 1 },
  }));
  assert.deepEqual([summarize(plan), plan.steps.length], [['The address 192.0.2.1 of n1 is in use twice'], 0]);
  assert.deepEqual(plan.causes[0]?.details, [
    'The hosts root@192.0.2.1 and root@198.51.100.1 both have this address and the name n1.',
  ]);
  assert.deepEqual(planBeside(() => ({})).causes, [], 'one machine that was added twice is no clone');
});

test('a clone with other addresses is not taken for a node whose address has changed', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const addresses = [{ interface: 'eth0', address: '192.0.2.44', prefix: 24 }];
  const withClone = (hosts: HostState[]): HostState[] => [
    { ...(hosts[0] ?? assert.fail()), id: 'clone', addresses, ring: null },
    ...hosts,
  ];
  const { causes, steps } = cluster.plan({}, cluster.evidence(undefined, withClone));
  assert.deepEqual(
    [causes.map(({ kind }) => kind), steps.map(({ action, hostId }) => `${hostId} ${action.kind}`)],
    [['not-a-member'], ['clone separate-clone', 'clone separate-clone']],
  );
});

test('a node with changes of its own is held before the network is fixed', () => {
  const store = { generation: 0, counter: 99, entries: new Map([['resource own', { stamp: '', changedAt: null }]]) };
  const { causes, protection } = planWith({ iptables: DROP_ALL }, {}, { store });
  assert.deepEqual([protection?.held, causes.flatMap(({ commands = [] }) => commands)], [['n3'], []]);
});

const PACKET: Packet = {
  hook: 'input',
  device: 'eth0',
  source: '192.0.2.1',
  destination: '192.0.2.3',
  port: 5405,
  state: 'new',
};

test('iptables drops a packet only when no rule before may accept it', () => {
  const drops = (...rules: string[]): boolean =>
    findIptablesDrop(
      ['*filter', ':INPUT DROP [0:0]', ':ring - [0:0]', ...rules.map((rule) => `-A ${rule}`)].join('\n'),
      PACKET,
    ) !== null;
  assert.ok(
    drops('INPUT -i lo -j ACCEPT', 'INPUT -p tcp -m tcp --dport 5405 -j ACCEPT', 'INPUT ! -s 192.0.2.0/24 -j ACCEPT'),
  );
  assert.ok(
    drops(
      'INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT',
      'INPUT -j ring',
      'ring -m comment --comment "a -j ACCEPT" -j LOG',
    ),
  );
  assert.ok(!drops('INPUT -j ring', 'ring -i eth+ -p udp -m multiport --dports 22,5404:5412 -j ACCEPT'));
  assert.ok(!drops('INPUT -m set --match-set nodes src -j ACCEPT'));
});

test('nftables follows jumps, sets and verdict maps', () => {
  const place = { family: 'inet', table: 'filter' };
  const match = (left: object, right: unknown) => ({ match: { op: '==', left, right } });
  const port = { payload: { protocol: 'udp', field: 'dport' } };
  const drops = (...rules: [chain: string, ...statements: object[]][]): boolean => {
    const nftables = [
      { chain: { ...place, name: 'input', hook: 'input', policy: 'accept' } },
      { set: { ...place, name: 'nodes', elem: [{ prefix: { addr: '192.0.2.0', len: 24 } }] } },
      ...rules.map(([chain, ...expr], handle) => ({ rule: { ...place, chain, handle, expr } })),
      { rule: { ...place, chain: 'input', handle: 99, expr: [{ reject: null }] } },
    ];
    return findNftDrops(JSON.stringify({ nftables }), PACKET).length > 0;
  };
  const accept = { accept: null };
  assert.ok(drops(['input', match(port, { set: [53, { range: [5406, 5412] }] }), accept]));
  assert.ok(drops(['input', { vmap: { key: { ct: { key: 'state' } }, data: { set: [['established', accept]] } } }]));
  assert.ok(
    !drops(
      ['input', { jump: { target: 'ring' } }],
      ['ring', match({ payload: { protocol: 'ip', field: 'saddr' } }, '@nodes'), accept],
    ),
  );
  assert.ok(!drops(['input', match({ meta: { key: 'mark' } }, 1), accept]));
  const protocol = { meta: { key: 'l4proto' } };
  assert.ok(drops(['input', match(protocol, { set: [1, 58] }), accept], ['input', match(protocol, 6), accept]));
  assert.ok(!drops(['input', match(protocol, 17), accept]));
  const countDrops = (chain: object): number =>
    findNftDrops(
      JSON.stringify({ nftables: [{ chain: { ...place, name: 'early', policy: 'drop', ...chain } }] }),
      PACKET,
    ).length;
  const ingress = { family: 'netdev', hook: 'ingress' };
  assert.deepEqual(
    [
      { hook: 'prerouting' },
      { ...ingress, dev: PACKET.device },
      { ...ingress, dev: 'other0' },
      { hook: 'forward' },
    ].map(countDrops),
    [1, 1, 0, 0],
  );
  assert.deepEqual(findNftDrops('nft: unrecognized option', PACKET), []);
});

test('a firewall with a rule that is not understood is a suspect when nothing else explains a split', () => {
  const plan = planWith({
    iptables: '*filter\n:INPUT DROP [0:0]\n-A INPUT -m set --match-set admins src -j ACCEPT\nCOMMIT',
  });
  assert.deepEqual(summarize(plan), [
    'Link 0: The firewall may drop incoming packets to UDP port 5405 on n3',
    'n3: iptables -I INPUT -p udp -s 192.0.2.0/24 --dport 5405 -j ACCEPT',
    'No known cause found for n3',
  ]);
  assert.doesNotMatch(JSON.stringify(plan.causes), /found nothing/);
});
