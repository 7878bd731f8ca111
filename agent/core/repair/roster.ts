/** The nodes of a corosync.conf with their hosts. health/cluster/identify.ts decides which host is which node. */
import { model, parse, removeNode, type ConfNode } from '../conf/index.ts';
import { proxmoxName } from '../conf/named-node.ts';
import { matchHosts } from '../health/cluster/identify.ts';
import type { RepairHost } from './evidence.ts';
import { hasMember, ownsAddress } from './host.ts';

export interface ListedNode {
  readonly name: string;
  readonly nodeId: number;
  readonly entry: ConfNode;
}

export interface Member extends ListedNode {
  readonly node: RepairHost;
}

export interface Roster {
  readonly members: readonly Member[];
  /** Nodes that the app cannot log in to, and that a reachable node sees as members. */
  readonly remote: readonly ListedNode[];
  /** All other nodes of the file. */
  readonly missing: readonly ListedNode[];
}

export const nodeNames = (nodes: readonly { readonly name: string }[]): string[] => nodes.map(({ name }) => name);

export function listNodes(text: string): ListedNode[] {
  return model(parse(text)).nodelist.map((entry, index) => ({
    name: proxmoxName(entry) ?? `node ${entry.nodeId ?? index + 1}`,
    nodeId: entry.nodeId ?? -1 - index,
    entry,
  }));
}

export const withoutNodes = (text: string, nodes: readonly Pick<ListedNode, 'nodeId'>[]): string =>
  nodes.reduce((rest, { nodeId }) => {
    const removed = removeNode(rest, nodeId);
    return removed.ok ? removed.value : rest;
  }, text);

export function rosterOf(text: string, hosts: readonly RepairHost[]): Roster {
  const listed = listNodes(text).map((node) => ({ ...node, addresses: node.entry.addresses }));
  const found = matchHosts(listed, hosts, { owns: ownsAddress });
  const others = listed.filter((entry) => !found.has(entry));
  const isSeen = ({ nodeId }: ListedNode): boolean => [...found.values()].some((host) => hasMember(host, nodeId));
  return {
    members: listed.flatMap((entry) => {
      const node = found.get(entry);
      return node === undefined ? [] : { ...entry, node };
    }),
    remote: others.filter(isSeen),
    missing: others.filter((entry) => !isSeen(entry)),
  };
}
