/** Every use of an old address follows, blocks, or needs a confirmation that names it. The facts are invented, and are those of pve2. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listOldTexts } from '../../../agent/core/changes/addresses/address-uses.ts';
import { listFollowUps, planAddressChange } from '../../../agent/core/changes/addresses/plan-address-change.ts';
import type { AddressChangeRequest } from '../../../agent/core/changes/addresses/plan-moves.ts';
import { withDevice } from '../../../agent/core/conf/device.ts';
import {
  addLink,
  cibLine,
  confOf,
  inventCluster,
  moveNode,
  moveSubnet,
  mustPlan,
  primitive,
  textLine,
} from './invented-nodes.ts';

const USUAL = ['interfaces', 'corosync', 'hosts', 'proxmox', 'app', 'outside', 'outcomes'];

/** Returns a line for each use. One that needs a confirmation has the subjects of its label. */
function judge(request: AddressChangeRequest, facts: string | readonly string[], conf = confOf()): string {
  const { confirmations, uses } = mustPlan(inventCluster([facts].flat(), conf), request);
  const describe = ({ id, verdict }: (typeof uses)[number]): string => {
    const label = confirmations.find((confirmation) => confirmation.id.startsWith(`${id}:`))?.text;
    return label === undefined ? `${id} ${verdict}` : `${id}: ${label.slice(label.indexOf(': ') + 2)}`;
  };
  return uses.flatMap((use) => (USUAL.includes(use.id) ? [] : describe(use))).join('\n');
}

type Case = readonly [facts: string | readonly string[], expected: string];

function check(request: AddressChangeRequest, cases: readonly Case[]): void {
  assert.deepEqual(
    cases.map(([facts]) => judge(request, facts)),
    cases.map(([, expected]) => expected),
  );
}

const users = (program: string): string => (program === '' ? '' : ` users:(("${program}",pid=7,fd=3))`);
const connected = (local: string, peer: string, program = ''): string =>
  `socket tcp ESTAB 0 0 ${local} ${peer}${users(program)}`;
const listening = (local: string, program = ''): string => `socket tcp LISTEN 0 64 ${local} *:*${users(program)}`;
const storage = (text: string): string => textLine('storage.cfg', text.replaceAll('; ', '\n\t'));
const datacenter = (text: string): string => textLine('datacenter.cfg', text);
const vip = (parameters: Readonly<Record<string, string>>, role?: string): string =>
  cibLine(primitive('vip', 'ocf:IPaddr2', { ip: '10.0.0.50', ...parameters }, role));

test('a plain cluster gets a plain plan', () => {
  const facts = [
    connected('10.0.0.2:22', '10.0.0.200:50000', 'sshd'),
    connected('[::ffff:10.0.0.2]:8006', '[::ffff:10.0.0.77]:50001', 'pveproxy'),
    listening('0.0.0.0:22', 'sshd'),
    listening('0.0.0.0:111', 'rpcbind'),
    'socket udp UNCONN 0 0 10.0.0.2:5405 0.0.0.0:* users:(("corosync",pid=7,fd=3))',
    storage('dir: local; path /var/lib/vz\n\nzfspool: tank; pool nas; nodes pve1,pve2'),
    ...['10.0.0.2/24', '10.0.0.254', '10.0.0.0', '10.0.1.2/24'].map((text) => `file ${text} /etc/network/interfaces`),
    ...['/etc/hosts', '/etc/issue', '/etc/corosync/corosync.conf.bak'].map((path) => `file 10.0.0.2 ${path}`),
    'file 10.0.0.0/8 /etc/pve/firewall/cluster.fw',
    'file 10.0.0.2.1 /etc/versions',
  ];
  for (const request of [moveNode(), moveSubnet()]) assert.equal(judge(request, facts), 'connections follows');
  const plan = mustPlan(inventCluster(facts), moveNode());
  assert.deepEqual(
    plan.uses.map(({ id }) => id),
    ['interfaces', 'corosync', 'hosts', 'proxmox', 'app', 'connections', 'outside'],
  );
  assert.deepEqual(plan.confirmations, []);
});

