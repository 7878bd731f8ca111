/**
 * The lab's network. The bridge is in a network namespace of its own, the switch, which a veth pair connects to this
 * machine. So this machine gets only one more interface, and its firewall, br_netfilter and network services do not
 * affect traffic between the nodes.
 *
 *   this machine          rml<id>-switch                 rml<id>-pve1
 *   rml<id> (.254) ------ uplink | bridge | pve1 ------- eth0 (.1)
 *                                | bridge | pve1-1 ----- eth1 (.1)
 *
 * Only the lab of `npm start` has the second bridge. It has an interface of its own on each node, because the app warns
 * about two links that share one.
 */
import { existsSync } from 'node:fs';
import { must, run } from '../run.ts';
import { chooseSubnet } from '../free-network.ts';
import type { LabState, NodeState } from '../state.ts';

const BRIDGE = 'switch';
const UPLINK = 'uplink';
const SECOND_BRIDGE = 'switch-1';
/** This machine is not connected to the second network, so all labs can use the same addresses on it. */
const SECOND_NETWORK = '172.16.1';
const secondPort = (node: string): string => `${node}-1`;

/** ip-netns(8) keeps its names in this folder. */
const NETNS = '/run/netns';

/** The name of the interface on this machine. */
const uplinkName = (id: string): string => `rml${id}`;
export const switchNamespace = (id: string): string => `rml${id}-switch`;
export const nodeNamespace = (id: string, node: string): string => `rml${id}-${node}`;
export const namespacePath = (namespace: string): string => `${NETNS}/${namespace}`;

/** Networks that addresses and routes of this machine use, in CIDR notation. */
async function usedNetworks(): Promise<string[]> {
  const [routes, addresses] = await Promise.all([
    must('ip', ['-json', '-4', 'route', 'show', 'table', 'all']),
    must('ip', ['-json', '-4', 'address', 'show']),
  ]);
  const found = (JSON.parse(routes === '' ? '[]' : routes) as { dst?: string }[]).flatMap(({ dst }) => dst ?? []);
  for (const one of JSON.parse(addresses) as { addr_info?: { local?: string; prefixlen?: number }[] }[]) {
    for (const { local, prefixlen } of one.addr_info ?? []) found.push(`${local}/${prefixlen}`);
  }
  return found;
}

export async function freeSubnet(id: string): Promise<string> {
  const network = chooseSubnet(id, await usedNetworks());
  if (network === null) throw new Error('All 10.x.y.0/24 networks are in use on this machine.');
  return network;
}

/** Creates what is missing of the switch and its uplink to this machine. */
export async function ensureSwitch(id: string, network: string, hasSecondNetwork = false): Promise<void> {
  const space = switchNamespace(id);
  const uplink = uplinkName(id);
  if (!existsSync(namespacePath(space))) await must('ip', ['netns', 'add', space]);
  await ensureBridge(space, BRIDGE);
  if (hasSecondNetwork) await ensureBridge(space, SECOND_BRIDGE);
  if (!(await hasInterface(space, UPLINK)) || !(await hasInterface(null, uplink))) {
    await run('ip', ['link', 'delete', uplink]);
    await run('ip', ['-n', space, 'link', 'delete', UPLINK]);
    await refuseUsed(network);
    await must('ip', ['link', 'add', 'name', uplink, 'type', 'veth', 'peer', 'name', UPLINK, 'netns', space]);
  }
  await batch(space, ['link set lo up', `link set ${UPLINK} master ${BRIDGE} up`]);
  await batch(null, [`address replace ${network}.254/24 dev ${uplink}`, `link set ${uplink} up`]);
}

async function ensureBridge(space: string, name: string): Promise<void> {
  // Without loops ports can forward at once, and multicast is flooded because there is no querier.
  const add = `link add name ${name} type bridge stp_state 0 forward_delay 0 mcast_snooping 0`;
  await batch(space, [...((await hasInterface(space, name)) ? [] : [add]), `link set ${name} up`]);
}

