/** The observations of a cluster of any size, with its guests spread evenly. Written by hand after the output in test/fixtures. */
import { cmapOf, newConf } from '../../agent/core/conf/index.ts';
import type { ObservedHost } from '../../agent/core/health/cluster/identify.ts';
import { observe } from '../unit/adopted/recorded-cluster.ts';
import { inventAnswers } from '../unit/health/many-resources.ts';
import { lines, nodeStatus, STORAGES, unit } from '../unit/health/proxmox-scenes.ts';

export interface LargeCluster {
  readonly type: 'proxmox' | 'pacemaker';
  readonly nodes: number;
  readonly guests: number;
  /** The last node has just lost its power. */
  readonly hasLostNode: boolean;
}

interface Node {
  readonly name: string;
  readonly nodeId: number;
  readonly address: string;
}

interface Scene {
  readonly nodes: readonly Node[];
  readonly online: readonly Node[];
  readonly guests: readonly { readonly vmid: number; readonly node: string }[];
  readonly conf: string;
}

const NOW_S = 1_700_000_000;

const toLines = (all: readonly string[]): string => all.map((line) => `${line}\n`).join('');

function answerForCorosync({ conf, nodes, online }: Scene, self: Node): Record<string, string> {
  const keys = new Map<string, number | string>(cmapOf(conf));
  keys.set('nodelist.local_node_pos', self.nodeId - 1).set('runtime.votequorum.this_node_id', self.nodeId);
  for (const { address, nodeId } of online)
    keys.set(`runtime.members.${nodeId}.status`, 'joined').set(`runtime.members.${nodeId}.ip`, `r(0) ip(${address})`);
  const links = nodes.flatMap((peer) =>
    Object.entries(peer === self ? {} : { enabled: 1, connected: Number(online.includes(peer)), mtu: 1397 }).map(
      ([key, value]) => `stats.knet.node${peer.nodeId}.link0.${key} (u32) = ${value}`,
    ),
  );
  return {
    system: `${self.name}\nsystemd`,
    addresses: `2: eth0    inet ${self.address}/24 scope global eth0\n`,
    'corosync-version': "Corosync Cluster Engine, version '3.1.9'\n",
    'host-names': `/etc/hostname ${self.name}\n${self.name} ${self.address}\n`,
    key: '0123456789ab\nbytes 256',
    conf,
    cmap: toLines([...keys].map(([key, value]) => `${key} (str) = ${value}`)),
    stats: toLines(links),
    links: '',
    quorum: `Quorum provider: corosync_votequorum
Nodes: ${online.length}
Node ID: ${self.nodeId}
Ring ID: 1.d
Quorate: Yes
Expected votes: ${nodes.length}
Highest expected: ${nodes.length}
Total votes: ${online.length}
Quorum: ${Math.floor(nodes.length / 2) + 1}
Flags: Quorate
Nodeid Votes Name
${toLines(online.map((node) => `${node.nodeId} 1 ${node.name}${node === self ? ' (local)' : ''}`))}`,
  };
}