test('connections and listeners', () => {
  check(moveNode(), [
    [connected('10.0.0.2:2049', '10.0.0.3:871'), 'storage refuses'],
    [[listening('10.0.0.2:2049'), connected('10.0.0.2:2049', '10.7.0.3:445')], 'storage refuses'],
    [connected('10.0.0.2:871', '10.0.0.20:2049'), 'storage-clients: NFS from pve2 to 10.0.0.20:2049'],
    [connected('10.0.0.2:21064', '10.0.0.1:40000'), 'dlm refuses'],
    [connected('10.0.0.2:40000', '10.0.0.30:3121', 'pacemaker-contr'), 'pacemaker-remote refuses'],
    [connected('[::ffff:10.0.0.2]:3366', '[::ffff:10.0.0.1]:40000', 'java'), 'replicated-storage refuses'],
    [connected('10.0.0.2:40000', '10.0.0.1:7001'), 'replicated-storage refuses'],
    [connected('10.0.0.2:49152', '10.0.0.1:49000', 'glusterfsd'), 'replicated-storage refuses'],
    [connected('10.0.0.2:40000', '10.0.0.30:6789'), 'ceph refuses'],
    [connected('10.0.0.2:40000', '10.8.0.1:9999', 'mystery'), 'other-connections: mystery from pve2 to 10.8.0.1:9999'],
    [
      [listening('0.0.0.0:22', 'sshd'), connected('10.0.0.2:22', '10.0.0.3:40000', 'sshd')],
      'other-connections: sshd from 10.0.0.3 to port 22 on pve2',
    ],
    [connected('10.0.1.2:40000', '10.0.1.1:21064'), ''],
    [listening('10.0.0.2:6800', 'ceph-osd'), 'ceph refuses'],
    [listening('10.0.0.2:22', 'sshd'), 'sshd refuses'],
    [listening('10.0.0.2:5432', 'postgres'), 'listeners: postgres on pve2'],
    [listening('[::]:2049'), 'storage-services: NFS on pve2'],
    [listening('*:3366', 'java'), 'storage-services: LINSTOR on pve2'],
    ['dlm', 'dlm refuses'],
  ]);
});

test('the connections of a node that keeps its address count too', () => {
  const moveThird: AddressChangeRequest = {
    kind: 'change',
    nodes: [{ nodeId: 3, from: '10.0.0.3', to: '10.0.0.103' }],
    gateway: null,
  };
  check(moveThird, [
    [connected('10.0.0.2:871', '10.0.0.3:2049'), 'storage refuses'],
    [connected('10.0.0.2:40000', '10.0.0.3:5432', 'psql'), 'other-connections: psql from pve2 to 10.0.0.3:5432'],
    [connected('10.0.0.2:40000', '10.0.0.1:5432', 'psql'), ''],
    [[storage('nfs: iso; server pve3; export /iso'), 'resolved pve3 10.0.0.3'], 'storage refuses'],
    [storage('nfs: nas; server 10.0.0.20; export /a'), ''],
  ]);
});

