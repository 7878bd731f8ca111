/** The test clusters as the generated faults know them. */
import { shapeOfRun } from '../hosts/shape.ts';

/** The clusters without our agent. */
export type ClusterType = 'pcs' | 'proxmox';
export type AgentType = 'agent-bundled' | 'agent-corosync';
export type TargetType = AgentType | ClusterType;

export const isAgent = (type: TargetType): type is AgentType => type.startsWith('agent');

export type NodeName = 'hp1' | 'hp2' | 'hp3';
export const NODES: readonly NodeName[] = (['hp1', 'hp2', 'hp3'] as const).slice(0, shapeOfRun().size);
export const HAS_QDEVICE = shapeOfRun().hasQDevice === true;
export const COROSYNC_UNITS = HAS_QDEVICE ? 'corosync corosync-qdevice' : 'corosync';
/** With our agent: a host outside the cluster, which can become the clone of a node. */
export const SPARE = 'hp4';

export const CONF = '/etc/corosync/corosync.conf';
export const AUTHKEY = '/etc/corosync/authkey';
export const SHARED_CONF = '/etc/pve/corosync.conf';
export const CLUSTER_NAMES = { pcs: 'web', proxmox: 'virt', 'agent-bundled': 'lab', 'agent-corosync': 'lab' } as const;

/** SSH uses a third network, so a fault of these links leaves the app connected. */
export const LINKS = [
  { nic: 'net10', network: '10.10.10' },
  { nic: 'net20', network: '10.10.20' },
] as const;
export type Link = (typeof LINKS)[number];

/** On Proxmox VE. HA does not manage the last one. */
export const GUESTS = [
  { vmid: 101, node: 'hp1', isHa: true },
  { vmid: 102, node: 'hp2', isHa: true },
  { vmid: 103, node: 'hp3', isHa: false },
] as const;

export const nodeIdOf = (node: NodeName): number => NODES.indexOf(node) + 1;
export const addressOf = (node: NodeName, { network }: Link): string => `${network}.${nodeIdOf(node)}`;

/** With the default of 3650 ms, each change of the membership would take 8 s. */
const SHORT_TOKEN = ['token: 1500', 'token_coefficient: 0'];

function section(name: string, lines: readonly string[]): string[] {
  return [`${name} {`, ...lines.map((line) => `  ${line}`), '}'];
}

const QDEVICE = section('device', [
  'model: net',
  'votes: 1',
  ...section('net', ['algorithm: ffsplit', 'host: hp4', 'tls: off']),
]);

/** The file of the intact cluster, with the options that pcs or pvecm writes. */
export function formatConf(type: TargetType, nodes: readonly NodeName[] = NODES): string {
  const isPcs = type === 'pcs';
  const nodelist = nodes.flatMap((node) =>
    section('node', [
      `name: ${node}`,
      `nodeid: ${nodeIdOf(node)}`,
      ...(isPcs ? [] : ['quorum_votes: 1']),
      ...LINKS.map((link, number) => `ring${number}_addr: ${addressOf(node, link)}`),
    ]),
  );
  const totem = isPcs
    ? ['transport: knet', 'crypto_cipher: aes256', 'crypto_hash: sha256']
    : [
        'config_version: 10',
        ...LINKS.flatMap((_, number) => section('interface', [`linknumber: ${number}`])),
        ...(type === 'agent-bundled' ? ['rrp_mode: passive'] : ['ip_version: ipv4-6', 'link_mode: passive']),
        'secauth: on',
        ...(isAgent(type) ? [`transport: ${type === 'agent-bundled' ? 'udpu' : 'knet'}`] : []),
      ];
  const ofPair = HAS_QDEVICE ? QDEVICE : isPcs ? ['two_node: 1'] : [];
  return [
    section('logging', ['to_syslog: yes', isPcs ? 'timestamp: on' : 'debug: off']),
    section('nodelist', nodelist),
    section('quorum', ['provider: corosync_votequorum', ...(nodes.length === 2 ? ofPair : [])]),
    section('totem', [`cluster_name: ${CLUSTER_NAMES[type]}`, ...totem, ...SHORT_TOKEN, 'version: 2']),
  ]
    .map((lines) => `${lines.join('\n')}\n`)
    .join('\n');
}
