/** Invented nodes for the plan of a change of addresses, in the format of address-facts.sh. */
import assert from 'node:assert/strict';
import { readNodeNetwork } from '../../../agent/core/changes/addresses/node-network.ts';
import { planAddressChange } from '../../../agent/core/changes/addresses/plan-address-change.ts';
import type { AddressChangeRequest, KnownCluster } from '../../../agent/core/changes/addresses/plan-moves.ts';

const IDS = [1, 2, 3];

export const confOf = (links: readonly string[] = ['10.0.0']): string => `nodelist {
${IDS.map((id) => `  node {\n    name: pve${id}\n    nodeid: ${id}\n${links.map((network, link) => `    ring${link}_addr: ${network}.${id}\n`).join('')}  }\n`).join('')}}
quorum {
  provider: corosync_votequorum
}
totem {
  cluster_name: lab
  config_version: 7
  version: 2
}
`;

export const fileLine = (keyword: string, path: string, text: string): string => `${keyword} ${btoa(text)} ${path}`;

export const textLine = (keyword: string, text: string): string => `${keyword} ${btoa(text)}`;

/** `agent`: its class and type, such as `ocf:IPaddr2`. */
export function primitive(
  id: string,
  agent: string,
  parameters: Readonly<Record<string, string>>,
  role?: string,
): string {
  const [kind, type] = agent.split(':');
  const pairs = Object.entries(parameters).map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`);
  const meta =
    role === undefined ? '' : `<meta_attributes><nvpair name="target-role" value="${role}"/></meta_attributes>`;
  return `<primitive id="${id}" class="${kind}" type="${type}"><instance_attributes>${pairs.join('')}</instance_attributes>${meta}</primitive>`;
}

export const cibLine = (...resources: string[]): string =>
  textLine('cib', `<resources>${resources.join('')}</resources>`);

const interfacesOf = (id: number): string =>
  `iface eno1 inet manual\n\niface eno3 inet manual\n\nauto eno2\niface eno2 inet static\n\taddress 10.0.1.${id}/24\n\nauto vmbr0\niface vmbr0 inet static\n\taddress 10.0.0.${id}/24\n\tgateway 10.0.0.254\n\tbridge-ports eno1\n`;

export const factsOf = (id: number): string[] => [
  'link 1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue state UNKNOWN \\    link/loopback 00:00:00:00:00:00',
  'link 2: eno1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq master vmbr0 state UP \\    link/ether 02:00:00:00:00:01',
  'link 3: eno2: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq state UP \\    link/ether 02:00:00:00:00:02',
  'link 4: eno3: <BROADCAST,MULTICAST> mtu 1500 qdisc noop state DOWN \\    link/ether 02:00:00:00:00:03',
  'link 5: vmbr0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc noqueue state UP \\    link/ether 02:00:00:00:00:01',
  `address 5: vmbr0    inet 10.0.0.${id}/24 scope global vmbr0\\       valid_lft forever preferred_lft forever`,
  `address 3: eno2    inet 10.0.1.${id}/24 scope global eno2\\       valid_lft forever preferred_lft forever`,
  'route default via 10.0.0.254 dev vmbr0 proto kernel onlink ',
  `route 10.0.0.0/24 dev vmbr0 proto kernel scope link src 10.0.0.${id} `,
  fileLine('interfaces', '/etc/network/interfaces', interfacesOf(id)),
  fileLine('hosts', '/etc/hosts', `127.0.0.1 localhost\n10.0.0.${id} pve${id}.example.com pve${id}\n10.0.0.20 nas\n`),
  `hostname pve${id}`,
  `resolved pve${id} 10.0.0.${id}`,
  `login 10.0.0.200 50000 10.0.0.${id} 22`,
];

/** `extra`: further lines of node 2. */
export function inventCluster(
  extra: readonly string[] = [],
  conf = confOf(),
  manager: KnownCluster['manager'] = 'proxmox',
): KnownCluster {
  const nodes = IDS.map((nodeId) => {
    const lines = [...factsOf(nodeId), ...(nodeId === 2 ? extra : [])];
    return { nodeId, name: `pve${nodeId}`, network: readNodeNetwork(lines.join('\n')) };
  });
  return { manager, conf, firstVersion: 8, nodes };
}

export const moveNode = (to = '10.0.0.102', from = '10.0.0.2'): AddressChangeRequest => ({
  kind: 'change',
  nodes: [{ nodeId: 2, from, to }],
  gateway: null,
});

export const moveSubnet = (gateway: string | null = '10.9.0.254'): AddressChangeRequest => ({
  kind: 'change',
  nodes: IDS.map((nodeId) => ({ nodeId, from: `10.0.0.${nodeId}`, to: `10.9.0.${nodeId}/16` })),
  gateway,
});

export const addLink = (device = 'eno3', network = '10.5.0'): AddressChangeRequest => ({
  kind: 'add-link',
  nodes: IDS.map((nodeId) => ({ nodeId, device, to: `${network}.${nodeId}/24` })),
});

export function mustPlan(cluster: KnownCluster, request: AddressChangeRequest) {
  const planned = planAddressChange(cluster, request);
  return planned.ok ? planned.value : assert.fail(planned.error);
}