test('storages and mounts count without a connection, by address and by name', () => {
  const nas = 'nfs: nas; server 10.0.0.20; export /a';
  check(moveNode(), [
    [storage('nfs: iso; server pve2; export /iso'), 'storage refuses'],
    [
      storage('drbd: linstor; controller 10.0.0.1,10.0.0.2'),
      'storage-clients: the storage linstor (10.0.0.1)\nstorage refuses',
    ],
    [storage('newplugin: fast; backend pve2:7000'), 'storage refuses'],
    [
      [storage('nfs: iso; server 10.0.0.2; export /iso; disable'), 'file 10.0.0.2 /etc/pve/storage.cfg'],
      'disabled: the storage iso (10.0.0.2)',
    ],
    ['mount mounts nfs4 files:/srv /srv ,addr=10.0.0.2', 'storage refuses'],
    ['mount fstab cifs //pve2/share /mnt/my\\040share', 'storage refuses'],
    [storage(nas), 'storage-clients: the storage nas (10.0.0.20)'],
    [storage('pbs: backup; server 192.0.2.7'), 'storage-clients: the storage backup (192.0.2.7)'],
    [storage('nfs: nas; server 10.0.1.20; export /a'), ''],
    [[storage('nfs: nas; server gone; export /a'), 'resolved gone'], 'unknown: the storage nas (gone)'],
    [storage('nfs: nas; server 10.0.0.102; export /a'), 'address-named: the storage nas (10.0.0.102)'],
  ]);
  check(moveSubnet(), [
    [[storage(nas), 'file 10.0.0.20 /etc/pve/storage.cfg'], 'left-behind: the storage nas (10.0.0.20)'],
    [
      [
        storage(nas),
        'mount mounts nfs 10.0.0.20:/a /mnt/pve/nas ,addr=10.0.0.20',
        connected('10.0.0.2:871', '10.0.0.20:2049'),
      ],
      'left-behind: the storage nas (10.0.0.20)',
    ],
    [
      [storage('cifs: nas; server nas; share a'), 'resolved nas 10.0.0.20'],
      'left-behind: the storage nas (nas at 10.0.0.20)',
    ],
    [storage('iscsi: san; portal 10.0.0.21:3260'), 'left-behind: the storage san (10.0.0.21)'],
    ['mount fstab fuse.sshfs backup@10.0.0.22:/a /backup', 'left-behind: the mount /backup (10.0.0.22)'],
    [
      cibLine(primitive('fs', 'ocf:Filesystem', { device: '10.0.0.20:/a' })),
      'left-behind: the resource fs (10.0.0.20)',
    ],
  ]);
});

test('a server in the old subnet blocks the change if no route can lead there', () => {
  const cluster = inventCluster([storage('nfs: nas; server 10.0.0.20; export /a')]);
  const nodes = cluster.nodes.map((node) => ({
    ...node,
    network: { ...node.network, routes: node.network.routes.slice(1) },
  }));
  const refusal = mustPlan({ ...cluster, nodes }, moveSubnet(null)).uses.find(({ verdict }) => verdict === 'refuses');
  assert.match(refusal?.detail ?? '', /^The storage nas uses 10\.0\.0\.20\. The nodes have no gateway/);
});

test('resources and fence devices', () => {
  const device = (parameters: Readonly<Record<string, string>>) =>
    cibLine(primitive('power', 'stonith:fence_ipmilan', parameters));
  check(moveNode(), [
    [device({ ip: '10.0.0.2' }), 'fencing refuses'],
    [device({ ip: 'pve2' }), 'resource-parameters: the fence device power (pve2 at 10.0.0.2)'],
    [device({ ip: '10.0.0.92', pcmk_host_list: 'pve1 pve2', plug: 'pve2' }), ''],
    [cibLine(primitive('app', 'ocf:custom', { options: '--peer=10.0.0.2:80' })), 'resources refuses'],
    [
      cibLine(primitive('app', 'ocf:custom', { primary: 'pve2' })),
      'resource-parameters: the resource app (pve2 at 10.0.0.2)',
    ],
    [cibLine(primitive('fs', 'ocf:Filesystem', { device: 'pve2:/a' })), 'storage refuses'],
    [
      cibLine(
        primitive('base', 'ocf:custom', { url: 'http://me@10.0.0.2/' }).replaceAll('primitive', 'template'),
        '<primitive id="app" template="base"/>',
      ),
      'resources refuses',
    ],
    [vip({}), ''],
  ]);
  check(moveSubnet(), [
    [device({ ip: '10.0.0.92' }), 'left-behind: the fence device power (10.0.0.92)'],
    [
      cibLine(primitive('ping', 'ocf:ping', { host_list: '10.0.0.254' })),
      'resource-parameters: the resource ping (10.0.0.254)',
    ],
    [
      [cibLine(primitive('nas', 'ocf:remote', {})), 'resolved nas 10.0.0.20'],
      'resource-parameters: the resource nas (nas at 10.0.0.20)',
    ],
  ]);
});