/** Creates what is missing of a node's namespace and its ports on the switch. */
export async function ensureNodeNetwork({ hasSecondNetwork, id }: LabState, node: NodeState): Promise<void> {
  const space = nodeNamespace(id, node.name);
  const ports = switchNamespace(id);
  if (!existsSync(namespacePath(space))) await must('ip', ['netns', 'add', space]);
  const connect = async (device: string, address: string, bridge: string, port: string): Promise<void> => {
    if (!(await hasInterface(space, device)) || !(await hasInterface(ports, port))) {
      await run('ip', ['-n', ports, 'link', 'delete', port]);
      await run('ip', ['-n', space, 'link', 'delete', device]);
      await batch(ports, [`link add name ${port} type veth peer name ${device} netns ${space}`]);
    }
    await batch(ports, [`link set ${port} master ${bridge} up`]);
    // Also repairs interfaces that were taken down on the node before it was killed.
    await batch(space, ['link set lo up', `address replace ${address}/24 dev ${device}`, `link set ${device} up`]);
  };
  await connect('eth0', node.address, BRIDGE, node.name);
  if (hasSecondNetwork)
    await connect('eth1', `${SECOND_NETWORK}.${node.address.split('.')[3]}`, SECOND_BRIDGE, secondPort(node.name));
}

/** The lab's network namespaces that exist, switch included. */
export async function labNamespaces(id: string): Promise<string[]> {
  const listed = await run('ip', ['netns', 'list']);
  return listed.stdout
    .split('\n')
    .map((line) => line.split(' ')[0] ?? '')
    .filter((name) => name.startsWith(`rml${id}-`));
}

/** Processes in a namespace. */
export async function processesIn(namespace: string): Promise<number[]> {
  const listed = await run('ip', ['netns', 'pids', namespace]);
  return listed.stdout.split('\n').filter(Boolean).map(Number);
}

/** Removes the network. Missing parts are no error. */
export async function removeNetwork(id: string): Promise<void> {
  // The kernel would remove it only some time after its namespace.
  await run('ip', ['link', 'delete', uplinkName(id)]);
  for (const namespace of await labNamespaces(id)) await run('ip', ['netns', 'delete', namespace]);
}

/** After a reboot this machine may itself use the network that the nodes have their addresses in. */
async function refuseUsed(network: string): Promise<void> {
  const used = await usedNetworks();
  if (used.some((text) => text.startsWith(`${network}.`))) {
    throw new Error(
      `The lab's network ${network}.0/24 is now used by this machine. Take the lab down and bring it up again to assign a different network.`,
    );
  }
}

async function hasInterface(namespace: string | null, name: string): Promise<boolean> {
  const inside = namespace === null ? [] : ['-n', namespace];
  return (await run('ip', [...inside, 'link', 'show', 'dev', name])).code === 0;
}

async function batch(namespace: string | null, lines: readonly string[]): Promise<void> {
  const inside = namespace === null ? [] : ['-n', namespace];
  await must('ip', [...inside, '-batch', '-'], { input: `${lines.join('\n')}\n` });
}

/** Moves the named nodes to a new group, which cannot reach the others. Pure. */
export function cutOff(nodes: readonly NodeState[], names: readonly string[]): NodeState[] {
  const group = Math.max(0, ...nodes.map((node) => node.group)) + 1;
  return nodes.map((node) => (names.includes(node.name) ? { ...node, group } : node));
}

/** Puts all nodes back into one group. Pure. */
export const healed = (nodes: readonly NodeState[]): NodeState[] => nodes.map((node) => ({ ...node, group: 0 }));

/**
 * The nft script that drops frames between groups on the switch. The link to this machine is in no group, so that all
 * nodes stay reachable by SSH. Pure.
 */
function partitionRules(nodes: readonly NodeState[]): string {
  const table = 'table bridge ringmaster';
  const rules: string[] = [];
  for (const group of new Set(nodes.map((node) => node.group))) {
    const inside = nodes.filter((node) => node.group === group);
    const outside = nodes.filter((node) => node.group !== group);
    if (outside.length > 0) rules.push(`iifname ${set(inside)} oifname ${set(outside)} drop`);
  }
  const chain = `{ chain forward { type filter hook forward priority 0; policy accept; ${rules.join('; ')}; }; }`;
  // nft cannot delete a missing table, so it is created first.
  return `${table}\ndelete ${table}\n${rules.length === 0 ? '' : `${table} ${chain}\n`}`;
}

/** Formats an nft set of these nodes' ports on both bridges. It also works in a lab with one bridge, because nft accepts unknown port names. */
const set = (nodes: readonly NodeState[]): string =>
  `{ ${nodes.map(({ name }) => `"${name}", "${secondPort(name)}"`).join(', ')} }`;

export async function applyPartition(id: string, nodes: readonly NodeState[]): Promise<void> {
  await must('ip', ['netns', 'exec', switchNamespace(id), 'nft', '-f', '-'], { input: partitionRules(nodes) });
}