function answerForProxmox({ conf, guests, nodes, online }: Scene, self: Node): Record<string, string> {
  const resources = toLines(
    guests.flatMap(({ vmid }) => [`ha/resources.cfg:vm: ${vmid}`, 'ha/resources.cfg:\tstate started']),
  );
  const nodelist = nodes.map((node) => [
    node.name,
    { id: node.nodeId, online: Number(online.includes(node)), ip: node.address },
  ]);
  const peers = [1, 2].flatMap((step) => online[(online.indexOf(self) + step) % online.length] ?? []);
  const group = toLines(online.map(({ nodeId }) => `\t1000\t${nodeId}`));
  const files = guests.flatMap(({ node, vmid }) =>
    [
      'memory: 1024',
      'net0: virtio=BC:24:11:00:00:01,bridge=vmbr0',
      `scsi0: nas:${vmid}/vm-${vmid}-disk-0.qcow2,size=32G`,
    ].map((line) => `nodes/${node}/qemu-server/${vmid}.conf:${line}`),
  );
  const disks = guests.map(({ vmid }) => `found nas:${vmid}/vm-${vmid}-disk-0.qcow2`);
  return {
    running: 'corosync\npmxcfs\nwatchdog-mux\n',
    packages: 'corosync 3.1.9-pve2 install ok installed\npve-cluster 9.1.6 install ok installed\n',
    units: ['corosync', 'pve-cluster', 'pve-ha-crm', 'pve-ha-lrm', 'watchdog-mux']
      .map((name) => unit(name, 'active', 'enabled'))
      .join('\n'),
    'tree-mount': '/dev/fuse /etc/pve fuse',
    'tree-conf': conf,
    'tree-members': JSON.stringify({
      nodename: self.name,
      cluster: { name: 'large', version: 1, quorate: 1 },
      nodelist: Object.fromEntries(nodelist) as unknown,
    }),
    'process-groups': `pve_dcdb_v1\n${group}pve_kvstore_v1\n${group}`,
    'peer-logins': toLines(peers.map(({ address, name }) => `${name} ${address} 0`)),
    guests: toLines(guests.flatMap(({ node, vmid }) => (node === self.name ? `vm:${vmid}` : []))),
    'guest-owners': JSON.stringify(Object.fromEntries(guests.map(({ node, vmid }) => [vmid, { node, type: 'qemu' }]))),
    'ha-node': 'watchdog armed\nlrm running',
    'ha-files': resources + toLines(nodes.map(({ name }) => `nodes/${name}/lrm_status:"timestamp":${NOW_S}`)),
    'ha-rules': resources,
    'ha-ties': toLines([`node ${self.name}`, ...files, lines('storage.cfg', STORAGES), ...disks]),
    'node-status': nodeStatus(self.name),
    'ha-manager': JSON.stringify({
      master_node: online[0]?.name,
      timestamp: NOW_S,
      service_status: Object.fromEntries(
        guests.map(({ node, vmid }) => [`vm:${vmid}`, { node, state: 'started', running: 1 }]),
      ),
    }),
  };
}

function answerForPacemaker({ guests, nodes, online }: Scene): Record<string, string> {
  const resources = guests.map(({ node, vmid }) => ({ id: `vm${vmid}`, node }));
  const names = nodes.map(({ name }) => name);
  const unclean = nodes.flatMap((node) => (online.includes(node) ? [] : node.name));
  return {
    running: 'corosync\npacemakerd\n',
    packages: 'corosync 3.1.9-2 install ok installed\npacemaker 3.0.0-2 install ok installed\n',
    units: ['corosync', 'pacemaker'].map((name) => unit(name, 'active', 'enabled')).join('\n'),
    ...inventAnswers(resources, names, unclean),
  };
}

export function observeLargeCluster({ guests, hasLostNode, nodes: count, type }: LargeCluster): ObservedHost[] {
  const nodes = Array.from({ length: count }, (_, index) => index + 1).map((nodeId) => ({
    name: `db${nodeId}`,
    nodeId,
    address: `10.243.114.${nodeId}`,
  }));
  const listed = nodes.map(({ address, ...node }) => ({ ...node, votes: 1, addresses: [{ link: 0, address }] }));
  const scene = {
    nodes,
    online: hasLostNode ? nodes.slice(0, -1) : nodes,
    guests: Array.from({ length: guests }, (_, index) => ({ vmid: 100 + index, node: `db${(index % count) + 1}` })),
    conf: newConf({ clusterName: 'large', transport: 'knet', nodes: listed, secauth: 'on' }),
  };
  return scene.online.map((self) => {
    const ofManager = type === 'proxmox' ? answerForProxmox(scene, self) : answerForPacemaker(scene);
    const { observation } = observe({ ...answerForCorosync(scene, self), ...ofManager });
    return { id: self.name, isLive: true, observation };
  });
}