test('a floating address keeps a network, or blocks the change', () => {
  const stopped = '<meta_attributes><nvpair name="target-role" value="Stopped"/></meta_attributes>';
  check(moveSubnet(), [
    [vip({}), 'floating-stranded refuses'],
    [
      [vip({ cidr_netmask: '24' }), 'address 5: vmbr0 inet 10.0.0.50/24 scope global secondary vmbr0'],
      'floating-stranded refuses',
    ],
    [vip({ nic: 'vmbr0' }), 'floating-stranded refuses'],
    [vip({ nic: 'vmbr0', cidr_netmask: '255.255.255.0' }), 'floating: the resource vip (10.0.0.50)'],
    [vip({}, 'Stopped'), 'disabled: the resource vip (10.0.0.50)'],
    [
      cibLine(`<group id="g">${stopped}${primitive('vip', 'ocf:IPaddr2', { ip: '10.0.0.50' })}</group>`),
      'disabled: the resource vip (10.0.0.50)',
    ],
    [
      cibLine('<bundle id="web"><podman replicas="2"/><network ip-range-start="10.0.0.60"/></bundle>'),
      'floating-stranded refuses',
    ],
    [vip({ ip: '10.0.1.50' }), ''],
    ['address 5: vmbr0 inet 10.0.0.60/24 scope global secondary vmbr0', 'floating: 10.0.0.60 on pve2'],
  ]);
  const narrower = {
    kind: 'change',
    nodes: [{ nodeId: 2, from: '10.0.0.2', to: '10.0.0.9/25' }],
    gateway: '10.0.0.126',
  } as const;
  assert.equal(judge(narrower, vip({ cidr_netmask: '24' })), 'floating-stranded refuses');
});

test('the commands that reload the network can interrupt a floating address on that interface', () => {
  const networkd = [
    'networkd vmbr0 /etc/systemd/network/10.network',
    'file 10.0.0.2/24 /etc/systemd/network/10.network',
  ];
  check(moveNode(), [
    [[...networkd, vip({})], 'floating-reload: the resource vip\nmanual warns'],
    [[...networkd, vip({ ip: '10.0.1.50' })], 'manual warns'],
    [[...networkd, vip({}, 'Stopped')], 'manual warns'],
  ]);
});

test('no node gets the address of a stopped resource', () => {
  for (const [ip, request] of [
    ['10.0.0.102', moveNode()],
    ['10.5.0.2', addLink()],
  ] as const) {
    const planned = planAddressChange(inventCluster([vip({ ip }, 'Stopped')]), request);
    assert.match(planned.ok ? 'accepted' : planned.error, /belongs to the resource vip/);
  }
});

test('the networks of migration, replication and Ceph', () => {
  check(moveSubnet(), [
    [datacenter('migration: secure,network=10.0.0.0/24'), 'migration-subnet refuses'],
    [datacenter(' replication: network=10.0.0.1/24'), 'migration-subnet refuses'],
    [datacenter('migration: network=10.9.0.0/16\nreplication: network=10.0.1.0/24'), ''],
    ['file 10.0.0.0/24 /etc/pve/ceph.conf', 'ceph refuses'],
    ['file 10.0.1.0/24 /etc/pve/ceph.conf', ''],
  ]);
  check(moveNode(), [
    [datacenter('replication: network=10.0.0.0/24'), 'migration: the replication network 10.0.0.0/24'],
    [datacenter('migration: network=10.0.0.0/29'), 'migration-subnet refuses'],
    ['file 10.0.0.1/29 /etc/pve/ceph.conf', 'ceph refuses'],
  ]);
});

test('files', () => {
  check(moveNode(), [
    ['file 10.0.0.2 /etc/pve/ceph.conf', 'ceph refuses'],
    ['file 10.0.0.2 /etc/pve/sdn/zones.cfg', 'sdn refuses'],
    ['file 10.0.0.2 /etc/pve/storage.cfg', 'storage refuses'],
    ['file 10.0.0.2 /var/lib/linstor.d/data.res', 'replicated-storage refuses'],
    ['file pve2 /var/lib/glusterd/peers/1f0e', 'replicated-storage refuses'],
    ['file 10.0.0.2 /etc/pve/firewall/cluster.fw', 'firewall: /etc/pve/firewall/cluster.fw'],
    ['file 10.0.0.2 /etc/postfix/main.cf', 'files: /etc/postfix/main.cf on pve2'],
    ['file 10.0.0.2 /var/lib/pcsd/known-hosts', 'pcsd follows'],
    ['file 10.0.0.20 /etc/chrony/chrony.conf', ''],
    ['nameserver 10.0.0.254', ''],
  ]);
  check(moveSubnet(), [
    ['file 10.0.0.20 /etc/chrony/chrony.conf', 'files: /etc/chrony/chrony.conf on pve2'],
    ['file 10.0.0.70/24 /etc/pve/nodes/pve1/lxc/105.conf', 'guests: guest 105'],
    ['file 10.0.0.0/24 /etc/network/interfaces', 'files: /etc/network/interfaces on pve2'],
    ['file 10.0.0.3 /etc/network/interfaces', 'files: /etc/network/interfaces on pve2'],
    ['nameserver 10.0.0.254 192.0.2.53 2001:db8::53', 'name-servers: 10.0.0.254'],
  ]);
  assert.deepEqual(listOldTexts(['10.0.0.2'], inventCluster().nodes), ['10.0.0.2', 'pve2', 'pve2.example.com']);
});

test('what cannot be read is never let through', () => {
  check(moveNode(), [
    ['unsearched /etc', 'search refuses'],
    ['unsearched the connections', 'search refuses'],
    [textLine('cib', '<resources><primitive'), 'search refuses'],
    ['unreadable /etc/my secret', 'unknown: /etc/my secret'],
    [storage('nfs nas; server pve2'), 'unknown: some lines of /etc/pve/storage.cfg'],
  ]);
});

test('the QDevice, and a client that needs ring0_addr', () => {
  const judgeDevice = (host: string, facts: string, request = moveNode(), links = ['10.0.0']) =>
    judge(request, facts, withDevice(confOf(links), host));
  assert.equal(judgeDevice('pve2', '').split('\n').at(-1), 'qdevice refuses');
  assert.equal(judgeDevice('10.0.0.40', '', moveSubnet()), 'left-behind: the QDevice (10.0.0.40)');
  assert.deepEqual(
    ['3.0.0-4+deb10u1', '3.0.1-1', '3.0.10', ''].map((version) =>
      judgeDevice('10.0.0.40', `qdevice-client ${version}`),
    ),
    ['qdevice-client refuses', '', '', 'qdevice-client-unknown: pve2'],
  );
  assert.equal(judgeDevice('10.0.0.40', 'qdevice-client 3.0.0', moveNode(), ['10.0.1', '10.0.0']), '');
});

test('a confirmation names every use, and is void once there is another', () => {
  const confirm = (count: number, port = 40_000) => {
    const sockets = Array.from({ length: count }, (_, index) =>
      connected(`10.0.0.2:${port}`, `10.8.0.${index}:9999`, 'mystery'),
    );
    return mustPlan(inventCluster(sockets), moveNode()).confirmations[0] ?? assert.fail();
  };
  assert.equal(confirm(20).text.match(/mystery/g)?.length, 20);
  assert.equal(confirm(1, 40_001).id, confirm(1).id);
  assert.notEqual(confirm(2).id, confirm(1).id);
});

test('the result repeats what is left to do', () => {
  const facts = [vip({}, 'Stopped'), 'file 10.0.0.2 /etc/postfix/main.cf'];
  assert.deepEqual(listFollowUps(mustPlan(inventCluster(facts), moveSubnet())).slice(0, -1), [
    'Some work is left.',
    'Update these before you enable them: the resource vip (10.0.0.50).',
    'Update these files: /etc/postfix/main.cf on pve2.',
  ]);
  assert.deepEqual(listFollowUps(mustPlan(inventCluster(facts), addLink())), []);
});
